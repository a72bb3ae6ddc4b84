//go:build !sluice_noasm

package kernel

// vectorBytes is the size of a vector of AVX2.
const vectorBytes = 32

// transpose8 is Transpose for eight lists. The steps are stride bytes apart in dst.
//
//go:noescape
func transpose8(dst, src, starts *uint32, stride int)

// findZeros stores the positions of the zeros in the whole vectors of levels[from:], as long as dst has room for those
// of a vector. It returns their number, and the position after the last vector.
//
//go:noescape
func findZeros(dst []uint32, levels []uint8, from int, positions *[256][8]uint8) (n, next int)

// bitPositions lists the bits that are set in each byte.
var bitPositions = func() (table [256][8]uint8) {
	for b := range table {
		n := 0
		for bit := range uint8(8) {
			table[b][n] = bit
			n += b >> bit & 1
		}
	}
	return table
}()

func transposeFirst(dst, src, starts []uint32) (n int) {
	if !vectors || len(dst) < Steps*len(starts) || len(src) < int(Max(starts))+Steps {
		return 0
	}
	for ; n+8 <= len(starts); n += 8 {
		transpose8(&dst[n], &src[0], &starts[n], 4*len(starts))
	}
	return n
}

func appendStartsFirst(starts []uint32, rep []uint8, from, most int) (_ []uint32, next int) {
	for vectors && from+vectorBytes <= len(rep) && len(starts)+vectorBytes <= most {
		starts = Grow(starts, vectorBytes)
		var n int
		n, from = findZeros(starts[len(starts):min(cap(starts), most)], rep, from, &bitPositions)
		starts = starts[:len(starts)+n]
	}
	return starts, from
}
