package lz

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// findNeighbours returns the matches of src[from:] for Neighbours. from is a multiple of eight.
func (f *Finder) findNeighbours(src []byte, from int) []Match {
	const size = 8
	n, end := 0, from
	for at := max(from, size); at+size <= len(src); at += size {
		both := unsafe.Pointer(&src[at-size])
		length := bits.LeadingZeros64(load64(both, 0)^load64(both, size)) / 8
		literals := at + size - length - end
		switch {
		case length < MinLength:
			continue
		case literals == 0 && n > 0:
			f.matches[n-1].Length += size
		default:
			f.matches[n] = Match{Literals: uint32(literals), Length: uint32(length), Offset: size}
			n++
		}
		// The rest of a run of equal numbers lengthens the match.
		first, number := at, binary.LittleEndian.Uint64(src[at:at+size])
		for at+2*size <= len(src) && binary.LittleEndian.Uint64(src[at+size:at+2*size]) == number {
			at += size
		}
		if at > first {
			f.matches[n-1].Length += uint32(at - first)
		}
		end = at + size
	}
	return f.matches[:n]
}
