package query

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// This file finds what a query does with the values of its tables, apart from passing them on.

// Comparison is a place where a query compares values of its tables by their order.
type Comparison struct {
	Of Origins
	// Sorts states that the values are compared with each other, as by ORDER BY and max.
	Sorts bool
	// Texts are the other operands; nil unless all are constant texts.
	Texts []string
}

var (
	// ordering are those that compare the values of their arguments, and orderingBy those that compare the second one.
	ordering = []string{"min", "max", "least", "greatest", "median", "quantile", "quantile_disc", "list_sort",
		"array_sort", "list_reverse_sort", "array_reverse_sort", "list_grade_up", "array_grade_up", "grade_up"}
	orderingBy = []string{"arg_min", "arg_max", "argmin", "argmax", "min_by", "max_by", "arg_min_null", "arg_max_null"}
)

// uses collects Division.Examined and Division.Comparisons.
type uses struct {
	*tracer
	examined    Origins
	comparisons []Comparison
}

// passing are the operators that look at no value, except in their expressions.
var passing = []string{"LOGICAL_PROJECTION", "LOGICAL_FILTER", "LOGICAL_ORDER_BY", "LOGICAL_LIMIT", "LOGICAL_TOP_N",
	"LOGICAL_SAMPLE", "LOGICAL_WINDOW", "LOGICAL_UNNEST", "LOGICAL_AGGREGATE_AND_GROUP_BY", "LOGICAL_POSITIONAL_JOIN",
	"LOGICAL_COMPARISON_JOIN", "LOGICAL_ASOF_JOIN", "LOGICAL_ANY_JOIN", "LOGICAL_CROSS_PRODUCT"}

func (u *uses) record(o *operator, in [][]Origins) {
	isUnionAll := o.Type == "LOGICAL_UNION" && (o.SetopAll == nil || *o.SetopAll)
	if !isUnionAll && !slices.Contains(passing, o.Type) && len(o.DistinctTargets) == 0 {
		u.examined = u.either(append(slices.Concat(in...), u.examined)...)
	}
	u.eachExpression(o, in, func(e *expression, in []Origins) {
		if e.Type == "BOUND_REF" && e.Index < len(in) {
			u.examined = u.either(u.examined, in[e.Index])
		}
		u.findComparisons(e, in)
	})
}

// findComparisons records the columns that an expression itself compares by their order.
func (u *uses) findComparisons(e *expression, in []Origins) {
	add := func(c Comparison, operands ...expression) {
		if c.Of = lists.Filter(u.either(u.originsOfAll(operands, in)...), Origin.isColumn); len(c.Of) > 0 {
			u.comparisons = append(u.comparisons, c)
		}
	}
	add(Comparison{Sorts: true}, u.sortKeys(e)...)
	name := e.Function.name()
	if len(e.Children) > 1 && e.Children[1].Value != nil && strings.Contains(name, "_aggr") { // as list_max calls it
		name = strings.Trim(string(e.Children[1].Value.Value), `"`)
	}
	switch {
	case strings.Contains(e.Type, "THAN") || strings.Contains(e.Type, "BETWEEN"):
		add(Comparison{Texts: otherTexts(e.Children)}, e.Children...)
	case slices.Contains(ordering, name):
		add(Comparison{Sorts: name != "least" && name != "greatest"}, e.Children...)
	case slices.Contains(orderingBy, name) && len(e.Children) > 1:
		add(Comparison{Sorts: true}, e.Children[1])
	}
}

// otherTexts returns Comparison.Texts for the operands of a comparison.
func otherTexts(operands []expression) (texts []string) {
	for i := range operands {
		var text string
		if c := operands[i].constant(); c != nil && json.Unmarshal(c.Value, &text) == nil {
			texts = append(texts, text)
		}
	}
	if len(texts) < len(operands)-1 {
		return nil
	}
	return texts
}

// constant returns the value of a constant before any cast; nil for other expressions.
func (e *expression) constant() *constant {
	if e.Type == "OPERATOR_CAST" && len(e.Children) == 1 {
		return e.Children[0].constant()
	}
	return e.Value
}

// sortKeys returns the expressions by which an aggregate or a window sorts its rows.
func (t *tracer) sortKeys(e *expression) []expression {
	var sorted struct {
		Orders []order `json:"orders"`
	}
	t.lost = t.lost || (e.OrderBys != nil && json.Unmarshal(e.OrderBys, &sorted) != nil)
	return lists.Of(slices.Concat(sorted.Orders, e.Orders, e.ArgumentOrders),
		func(o order) expression { return o.Expression })
}

// eachExpression calls do with the expressions of an operator and with all their parts, except for the columns that a
// projection passes on. An ORDER BY and each condition of a join get the form of an expression.
func (t *tracer) eachExpression(o *operator, in [][]Origins, do func(e *expression, in []Origins)) {
	var visit func(e *expression, in []Origins)
	visit = func(e *expression, in []Origins) {
		if e == nil {
			return
		}
		do(e, in)
		for _, part := range e.inputs() {
			visit(part, in)
		}
		for _, part := range slices.Concat(t.sortKeys(e), e.Partitions) {
			visit(&part, in)
		}
		visit(e.Filter, in)
	}
	all := slices.Concat(in...)
	list, _ := o.expressionList() // derived reports the error
	if o.Type == "LOGICAL_PROJECTION" {
		list = lists.Filter(list, func(e expression) bool { return e.Type != "BOUND_REF" })
	}
	for _, e := range slices.Concat(list, o.aggregate.Groups, o.DistinctTargets, []expression{{Orders: o.Orders}}) {
		visit(&e, all)
	}
	visit(o.join.Condition, all)
	for _, c := range o.join.Conditions {
		if c.Left == nil || c.Right == nil || len(in) != 2 {
			visit(c.Left, all)
			continue
		}
		visit(c.Left, in[0])
		visit(c.Right, in[1])
		sides := []expression{{Type: "BOUND_REF"}, {Type: "BOUND_REF", Index: 1}}
		do(&expression{Type: c.Comparison, Children: sides}, []Origins{t.copied(c.Left, in[0]), t.copied(c.Right, in[1])})
	}
}
