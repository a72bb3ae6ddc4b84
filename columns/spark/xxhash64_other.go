//go:build !amd64 || sluice_noasm

package spark

// foldNumbers processes nothing: only amd64 has vector instructions here.
func foldNumbers(form, []byte, []uint64) int { return 0 }

// foldArrays processes nothing either.
func foldArrays([]byte, []uint32, []uint64) int { return 0 }

func foldSmall([]int64, []uint64) int { return 0 }
