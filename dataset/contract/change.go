package contract

import (
	"fmt"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Change is a stored column that needs another type for the values of a batch.
type Change struct {
	Stored, Own schema.Node
	In          string // the directory or the file that has Stored
	// Blank states that the stored column has no value, so that its type was only a guess.
	Blank bool
	// Why is what makes Own text, such as an example of its values; "" if that is not known.
	Why string
}

// Describe returns the words for the first field that differs in each of some changes.
func Describe(changes []Change) string {
	return brief.Clauses(brief.MaxMessage/2, lists.Of(changes, func(c Change) string {
		d := declared.Differences(c.Stored, c.Own, TypeName)[0]
		blank := ""
		if c.Blank {
			blank = " without a value"
		}
		why := ""
		if c.Why != "" {
			why = " (" + c.Why + ")"
		}
		return fmt.Sprintf("column %q is %s%s in %s, but %s in this job%s", d.Path, brief.Type(d.A), blank, c.In,
			brief.Type(d.B), why)
	}))
}

// RefuseChanges returns the failure of a job that needs other types in files which it cannot write again.
func RefuseChanges(changes []Change, advice model.Phrase) error {
	described := model.Phrase{Text: Describe(changes)}
	for _, c := range changes {
		described.Values = described.Values.With(model.Values(c.Why))
	}
	return model.Failf(model.ReasonUser, "%s: readers need one type for all files; %s", described, advice)
}

// AfterRepair returns the advice to run a job again after a repair of the stored files.
func AfterRepair(repair model.Phrase) model.Phrase {
	return model.Phrasef("%s; then run this job again", repair)
}

// Differ reports whether two columns have other types. Fields that only one of the two has are no difference.
func Differ(a, b schema.Node) (differs bool) {
	_, err := unify.Blend(a, b, func(a, b schema.Node) schema.Node {
		differs = differs || TypeName(a) != TypeName(b)
		return a
	})
	return differs || (err != nil && TypeName(a) != TypeName(b))
}

// Common returns a column to which the option type can convert both a stored column and that of a batch, if possible the
// stored one. blank reports whether a part of the stored column has no value.
func Common(stored, own schema.Node, blank func(schema.Node) bool) (_ schema.Node, ok bool) {
	ok = true
	n, err := unify.Blend(stored, own, func(a, b schema.Node) schema.Node {
		both := commonLeaf(a, b, blank(a))
		if both == nil {
			ok = false
			return a
		}
		return both
	})
	return n, ok && err == nil
}

// commonLeaf is Common for two leaves; nil if there is no such type.
func commonLeaf(stored, own schema.Node, blank bool) schema.Node {
	switch {
	case TypeName(stored) == TypeName(own) || isNull(own):
		return stored
	case blank || isNull(stored):
		return own
	case declared.IsTime(own) != declared.IsTime(stored) && !declared.IsText(stored) && !declared.IsText(own):
		return nil // numbers need a unit
	case converts(own, stored):
		return stored
	case converts(stored, own):
		return own
	}
	if wider, ok := unify.Widest(own, stored); ok {
		return wider
	}
	text, err := hive.Node(own.Name(), "string")
	if err != nil || !unify.Converts(own, text) || !unify.Converts(stored, text) {
		return nil
	}
	return text
}

func isNull(n schema.Node) bool {
	_, is := n.LogicalType().(schema.NullLogicalType)
	return is
}

// doubleDigits is the number of digits that a double keeps of every decimal number.
const doubleDigits = 15

// converts reports whether the option type can give a leaf another type, whatever its values are.
func converts(from, to schema.Node) bool {
	decimal, is := from.LogicalType().(schema.DecimalLogicalType)
	return unify.Converts(from, to) || (is && decimal.Precision() <= doubleDigits && TypeName(to) == "double")
}
