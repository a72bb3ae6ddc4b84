package snappy

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// numberBytes is the size of the numbers of AppendNumbers and AppendDecimals.
const numberBytes = 8

// AppendNumbers appends the elements for numbers of eight bytes, without the length of the block. It searches nothing:
// each number copies its upper bytes from the one before it. That is nearly all that ascending ids and times have in
// common, and takes a fraction of the time of a search.
func AppendNumbers(dst, src []byte) []byte {
	const (
		most    = 64 // bytes of a copy
		minCopy = 4
	)
	le := binary.LittleEndian
	at := len(dst)
	dst = slices.Grow(dst, len(src)+len(src)/numberBytes+2*numberBytes)
	dst = dst[:cap(dst)]
	var last uint64
	for i := 0; i+numberBytes <= len(src); i += numberBytes {
		v := le.Uint64(src[i : i+numberBytes])
		n := uint(bits.Len64(v^last)+7) / 8 // lower bytes that differ
		last = v
		switch {
		case n-1 < numberBytes-minCopy && i > 0:
			shift := 8 * n & 63
			copied := uint64(copy1 | (numberBytes-minCopy-n)<<2 | numberBytes<<8)
			le.PutUint64(dst[at:at+8], uint64(n-1)<<2|(v&(1<<shift-1)|copied<<shift)<<8)
			at += int(n) + 3
		case n == 0 && i > 0:
			length := numberBytes
			for ; length < most && i+2*numberBytes <= len(src) && le.Uint64(src[i+numberBytes:]) == v; i += numberBytes {
				length += numberBytes
			}
			le.PutUint32(dst[at:], uint32(copy2|(length-1)<<2|numberBytes<<8))
			at += 3
		default:
			dst[at] = (numberBytes - 1) << 2
			le.PutUint64(dst[at+1:], v)
			at += 1 + numberBytes
		}
	}
	return dst[:at]
}
