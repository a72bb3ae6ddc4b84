//go:build !sluice_noasm

package page

// pack16 packs a positive multiple of 16 values of up to 16 bits. It writes 16 bytes from the beginning of each group.
//
//go:noescape
func pack16(dst *byte, src *uint32, n, width int)

// packFirst packs the first pairs of groups, and returns the number of their values. It overwrites up to packedSlack
// bytes after them.
func packFirst(dst []byte, vals []uint32, width int) int {
	n := len(vals) &^ 15
	if n == 0 || !vectors || width > 16 {
		return 0
	}
	pack16(&dst[:n/8*width+packedSlack][0], &vals[0], n, width)
	return n
}

func unpackFirst(dst []uint32, src []byte, width int) int { return unpackVectors(dst, src, width) }

// expandFirst processes nothing: only amd64 has vector instructions for it.
func expandFirst(_, _ []byte, _ int, _ []uint8, _ uint8) (levels, values int) { return 0, 0 }
