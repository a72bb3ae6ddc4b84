package kernel

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// Max returns the highest code, or 0 if there is none.
func Max(codes []uint32) uint32 {
	highest, n := maxFirst(codes)
	for ; n+8 <= len(codes); n += 8 {
		c := (*[8]uint32)(codes[n : n+8])
		highest = max(highest, max(c[0], c[1], c[2], c[3]), max(c[4], c[5], c[6], c[7]))
	}
	for _, c := range codes[n:] {
		highest = max(highest, c)
	}
	return highest
}

// Widen copies codes to wider ones.
func Widen[T Code](dst []uint32, src []T) {
	dst = dst[:len(src)]
	i := widenFirst(dst, src)
	for ; i+8 <= len(src); i += 8 {
		to, from := (*[8]uint32)(dst[i:i+8]), (*[8]T)(src[i:i+8])
		to[0], to[1] = uint32(from[0]), uint32(from[1])
		to[2], to[3] = uint32(from[2]), uint32(from[3])
		to[4], to[5] = uint32(from[4]), uint32(from[5])
		to[6], to[7] = uint32(from[6]), uint32(from[7])
	}
	for ; i < len(src); i++ {
		dst[i] = uint32(src[i])
	}
}

// repeated returns a word that is filled with a code.
func repeated[T Code](c T) uint64 { return uint64(c) * (^uint64(0) / uint64(^T(0))) }

// longRun is the number of bytes from which a run is worth a call of vector instructions.
const longRun = 24

// RunLength returns how many of the first codes equal the first one, which must exist.
func RunLength[T Code](codes []T) int {
	b, want := Bytes(codes), repeated(codes[0])
	size := int(unsafe.Sizeof(codes[0]))
	at := 0
	for ; at+8 <= len(b); at += 8 {
		if differ := binary.LittleEndian.Uint64(b[at:]) ^ want; differ != 0 {
			return (at + bits.TrailingZeros64(differ)/8) / size
		}
		if at == longRun {
			at += equalFirst(b[at+8:], want)
		}
	}
	n := at / size
	for n < len(codes) && codes[n] == codes[0] {
		n++
	}
	return n
}

// NextRun returns the first multiple of eight at which eight equal codes begin, or len(codes).
func NextRun[T Code](codes []T) int {
	le := binary.LittleEndian
	for i := 0; i+8 <= len(codes); i += 8 {
		b, want := Bytes(codes[i:i+8]), repeated(codes[i])
		differ := le.Uint64(b) ^ want
		if len(b) > 8 {
			differ |= le.Uint64(b[8:]) ^ want
		}
		if len(b) > 16 {
			differ |= (le.Uint64(b[16:]) ^ want) | (le.Uint64(b[24:]) ^ want)
		}
		if differ == 0 {
			return i
		}
	}
	return len(codes)
}
