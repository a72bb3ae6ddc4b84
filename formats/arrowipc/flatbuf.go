package arrowipc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Arrow's metadata is a flatbuffer: tables that refer to each other by offsets. arrow-go follows the offsets without
// checking them, so every table that it uses is checked here first. The types below never read outside the given bytes,
// and never panic.

var errFlatbuffer = errors.New("its metadata are damaged: an offset points outside of them")

// table is a flatbuffers table.
type table struct {
	b     []byte // the whole buffer
	at    int    // position of the table
	slots int    // position of the vtable's first entry
	count int    // entries of the vtable
}

// rootTable is the table that a buffer begins with.
func rootTable(b []byte) (table, error) {
	if len(b) < 4 || len(b) > math.MaxInt32 {
		return table{}, errFlatbuffer
	}
	return tableAt(b, uint64(binary.LittleEndian.Uint32(b)))
}

func tableAt(b []byte, at uint64) (table, error) {
	if at > uint64(len(b)) || uint64(len(b))-at < 4 {
		return table{}, errFlatbuffer
	}
	v := int64(at) - int64(int32(binary.LittleEndian.Uint32(b[at:])))
	if v < 0 || v > int64(len(b))-4 {
		return table{}, errFlatbuffer
	}
	// The size of the table, which comes next, is not used: tables of different types share a vtable if their fields have
	// the same places, and in files of Go programs the size is that of the first of them.
	vsize := int(binary.LittleEndian.Uint16(b[v:]))
	if vsize < 4 || vsize%2 != 0 || int64(vsize) > int64(len(b))-v {
		return table{}, errFlatbuffer
	}
	return table{b: b, at: int(at), slots: int(v) + 4, count: (vsize - 4) / 2}, nil
}

// field returns the position of field i, which has n bytes, in the buffer, and whether the field is present.
func (t table) field(i, n int) (at int, ok bool, err error) {
	if i >= t.count {
		return 0, false, nil
	}
	off := int(binary.LittleEndian.Uint16(t.b[t.slots+2*i:]))
	if off == 0 {
		return 0, false, nil
	}
	if off < 4 || n > len(t.b)-t.at-off {
		return 0, false, errFlatbuffer
	}
	return t.at + off, true, nil
}

// int reads a field of n bytes with a sign; otherwise is the result if the field is missing.
func (t table) int(i, n int, otherwise int64) (int64, error) {
	at, ok, err := t.field(i, n)
	if err != nil || !ok {
		return otherwise, err
	}
	switch n {
	case 1:
		return int64(int8(t.b[at])), nil
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(t.b[at:]))), nil
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(t.b[at:]))), nil
	}
	return int64(binary.LittleEndian.Uint64(t.b[at:])), nil
}

// byte reads a field of one byte without a sign, or 0 if the field is missing.
func (t table) byte(i int) (byte, error) {
	v, err := t.int(i, 1, 0)
	return byte(v), err
}

// indirect returns the position that the offset in field i refers to.
func (t table) indirect(i int) (at uint64, ok bool, err error) {
	field, ok, err := t.field(i, 4)
	if err != nil || !ok {
		return 0, false, err
	}
	at = uint64(field) + uint64(binary.LittleEndian.Uint32(t.b[field:]))
	if at > uint64(len(t.b)) {
		return 0, false, errFlatbuffer
	}
	return at, true, nil
}

// table reads a field that is a table.
func (t table) table(i int) (out table, ok bool, err error) {
	at, ok, err := t.indirect(i)
	if err != nil || !ok {
		return table{}, false, err
	}
	out, err = tableAt(t.b, at)
	return out, err == nil, err
}

// vector is a flatbuffers vector: a sequence of elements of one size.
type vector struct {
	b     []byte // the whole buffer
	at    int    // position of the first element
	n     int
	width int
}

// vector reads a field that is a vector. A missing field is an empty vector.
func (t table) vector(i, width int) (vector, error) {
	at, ok, err := t.indirect(i)
	if err != nil || !ok {
		return vector{}, err
	}
	if uint64(len(t.b))-at < 4 {
		return vector{}, errFlatbuffer
	}
	n := binary.LittleEndian.Uint32(t.b[at:])
	if uint64(n)*uint64(width) > uint64(len(t.b))-at-4 {
		return vector{}, errFlatbuffer
	}
	return vector{b: t.b, at: int(at) + 4, n: int(n), width: width}, nil
}

// bytes returns the bytes of element i.
func (v vector) bytes(i int) []byte {
	return v.b[v.at+i*v.width : v.at+(i+1)*v.width]
}

// int64 reads 8 bytes of element i.
func (v vector) int64(i, off int) int64 {
	return int64(binary.LittleEndian.Uint64(v.bytes(i)[off:]))
}

// setInt64 replaces 8 bytes of element i.
func (v vector) setInt64(i, off int, x int64) {
	binary.LittleEndian.PutUint64(v.bytes(i)[off:], uint64(x))
}

// table is element i of a vector of offsets to tables.
func (v vector) table(i int) (table, error) {
	at := uint64(v.at+i*v.width) + uint64(binary.LittleEndian.Uint32(v.bytes(i)))
	return tableAt(v.b, at)
}

// withLocation adds a location before an error.
func withLocation(where string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", where, err)
}
