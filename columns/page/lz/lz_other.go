//go:build !amd64 || sluice_noasm

package lz

// fast reports that the assembly is not available.
const fast = false

func searchWide(*byte, *Finder, uint64, int, int, int, int) (n, end int) { panic("lz: no assembly") }

func searchTwiceWide(*byte, *Finder, int, int, int) (n, end int) { panic("lz: no assembly") }
