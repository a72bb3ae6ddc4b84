// Package variant reads the values of Parquet's type VARIANT, and makes them of JSON.
//
// A variant is stored as metadata, which list the keys of its objects, and a value in a binary encoding
// (VariantEncoding.md of the Parquet format). A writer may shred it: frequent keys then get typed columns, and the
// value has only the rest (VariantShredding.md).
//
// The package of arrow-go 18.8 is not used, because it misreads metadata with hundreds of keys, and prints times in the
// zone of the machine.
package variant

import (
	"bytes"
	"errors"
	"math/bits"
	"slices"
)

// The basic types, which are the two low bits of a value's first byte.
const (
	basicPrimitive = iota
	basicShortString
	basicObject
	basicArray
)

// The primitive types, which are the other six bits.
const (
	typeNull = iota
	typeTrue
	typeFalse
	typeInt8
	typeInt16
	typeInt32
	typeInt64
	typeDouble
	typeDecimal4
	typeDecimal8
	typeDecimal16
	typeDate
	typeMicros
	typeLocalMicros
	typeFloat
	typeBinary
	typeString
	typeTime
	typeNanos
	typeLocalNanos
	typeUUID
)

// widths has the bytes that follow the first one; for binaries and strings, the bytes of their length.
var widths = [...]int{
	typeInt8: 1, typeInt16: 2, typeInt32: 4, typeInt64: 8, typeDouble: 8, typeDecimal4: 5, typeDecimal8: 9,
	typeDecimal16: 17, typeDate: 4, typeMicros: 8, typeLocalMicros: 8, typeFloat: 4, typeBinary: 4, typeString: 4,
	typeTime: 8, typeNanos: 8, typeLocalNanos: 8, typeUUID: 16,
}

const maxShortString = 63

var errMalformed = errors.New("its bytes are no valid variant")

// unsigned reads a little-endian number.
func unsigned(b []byte) (n int) {
	for i, c := range b {
		n |= int(c) << (8 * i)
	}
	return n
}

func appendUnsigned(dst []byte, n, width int) []byte {
	for i := range width {
		dst = append(dst, byte(n>>(8*i)))
	}
	return dst
}

func widthOf(n int) int { return max(1, (bits.Len(uint(n))+7)/8) }

// numbers is a list of little-endian numbers.
type numbers struct {
	data  []byte
	width int
}

func (n numbers) at(i int) int { return unsigned(n.data[i*n.width:][:n.width]) }

// cursor reads the parts of an encoding. After the end of the bytes, it sets short and returns nothing.
type cursor struct {
	rest  []byte
	short bool
}

func (c *cursor) take(n int) []byte {
	if c.short || n > len(c.rest) {
		c.short = true
		return nil
	}
	b := c.rest[:n:n]
	c.rest = c.rest[n:]
	return b
}

// table reads the offsets of n elements and their data.
func (c *cursor) table(n, width int) (offsets numbers, data []byte) {
	offsets = numbers{c.take((n + 1) * width), width}
	if c.short {
		return offsets, nil
	}
	return offsets, c.take(offsets.at(n))
}

// dictionary has the keys of a variant.
type dictionary struct {
	metadata []byte
	keys     [][]byte
	// version changes with the keys. Consecutive rows often have the same ones.
	version int
}

func (d *dictionary) load(metadata []byte) error {
	if len(metadata) == 0 || metadata[0]&0x0f != 1 {
		return errMalformed
	}
	if bytes.Equal(metadata, d.metadata) {
		return nil
	}
	d.version++
	d.metadata, d.keys = append(d.metadata[:0], metadata...), d.keys[:0]
	c, width := cursor{rest: d.metadata[1:]}, int(metadata[0]>>6)+1
	n := unsigned(c.take(width))
	offsets, data := c.table(n, width)
	if c.short && n > 0 { // some writers omit the only offset of an empty dictionary
		return errMalformed
	}
	for i := range n {
		from, to := offsets.at(i), offsets.at(i+1)
		if from > to || to > len(data) {
			return errMalformed
		}
		d.keys = append(d.keys, data[from:to])
	}
	return nil
}

// value is a value whose size was checked.
type value struct {
	basic, primitive byte
	// encoded has all bytes, and data those of a scalar or of all members.
	encoded, data []byte
	count         int
	ids, offsets  numbers
}

// parse reads the value with which b begins.
func parse(b []byte) (v value, err error) {
	if len(b) == 0 {
		return v, errMalformed
	}
	c, header := cursor{rest: b[1:]}, int(b[0]>>2)
	v.basic = b[0] & 3
	switch v.basic {
	case basicShortString:
		v.primitive, v.data = typeString, c.take(header)
	case basicPrimitive:
		if header >= len(widths) {
			return v, errors.New("it has a type that this version of Sluice does not know")
		}
		v.primitive, v.data = byte(header), c.take(widths[header])
		if header == typeBinary || header == typeString {
			v.data = c.take(unsigned(v.data))
		}
	case basicObject:
		v.count = unsigned(c.take(1 + 3*(header>>4&1)))
		v.ids.width = header>>2&3 + 1
		v.ids.data = c.take(v.count * v.ids.width)
		v.offsets, v.data = c.table(v.count, header&3+1)
	case basicArray:
		v.count = unsigned(c.take(1 + 3*(header>>2&1)))
		v.offsets, v.data = c.table(v.count, header&3+1)
	}
	if c.short {
		return v, errMalformed
	}
	v.encoded = b[:len(b)-len(c.rest)]
	return v, nil
}

// member is a field of an object or an element of an array.
type member struct {
	id       int // of a field's key
	from, to int // its place in the data
}

// members appends the members of an object or an array.
func (v *value) members(dst []member, d *dictionary) ([]member, error) {
	left := len(v.data) // members that overlap could make a small value stand for a huge one
	for i := range v.count {
		m := member{from: min(v.offsets.at(i), len(v.data))}
		inner, err := parse(v.data[m.from:])
		if err != nil {
			return dst, err
		}
		m.to = m.from + len(inner.encoded)
		left -= len(inner.encoded)
		m.id = v.ids.at(i)
		if left < 0 || (v.basic == basicObject && m.id >= len(d.keys)) {
			return dst, errMalformed
		}
		dst = append(dst, m)
	}
	return dst, nil
}

// sort orders fields by their keys, as the format requires, and keeps the first field of each key.
func (d *dictionary) sort(fields []member) []member {
	slices.SortStableFunc(fields, func(a, b member) int { return bytes.Compare(d.keys[a.id], d.keys[b.id]) })
	return slices.CompactFunc(fields, func(a, b member) bool { return bytes.Equal(d.keys[a.id], d.keys[b.id]) })
}

// appendContainer appends an object or an array whose members are in data.
func appendContainer(dst []byte, basic int, members []member, data []byte) []byte {
	size, maxID := 0, 0
	for _, m := range members {
		size, maxID = size+m.to-m.from, max(maxID, m.id)
	}
	large, width := min(len(members)>>8, 1), widthOf(size)
	header, idWidth := large<<2, 0
	if basic == basicObject {
		idWidth = widthOf(maxID)
		header = large<<4 | (idWidth-1)<<2
	}
	dst = append(dst, byte((header|(width-1))<<2|basic))
	dst = appendUnsigned(dst, len(members), 1+3*large)
	for _, m := range members {
		dst = appendUnsigned(dst, m.id, idWidth)
	}
	offset := 0
	for _, m := range members {
		dst = appendUnsigned(dst, offset, width)
		offset += m.to - m.from
	}
	dst = appendUnsigned(dst, size, width)
	for _, m := range members {
		dst = append(dst, data[m.from:m.to]...)
	}
	return dst
}
