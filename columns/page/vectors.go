//go:build (amd64 || arm64) && !sluice_noasm

package page

import (
	"runtime"

	"golang.org/x/sys/cpu"
)

// vectors reports whether the processor has AVX2 or NEON. Every arm64 has NEON.
var vectors = cpu.X86.HasAVX2 || runtime.GOARCH == "arm64"

// maxUnpackedWidth is the largest width of values that are within four bytes, wherever they begin.
const maxUnpackedWidth = 25

// unpack8 is unpack for a positive multiple of 8 values. It reads up to 32 bytes from the beginning of each group.
//
//go:noescape
func unpack8(dst *uint32, src *byte, n, width int, layout *unpacking)

// unpacking tells unpack8 where the eight values of a group are. The second half of its vector begins at the byte of
// the fifth value.
type unpacking struct {
	bytes  [32]uint8 // the four bytes in which each value begins, counted from the beginning of its half
	shifts [8]uint32
}

var unpackings = func() (all [maxUnpackedWidth + 1]unpacking) {
	for width := range all {
		for i := range 8 {
			bit := i*width - i/4*(width/2*8)
			all[width].shifts[i] = uint32(bit % 8)
			for k := range 4 {
				all[width].bytes[4*i+k] = uint8(bit/8 + k)
			}
		}
	}
	return all
}()

// unpackVectors is unpack for the first values, as long as src has a whole vector left. It returns their number.
func unpackVectors(dst []uint32, src []byte, width int) int {
	if !vectors || width == 0 || width > maxUnpackedWidth {
		return 0
	}
	n := len(dst) &^ 7
	if n/8*width > len(src)-32 { // a division takes longer than a short run
		n = max(len(src)-32, 0) / width * 8
	}
	if n > 0 {
		unpack8(&dst[0], &src[0], n, width, &unpackings[width])
	}
	return n
}
