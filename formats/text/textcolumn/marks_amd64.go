//go:build !sluice_noasm

package textcolumn

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// vectors reports whether the processor has AVX2.
var vectors = cpu.X86.HasAVX2

// markVectors is markGeneric for n blocks of 64 bytes; n is positive.
//
//go:noescape
func markVectors(m *uint64, b *byte, n int, chars *[4]byte, low byte) (high byte)

func mark(m []uint64, b []byte, chars [4]byte, low byte) (high byte) {
	if !vectors {
		return markGeneric(m, b, chars, low)
	}
	return markVectors(unsafe.SliceData(m), unsafe.SliceData(b), len(m), &chars, low)
}
