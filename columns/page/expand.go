package page

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// expand fills one slot of dst for each level: with the next value of src if the level is maxDef, and otherwise with
// zeros. src must have a value for each such level, and at least one. It may be the end of dst.
func expand(dst, src []byte, width int, def []uint8, maxDef uint8) {
	done, k := expandFirst(dst, src, width, def, maxDef)
	dst, def = dst[done*width:], def[done:]
	switch width {
	case 1:
		expandNumbers(dst, src, k, def, maxDef)
	case 4:
		expandNumbers(kernel.Values[uint32](dst), kernel.Values[uint32](src), k, def, maxDef)
	case 8:
		expandNumbers(kernel.Values[uint64](dst), kernel.Values[uint64](src), k, def, maxDef)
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

// expandNumbers is expand for the values from src[k] on.
func expandNumbers[T uint8 | uint32 | uint64](dst, src []T, k int, def []uint8, maxDef uint8) {
	i, full := 0, uint64(maxDef)*0x0101010101010101
	for ; i+8 <= len(def) && k+8 <= len(src); i += 8 {
		to, from := (*[8]T)(dst[i:i+8]), (*[8]T)(src[k:k+8])
		levels := (*[8]uint8)(def[i : i+8])
		if binary.LittleEndian.Uint64(levels[:]) == full {
			some := *from // the compiler calls a function for arrays that may overlap
			*to = some
			k += 8
			continue
		}
		// A slot without a value also reads one, so that the loops have no branch.
		n := 0
		for j, l := range levels {
			has := isLevel(l, maxDef)
			to[j] = from[n&7] & -T(has)
			n += has
		}
		k += n
	}
	for ; i < len(def); i++ {
		has := isLevel(def[i], maxDef)
		dst[i] = src[min(k, len(src)-1)] & -T(has)
		k += has
	}
}

// isLevel returns 1 if two levels are equal, else 0.
func isLevel(a, b uint8) int {
	if a == b {
		return 1
	}
	return 0
}
