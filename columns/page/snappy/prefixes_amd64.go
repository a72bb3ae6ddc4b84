//go:build !sluice_noasm

package snappy

import "golang.org/x/sys/cpu"

// hasPrefixes reports whether the processor has the instructions of copyPrefixesWide.
var hasPrefixes = cpu.X86.HasAVX2 && cpu.X86.HasBMI1

// copyPrefixesWide is prefixes.copyPrefixes. It may write 36 bytes more than it returns.
//
//go:noescape
func copyPrefixesWide(p *prefixes, dst, src *byte, at, last, tail int) (written, next int)
