//go:build !(amd64 || arm64) || sluice_noasm

package page

// Without assembly, these functions process nothing.

func expandFirst(_, _ []byte, _ int, _ []uint8, _ uint8) (levels, values int) { return 0, 0 }

func packFirst([]byte, []uint32, int) int { return 0 }

func unpackFirst([]uint32, []byte, int) int { return 0 }
