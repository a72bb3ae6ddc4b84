//go:build !amd64 || sluice_noasm

package kernel

// These functions process nothing: only amd64 has vector instructions here.

func gatherWideFirst(_, _ []Wide, _ []uint32) int { return 0 }

func setAbsentFirst([]uint64, []uint8, uint8, uint64) int { return 0 }
