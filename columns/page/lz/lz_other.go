//go:build !amd64

package lz

// fast reports that searchWide is not available.
const fast = false

func searchWide(*byte, *uint32, *Match, uint64, int, int) (n, end int) { panic("lz: no assembly") }
