package fastzstd

import "golang.org/x/sys/cpu"

// fast reports whether the processor has the instructions of the assembly.
var fast = cpu.X86.HasBMI2

// putWide is stream.putSequences.
//
//go:noescape
func putWide(w *stream, sequences []sequence, tables *[numFields]table)

// putCodesWide is stream.putCodes for a multiple of two groups.
//
//go:noescape
func putCodesWide(w *stream, literals []byte, codes *[256]code)
