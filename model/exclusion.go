package model

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
)

// An exclusion is the term of Select for all columns but some: "* exclude (a, b)" as in DuckDB, or "* except (a, b)" as
// in Spark. One name needs no parentheses.

var (
	exclusionText = lazy.Regexp(`(?is)^\*\s*(?:exclude|except)(?:\s*\((.*)\)|\s+([^\s(].*))$`)
	exclusionHead = lazy.Regexp(`(?is)^\s*\*\s*(?:exclude|except)\s*\(`)
	listedName    = lazy.Regexp("(?:\"[^\"]*\"|`[^`]*`|[^,])+")
	bareName      = lazy.Regexp(`^\w+$`)
)

func isExclusion(term string) bool { return exclusionText().MatchString(term) }

// excludedBy returns the columns that an exclusion names.
func excludedBy(term string) []string {
	m := exclusionText().FindStringSubmatch(term)
	return lists.Of(listedName().FindAllString(m[1]+m[2], -1), func(name string) string {
		return UnquoteName(strings.TrimSpace(name))
	})
}

// exclusionOf is the inverse of excludedBy.
func exclusionOf(columns []string) string {
	return "* exclude (" + strings.Join(lists.Of(columns, func(name string) string {
		if bareName().MatchString(name) {
			return name
		}
		return inQuotes(name)
	}), ", ") + ")"
}

func inQuotes(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// joinExclusion repairs an exclusion that a flag has divided at its commas, as it divides every list.
func joinExclusion(terms []string) []string {
	from := slices.IndexFunc(terms, exclusionHead().MatchString)
	if from < 0 {
		return terms
	}
	var parts []string
	for _, part := range terms[from:] {
		if len(parts) > 0 && strings.Contains(part, ",") && !strings.ContainsAny(part, "\"`") {
			part = inQuotes(part) // the flag has removed the quotes
		}
		parts = append(parts, part)
		term := strings.Join(parts, ",")
		bare := textsIn().ReplaceAllString(strings.ReplaceAll(term, "'", ""), "")
		if strings.Count(bare, "(") <= strings.Count(bare, ")") {
			return slices.Concat(terms[:from], []string{term}, terms[from+len(parts):])
		}
	}
	return terms
}

// ExcludedColumns returns the columns of the input that "* exclude (a, b)" names in a result of Resolved.
func (s *JobSpec) ExcludedColumns() []string {
	if s.terms == nil {
		return nil
	}
	return s.terms.excluded
}
