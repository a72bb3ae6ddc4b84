//go:build (amd64 || arm64) && !sluice_noasm

package kernel

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// vectors reports whether the processor has AVX2 or NEON. Every arm64 has NEON.
var vectors = cpu.X86.HasAVX2 || runtime.GOARCH == "arm64"

// In these functions n is a positive multiple of 16.

//go:noescape
func max32(codes *uint32, n int) uint32

//go:noescape
func widen8(dst *uint32, src *byte, n int)

//go:noescape
func widen16(dst *uint32, src *byte, n int)

//go:noescape
func clearAbsent32(codes *uint32, def *uint8, n int, maxDef uint8)

// first returns how many of n elements the vector instructions process. The functions below return that number.
func first(n int) int {
	if !vectors {
		return 0
	}
	return n &^ 15
}

func maxFirst(codes []uint32) (highest uint32, n int) {
	n = first(len(codes))
	if n > 0 {
		highest = max32(&codes[0], n)
	}
	return highest, n
}

func widenFirst[T Code](dst []uint32, src []T) int {
	n := first(len(src))
	switch {
	case n == 0:
	case unsafe.Sizeof(src[0]) == 1:
		widen8(&dst[0], &Bytes(src)[0], n)
	case unsafe.Sizeof(src[0]) == 2:
		widen16(&dst[0], &Bytes(src)[0], n)
	default:
		copy(Bytes(dst), Bytes(src[:n]))
	}
	return n
}

func clearAbsentFirst(codes []uint32, def []uint8, maxDef uint8) int {
	n := first(len(codes))
	if n > 0 {
		clearAbsent32(&codes[0], &def[0], n, maxDef)
	}
	return n
}

// equalVectors returns the size of the first whole units of 32 bytes that consist of one word.
//
//go:noescape
func equalVectors(b []byte, word uint64) int

func equalFirst(b []byte, word uint64) int {
	if !vectors {
		return 0
	}
	return equalVectors(b, word)
}
