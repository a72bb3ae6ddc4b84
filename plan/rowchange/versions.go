package rowchange

import (
	"errors"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// errOtherOrder ends a search that has compared texts in the wrong order. The next search has planner.orders.
var errOtherOrder = errors.New("the versions need another order")

// checkTextVersions returns errOtherOrder if a column of the option newest_by is text whose bytes do not sort as its
// values are meant. It refuses values for which no order is right, or for which two orders keep different rows.
func (p *planner) checkTextVersions(columns *schema.Schema, seen []losers.Texts) (err error) {
	p.orders.Others = map[string]losers.Order{}
	for k, name := range p.job.NewestBy {
		if i := columns.Root().FieldIndexByName(name); i < 0 || !declared.IsText(columns.Root().Field(i)) {
			continue
		}
		likely, other := seen[k].Orders()
		switch {
		case seen[k].Preimage:
			return p.refusePreimage(name)
		case seen[k].Undecided:
			return model.Failf(model.ReasonUser, "newest_by: column %q is text, and the newest row depends on %s", name,
				doubts[other])
		case p.orders.Columns[name] == losers.ByBytes && likely != losers.ByBytes:
			p.orders.Columns[name], err = likely, errOtherOrder
		}
		if other != likely {
			p.orders.Others[name] = other
		}
	}
	return err
}

// doubts describe the second order that a column can have, and how a user decides.
var doubts = map[losers.Order]string{
	losers.ByRuns: "whether 3.10 is a version after 3.9, or a decimal before it: order by a column that `sluice query` " +
		"computes, such as 'v' || COLUMN for versions, or COLUMN::double for decimals",
	losers.ByYear: "whether values such as 52/2025 end with a year: order by the parts of the text, which `sluice " +
		"query` computes with split_part()",
	losers.ByWords: "whether values such as 22A33 are hexadecimal: order by a column that `sluice query` computes, such " +
		"as '0x' || COLUMN if they are, or 'v' || COLUMN if not",
}

func (p *planner) refusePreimage(column string) error {
	remedy, test := "leave these rows out", "c <> 'update_preimage'"
	if p.job.InPlace() {
		remedy, test = "first delete these rows", "c = 'update_preimage'"
	}
	return model.Failf(model.ReasonUser, "newest_by: column %q has the value update_preimage, which sorts "+
		"after update_postimage, so the state before an update would win: %s with --where %s", column, remedy,
		quote.Word(filter.Rename(test, map[string]string{"c": column})))
}
