//go:build !sluice_noasm

package page

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// lanes reports whether the processor has the instructions of lanes_amd64.s.
var lanes = cpu.X86.HasAVX512VBMI && cpu.X86.HasAVX512BW && cpu.X86.HasAVX512DQ && cpu.X86.HasAVX512VL

// In these functions n is a positive multiple of 16.

//go:noescape
func expand4(dst, src *byte, def *uint8, n int, maxDef uint8) int

//go:noescape
func expand8(dst, src *byte, def *uint8, n int, maxDef uint8) int

//go:noescape
func unpack16(dst *uint32, src *byte, n, width int)

// expandFirst is expand for the first levels. It returns how many levels and values it has processed.
func expandFirst(dst, src []byte, width int, def []uint8, maxDef uint8) (levels, values int) {
	n := len(def) &^ 15
	if n == 0 || !lanes {
		return expandVectors(dst, src, width, def, maxDef)
	}
	to, from := unsafe.SliceData(dst[:n*width]), unsafe.SliceData(src)
	switch width {
	case 4:
		return n, expand4(to, from, &def[0], n, maxDef)
	case 8:
		return n, expand8(to, from, &def[0], n, maxDef)
	}
	return 0, 0
}

// unpackFirst is unpack for the first values. It returns their number.
func unpackFirst(dst []uint32, src []byte, width int) int {
	n := len(dst) &^ 15
	if n == 0 || !lanes || width == 0 || width > maxUnpackedWidth {
		return unpackVectors(dst, src, width)
	}
	unpack16(&dst[0], &src[:n/8*width][0], n, width)
	return n
}
