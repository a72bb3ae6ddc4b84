// Package kernel has the inner loops over the codes, levels and fixed-width values of a column.
//
// Real tables consist mostly of dictionary codes, and each passes several such loops. Look-ups are unrolled Go, because
// the gather instructions of most processors are no faster. The other loops use AVX2 or NEON where they can.
package kernel

import "unsafe"

// Code is an index into a dictionary or a batch, in one of the widths in which it is stored.
type Code interface{ uint8 | uint16 | uint32 }

// Wide is a value of 16 bytes. The compiler keeps it in registers, while it copies an array through the stack.
type Wide struct{ First, Second uint64 }

// Gather sets dst[i] to src[indices[i]].
func Gather[T any, I Code](dst, src []T, indices []I) {
	dst = dst[:len(indices)]
	i := 0
	for ; i+8 <= len(indices); i += 8 {
		to, at := (*[8]T)(dst[i:i+8]), (*[8]I)(indices[i:i+8])
		to[0], to[1] = src[at[0]], src[at[1]]
		to[2], to[3] = src[at[2]], src[at[3]]
		to[4], to[5] = src[at[4]], src[at[5]]
		to[6], to[7] = src[at[6]], src[at[7]]
	}
	for ; i < len(indices); i++ {
		dst[i] = src[indices[i]]
	}
}

// GatherCodes is Gather for codes that fit into a narrower type.
func GatherCodes[T Code](dst []T, src, indices []uint32) {
	dst = dst[:len(indices)]
	i := 0
	for ; i+8 <= len(indices); i += 8 {
		to, at := (*[8]T)(dst[i:i+8]), (*[8]uint32)(indices[i:i+8])
		to[0], to[1] = T(src[at[0]]), T(src[at[1]])
		to[2], to[3] = T(src[at[2]]), T(src[at[3]])
		to[4], to[5] = T(src[at[4]]), T(src[at[5]])
		to[6], to[7] = T(src[at[6]]), T(src[at[7]])
	}
	for ; i < len(indices); i++ {
		dst[i] = T(src[indices[i]])
	}
}

// GatherFixed is Gather for values of a number of bytes. The usual widths are copied without a call.
func GatherFixed(dst, src []byte, width int, indices []uint32) {
	switch width {
	case 1:
		Gather(dst, src, indices)
	case 4:
		Gather(Values[uint32](dst), Values[uint32](src), indices)
	case 8:
		Gather(Values[uint64](dst), Values[uint64](src), indices)
	case 12:
		Gather(Values[[12]byte](dst), Values[[12]byte](src), indices)
	case 16:
		to, from := Values[Wide](dst), Values[Wide](src)
		n := gatherWideFirst(to, from, indices)
		Gather(to[n:], from, indices[n:])
	default:
		gatherAnyWidth(dst[:len(indices)*width], src, width, indices)
	}
}

// gatherAnyWidth copies 16 bytes for each shorter value where both sides have them. The next value overwrites the rest.
func gatherAnyWidth(dst, src []byte, width int, indices []uint32) {
	for i, index := range indices {
		to, from := dst[i*width:], src[int(index)*width:]
		if width < 16 && len(to) >= 16 && len(from) >= 16 {
			*(*[16]byte)(to) = *(*[16]byte)(from)
		} else {
			copy(to[:width], from[:width])
		}
	}
}

// Values returns the whole values in b. They need not be aligned: amd64 and arm64 load numbers from any address.
func Values[T any](b []byte) []T {
	var one T
	if len(b) < int(unsafe.Sizeof(one)) { // its memory can be smaller than a value
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/int(unsafe.Sizeof(one)))
}

// Bytes returns the memory of numbers.
func Bytes[T Code | uint64](numbers []T) []byte {
	var one T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(numbers))), len(numbers)*int(unsafe.Sizeof(one)))
}
