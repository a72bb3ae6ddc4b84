//go:build !sluice_noasm

package fastzstd

import (
	"golang.org/x/sys/cpu"

	"github.com/sluice-engine/sluice/columns/page/lz"
)

// fast reports whether the processor has the instructions of the assembly.
var fast = cpu.X86.HasAVX2 && cpu.X86.HasBMI2

// hasLanes reports whether it also has those of putCodesInLanes.
var hasLanes = cpu.X86.HasAVX512BW

// putWide is stream.putSequences.
//
//go:noescape
func putWide(w *stream, sequences []sequence, tables *[numFields]table)

// putCodesWide is stream.putCodes for a multiple of two groups.
//
//go:noescape
func putCodesWide(w *stream, literals []byte, codes *[256]code)

// putCodesInLanes is stream.putCodes for a positive multiple of numLanes.
//
//go:noescape
func putCodesInLanes(w *stream, literals []byte, packed *[256]uint16)

// codeWide is Encoder.code for at least one match.
//
//go:noescape
func codeWide(sequences *sequence, matches []lz.Match, counts *[numFields][maxSymbols]uint32)

// copyLiteralsWide copies the literals of matches. It reads and writes up to a unit beyond them.
//
//go:noescape
func copyLiteralsWide(dst, src *byte, matches []lz.Match) (written, read int)
