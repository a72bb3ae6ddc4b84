//go:build !sluice_noasm

package ndjson

import (
	"golang.org/x/sys/cpu"

	"github.com/sluice-engine/sluice/formats/text/textcolumn"
)

// hasVectors reports whether the processor has the instructions of uniformLines.
var hasVectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2

// The sizes of fields in textcolumn have these flags.
//
//nolint:unused // the assembly uses them
const (
	quotedField = 1 << 30
	nullField   = 1 << 31
)

// uniformLines stores the fields of the lines from b[at] on, at most rows, that begin before the position owned. It
// stops at a line with other gaps, an escape, an exponent or a nested value, and near the end of b. It returns the
// number of lines and their end.
//
//go:noescape
func uniformLines(list *textcolumn.Field, gaps *gap, b []byte, at, owned, rows int) (n, end int)
