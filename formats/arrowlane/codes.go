package arrowlane

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
)

// codes are the indices of values in the dictionary of a column.
type codes struct {
	dictionary arrow.Array
	of         map[string]int // by value in PLAIN form
}

// encodeAs dictionary-encodes a top-level column if like is a dictionary column whose values are known.
func (n *node) encodeAs(like arrow.DataType, dictionary arrow.Array) error {
	d, ok := like.(*arrow.DictionaryType)
	if !ok || dictionary == nil || n.kind != leafKind || !arrow.TypeEqual(n.field.Type, d.ValueType) {
		return nil
	}
	c := &codes{dictionary: dictionary, of: make(map[string]int, dictionary.Len())}
	from, err := n.cellsOf(unextended(dictionary))
	if err != nil {
		return err
	}
	var one vector.Values
	one.Width = vector.Width(n.column)
	for i := range dictionary.Len() {
		if dictionary.IsNull(i) {
			continue
		}
		one.Reset()
		if err := from.add(&one, i); err != nil {
			return fmt.Errorf("column %q: %w", n.name, err)
		}
		if _, twice := c.of[string(one.At(0))]; !twice {
			c.of[string(one.At(0))] = i
		}
	}
	n.codes = c
	n.field.Type = like
	return nil
}

// Dictionary returns the dictionary of a leaf that is a top-level column, in PLAIN form, byte arrays without their
// length. ok is false if the leaf has none, or if its values are not known.
func (s *Schema) Dictionary(leaf int) (values []string, ordered, ok bool) {
	for _, n := range s.fields {
		d, isDictionary := n.field.Type.(*arrow.DictionaryType)
		if n.leaf == leaf && n.codes != nil && isDictionary {
			byCode := func(a, b string) int { return n.codes.of[a] - n.codes.of[b] }
			return slices.SortedFunc(maps.Keys(n.codes.of), byCode), d.Ordered, true
		}
	}
	return nil, false, false
}

func unextended(a arrow.Array) arrow.Array {
	for {
		e, ok := a.(array.ExtensionArray)
		if !ok {
			return a
		}
		a = e.Storage()
	}
}

// coded makes the array of a column with a dictionary.
func (n *node) coded(v *vector.Vector, mem memory.Allocator, w within,
	dt *arrow.DictionaryType) (arrow.ArrayData, error) {
	length := w.count(v)
	valid, nulls := n.validity(v, mem, w, length)
	size := dt.IndexType.(arrow.FixedWidthDataType).Bytes() //nolint:errcheck // indices are integers
	indices := newBuffer(mem, length*size)
	buffers := []*memory.Buffer{valid, indices}
	defer func() { release(buffers) }()
	to := indices.Bytes()
	var wide [8]byte
	for i := range v.NumLevels() {
		if v.Present(i) {
			code, ok := n.codes.of[string(v.Values.At(i))]
			if !ok {
				return nil, fmt.Errorf("column %q: a value is missing in its dictionary", n.name)
			}
			binary.LittleEndian.PutUint64(wide[:], uint64(code))
			copy(to[:size], wide[:])
		}
		to = to[size:]
	}
	return array.NewDataWithDictionary(dt, length, buffers, nulls, 0, n.codes.dictionary.Data().(*array.Data)), nil //nolint:errcheck // arrow-go has no other
}
