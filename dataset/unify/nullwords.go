package unify

import (
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
)

// NullWords makes blank texts and words such as NA null in the text that gets another type. It is for the files of a
// dataset, whose column has these words only because it was text: in a column of that type they were null.
func (m *Mapping) NullWords() { m.nullIf(textinfer.MeansNull) }

// nullIf is NullWords for the texts that meet a condition, in addition to those of an earlier call.
func (m *Mapping) nullIf(isNull func(text string) bool) {
	for i := range m.leaves {
		l := &m.leaves[i]
		if l.from == nil || l.nulls || !declared.IsText(l.from.SchemaNode()) {
			continue
		}
		to := l.column.SchemaNode()
		isOptional := l.from.SchemaNode().RepetitionType() == parquet.Repetitions.Optional
		becomesOptional := l.from.MaxDefinitionLevel() == 0 && l.column.MaxDefinitionLevel() == 1
		isTime := momentOf(l.column.LogicalType(), l.column.PhysicalType()).unit > 0
		if (!isOptional && !becomesOptional) || (!isTime && !declared.IsParsed(to)) {
			continue
		}
		if becomesOptional { // withoutNullWords makes the levels of the leaf
			l.defs = nil
		}
		earlier := l.isNull
		l.isNull = func(text string) bool { return isNull(text) || (earlier != nil && earlier(text)) }
	}
}

// withoutNullWords returns the values of the source with null in place of the words for null.
func (r *leafReader) withoutNullWords(v *vector.Vector) *vector.Vector {
	present := uint8(max(v.Leaf.MaxDefinitionLevel(), 1))
	r.present = repeat(r.present, present, v.NumLevels())
	copy(r.present, v.Def)
	for i, level := range r.present {
		if level == present && r.leaf.isNull(string(v.Values.At(i))) {
			r.present[i]--
		}
	}
	out := *v
	out.Def = r.present
	if v.Leaf.MaxDefinitionLevel() == 0 { // only an optional leaf shows which slots have a value
		out.Leaf = r.leaf.column
	}
	return &out
}
