package query

import (
	"encoding/json"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Origin is a column of a table, or a field in its structures.
type Origin struct {
	Table string
	Path  []string

	// inside states that the value is only a part of a row or a list that the query builds.
	inside bool
	// amount is set if the value is computed from numbers with a unit.
	amount Amount
}

// Origins are the columns whose values a column of a result has unchanged. A computed column has none, and one of a
// UNION can have several.
type Origins []Origin

// selecting are the aggregates that return one of the values of their first argument.
var selecting = []string{"min", "max", "first", "last", "any_value", "arbitrary", "arg_min", "arg_max", "argmin",
	"argmax", "min_by", "max_by", "mode"}

// tracer follows the columns of a plan from the tables to the result.
type tracer struct {
	ctes map[uint64][]Origins
	lost bool // the plan has an operator whose columns are not known
	// computes states that the result of a function has the origins of its arguments.
	computes bool
	// exact states that the origins also show other values, as a Copy needs it. The following fields need it.
	exact bool
	// visit is called for each operator, with the columns of its inputs.
	visit func(o *operator, in [][]Origins)
	// compute, if it is set, returns the origins of an expression that copies no value.
	compute func(e *expression, in []Origins) Origins
	// depends, if it is set, returns the origins of every expression, and mark those of the column that a join adds for
	// IN or EXISTS.
	depends func(e *expression, in []Origins) Origins
	mark    func(o *operator, in [][]Origins) Origins
}

// originsOf returns the origins of each column of a plan that is not optimized; nil if they are not known.
// With computes, they include the columns from which it is computed.
func originsOf(plan *operator, numColumns int, computes bool) []Origins {
	return (&tracer{computes: computes}).trace(plan, numColumns)
}

// trace returns the origins of each column of a plan, which may be nil; nil if they are not known.
func (t *tracer) trace(plan *operator, numColumns int) []Origins {
	if plan == nil {
		return nil
	}
	t.ctes = map[uint64][]Origins{}
	if columns := t.columns(plan); !t.lost && len(columns) == numColumns {
		return columns
	}
	return nil
}

func (t *tracer) columns(o *operator) []Origins {
	if o.Type == "LOGICAL_MATERIALIZED_CTE" && len(o.Children) == 2 {
		t.ctes[o.cte.TableIndex] = t.columns(o.Children[0])
		return t.columns(o.Children[1])
	}
	in := lists.Of(o.Children, t.columns)
	if t.exact && len(in) > 0 {
		t.visit(o, in)
	}
	switch o.Type {
	case "LOGICAL_GET":
		t.lost = t.lost || (len(in) > 0 && !t.exact)
		return append(scanned(o), make([]Origins, len(o.scan.ProjectedInput))...)
	case "LOGICAL_CTE_REF":
		columns := make([]Origins, len(o.cte.ChunkTypes))
		copy(columns, t.ctes[o.cte.CTEIndex])
		return columns
	case "LOGICAL_DUMMY_SCAN":
		return make([]Origins, 1)
	case "LOGICAL_EXPRESSION_GET", "LOGICAL_EMPTY_RESULT":
		return make([]Origins, len(o.ExprTypes)+len(o.ReturnTypes))
	}
	if len(in) == 0 {
		t.lost = true
		return nil
	}
	return t.derived(o, in)
}

// derived is columns for an operator with inputs.
func (t *tracer) derived(o *operator, in [][]Origins) []Origins {
	list, err := o.expressionList()
	t.lost = t.lost || err != nil
	switch o.Type {
	case "LOGICAL_PROJECTION":
		return t.originsOfAll(list, in[0])
	case "LOGICAL_FILTER", "LOGICAL_ORDER_BY":
		return pick(in[0], o.ProjectionMap)
	case "LOGICAL_DISTINCT", "LOGICAL_LIMIT", "LOGICAL_TOP_N", "LOGICAL_SAMPLE", "LOGICAL_EXCEPT", "LOGICAL_INTERSECT":
		return in[0]
	case "LOGICAL_WINDOW", "LOGICAL_UNNEST":
		if t.computes || t.exact {
			return slices.Concat(in[0], t.originsOfAll(list, in[0]))
		}
		return slices.Concat(in[0], make([]Origins, len(list)))
	case "LOGICAL_AGGREGATE_AND_GROUP_BY":
		return slices.Concat(t.orNull(t.originsOfAll(o.aggregate.Groups, in[0]), len(o.aggregate.GroupingSets) > 1),
			t.originsOfAll(list, in[0]), make([]Origins, len(o.aggregate.GroupingFunctions)))
	case "LOGICAL_POSITIONAL_JOIN":
		return t.orNull(slices.Concat(in...), true)
	case "LOGICAL_UNION", "LOGICAL_RECURSIVE_CTE":
		t.lost = t.lost || (o.Type != "LOGICAL_UNION" && !t.exact) // its own rows count as computed
		columns := slices.Clone(in[0])
		for _, side := range in[1:] {
			for i := range min(len(side), len(columns)) {
				columns[i] = t.either(columns[i], side[i])
			}
		}
		return columns
	case "LOGICAL_COMPARISON_JOIN", "LOGICAL_ASOF_JOIN", "LOGICAL_ANY_JOIN", "LOGICAL_CROSS_PRODUCT":
		if kind, ok := joinTypes[o.join.JoinType]; ok && len(in) == 2 {
			return t.joined(o, kind, in)
		}
	}
	t.lost = true
	return nil
}

func (t *tracer) joined(o *operator, kind joinType, in [][]Origins) (columns []Origins) {
	if kind.output[0] {
		columns = append(columns, t.orNull(pick(in[0], o.join.LeftProjectionMap), kind.nulls[0])...)
	}
	if kind.output[1] {
		columns = append(columns, t.orNull(pick(in[1], o.join.RightProjectionMap), kind.nulls[1])...)
	}
	if kind.mark && t.mark != nil {
		columns = append(columns, t.mark(o, in))
	} else if kind.mark {
		columns = append(columns, nil)
	}
	return columns
}

// scanned returns the columns of a LOGICAL_GET.
func scanned(o *operator) []Origins {
	table := o.tableName()
	columns := make([]Origins, len(o.scan.ColumnIndexes))
	for i, c := range o.scan.ColumnIndexes {
		if name, ok := itemOf(c, o.scan.Names); ok && table != "" {
			columns[i] = Origins{{Table: table, Path: []string{name}}}
		}
	}
	return pick(columns, o.scan.ProjectionIDs)
}

func (t *tracer) originsOfAll(list []expression, in []Origins) []Origins {
	columns := make([]Origins, len(list))
	for i := range list {
		columns[i] = t.originsOfExpression(&list[i], in)
	}
	return columns
}

func (t *tracer) originsOfExpression(e *expression, in []Origins) (found Origins) {
	if t.depends != nil {
		return t.depends(e, in)
	}
	if t.exact {
		return t.copied(e, in)
	}
	if i := copiedColumn(e); i >= 0 && i < len(in) {
		return in[i]
	}
	var field string
	switch name := e.Function.name(); {
	case e.Type == "OPERATOR_COALESCE":
		return slices.Concat(t.originsOfAll(e.Children, in)...)
	case slices.Contains(selecting, name) && len(e.Children) > 0 && e.Children[0].ReturnType.ID == e.ReturnType.ID:
		return t.originsOfExpression(&e.Children[0], in)
	case name == "struct_extract" && len(e.Children) == 2 && e.Children[1].Value != nil &&
		json.Unmarshal(e.Children[1].Value.Value, &field) == nil:
		for _, o := range t.originsOfExpression(&e.Children[0], in) {
			found = append(found, Origin{Table: o.Table, Path: append(slices.Clip(o.Path), field)})
		}
	case t.computes && name != "st_setcrs": // it states anew what coordinates mean
		return t.either(t.originsOfAll(e.operands(), in)...)
	}
	return found
}
