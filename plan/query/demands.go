package query

import (
	"encoding/json"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Use.Filter has only comparisons with constants. A condition such as make_date(year, month, day) < '2026-07-02' can
// exclude whole directories, too, if DuckDB evaluates it for their values. This file writes such conditions as SQL.

// Demand is a condition that all rows of a table meet that the query needs.
type Demand struct {
	SQL string
	// Columns are those that it reads.
	Columns []Column
}

// demandsOf returns the demands of a LOGICAL_GET and of the expressions above it, as far as they have a formula.
func (r *read) demandsOf(o *operator, above []expression) (all []Demand) {
	read := lists.Of(o.scan.ColumnIndexes, func(c columnIndex) int {
		if _, isWhole := itemOf(c, r.names); !isWhole {
			return -1
		}
		return int(c.Index)
	})
	for _, f := range o.scan.TableFilters.Filters {
		if f.Key < len(read) {
			for _, e := range expressionsOf(f.Value) {
				all = r.appendDemands(all, e, read[f.Key:f.Key+1])
			}
		}
	}
	for i := range above {
		all = r.appendDemands(all, &above[i], pick(read, o.scan.ProjectionIDs))
	}
	return all
}

// expressionsOf returns the expressions that a scanFilter demands.
func expressionsOf(text json.RawMessage) (all []*expression) {
	var f scanFilter
	switch err := json.Unmarshal(text, &f); {
	case err != nil:
	case f.Type == "EXPRESSION_FILTER" && f.Expression != nil:
		all = append(all, f.Expression)
	case f.Type == "LEGACY_CONJUNCTION_AND":
		for _, child := range f.Children {
			all = append(all, expressionsOf(child)...)
		}
	}
	return all
}

// appendDemands appends the demands of an expression. columns has the index in the table of each column that it can
// read, or -1 for one that is no whole column.
func (r *read) appendDemands(all []Demand, e *expression, columns []int) []Demand {
	if parts := conjuncts(e); parts != nil {
		for i := range parts {
			all = r.appendDemands(all, &parts[i], columns)
		}
		return all
	}
	f := formulaOf(e, func(i int) *formula {
		if i < 0 || i >= len(columns) || columns[i] < 0 {
			return &formula{reads: []int{-1}}
		}
		return r.formula(columns[i])
	})
	if f == nil || len(f.reads) == 0 || slices.Contains(f.reads, -1) {
		return all
	}
	return append(all, Demand{SQL: f.sql,
		Columns: lists.Of(f.reads, func(i int) Column { return Column{Name: r.names[i], Type: r.types[i].String()} })})
}

// conjuncts returns the parts of an AND or a BETWEEN; nil for other expressions.
func conjuncts(e *expression) []expression {
	if e.Type == "CONJUNCTION_AND" {
		return e.Children
	}
	var ends struct {
		HasLower bool `json:"lower_inclusive"`
		HasUpper bool `json:"upper_inclusive"`
	}
	if e.Type != "COMPARE_BETWEEN" || len(e.Children) != 3 || json.Unmarshal([]byte(e.FunctionData.text), &ends) != nil {
		return nil
	}
	compare := func(operator string, orEqual bool, end expression) expression {
		if orEqual {
			operator += "OREQUALTO"
		}
		return expression{Type: operator, Children: []expression{e.Children[0], end}}
	}
	return []expression{compare("COMPARE_GREATERTHAN", ends.HasLower, e.Children[1]),
		compare("COMPARE_LESSTHAN", ends.HasUpper, e.Children[2])}
}
