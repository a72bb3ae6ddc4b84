package spark

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// lanes reports whether the processor can multiply eight 64-bit numbers at a time (AVX-512), and avx2 whether it has
// AVX2.
var (
	lanes = cpu.X86.HasAVX512F && cpu.X86.HasAVX512DQ && cpu.X86.HasAVX512VL
	avx2  = cpu.X86.HasAVX2
)

// The functions in xxhash64_amd64.s hash n numbers, a positive multiple of 8, into n hashes.

//go:noescape
func longs8(vals *byte, h *uint64, n int)

//go:noescape
func doubles8(vals *byte, h *uint64, n int)

//go:noescape
func ints8(vals *byte, h *uint64, n int)

//go:noescape
func floats8(vals *byte, h *uint64, n int)

// The same functions for AVX2.

//go:noescape
func longs4(vals *byte, h *uint64, n int)

//go:noescape
func doubles4(vals *byte, h *uint64, n int)

//go:noescape
func ints4(vals *byte, h *uint64, n int)

//go:noescape
func floats4(vals *byte, h *uint64, n int)

// foldNumbers hashes the first numbers of data, in PLAIN form, into h. It processes multiples of eight and returns how
// many numbers it processed. data has one number for each hash.
func foldNumbers(f form, data []byte, h []uint64) int {
	n := len(h) &^ 7
	if n == 0 || (!lanes && !avx2) {
		return 0
	}
	vals, hashes := unsafe.SliceData(data), unsafe.SliceData(h)
	switch {
	case f == formRawLong && lanes:
		longs8(vals, hashes, n)
	case f == formRawLong:
		longs4(vals, hashes, n)
	case f == formDouble && lanes:
		doubles8(vals, hashes, n)
	case f == formDouble:
		doubles4(vals, hashes, n)
	case f == formRawInt && lanes:
		ints8(vals, hashes, n)
	case f == formRawInt:
		ints4(vals, hashes, n)
	case f == formFloat && lanes:
		floats8(vals, hashes, n)
	case f == formFloat:
		floats4(vals, hashes, n)
	default:
		return 0
	}
	return n
}

// arrays8 is foldArrays for n byte arrays, a positive multiple of 8, within size bytes.
//
//go:noescape
func arrays8(data *byte, size int, pos *uint32, h *uint64, n int) int

// foldArrays hashes the first byte arrays into h, eight at a time, and returns their number. It reads beyond the end
// of the arrays, and stops before eight for which the capacity of data is not sufficient.
func foldArrays(data []byte, pos []uint32, h []uint64) int {
	n := len(pos) &^ 7
	if n == 0 || !lanes {
		return 0
	}
	return arrays8(unsafe.SliceData(data), cap(data), &pos[0], &h[:n][0], n)
}
