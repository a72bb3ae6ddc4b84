//go:build !amd64 || sluice_noasm

package textcolumn

func divide(list []Field, m Marks) { divideGeneric(list, m) }

func manyInts(out []byte, f *Fields, first int) int { return intsGeneric(out, f, first) }

func manyFloats(out []byte, f *Fields, first int) int { return floatsGeneric(out, f, first) }

func manyTexts(data []byte, pos []uint32, f *Fields, first, least int) (n, size int) {
	return textsGeneric(data, pos, f, first, least)
}
