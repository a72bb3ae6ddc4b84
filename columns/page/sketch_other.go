//go:build !amd64 || sluice_noasm

package page

func chooseInVectors[T uint32 | uint64]([]T) (chosen uint64, ok bool) { return 0, false }
