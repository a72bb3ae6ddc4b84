//go:build !amd64 || sluice_noasm

package kernel

// These functions process nothing: only amd64 has vector instructions here.

func transposeFirst(_, _, _ []uint32) int { return 0 }

func appendStartsFirst(starts []uint32, _ []uint8, from, _ int) (_ []uint32, next int) {
	return starts, from
}
