package page

import "encoding/binary"

// expand fills one slot of dst for each level: with the next value of src if the level is maxDef, and otherwise with
// zeros. src must have a value for each such level, and at least one. It may be the end of dst.
func expand(dst, src []byte, width int, def []uint8, maxDef uint8) {
	done, k := expandFirst(dst, src, width, def, maxDef)
	dst, def = dst[done*width:], def[done:]
	last := len(src)/width - 1
	// A slot without a value also reads one, so that the loops have no branch.
	switch width {
	case 1:
		for i, l := range def {
			has := isLevel(l, maxDef)
			dst[i] = src[min(k, last)] & -byte(has)
			k += has
		}
	case 4:
		for i, l := range def {
			has := isLevel(l, maxDef)
			binary.LittleEndian.PutUint32(dst[i*4:], binary.LittleEndian.Uint32(src[min(k, last)*4:])&-uint32(has))
			k += has
		}
	case 8:
		for i, l := range def {
			has := isLevel(l, maxDef)
			binary.LittleEndian.PutUint64(dst[i*8:], binary.LittleEndian.Uint64(src[min(k, last)*8:])&-uint64(has))
			k += has
		}
	default:
		for i, l := range def {
			if slot := dst[i*width : (i+1)*width]; l == maxDef {
				copy(slot, src[k*width:])
				k++
			} else {
				clear(slot)
			}
		}
	}
}

// isLevel returns 1 if two levels are equal, else 0.
func isLevel(a, b uint8) int {
	if a == b {
		return 1
	}
	return 0
}
