//go:build !sluice_noasm

package ndjson

import (
	"golang.org/x/sys/cpu"

	"github.com/sluice-engine/sluice/formats/text/textcolumn"
)

// hasVectors reports whether the processor has the instructions of uniformVectors.
var hasVectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2

// The sizes of fields in textcolumn have these flags.
//
//nolint:unused // the assembly uses them
const (
	quotedField = 1 << 30
	nullField   = 1 << 31
)

// uniformVectors is uniformGeneric with AVX2.
//
//go:noescape
func uniformVectors(list *textcolumn.Field, gaps *gap, b []byte, at, owned, rows int) (n, end int)

func uniformLines(list []textcolumn.Field, gaps []gap, b []byte, at, owned, rows int) (n, end int) {
	if !hasVectors {
		return uniformGeneric(list, gaps, b, at, owned, rows)
	}
	return uniformVectors(&list[0], &gaps[0], b, at, owned, rows)
}
