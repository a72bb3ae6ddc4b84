package arrowlane

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Part is a column or a part of one, for callers that read the levels of its leaves themselves.
type Part struct {
	Field arrow.Field
	// Parts are the fields of a struct or the element of a list. The element of a map is a struct of key and value.
	Parts []Part
	// Leaf is the ordinal of the first leaf, and Column describes it.
	Leaf   int
	Column *schema.Column
	// Def is the definition level from which a value is not null.
	Def uint8
	// In a list, Rep is the repetition level of every element but the first, and Item is the definition level from which
	// there is an element.
	Rep, Item uint8

	node *node
}

// Parts returns the columns.
func (s *Schema) Parts() []Part { return partsOf(s.fields) }

func partsOf(nodes []*node) []Part {
	parts := make([]Part, len(nodes))
	for i, n := range nodes {
		parts[i] = Part{Field: n.field, Parts: partsOf(n.children), Leaf: n.leaf, Column: n.column, Def: n.def,
			Rep: n.rep, Item: n.item, node: n}
	}
	return parts
}

// Slots converts some slots of a part that is a leaf to an array with one element for each, whatever lists they belong
// to. def has their definition levels, or is empty if all have a value. The caller owns the array.
func (p *Part) Slots(values *vector.Values, def []uint8, mem memory.Allocator) (arrow.Array, error) {
	leaf := *p.node
	leaf.leaf = 0
	v := &vector.Vector{Leaf: p.Column, Rows: values.Len(), Def: def, Values: *values}
	data, err := leaf.assemble([]*vector.Vector{v}, mem, within{}, p.Field.Type)
	if err != nil {
		return nil, err
	}
	defer data.Release()
	return array.MakeFromData(data), nil
}
