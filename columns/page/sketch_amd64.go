//go:build !sluice_noasm

package page

import "unsafe"

//go:noescape
func choose32(numbers unsafe.Pointer) uint64

//go:noescape
func choose64(numbers unsafe.Pointer) uint64

// chooseInVectors is choose for exactly 64 numbers, with AVX2.
func chooseInVectors[T uint32 | uint64](numbers []T) (chosen uint64, ok bool) {
	switch {
	case !vectors || len(numbers) != 64:
		return 0, false
	case unsafe.Sizeof(numbers[0]) == 4:
		return choose32(unsafe.Pointer(&numbers[0])), true
	}
	return choose64(unsafe.Pointer(&numbers[0])), true
}
