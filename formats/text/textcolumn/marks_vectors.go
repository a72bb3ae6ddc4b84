//go:build (amd64 || arm64) && !sluice_noasm

package textcolumn

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// vectors reports whether the processor has AVX2 or NEON. Every arm64 has NEON.
var vectors = cpu.X86.HasAVX2 || runtime.GOARCH == "arm64"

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

// separateVectors is separateGeneric for at least one word.
//
//go:noescape
func separateVectors(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool)

func separate(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool) {
	if !vectors || len(ends) == 0 {
		return separateGeneric(ends, quotes, b, chars)
	}
	return separateVectors(ends, quotes, b, chars)
}
