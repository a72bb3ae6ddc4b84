package unify

import (
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
)

// NullWords makes blank texts and words such as NA null in the flat columns of text that become times. It is for the
// files of a dataset, whose column has these words only because it was text: in a column of times they were null.
func (m *Mapping) NullWords() { m.nullIf(textinfer.MeansNull) }

// nullIf is NullWords for the texts that meet a condition, in addition to those of an earlier call.
func (m *Mapping) nullIf(isNull func(text string) bool) {
	for i := range m.leaves {
		l := &m.leaves[i]
		if l.from == nil || l.nulls || !declared.IsText(l.from.SchemaNode()) {
			continue
		}
		flat := l.from.MaxDefinitionLevel() == 1 && l.from.MaxRepetitionLevel() == 0
		if earlier := l.isNull; flat && momentOf(l.column.LogicalType(), l.column.PhysicalType()).unit > 0 {
			l.isNull = func(text string) bool { return isNull(text) || (earlier != nil && earlier(text)) }
		}
	}
}

// withoutNullWords returns the values of the source with null in place of the words for null.
func (r *leafReader) withoutNullWords(v *vector.Vector) *vector.Vector {
	r.present = repeat(r.present, 0, v.Rows)
	for i := range v.Rows {
		if v.Present(i) && !r.leaf.isNull(string(v.Values.At(i))) {
			r.present[i] = 1
		}
	}
	return &vector.Vector{Leaf: v.Leaf, Rows: v.Rows, Def: r.present, Values: v.Values}
}
