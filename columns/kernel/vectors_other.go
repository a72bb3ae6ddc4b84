//go:build !amd64 || sluice_noasm

package kernel

// These functions process nothing: only amd64 has vector instructions here.

func maxFirst([]uint32) (highest uint32, n int) { return 0, 0 }

func widenFirst[T Code]([]uint32, []T) int { return 0 }

func clearAbsentFirst([]uint32, []uint8, uint8) int { return 0 }

func setAbsentFirst([]uint64, []uint8, uint8, uint64) int { return 0 }

func equalFirst([]byte, uint64) int { return 0 }

func transposeFirst(_, _, _ []uint32) int { return 0 }

func appendStartsFirst(starts []uint32, _ []uint8, from, _ int) (_ []uint32, next int) {
	return starts, from
}

func gatherWideFirst(_, _ []Wide, _ []uint32) int { return 0 }
