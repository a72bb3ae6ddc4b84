package query

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// A job that reads each file once must know which of its conditions could be true for the same rows tomorrow. This file
// finds the conditions on the rows of Options.Fed, and what else they depend on.

// Condition is an operand of the AND in a WHERE or in an inner join.
type Condition struct {
	// Of are the columns of Options.Fed on which it depends; at least one.
	Of Origins
	// Waits states that it reads the clock, and may become true later. ts > now() - INTERVAL 1 DAY never does.
	Waits bool
	// Subquery states that it depends on a subquery, and Joins that it compares the columns of joined tables instead.
	Subquery, Joins bool
	// Opaque states that it cannot become a Demand, because a function has no formula.
	Opaque bool
}

// While a plan is traced, these origins of no table stand for the fields of a Condition.
var (
	ofClock    = Origin{Path: []string{"clock"}}
	ofSubquery = Origin{Path: []string{"subquery"}}
	ofOpaque   = Origin{Path: []string{"opaque"}}
)

// subqueryAlias is the name of the reference to the value of a subquery.
const subqueryAlias = "SUBQUERY"

// conditionFinder follows everything on which a column depends.
type conditionFinder struct {
	tracer
	*analysis
	found []Condition
}

// conditionsOf returns the conditions in a plan that is not optimized, which may be nil.
func (a *analysis) conditionsOf(plan *operator) []Condition {
	f := &conditionFinder{analysis: a}
	f.tracer = tracer{exact: true, visit: f.record, depends: f.dependencies, mark: f.markOf}
	f.trace(plan, 0)
	return f.found
}

func (f *conditionFinder) isOfFed(o Origin) bool { return f.isFed(o.Table) }

func (f *conditionFinder) dependencies(e *expression, in []Origins) Origins {
	if e.Type == "BOUND_REF" && e.Index < len(in) {
		if e.Alias == subqueryAlias {
			return f.either(in[e.Index], Origins{ofSubquery})
		}
		return in[e.Index]
	}
	inputs := e.inputs()
	all := f.either(lists.Of(inputs, func(part *expression) Origins { return f.dependencies(part, in) })...)
	_, hasFormula := call(e, make([]string, len(inputs)))
	switch {
	case f.isClock(e):
		return append(all, ofClock)
	case !hasFormula && slices.ContainsFunc(all, f.isOfFed):
		return append(all, ofOpaque)
	}
	return all
}

// isClock reports whether an expression is the one that stands for now() and its relatives in a session with a time.
func (f *conditionFinder) isClock(e *expression) bool {
	if e.Function.name() != "make_timestamptz" || len(e.Children) != 1 {
		return false
	}
	c := e.Children[0].constant()
	return c != nil && string(c.Value) == strconv.FormatInt(f.options.Now.UnixMicro(), 10)
}

// comparison is a condition with the dependencies of its operands. All but those of a comparison are in left.
type comparison struct {
	operator    string
	left, right Origins
}

// comparisonsOf returns the conditions of a filter or a join.
func (f *conditionFinder) comparisonsOf(o *operator, in [][]Origins) (all []comparison) {
	var list []expression
	if o.Type == "LOGICAL_FILTER" {
		list, _ = o.expressionList() // the prover reports the error
	}
	if o.join.Condition != nil {
		list = append(list, *o.join.Condition)
	}
	for _, c := range o.join.Conditions {
		if c.Left != nil && c.Right != nil && len(in) == 2 {
			all = append(all, comparison{c.Comparison, f.dependencies(c.Left, in[0]), f.dependencies(c.Right, in[1])})
		} else if c.Left != nil {
			list = append(list, *c.Left)
		}
	}
	for columns := slices.Concat(in...); len(list) > 0; list = list[1:] {
		switch e := &list[0]; {
		case conjuncts(e) != nil:
			list = append(list, conjuncts(e)...)
		case strings.Contains(e.Type, "THAN") && len(e.Children) == 2:
			left, right := f.dependencies(&e.Children[0], columns), f.dependencies(&e.Children[1], columns)
			all = append(all, comparison{e.Type, left, right})
		default:
			all = append(all, comparison{left: f.dependencies(e, columns)})
		}
	}
	return all
}

func (f *conditionFinder) markOf(o *operator, in [][]Origins) Origins {
	all := Origins{ofSubquery}
	for _, c := range f.comparisonsOf(o, in) {
		all = f.either(all, c.left, c.right)
	}
	return all
}

func (f *conditionFinder) record(o *operator, in [][]Origins) {
	if !slices.Contains([]string{"", "INNER", "SEMI", "ANTI"}, o.join.JoinType) { // the others drop no row of Fed
		return
	}
	for _, c := range f.comparisonsOf(o, in) {
		all := f.either(c.left, c.right)
		has := func(o Origin) bool { return slices.ContainsFunc(all, o.same) }
		isLookup := func(o Origin) bool { return o.isColumn() && !f.isOfFed(o) }
		if of := lists.Filter(all, f.isOfFed); len(of) > 0 {
			f.found = append(f.found, Condition{Of: of, Waits: has(ofClock) && !f.onlyExpires(c), Opaque: has(ofOpaque),
				Subquery: has(ofSubquery), Joins: !has(ofSubquery) && slices.ContainsFunc(all, isLookup)})
		}
	}
}

// onlyExpires reports whether a comparison demands that a value of the row is greater than one of the clock.
func (f *conditionFinder) onlyExpires(c comparison) bool {
	greater, less := c.left, c.right
	if strings.Contains(c.operator, "LESSTHAN") {
		greater, less = less, greater
	}
	return strings.Contains(c.operator, "THAN") && !slices.ContainsFunc(greater, ofClock.same) &&
		!slices.ContainsFunc(less, f.isOfFed)
}
