//go:build !sluice_noasm

package lz

import "golang.org/x/sys/cpu"

// fast reports whether the processor has the instructions of the assembly. All with BMI2 have LZCNT, too.
var fast = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2

// searchWide is Finder.search. b is the byte at position 0.
//
//go:noescape
func searchWide(b *byte, f *Finder, factor uint64, shift, at, begin, last int) (n, end int)

// searchTwiceWide is Finder.searchTwice.
//
//go:noescape
func searchTwiceWide(b *byte, f *Finder, at, begin, last int) (n, end int)
