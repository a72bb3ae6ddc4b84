//go:build !sluice_noasm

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

// The functions in xxhash64_amd64.s hash n numbers, a positive multiple of 32, into n hashes.

//go:noescape
func longs8(vals *byte, h *uint64, n int)

//go:noescape
func doubles8(vals *byte, h *uint64, n int)

//go:noescape
func ints8(vals *byte, h *uint64, n int)

//go:noescape
func floats8(vals *byte, h *uint64, n int)

// The same functions for AVX2, and for a positive multiple of 8.

//go:noescape
func longs4(vals *byte, h *uint64, n int)

//go:noescape
func doubles4(vals *byte, h *uint64, n int)

//go:noescape
func ints4(vals *byte, h *uint64, n int)

//go:noescape
func floats4(vals *byte, h *uint64, n int)

// foldNumbers hashes the first numbers of data, in PLAIN form, into h. It returns how many numbers it processed, and
// leaves fewer than 32. data has one number for each hash.
func foldNumbers(f form, data []byte, h []uint64) int {
	n := len(h) &^ 7
	if n == 0 || !avx2 {
		return 0
	}
	wide := lanes && n >= 32
	if wide {
		n &^= 31
	}
	vals, hashes := unsafe.SliceData(data), unsafe.SliceData(h)
	switch {
	case f == formRawLong && wide:
		longs8(vals, hashes, n)
	case f == formRawLong:
		longs4(vals, hashes, n)
	case f == formDouble && wide:
		doubles8(vals, hashes, n)
	case f == formDouble:
		doubles4(vals, hashes, n)
	case f == formRawInt && wide:
		ints8(vals, hashes, n)
	case f == formRawInt:
		ints4(vals, hashes, n)
	case f == formFloat && wide:
		floats8(vals, hashes, n)
	case f == formFloat:
		floats4(vals, hashes, n)
	default:
		return 0
	}
	return n
}

// small8 hashes n small decimals, a positive multiple of 32.
//
//go:noescape
func small8(vals *int64, h *uint64, n int)

// foldSmall hashes the first of some small decimals into h, and returns their number.
func foldSmall(numbers []int64, h []uint64) int {
	n := len(numbers) &^ 31
	if n == 0 || !lanes || !cpu.X86.HasAVX512CD || !cpu.X86.HasAVX512BW {
		return 0
	}
	small8(&numbers[0], &h[:n][0], n)
	return n
}

// tail has the bytes after the last whole stripe of eight byte arrays: at most 31 of each.
type tail struct {
	words   [4][8]uint64 //nolint:unused // assembly uses it
	lengths [8]uint64    //nolint:unused // assembly uses it
}

// stripes8 hashes the whole stripes of n byte arrays, a positive multiple of 8, within size bytes, and stores their
// tails. It returns the number of arrays that it processed.
//
//go:noescape
func stripes8(data *byte, size int, pos *uint32, h *uint64, n int, tails *tail) int

// tails8 completes the hashes of n arrays, a positive multiple of 8, after stripes8.
//
//go:noescape
func tails8(h *uint64, n int, tails *tail)

// arrays1 hashes n byte arrays within size bytes, at least one, and returns the number of those that it processed.
//
//go:noescape
func arrays1(data *byte, size int, pos *uint32, h *uint64, n int) int

// foldArrays hashes the first byte arrays into h, and returns their number. It reads beyond the end of the arrays, and
// stops before those for which the capacity of data is not sufficient. pos must not be empty.
func foldArrays(data []byte, pos []uint32, h []uint64) (done int) {
	n := len(pos) &^ 7
	if n == 0 || !lanes {
		return arrays1(unsafe.SliceData(data), cap(data), &pos[0], &h[:len(pos)][0], len(pos))
	}
	h = h[:n]
	var tails [16]tail // 5 KiB, which stay in the first-level cache
	for done < n {
		want := min(n-done, 8*len(tails))
		got := stripes8(unsafe.SliceData(data), cap(data), &pos[done], &h[done], want, &tails[0])
		if got > 0 {
			tails8(&h[done], got, &tails[0])
		}
		done += got
		if got < want {
			break
		}
	}
	return done
}
