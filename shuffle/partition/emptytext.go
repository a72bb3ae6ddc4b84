package partition

import (
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
)

// RefuseEmptyText makes Assign fail for an empty text that the output can neither keep nor may store as null. It is for
// the rows that are written: a sample also has rows that the job leaves out. p is the argument of New.
func (a *Assigner) RefuseEmptyText(p *model.Partitioning) {
	for i, d := range a.dirs {
		keeps := p.KeepsEmptyText
		if d.field != nil {
			keeps = !d.field.EmptyIsNull
		}
		if !keeps && !d.emptyIsNull {
			d.refuseEmpty = func() error { return emptyTextRefusal(p, p.PartitionBy[i]) }
		}
	}
}

// EmptyText is the number of empty texts that have got the partition of null.
func (a *Assigner) EmptyText() (total int64) {
	for _, d := range a.dirs {
		if d.emptyIsNull {
			total += d.empty
		}
	}
	return total
}

// plainTerms matches a list of terms that needs no escape between double quotes, neither in a shell nor in a flag.
var plainTerms = lazy.Regexp(`^[\w(),' /+:-]+$`)

func emptyTextRefusal(p *model.Partitioning, column string) error {
	why := "and Spark cannot read a directory without a value"
	if len(p.Fields) > 0 {
		why = "which a Delta table cannot tell from null"
	}
	terms := model.WithNullIf(p.PartitionBy, append([]string{column}, p.NullIfEmpty...))
	advice := "use --partition-by " + quote.Word(shell.List(terms))
	switch list := strings.Join(terms, ","); {
	case len(p.Fields) > 1: // their names do not show which of them the job computes
		advice = "write " + model.WithNullIf([]string{column}, []string{column})[0] + " for it in --partition-by"
	case plainTerms().MatchString(list):
		advice = `use --partition-by "` + list + `"`
	}
	return model.Failf(model.ReasonUser, "partition column %q has an empty text, %s: to store it as null, %s", column, why,
		advice)
}
