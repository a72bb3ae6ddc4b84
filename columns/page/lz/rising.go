package lz

import "math/bits"

// findRising returns the matches of src[from:] for Rising. from is a multiple of eight.
func (f *Finder) findRising(src []byte, from int) []Match {
	const size = 8
	n, end := 0, from
	for at := max(from, size); at+size <= len(src); at += size {
		both := src[at-size : at+size]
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
		end = at + size
	}
	return f.matches[:n]
}
