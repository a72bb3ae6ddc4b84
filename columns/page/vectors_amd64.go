//go:build !sluice_noasm

package page

import "unsafe"

// The loops of this file use AVX2. In the functions of vectors_amd64.s, n is a positive multiple of 8.

//go:noescape
func pack8(dst *byte, src *uint32, n, width int)

// expandWords is expand for values of size 32-bit words, 1 or 2. It stops where src has less than a vector of its
// srcBytes left, and returns how many levels and bytes of src it has processed.
//
//go:noescape
func expandWords(dst, src *byte, srcBytes int, def *uint8, n, size int, places *[256][8]uint8, maxDef uint8) (
	levels, read int)

// packFirst packs the first whole groups of vals, and returns the number of their values. It overwrites up to
// packedSlack bytes after them.
func packFirst(dst []byte, vals []uint32, width int) int {
	n := len(vals) &^ 7
	if n == 0 || !vectors || width > 16 {
		return 0
	}
	pack8(&dst[:n/8*width+packedSlack][0], &vals[0], n, width)
	return n
}

// wordPlaces has, for each set of words in a vector, the number of those before each word.
var wordPlaces = func() (all [256][8]uint8) {
	for set := range all {
		for i := 1; i < 8; i++ {
			all[set][i] = all[set][i-1] + uint8(set>>(i-1)&1)
		}
	}
	return all
}()

// expandVectors is expand for the first levels. It returns how many levels and values it has processed.
func expandVectors(dst, src []byte, width int, def []uint8, maxDef uint8) (levels, values int) {
	n := len(def) &^ 7
	if n == 0 || !vectors || (width != 4 && width != 8) {
		return 0, 0
	}
	to, from := unsafe.SliceData(dst[:n*width]), unsafe.SliceData(src)
	levels, read := expandWords(to, from, len(src), &def[0], n, width/4, &wordPlaces, maxDef)
	return levels, read / width
}
