// Package vector stores the levels and values of one Parquet leaf for a batch of rows. All data passes through Sluice
// in this form.
//
// A leaf keeps the form of its pages: definition levels, repetition levels, and values in PLAIN form or as codes of the
// original dictionary. No Arrow array is built, so physical types, list names and field ids are preserved.
package vector

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// MaxLevel is the highest definition or repetition level that a vector supports.
const MaxLevel = 255

// Values are the values of a leaf, one slot for each level entry. A slot without a value (a null, an empty list) may be
// read; the result is arbitrary but has the right width, or is empty.
//
// Values have one of two forms. In the coded form (Dict is set) slot i is entry Codes[i] of Dict. Otherwise Data has
// the values. Values of a fixed width (Width > 0) are stored consecutively in little-endian PLAIN form; a boolean takes
// a byte, 0 or 1. A byte array (Width == 0) is stored with its length in four bytes before it, as in PLAIN form, and
// Pos[i] is the position of its length. In this case Data begins with four zeros, which are an empty array for slots
// without a value.
type Values struct {
	Width int
	Data  []byte
	Pos   []uint32
	Codes []uint32
	Dict  *Dictionary
}

// Dictionary has the values that codes stand for. It is not coded itself.
type Dictionary struct {
	Values Values
	// N is the number of entries. Values has at least one slot even if N is 0, so that code 0 of slots without a value is
	// always valid.
	N int
	// Uses is the number of values of the whole chunk if all of them are codes; 0 if that is not known.
	Uses int64
	// ID is unique for every dictionary of this process; see NewID. Results that were computed for its entries can
	// therefore be reused for the next batch of the same chunk.
	ID uint64
	// Cells are the hashes of the entries, computed by CellsOf, or nil. Package contenthash stores them here to reuse
	// them for the next batch.
	Cells   []uint64
	CellsOf any
}

// dictionaryID numbers the dictionaries of this process.
var dictionaryID atomic.Uint64

// NewID returns the ID of a new dictionary.
func NewID() uint64 { return dictionaryID.Add(1) }

// Len returns the number of slots.
func (v *Values) Len() int {
	switch {
	case v.Dict != nil:
		return len(v.Codes)
	case v.Width > 0:
		return len(v.Data) / v.Width
	}
	return len(v.Pos)
}

// At returns the bytes of slot i. They belong to the vector or its dictionary and are valid until it is reset.
func (v *Values) At(i int) []byte {
	if v.Dict != nil {
		return v.Dict.Values.At(int(v.Codes[i]))
	}
	if v.Width > 0 {
		return v.Data[i*v.Width : (i+1)*v.Width : (i+1)*v.Width]
	}
	return PlainAt(v.Data, v.Pos[i])
}

// PlainAt returns the byte array whose length is stored at pos in data.
func PlainAt(data []byte, pos uint32) []byte {
	from := pos + 4
	to := from + binary.LittleEndian.Uint32(data[pos:])
	return data[from:to:to]
}

// Fixed returns the consecutive values of a leaf of fixed width. Coded values are decoded into buf. scratch is the
// buffer to pass to the next call.
func (v *Values) Fixed(buf []byte) (data, scratch []byte) {
	if v.Dict == nil {
		return v.Data, buf
	}
	entries := v.Dict.Values.Data
	w := v.Width
	buf = slices.Grow(buf[:0], len(v.Codes)*w)[:len(v.Codes)*w]
	kernel.GatherFixed(buf, entries, w, v.Codes)
	return buf, buf
}

// Arrays returns the positions of the values of a leaf of byte arrays: the length of slot i is at pos[i] in data. For
// coded values the positions are written to buf. scratch is the buffer to pass to the next call.
func (v *Values) Arrays(buf []uint32) (data []byte, pos, scratch []uint32) {
	if v.Dict == nil {
		return v.Data, v.Pos, buf
	}
	if cap(buf) < len(v.Codes) {
		buf = make([]uint32, len(v.Codes))
	}
	buf = buf[:len(v.Codes)]
	kernel.Gather(buf, v.Dict.Values.Pos, v.Codes)
	return v.Dict.Values.Data, buf, buf
}

// Append appends a slot with a copy of a value. The values must not be coded.
func (v *Values) Append(b []byte) {
	if v.Width > 0 {
		v.Data = append(v.Data, b...)
		return
	}
	v.Begin()
	v.Pos = append(v.Pos, uint32(len(v.Data)))
	v.Data = binary.LittleEndian.AppendUint32(v.Data, uint32(len(b)))
	v.Data = append(v.Data, b...)
}

// AppendNone appends a slot without a value.
func (v *Values) AppendNone() {
	if v.Width > 0 {
		v.Data = append(v.Data, make([]byte, v.Width)...)
		return
	}
	v.Begin()
	v.Pos = append(v.Pos, 0)
}

// Begin appends the empty array to the data of byte arrays if the data is empty.
func (v *Values) Begin() {
	if v.Width == 0 && len(v.Data) == 0 {
		v.Data = append(v.Data, 0, 0, 0, 0)
	}
}

// Reset removes all values and keeps the buffers.
func (v *Values) Reset() {
	v.Data = v.Data[:0]
	v.Pos = v.Pos[:0]
	v.Codes = v.Codes[:0]
	v.Dict = nil
}

// Vector is one leaf of a batch of rows.
//
// Invariants: Def is empty if the leaf's maximum definition level is 0; otherwise it has one entry per slot of Values.
// Rep is empty if the maximum repetition level is 0. A slot has a value if its definition level is the maximum. A row
// begins at repetition level 0. A vector has at most 2^31-1 slots and 2^32-1 bytes of values.
//
// A vector must not be used concurrently. Readers reuse it.
type Vector struct {
	Leaf   *schema.Column
	Rows   int
	Def    []uint8
	Rep    []uint8
	Values Values

	starts []uint32 // start of each row's slots, and the end of the last row; set by Index for repeated leaves only
}

// New returns an empty vector for a leaf. The leaf must not be nested deeper than MaxLevel.
func New(leaf *schema.Column) *Vector {
	v := &Vector{}
	v.SetLeaf(leaf)
	return v
}

// SetLeaf removes all values and changes the leaf of the vector.
func (v *Vector) SetLeaf(leaf *schema.Column) {
	v.Leaf = leaf
	v.Values.Width = Width(leaf)
	v.Reset()
}

// Width returns the size of a value of the leaf in bytes: 0 for byte arrays, 1 for booleans.
func Width(leaf *schema.Column) int {
	switch leaf.PhysicalType() {
	case parquet.Types.Boolean:
		return 1
	case parquet.Types.Int32, parquet.Types.Float:
		return 4
	case parquet.Types.Int64, parquet.Types.Double:
		return 8
	case parquet.Types.Int96:
		return 12
	case parquet.Types.FixedLenByteArray:
		return leaf.TypeLength()
	}
	return 0
}

// Like reports whether a vector of the leaf has the same form as v: equal widths and maximum levels.
func (v *Vector) Like(leaf *schema.Column) bool {
	return v.Values.Width == Width(leaf) && v.Leaf.MaxDefinitionLevel() == leaf.MaxDefinitionLevel() &&
		v.Leaf.MaxRepetitionLevel() == leaf.MaxRepetitionLevel()
}

// Reset removes all values and keeps the buffers.
func (v *Vector) Reset() {
	v.Rows = 0
	v.Def = v.Def[:0]
	v.Rep = v.Rep[:0]
	v.starts = v.starts[:0]
	v.Values.Reset()
}

// View sets dst to the slots from to to-1 of v, which must begin and end at row boundaries. dst shares v's memory: it
// must not be appended to, and is valid until v changes. The caller must index dst.
func (v *Vector) View(dst *Vector, from, to int) {
	starts := dst.starts[:0]
	*dst = Vector{Leaf: v.Leaf, starts: starts}
	if len(v.Def) > 0 {
		dst.Def = v.Def[from:to:to]
	}
	if len(v.Rep) > 0 {
		dst.Rep = v.Rep[from:to:to]
	}
	vals := &v.Values
	w := v.Values.Width
	dst.Values = Values{Width: w, Dict: vals.Dict}
	switch {
	case vals.Dict != nil:
		dst.Values.Codes = vals.Codes[from:to:to]
	case w > 0:
		dst.Values.Data = vals.Data[from*w : to*w : to*w]
	default:
		dst.Values.Data, dst.Values.Pos = vals.Data[:len(vals.Data):len(vals.Data)], vals.Pos[from:to:to]
	}
}

// Slice sets dst to the rows from to to-1 of v, in the same way as View. v must be indexed; dst is indexed then.
func (v *Vector) Slice(dst *Vector, from, to int) {
	first, _ := v.LevelRange(from)
	_, last := v.LevelRange(to - 1)
	v.View(dst, first, last)
	dst.Rows = to - from
	if len(v.starts) == 0 {
		return
	}
	for _, start := range v.starts[from : to+1] {
		dst.starts = append(dst.starts, start-uint32(first))
	}
}

// Tail sets dst to a copy of the slots from the given one on. It does not set dst.Rows.
func (v *Vector) Tail(dst *Vector, from int) {
	dst.SetLeaf(v.Leaf)
	if len(v.Def) > 0 {
		dst.Def = append(dst.Def, v.Def[from:]...)
	}
	if len(v.Rep) > 0 {
		dst.Rep = append(dst.Rep, v.Rep[from:]...)
	}
	src, vals := &v.Values, &dst.Values
	switch {
	case from == v.NumLevels():
	case src.Dict != nil:
		vals.Dict, vals.Codes = src.Dict, append(vals.Codes, src.Codes[from:]...)
	case src.Width > 0:
		vals.Data = append(vals.Data, src.Data[from*src.Width:]...)
	default:
		vals.restOfArrays(src, from)
	}
}

// restOfArrays copies byte arrays from a slot on.
func (v *Values) restOfArrays(src *Values, from int) {
	first := uint32(len(src.Data)) // smallest position that a slot refers to
	for _, p := range src.Pos[from:] {
		if p != 0 {
			first = min(first, p)
		}
	}
	v.Begin()
	shift := uint32(len(v.Data)) - first
	v.Data = append(v.Data, src.Data[first:]...)
	for _, p := range src.Pos[from:] {
		if p != 0 {
			p += shift
		}
		v.Pos = append(v.Pos, p)
	}
}

// NumLevels returns the number of level entries, which is the number of slots.
func (v *Vector) NumLevels() int { return v.Values.Len() }

// Append appends one level entry. b is its value, which is ignored unless def is the leaf's maximum.
func (v *Vector) Append(rep, def int, b []byte) {
	if v.Leaf.MaxRepetitionLevel() > 0 {
		v.Rep = append(v.Rep, uint8(rep))
	}
	if rep == 0 {
		v.Rows++
	}
	if v.Leaf.MaxDefinitionLevel() > 0 {
		v.Def = append(v.Def, uint8(def))
	}
	if def == int(v.Leaf.MaxDefinitionLevel()) {
		v.Values.Append(b)
	} else {
		v.Values.AppendNone()
	}
}

// Index finds the beginnings of the rows. It must be called after the vector was filled and before LevelRange. For
// leaves that are not repeated it does nothing.
func (v *Vector) Index() {
	v.starts = v.starts[:0]
	if v.Leaf.MaxRepetitionLevel() == 0 {
		return
	}
	v.starts = append(kernel.AppendStarts(v.starts, v.Rep, 0, len(v.Rep)), uint32(len(v.Rep)))
}

// SetStarts replaces Index if the caller already knows the beginnings of the rows of a repeated leaf and the end of the
// last row. The vector keeps starts.
func (v *Vector) SetStarts(starts []uint32) { v.starts = starts }

// LevelRange returns the range of slots of row i.
func (v *Vector) LevelRange(i int) (from, to int) {
	if len(v.starts) == 0 {
		return i, i + 1
	}
	return int(v.starts[i]), int(v.starts[i+1])
}

// Starts returns the beginnings of the rows of a repeated leaf and the end of the last row, as Index found them. The
// slice belongs to the vector.
func (v *Vector) Starts() []uint32 { return v.starts }

// Present reports whether slot i has a value.
func (v *Vector) Present(i int) bool {
	return len(v.Def) == 0 || int16(v.Def[i]) == v.Leaf.MaxDefinitionLevel()
}

// Value returns the value of row i of a leaf that is not repeated, and false for null.
func (v *Vector) Value(i int) ([]byte, bool) {
	if !v.Present(i) {
		return nil, false
	}
	return v.Values.At(i), true
}

// NumPresent returns the number of slots that have a value.
func (v *Vector) NumPresent() int {
	if len(v.Def) == 0 {
		return v.NumLevels()
	}
	return CountPresent(v.Def, uint8(v.Leaf.MaxDefinitionLevel()))
}

// CountPresent returns how many definition levels are the maximum.
func CountPresent(def []uint8, maxDef uint8) int { return bytes.Count(def, []byte{maxDef}) }

// Check verifies the invariants of a vector.
func (v *Vector) Check() error {
	maxDef, maxRep := v.Leaf.MaxDefinitionLevel(), v.Leaf.MaxRepetitionLevel()
	slots, rows := v.NumLevels(), v.NumLevels()
	wrongDef := maxDef > 0 && len(v.Def) != slots
	wrongRep := maxRep > 0 && len(v.Rep) != slots
	if wrongDef || wrongRep {
		return fmt.Errorf("column %s: %d definition and %d repetition levels for %d values", v.Leaf.Path(), len(v.Def),
			len(v.Rep), slots)
	}
	if maxDef > 0 {
		for _, d := range v.Def {
			if int16(d) > maxDef {
				return fmt.Errorf("column %s: definition level %d is above the maximum of %d", v.Leaf.Path(), d, maxDef)
			}
		}
	}
	if maxRep > 0 {
		rows = 0
		for _, r := range v.Rep {
			if int16(r) > maxRep {
				return fmt.Errorf("column %s: repetition level %d is above the maximum of %d", v.Leaf.Path(), r, maxRep)
			}
			if r == 0 {
				rows++
			}
		}
		if slots > 0 && v.Rep[0] != 0 {
			return fmt.Errorf("column %s: the first row does not begin at repetition level 0", v.Leaf.Path())
		}
	}
	if rows != v.Rows {
		return fmt.Errorf("column %s: %d rows, but the levels have %d", v.Leaf.Path(), v.Rows, rows)
	}
	return nil
}
