package textinfer

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// ColumnError refuses a file because the values of a column do not fit the kind or the forms that Feed has for it.
type ColumnError struct {
	Column string
	error
}

// Contradiction is a column whose values fit several forms, and get other values with the forms of other files.
type Contradiction struct {
	Column string
	// Read is the form in which the values were read, and Other the spelling that the other files select.
	Read  model.KnownForm
	Other model.Spelling
}

// Contradictions returns the forms that are not certain and that the forms of other files contradict, at most one for
// each column. A form that follows from certain forms of its own column is not contradicted.
func Contradictions(forms, other *model.Forms) (found []Contradiction) {
	own, e := newEvidence(forms), newEvidence(other)
	for _, c := range forms.Columns {
		for _, k := range c.Forms {
			sameKind := func(o model.KnownForm) bool { return kindOfSpelling(o.Spelling) == kindOfSpelling(k.Spelling) }
			if k.Basis.Certain() || k.Spelling == (model.Spelling{}) || slices.ContainsFunc(own.columns[c.Name], sameKind) {
				continue
			}
			q := question{column: c.Name, fit: rivals(k.Spelling)}
			if len(k.Zones) > 0 {
				q.zone = k.Zones[0]
			}
			if k.Basis == model.BasisImplied {
				q.file = habitOf(k.Spelling)
			}
			a := e.choose(q)
			if a.basis != model.BasisOpen && (k.Basis == model.BasisOpen || meaning(a.Spelling) != meaning(k.Spelling)) {
				found = append(found, Contradiction{Column: c.Name, Read: k, Other: a.Spelling})
				break
			}
		}
	}
	return found
}

// Describe returns the words for the spelling in which the values were read, and for the other one.
func (c *Contradiction) Describe() (read, other string) {
	return describeSpelling(c.Read.Spelling), describeSpelling(c.Other)
}
