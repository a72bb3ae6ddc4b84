package vector

import (
	"encoding/binary"
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// AppendRows appends rows of another vector of the same leaf; rows are relative to first. from must be indexed. The
// vector remains coded as long as all of its values come from one dictionary, which it then shares.
func (v *Vector) AppendRows(from *Vector, rows []uint32, first uint32) {
	src, dst := &from.Values, &v.Values
	switch {
	case v.NumLevels() == 0:
		dst.Dict = src.Dict
	case dst.Dict != nil && (src.Dict == nil || src.Dict.ID != dst.Dict.ID):
		v.decode()
	}
	v.Rows += len(rows)
	if len(from.Rep) == 0 && v.appendFlat(from, rows, first) {
		return
	}
	for _, row := range rows {
		i, to := from.LevelRange(int(row - first))
		v.appendSlots(from, i, to)
	}
}

// appendSlots appends the slots from i to to-1 of another vector.
func (v *Vector) appendSlots(from *Vector, i, to int) {
	src, dst := &from.Values, &v.Values
	if len(from.Rep) > 0 {
		v.Rep = append(v.Rep, from.Rep[i:to]...)
	}
	if len(from.Def) > 0 {
		v.Def = append(v.Def, from.Def[i:to]...)
	}
	switch {
	case dst.Dict != nil:
		dst.Codes = append(dst.Codes, src.Codes[i:to]...)
	case src.Dict == nil && src.Width > 0:
		dst.Data = append(dst.Data, src.Data[i*src.Width:to*src.Width]...)
	default:
		for ; i < to; i++ {
			if from.Present(i) {
				dst.Append(src.At(i))
			} else {
				dst.AppendNone()
			}
		}
	}
}

// countedLevels is about how many levels can be searched for a null in the time that it takes to look up one.
const countedLevels = 16

// appendFlat is AppendRows for codes, byte arrays and values of the usual widths in a leaf that is not repeated. It
// returns false for other values.
func (v *Vector) appendFlat(from *Vector, rows []uint32, first uint32) bool {
	src, dst := &from.Values, &v.Values
	switch {
	case dst.Dict != nil:
		dst.Codes = appendAt(dst.Codes, src.Codes, rows, first)
	case src.Dict != nil:
		return false
	case src.Width == 1:
		dst.Data = appendAt(dst.Data, src.Data, rows, first)
	case src.Width == 4:
		dst.Data = appendFixed[uint32](dst.Data, src, rows, first)
	case src.Width == 8:
		dst.Data = appendFixed[uint64](dst.Data, src, rows, first)
	case src.Width == 16:
		dst.Data = appendFixed[kernel.Wide](dst.Data, src, rows, first)
	case src.Width == 0:
		dst.appendArrays(from, rows, first)
	default:
		return false
	}
	switch n := len(from.Def); {
	case n == 0:
	case len(rows) <= n && n <= countedLevels*len(rows) && from.NumPresent() == n:
		v.Def = append(kernel.Grow(v.Def, len(rows)), from.Def[:len(rows)]...)
	default:
		v.Def = appendAt(v.Def, from.Def, rows, first)
	}
	return true
}

// appendArrays appends some slots of byte arrays. Neighbours are copied together.
func (v *Values) appendArrays(of *Vector, rows []uint32, first uint32) {
	src, present := &of.Values, of.Leaf.MaxDefinitionLevel()
	v.Begin()
	n := len(v.Pos)
	v.Pos = slices.Grow(v.Pos, len(rows))[:n+len(rows)]
	var from, to uint32 // the bytes of src that are still to be copied
	for i, row := range rows {
		pos := src.Pos[row-first]
		if pos == 0 || (len(of.Def) > 0 && int16(of.Def[row-first]) != present) { // a null can point to a value
			v.Pos[n+i] = 0
			continue
		}
		if pos != to {
			v.Data = append(v.Data, src.Data[from:to]...)
			from = pos
		}
		v.Pos[n+i] = uint32(len(v.Data)) + pos - from
		to = pos + 4 + binary.LittleEndian.Uint32(src.Data[pos:])
	}
	v.Data = append(v.Data, src.Data[from:to]...)
}

func appendAt[T any](dst, src []T, rows []uint32, first uint32) []T {
	n := len(dst)
	dst = kernel.Grow(dst, len(rows))[:n+len(rows)]
	gather(dst[n:], src, rows, first)
	return dst
}

// appendFixed is appendAt for values that have the size of T.
func appendFixed[T any](dst []byte, src *Values, rows []uint32, first uint32) []byte {
	n, size := len(dst), len(rows)*src.Width
	dst = kernel.Grow(dst, size)[:n+size]
	gather(kernel.Values[T](dst[n:]), kernel.Values[T](src.Data), rows, first)
	return dst
}

func gather[T any](dst, src []T, rows []uint32, first uint32) {
	dst = dst[:len(rows)]
	i := 0
	for ; i+4 <= len(rows); i += 4 {
		to, at := (*[4]T)(dst[i:i+4]), (*[4]uint32)(rows[i:i+4])
		to[0], to[1] = src[at[0]-first], src[at[1]-first]
		to[2], to[3] = src[at[2]-first], src[at[3]-first]
	}
	for ; i < len(rows); i++ {
		dst[i] = src[rows[i]-first]
	}
}

// decode replaces the codes by the values of the dictionary.
func (v *Vector) decode() {
	vals := &v.Values
	codes, d := vals.Codes, vals.Dict
	vals.Codes = nil
	vals.Dict = nil
	vals.Data = vals.Data[:0]
	vals.Pos = vals.Pos[:0]
	for i, c := range codes {
		if v.Present(i) {
			vals.Append(d.Values.At(int(c)))
		} else {
			vals.AppendNone()
		}
	}
	vals.Codes = codes[:0]
}
