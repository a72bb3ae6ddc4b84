package arrowlane

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/columns/vector"
)

var le = binary.LittleEndian

// texts are the elements of an array of strings or bytes, in one of Arrow's layouts.
type texts interface {
	// at returns element i, which is not null, without a copy.
	at(i int) []byte
	// keys sets the keys of the elements from, from+1, ... The key of a null is arbitrary.
	keys(dst []key, from int)
	// appendAll appends every element whose level is the maximum, and an empty slot for the others; without levels every
	// element. It returns false if there is no room for them.
	appendAll(to *vector.Values, levels []uint8, maximum uint8) bool
}

// textCells converts byte arrays of any layout. Bytes cannot become text, which has to be UTF-8.
func textCells(a arrow.Array, want arrow.DataType) cells {
	var all texts
	switch a.(type) {
	case *array.String, *array.Binary:
		all = newOffsetTexts[int32](a.Data())
	case *array.LargeString, *array.LargeBinary:
		all = newOffsetTexts[int64](a.Data())
	case *array.StringView, *array.BinaryView:
		all = newViewTexts(a)
	default:
		return cells{}
	}
	if e, ok := want.(arrow.ExtensionType); ok {
		want = e.StorageType()
	}
	isText := a.DataType().(arrow.BinaryDataType).IsUtf8() //nolint:errcheck // the type was checked
	storable := want.ID() == arrow.BINARY || (want.ID() == arrow.STRING && isText)
	if !storable {
		return cells{}
	}
	return cells{texts: all, add: func(to *vector.Values, i int) error {
		if len(to.Data) > math.MaxUint32-maxValueBytes {
			return fmt.Errorf("its values take more than %d bytes in one batch", len(to.Data))
		}
		to.Append(all.at(i))
		return nil
	}}
}

const (
	// maxValueBytes is the longest value that an array can hold.
	maxValueBytes = math.MaxInt32
	// lengthBytes is the size of the length before a value in PLAIN form.
	lengthBytes = 4
	// shortText is the size in which short strings are copied: two moves take less time than a call.
	shortText = 32
)

// bufferBytes returns the bytes of a buffer of an array. An empty array may have no buffers.
func bufferBytes(a arrow.ArrayData, i int) []byte {
	if b := a.Buffers()[i]; b != nil {
		return b.Bytes()
	}
	return nil
}

// reserve adds n slots to byte arrays, and reserves room for values of size bytes in all. It returns the data with this
// room and some spare bytes, and the positions of the new slots. The data is nil if a vector cannot hold the values.
func reserve(to *vector.Values, n int, size int64) (data []byte, pos []uint32) {
	size += int64(n+1) * lengthBytes
	if int64(len(to.Data))+size > math.MaxUint32-maxValueBytes {
		return nil, nil
	}
	to.Begin()
	first, room := len(to.Pos), int(size)+shortText
	to.Pos = slices.Grow(to.Pos, n)[:first+n]
	return slices.Grow(to.Data, room)[:len(to.Data)+room], to.Pos[first:]
}

// offsetTexts are stored one after the other. Element i ends where element i+1 begins.
type offsetTexts[T int32 | int64] struct {
	data    []byte
	offsets []T
}

func newOffsetTexts[T int32 | int64](a arrow.ArrayData) *offsetTexts[T] {
	if a.Len() == 0 {
		return &offsetTexts[T]{offsets: []T{0}}
	}
	return &offsetTexts[T]{data: bufferBytes(a, 2), offsets: arrow.GetData[T](bufferBytes(a, 1))[a.Offset():][:a.Len()+1]}
}

func (t *offsetTexts[T]) at(i int) []byte { return t.data[t.offsets[i]:t.offsets[i+1]] }

func (t *offsetTexts[T]) keys(dst []key, from int) {
	for i := t.shortKeys(dst, from); i < len(dst); i += t.shortKeys(dst[i:], from+i) {
		dst[i] = keyOf(t.at(from + i))
		i++
	}
}

// shortKeys sets the first keys, up to a text that is long or at the end of the data, and returns their number.
func (t *offsetTexts[T]) shortKeys(dst []key, from int) int {
	data, start := t.data, int(t.offsets[from])
	for i, end := range t.offsets[from+1:][:len(dst)] {
		n := int(end) - start
		if n > keyBytes || start+16 > len(data) {
			return i
		}
		text := (*[16]byte)(data[start : start+16])
		dst[i] = shortKey(le.Uint64(text[:]), le.Uint64(text[8:]), n)
		start = int(end)
	}
	return len(dst)
}

func (t *offsetTexts[T]) appendAll(to *vector.Values, levels []uint8, maximum uint8) bool {
	data, offsets := t.data, t.offsets
	n := len(offsets) - 1
	out, pos := reserve(to, n, int64(offsets[n]-offsets[0]))
	if out == nil {
		return false
	}
	at := len(to.Data)
	for i := range pos {
		if levels != nil && levels[i] != maximum {
			pos[i] = 0
			continue
		}
		from, length := int(offsets[i]), int(offsets[i+1]-offsets[i])
		pos[i] = uint32(at)
		slot := (*[lengthBytes + shortText]byte)(out[at : at+lengthBytes+shortText])
		le.PutUint32(slot[:], uint32(length))
		if length <= shortText && from+shortText <= len(data) {
			text := (*[shortText]byte)(data[from : from+shortText])
			*(*[shortText / 2]byte)(slot[lengthBytes:]) = [shortText / 2]byte(text[:])
			*(*[shortText / 2]byte)(slot[lengthBytes+shortText/2:]) = [shortText / 2]byte(text[shortText/2:])
		} else {
			copy(out[at+lengthBytes:], data[from:from+length])
		}
		at += lengthBytes + length
	}
	to.Data = out[:at]
	return true
}

// viewTexts have a view of 16 bytes for each element: its length, and then either its bytes, or the first four of
// them, the number of a buffer and an offset in this buffer. The view of a null may be invalid.
type viewTexts struct {
	array   arrow.Array
	views   []byte
	buffers [][]byte
}

const (
	viewBytes   = 16
	inlineBytes = viewBytes - lengthBytes
)

func newViewTexts(a arrow.Array) *viewTexts {
	t := &viewTexts{array: a}
	if a.Len() == 0 {
		return t
	}
	d := a.Data()
	t.views = bufferBytes(d, 1)[d.Offset()*viewBytes:][:a.Len()*viewBytes]
	for i := 2; i < len(d.Buffers()); i++ {
		t.buffers = append(t.buffers, bufferBytes(d, i))
	}
	return t
}

func (t *viewTexts) view(i int) *[viewBytes]byte {
	return (*[viewBytes]byte)(t.views[i*viewBytes : (i+1)*viewBytes])
}

func (t *viewTexts) at(i int) []byte {
	v := t.view(i)
	n := le.Uint32(v[:])
	if n <= inlineBytes {
		return v[lengthBytes : lengthBytes+n]
	}
	return t.buffers[le.Uint32(v[8:])][le.Uint32(v[12:]):][:n]
}

func (t *viewTexts) keys(dst []key, from int) {
	for i := range dst {
		v := t.view(from + i)
		switch n := le.Uint32(v[:]); {
		case n <= inlineBytes:
			dst[i] = shortKey(le.Uint64(v[4:]), uint64(le.Uint32(v[12:])), int(n))
		case t.array.IsValid(from + i):
			dst[i] = keyOf(t.at(from + i))
		}
	}
}

func (t *viewTexts) appendAll(to *vector.Values, levels []uint8, maximum uint8) bool {
	n, size := len(t.views)/viewBytes, int64(0)
	for i := range n {
		if levels == nil || levels[i] == maximum {
			size += int64(le.Uint32(t.view(i)[:]))
		}
	}
	out, pos := reserve(to, n, size)
	if out == nil {
		return false
	}
	at := len(to.Data)
	for i := range pos {
		if levels != nil && levels[i] != maximum {
			pos[i] = 0
			continue
		}
		v := t.view(i)
		length := int(le.Uint32(v[:]))
		pos[i] = uint32(at)
		*(*[viewBytes]byte)(out[at : at+viewBytes]) = *v // a view begins with its value in PLAIN form, as far as it fits
		if length > inlineBytes {
			copy(out[at+lengthBytes:], t.at(i))
		}
		at += lengthBytes + length
	}
	to.Data = out[:at]
	return true
}
