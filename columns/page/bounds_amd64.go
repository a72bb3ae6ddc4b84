//go:build !sluice_noasm

package page

import (
	"bytes"
	"slices"
	"unsafe"
)

// The functions in bounds_amd64.s write the smallest keys of each lane to the first half of ends, and the largest keys
// to the second half. n is the size of vals in bytes, a positive multiple of 64.

//go:noescape
func extremes64(ends *[16]uint64, vals *byte, n int, flip, negative uint64)

//go:noescape
func extremes32(ends *[16]uint64, vals *byte, n int, flip, negative uint32)

// extremes returns the smallest and the largest key of the first n numbers, as many as fill whole vectors. If n is 0
// the keys have no meaning.
func extremes[T uint16 | uint32 | uint64](numbers []T, flip, negative T) (kmin, kmax T, n int) {
	size := len(numbers) * int(unsafe.Sizeof(flip)) &^ 63
	if !vectors || size == 0 || unsafe.Sizeof(flip) < 4 {
		return 0, 0, 0
	}
	var ends [16]uint64
	vals := (*byte)(unsafe.Pointer(unsafe.SliceData(numbers)))
	if unsafe.Sizeof(flip) == 8 {
		extremes64(&ends, vals, size, uint64(flip), uint64(negative))
	} else {
		extremes32(&ends, vals, size, uint32(flip), uint32(negative))
	}
	lanes := unsafe.Slice((*T)(unsafe.Pointer(&ends)), int(unsafe.Sizeof(ends)/unsafe.Sizeof(flip)))
	return slices.Min(lanes[:len(lanes)/2]), slices.Max(lanes[len(lanes)/2:]), size / int(unsafe.Sizeof(flip))
}

// extremeArrays returns the positions of the least and the greatest byte array before end. The array at end is the
// first that ends within the last 32 of n bytes. There is at least one array.
//
//go:noescape
func extremeArrays(vals *byte, n int) (lo, hi, end int)

// minMaxArrays is minMaxBytes for byte arrays.
func minMaxArrays(vals []byte) (lo, hi []byte) {
	if !vectors {
		return minMaxBytes(0, vals)
	}
	least, greatest, end := extremeArrays(&vals[0], len(vals))
	lo, hi = minMaxFunc(0, vals[end:], bytes.Compare)
	if v, _ := nextPlain(0, vals[least:]); bytes.Compare(v, lo) < 0 {
		lo = v
	}
	if v, _ := nextPlain(0, vals[greatest:]); bytes.Compare(v, hi) > 0 {
		hi = v
	}
	return lo, hi
}
