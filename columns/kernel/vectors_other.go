//go:build !(amd64 || arm64) || sluice_noasm

package kernel

// Without assembly, these functions process nothing.

func maxFirst([]uint32) (highest uint32, n int) { return 0, 0 }

func widenFirst[T Code]([]uint32, []T) int { return 0 }

func clearAbsentFirst([]uint32, []uint8, uint8) int { return 0 }

func equalFirst([]byte, uint64) int { return 0 }
