//go:build !amd64 || sluice_noasm

package textcolumn

func mark(m []uint64, b []byte, chars [4]byte, low byte) (high byte) {
	return markGeneric(m, b, chars, low)
}

func divide(list []Field, m Marks) { divideGeneric(list, m) }

// Other processors convert one value at a time.
var manyInts, manyFloats manyValues

func manyTexts(data []byte, _ []uint32, _ *Fields, _, _ int) (n, size int) { return 0, len(data) }

func separate(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool) {
	return separateGeneric(ends, quotes, b, chars)
}
