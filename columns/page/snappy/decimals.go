package snappy

import (
	"encoding/binary"
	"slices"
)

// AppendDecimals appends the elements for big-endian numbers of eight bytes, without the length of the block. A number
// is copied whole if it has occurred before, and otherwise takes as many upper bytes as it can from a near one.
//
// A general search also matches the last byte of a number together with the zeros of the next. Those matches are far
// away, so they save nothing, and they hide the good ones.
func AppendDecimals(dst, src []byte) []byte {
	const (
		near      = 1 << 11 // the limit of the offsets of copy1
		most      = 64      // bytes of a copy
		minCopy   = 4
		wholeBits = 13
		upperBits = 9
		spread    = 0x9e3779b97f4a7c15
	)
	// The tables have the lower 16 bits of the last position of a whole number, and of one without its 1 to 4 last bytes.
	var whole [1 << wholeBits]uint16
	var upper [numberBytes - minCopy][1 << upperBits]uint16
	number := func(at int) uint64 { return binary.BigEndian.Uint64(src[at : at+numberBytes]) }
	le := binary.LittleEndian
	at := len(dst)
	dst = slices.Grow(dst, len(src)+len(src)/numberBytes+2*numberBytes)
	dst = dst[:cap(dst)]
	for i := 0; i+numberBytes <= len(src); i += numberBytes {
		v := number(i)
		last := &whole[v*spread>>(64-wholeBits)]
		offset := int(uint16(i) - *last)
		*last = uint16(i)
		if offset > 0 && number(i-offset) == v {
			length := numberBytes
			for length < most && i+length+numberBytes <= len(src) && number(i+length) == number(i+length-offset) {
				length += numberBytes
			}
			i += length - numberBytes
			le.PutUint32(dst[at:], uint32(copy2|(length-1)<<2|offset<<8))
			at += 3
			continue
		}
		lower := numberBytes // the bytes that are not copied
		for n := len(upper); n > 0; n-- {
			last := &upper[n-1][v>>(8*n)*spread>>(64-upperBits)]
			if back := int(uint16(i) - *last); back > 0 && back < near && (number(i-back)^v)>>(8*n) == 0 {
				lower, offset = n, back
			}
			*last = uint16(i)
		}
		if lower < numberBytes {
			le.PutUint16(dst[at:], uint16(copy1|(numberBytes-lower-minCopy)<<2|offset>>8<<5|offset&0xff<<8))
			at += 2
		}
		dst[at] = byte(lower-1) << 2
		binary.BigEndian.PutUint64(dst[at+1:], v<<(64-8*lower))
		at += 1 + lower
	}
	return dst[:at]
}
