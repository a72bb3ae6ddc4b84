//go:build !(amd64 || arm64) || sluice_noasm

package textcolumn

func mark(m []uint64, b []byte, chars [4]byte, low byte) (high byte) {
	return markGeneric(m, b, chars, low)
}

func separate(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool) {
	return separateGeneric(ends, quotes, b, chars)
}
