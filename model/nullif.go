package model

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
)

// The element nullif(team, '') of PartitionBy makes the same directories as team, and puts the rows with an empty text
// into that of null. So a plan works with the column, and keeps only a list of such columns.

var nullIfText = lazy.Regexp(`(?is)^\s*nullif\s*\(\s*(.+?)\s*,\s*''\s*\)\s*$`)

// cutNullIf returns the column in an element of PartitionBy with nullif. It returns other elements unchanged.
func cutNullIf(term string) (column string, ok bool) {
	if !strings.Contains(term, "''") { // spares most jobs the regular expression
		return term, false
	}
	if m := nullIfText().FindStringSubmatch(term); m != nil {
		return UnquoteName(m[1]), true
	}
	return term, false
}

// WithNullIf returns the elements of PartitionBy that make the empty texts of some of its columns null.
func WithNullIf(partitionBy, columns []string) []string {
	terms := slices.Clone(partitionBy)
	for i, term := range terms {
		if slices.Contains(columns, term) {
			terms[i] = "nullif(" + quoteName(term) + ", '')"
		}
	}
	return terms
}

// WithoutNullIf returns the job with the column in place of each nullif in PartitionBy. NullIfEmpty then returns these
// columns, and Unresolved puts the terms back.
func (s JobSpec) WithoutNullIf() JobSpec {
	for i, term := range s.PartitionBy {
		if column, ok := cutNullIf(term); ok {
			s.PartitionBy, s.nullIf = slices.Clone(s.PartitionBy), append(slices.Clip(s.nullIf), column)
			s.PartitionBy[i] = column
		}
	}
	return s
}

// NullIfEmpty returns the columns that WithoutNullIf has found.
func (s *JobSpec) NullIfEmpty() []string { return s.nullIf }
