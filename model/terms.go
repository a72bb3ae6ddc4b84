package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
)

// An element of Select, SortWithin or RangeBy is a term: the name of a column, or an expression such as "a as b", "*",
// "a.b" or "ts desc". A column whose name is the whole text has precedence, so only a plan can resolve the terms.

// AllColumns is the term of Select for all columns of the input.
const AllColumns = "*"

var (
	aliasText = lazy.Regexp("(?is)^(.*\\S)\\s+as\\s+(" + QuotedName + "|[^\\s\"`)](?:[^\"`)]*[^\\s\"`)])?)$")
	orderText = lazy.Regexp(`(?is)^(.*?\S)(?:\s+(asc|desc))?(?:\s+nulls\s+(first|last))?$`)
	textsIn   = lazy.Regexp("'[^']*'|\"[^\"]*\"|`[^`]*`")
	fieldText = lazy.Regexp("(?s)^.+\\.(\"[^\"]+\"|`[^`]+`|[^.\"`]+)$")
	likeText  = lazy.Regexp(`(?i)\bi?like\s*'`)
)

// cutAlias splits "expression as name".
func cutAlias(text string) (expression, name string, ok bool) {
	m := aliasText().FindStringSubmatch(text)
	if m == nil {
		return "", "", false
	}
	return m[1], UnquoteName(m[2]), true
}

// UnquoteName removes the double quotes or backticks around a name.
func UnquoteName(name string) string {
	for _, quote := range []string{`"`, "`"} {
		if len(name) > 2 && strings.HasPrefix(name, quote) && strings.HasSuffix(name, quote) {
			return strings.ReplaceAll(name[1:len(name)-1], quote+quote, quote)
		}
	}
	return name
}

// quoteName quotes a name that cutAlias would not return otherwise.
func quoteName(name string) string {
	if _, parsed, _ := cutAlias("a as " + name); parsed == name {
		return name
	}
	return inQuotes(name)
}

// quoteOperand quotes a column before "as" or "desc" that would otherwise lose its own quotes or spaces there.
func quoteOperand(name string) string {
	if FieldName(name) == "" && (UnquoteName(name) != name || strings.TrimSpace(name) != name) {
		return inQuotes(name)
	}
	return name
}

// trimTerms removes the spaces around the elements of a list that has an expression, as in "a, b desc". In a list of
// names the spaces belong to the names.
func trimTerms(terms []string, isExpression func(string) bool) []string {
	if trimmed := lists.Of(terms, strings.TrimSpace); slices.ContainsFunc(trimmed, isExpression) {
		return trimmed
	}
	return terms
}

func isSelectExpression(term string) bool {
	_, _, isNamed := cutAlias(term)
	return isNamed || term == AllColumns || isExclusion(term)
}

// FieldName returns the name of the column for a term such as "a.b", if that selects a field; "" for other terms.
func FieldName(term string) string {
	if m := fieldText().FindStringSubmatch(term); m != nil && !isSelectExpression(term) {
		return UnquoteName(m[1])
	}
	return ""
}

func isSortExpression(term string) bool {
	column, _ := CutSortOrder(term)
	return column != term
}

// CutSortOrder splits a term such as "ts desc". As in Spark, nulls are first in ascending and last in descending order,
// unless the term ends with "nulls first" or "nulls last".
func CutSortOrder(term string) (column string, o SortOrder) {
	m := orderText().FindStringSubmatch(term)
	if m == nil || m[2]+m[3] == "" {
		return term, o
	}
	o.Descending = strings.EqualFold(m[2], "desc")
	o.NullsLast = strings.EqualFold(m[3], "last") || (o.Descending && m[3] == "")
	return UnquoteName(m[1]), o
}

// Term is the inverse of CutSortOrder.
func (o SortOrder) Term(column string) string {
	if o != (SortOrder{}) {
		column = quoteOperand(column)
	}
	if o.Descending {
		column += " desc"
	}
	switch {
	case o.NullsLast && !o.Descending:
		return column + " nulls last"
	case o.Descending && !o.NullsLast:
		return column + " nulls first"
	}
	return column
}

// normalizeTerms removes the spaces after the commas between expressions.
func (s *JobSpec) normalizeTerms() {
	s.PartitionBy = normalizeTimeParts(s.PartitionBy)
	s.Select = trimTerms(joinExclusion(s.Select), isSelectExpression)
	s.SortWithin = trimTerms(s.SortWithin, isSortExpression)
	s.RangeBy = trimTerms(s.RangeBy, isSortExpression)
}

func firstByte(text string) string { return text[:1] }

// HasExpressions reports whether an option has a term that is more than the name of a column, such as "a as b".
func (s *JobSpec) HasExpressions() bool {
	return slices.ContainsFunc(s.Select, isSelectExpression) ||
		likeText().MatchString(textsIn().ReplaceAllStringFunc(s.Where, firstByte)) ||
		slices.ContainsFunc(s.PartitionBy, IsExtendedPart) ||
		slices.ContainsFunc(s.RangeBy, isSortExpression) ||
		slices.ContainsFunc(s.SortWithin, isSortExpression)
}

// resolvedTerms is what the expressions of a job state besides the names of columns. It is not changed after Resolved.
type resolvedTerms struct {
	renames  Renames
	excluded []string
	orders   map[string]SortOrder // of the columns whose term states one
}

// Resolved returns the job with the names of the output's columns in place of its terms. Renames and SortOrders then
// return the rest. isColumn reports whether the input has a column. The error is a *Failure of ReasonUser.
func (s JobSpec) Resolved(isColumn func(name string) bool) (_ JobSpec, err error) {
	if s.terms != nil {
		return s, nil
	}
	t := &resolvedTerms{orders: map[string]SortOrder{}}
	if s.Select, err = t.resolveSelect(s.Select, isColumn); err != nil {
		return s, Failf(ReasonUser, "select: %w", err)
	}
	if s.SortWithin, err = t.resolveOrders(s.SortWithin, isColumn); err != nil {
		return s, Failf(ReasonUser, "sort_within: %w", err)
	}
	if s.RangeBy, err = t.resolveOrders(s.RangeBy, isColumn); err != nil {
		return s, Failf(ReasonUser, "range_by: %w", err)
	}
	s.terms = t
	return s, nil
}

// resolveSelect returns the selected columns; nil for all that are not excluded.
func (t *resolvedTerms) resolveSelect(terms []string, isColumn func(string) bool) (names []string, err error) {
	all, plain := false, ""
	sources, targets := map[string]bool{}, map[string]bool{}
	for _, term := range terms {
		from, to, isNamed := cutAlias(term)
		if FieldName(from) == "" { // the parts of a path keep their quotes
			from = UnquoteName(from)
		}
		switch {
		case FieldName(term) != "" && !isColumn(term):
			from, to = term, FieldName(term)
		case !isSelectExpression(term) || isColumn(term):
			from, to = term, term
			plain = term
		case isExclusion(term):
			all = true
			t.excluded = append(t.excluded, excludedBy(term)...)
			continue
		case !isNamed:
			all = true
			continue
		}
		if sources[from] {
			return nil, fmt.Errorf("column %q is named twice: `sluice query` can copy a column", from)
		}
		if targets[to] {
			return nil, fmt.Errorf("two columns get the name %q: choose another name for one of them", to)
		}
		sources[from], targets[to] = true, true
		names = append(names, to)
		if from != to {
			t.renames = append(t.renames, Rename{From: from, To: to})
		}
	}
	if i := slices.IndexFunc(t.excluded, func(name string) bool { return sources[name] }); i >= 0 {
		return nil, fmt.Errorf("column %q is both excluded and selected: remove one of them", t.excluded[i])
	}
	switch {
	case all && plain != "":
		return nil, fmt.Errorf("%q: * has all columns already, so only 'OLD as NEW' can follow it; `sluice query` computes other columns", plain)
	case all:
		return nil, nil
	}
	return names, nil
}

// resolveOrders returns the columns of some terms. A column has one order in all options, so that ranges and the rows
// in them make one sorted output.
func (t *resolvedTerms) resolveOrders(terms []string, isColumn func(string) bool) (names []string, err error) {
	for _, term := range terms {
		name, o := CutSortOrder(term)
		if name != term && isColumn(term) {
			name = term
		}
		if slices.Contains(names, name) {
			return nil, fmt.Errorf("column %q is named twice", name)
		}
		names = append(names, name)
		if name == term {
			continue
		}
		if before, has := t.orders[name]; has && before != o {
			return nil, fmt.Errorf("column %q has another order in --sort-within: give it the same in both", name)
		}
		t.orders[name] = o
	}
	return names, nil
}

// Renames returns the columns that a result of Resolved renames.
func (s *JobSpec) Renames() Renames {
	if s.terms == nil {
		return nil
	}
	return s.terms.renames
}

// WithRenames returns a result of Resolved with other values of Rename.Loose.
func (s JobSpec) WithRenames(renames Renames) JobSpec {
	s.terms = &resolvedTerms{renames: renames, excluded: s.terms.excluded, orders: s.terms.orders}
	return s
}

// SortOrders returns the order of each of some columns in a result of Resolved; nil if all have the zero value.
func (s *JobSpec) SortOrders(columns []string) []SortOrder {
	if s.terms == nil || !slices.ContainsFunc(columns, func(c string) bool { return s.terms.orders[c] != SortOrder{} }) {
		return nil
	}
	return lists.Of(columns, func(c string) SortOrder { return s.terms.orders[c] })
}

// SortTerms returns the terms for some sort columns of the job, for another job or for people.
func (s *JobSpec) SortTerms(columns []string) []string {
	if s.terms == nil {
		return columns
	}
	return lists.Of(columns, func(c string) string { return s.terms.orders[c].Term(c) })
}

// Unresolved is the inverse of Resolved.
func (s JobSpec) Unresolved() JobSpec {
	renames := s.Renames()
	renamed := lists.Of(renames, func(r Rename) string { return r.To })
	if excluded := s.ExcludedColumns(); len(excluded) > 0 {
		s.Select = append([]string{exclusionOf(excluded)}, renamed...)
	} else if len(renames) > 0 && len(s.Select) == 0 {
		s.Select = append([]string{AllColumns}, renamed...)
	}
	if len(renames) > 0 {
		s.Select = lists.Of(s.Select, func(name string) string {
			if i := slices.IndexFunc(renames, func(r Rename) bool { return r.To == name }); i >= 0 {
				return quoteOperand(renames[i].From) + " as " + quoteName(name)
			}
			return name
		})
	}
	s.SortWithin, s.RangeBy = s.SortTerms(s.SortWithin), s.SortTerms(s.RangeBy)
	s.PartitionBy = WithNullIf(s.PartitionBy, s.nullIf)
	s.terms, s.nullIf = nil, nil
	return s
}
