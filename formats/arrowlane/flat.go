package arrowlane

import (
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// IsFlat reports whether a top-level field is a single leaf.
func (s *Schema) IsFlat(field int) bool { return s.fields[field].kind == leafKind }

// FlatReader returns a flat column of a batch in parts, with the values that Shred would give it. Unlike Shred, it
// converts a part only when the part is read, and always into the same memory, which stays in the processor's cache.
// Values that Arrow stores in PLAIN form are not copied, and texts that repeat become codes.
//
// The zero value is ready for Begin. One goroutine at a time uses it.
type FlatReader struct {
	node     *node
	array    arrow.Array // nil if the column is missing
	at, rows int

	levels     []uint8
	dictionary dictionary
	copied     vector.Vector // owns the values that are converted
	shared     vector.Vector // refers to the memory of the array, or to the dictionary
}

// Begin starts to read a field for which IsFlat is true. The caller must retain the batch as long as it uses the
// vectors.
func (r *FlatReader) Begin(s *Schema, rec arrow.RecordBatch, field int) {
	r.node = s.fields[field]
	r.array = r.node.arrayOf(rec)
	r.at, r.rows = 0, int(rec.NumRows())
	r.dictionary.begin(r.rows)
}

// Next returns the next rows, at most maxRows, and io.EOF after the last one. The vector is valid until the next call,
// and must not be changed. Other errors are those of Shred.
func (r *FlatReader) Next(maxRows int) (*vector.Vector, error) {
	rows := min(maxRows, r.rows-r.at)
	if rows <= 0 {
		return nil, io.EOF
	}
	part := r.array
	if part != nil && rows < r.rows {
		part = array.NewSlice(part, int64(r.at), int64(r.at+rows))
		defer part.Release()
	}
	r.at += rows
	if cap(r.levels) < rows {
		r.levels = make([]uint8, rows)
	}
	v, err := r.convert(part, slots{n: rows, spare: r.levels})
	if err != nil {
		return nil, model.AsFailure(err, model.ReasonInput)
	}
	v.Rows = rows
	return v, nil
}

func (r *FlatReader) convert(a arrow.Array, s slots) (*vector.Vector, error) {
	n := r.node
	a, s, err := n.unwrap(a, s, 0)
	if err != nil {
		return nil, err
	}
	if s, err = n.nulls(a, s, 0); err != nil {
		return nil, err
	}
	if a != nil && s.at == nil {
		from, err := n.cellsOf(a)
		if err != nil {
			return nil, err
		}
		if values, ok := r.share(from, s, a.NullN() > 0); ok {
			r.shared = vector.Vector{Leaf: n.column, Def: s.def, Values: values}
			return &r.shared, nil
		}
	}
	r.copied.SetLeaf(n.column)
	return &r.copied, n.values(a, s, &r.copied)
}

// share returns the values of an array that has one element for each slot, unless they have to be copied.
func (r *FlatReader) share(from cells, s slots, hasNulls bool) (vector.Values, bool) {
	width := vector.Width(r.node.column)
	if size := s.n * width; size > 0 && len(from.raw) == size {
		return vector.Values{Width: width, Data: from.raw[:size:size]}, true
	}
	if from.texts == nil {
		return vector.Values{}, false
	}
	var levels []uint8
	if hasNulls {
		levels = s.def
	}
	return r.dictionary.encode(from.texts, s.n, levels)
}
