package stages

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/query"
)

// SQL ignores the case of names. If a file has both t and T, DuckDB calls the later one T_1, and takes T for t. This file
// keeps a job from returning the values of one for the other.

// numbered is a column or a field of an input to whose name DuckDB adds a number.
type numbered struct {
	input  string
	column string // that has the field, at any depth; empty for a column
	own    string
	inSQL  string // such as T_1
	first  string // the earlier name in SQL that DuckDB takes own for
	isLeaf bool
}

// numberedIn returns those of the fields of a group, and of the groups in it. of has the input and the column.
func numberedIn(g *schema.GroupNode, of numbered) (found []numbered) {
	taken, repeats := map[string]string{}, map[string]int{} // by the names in SQL, in lower case
	for i := range g.NumFields() {
		inner, isGroup := g.Field(i).(*schema.GroupNode)
		n := of
		n.own, n.isLeaf = g.Field(i).Name(), !isGroup
		n.inSQL, n.first = n.own, taken[strings.ToLower(n.own)]
		for key := strings.ToLower(n.own); taken[key] != ""; key = strings.ToLower(n.inSQL) {
			repeats[key]++
			n.inSQL += "_" + strconv.Itoa(repeats[key])
		}
		taken[strings.ToLower(n.inSQL)] = n.inSQL
		if n.inSQL != n.own {
			found = append(found, n)
		}
		if isGroup && !parquet.IsVariant(inner) {
			found = append(found, numberedIn(inner, numbered{input: of.input, column: cmp.Or(of.column, n.inSQL)})...)
		}
	}
	return found
}

// numberedOf returns the numbered columns and fields of all inputs.
func (j *Queries) numberedOf() (found []numbered) {
	for _, name := range slices.Sorted(maps.Keys(j.inputs)) {
		found = append(found, numberedIn(j.inputs[name].Schema.Columns.Root(), numbered{input: name})...)
	}
	return found
}

// readsColumn reports whether a query among some steps reads the values of a column of an input.
func readsColumn(steps []*step, input, column string) bool {
	return slices.ContainsFunc(steps, func(s *step) bool {
		return s.Exec == "" && slices.ContainsFunc(s.division.Tables, func(u query.Use) bool {
			return u.Name == input && !u.Empty && !u.OnlyCounts && slices.Contains(u.Columns, column)
		})
	})
}

// checkCase refuses a step that spells one of two such names and would get the other, or that reads a numbered column:
// tasks know the columns of an input only by their own names.
func (j *Queries) checkCase(s *step) error {
	steps := append(slices.Clone(j.steps), s) // an earlier one can pass a column on
	all := j.numberedOf()
	for _, n := range all {
		misleads := slices.ContainsFunc(s.division.Spelled, func(path []string) bool { return j.misleads(path, n) })
		switch reads := func(column string) bool { return readsColumn(steps, n.input, column) }; {
		case n.column == "" && (reads(n.inSQL) || (reads(n.first) && misleads)):
			return model.Failf(model.ReasonUser, "input %s has the columns %q and %q, which SQL cannot tell apart: first rename "+
				"them, as with `sluice repartition INPUT --out DIR --select %s`", n.input, n.first, n.own, renamesOf(n.input, all))
		case n.column != "" && reads(n.column) && misleads:
			return model.Failf(model.ReasonUser, "column %q of %s has the fields %q and %q, which SQL cannot tell apart: "+
				"write %s for the first, and %s for the second", n.column, n.input, n.first, n.own, n.first, n.inSQL)
		}
	}
	return nil
}

// renamesOf returns the value of the option select that renames all such columns of an input. JSON needs new names for
// both.
func renamesOf(input string, all []numbered) string {
	terms := []string{"*"}
	for _, n := range all {
		if n.input == input && n.column == "" {
			terms = append(lists.AppendNew(terms, n.first+" as "+n.first+"_0"), n.own+" as "+n.inSQL)
		}
	}
	return layout.Quote(strings.Join(terms, ", "))
}

// swapped returns the numbered name for a file that has the two fields in the other order.
func (n numbered) swapped() string { return n.first + strings.TrimPrefix(n.inSQL, n.own) }

// misleads reports whether an element of query.Division.Spelled can mean one of the two, and gets the other.
func (j *Queries) misleads(path []string, n numbered) bool {
	root := j.inputs[n.input].Schema.Columns.Root()
	for name := range j.inputs {
		if name != n.input && len(path) > 1 && strings.EqualFold(name, path[0]) && root.FieldIndexByName(path[0]) < 0 {
			return false
		}
	}
	for i, part := range path {
		column := root.FieldIndexByName(path[max(i-1, 0)])
		isField := i > 0 && (path[i-1] == "" || (column >= 0 && root.Field(column).Type() == schema.Group))
		switch {
		case part == n.first || (!strings.EqualFold(part, n.own) && part != n.swapped()):
		case n.isLeaf && i < len(path)-1: // such as the name of a table
		case n.column == "" && isField:
		case n.column != "" && i == 0 && column >= 0: // a column with the same name
		default:
			return true
		}
	}
	return false
}

// checkNumberedFields notes the numbered fields that the result has. It refuses them if the output already stores the
// second field under its own name.
func (j *Queries) checkNumberedFields(last *step) error {
	for _, n := range j.numberedOf() {
		hasField := func(c query.Column) bool { return c.Name == n.inSQL || strings.Contains(c.Type, n.inSQL) }
		if n.column == "" || !readsColumn(j.steps, n.input, n.column) || !slices.ContainsFunc(last.division.Result, hasField) {
			continue
		}
		switch g := n.storedIn(j.Result.Schema.Columns.Root()); {
		case g == nil:
			j.note(model.CodeColumnName.Notef("column %q of %s has the fields %q and %q, which SQL cannot tell apart, so the "+
				"second one is called %s", n.column, n.input, n.first, n.own, n.inSQL))
		case g.FieldIndexByName(n.first) >= 0:
			return model.Failf(model.ReasonUser, "the output has the fields %q and %q, and a query would write the second as "+
				"%s: load these rows without a query, or choose another --out", n.first, n.own, n.inSQL)
		default:
			return model.Failf(model.ReasonUser, "column %q of %s has the field %q before %q, so the values of the first would "+
				"go into the field %q of the output: name the fields in the query, with %s as %s, and %s as %s",
				n.column, n.input, n.first, n.own, n.own, n.inSQL, n.own, n.first, n.swapped())
		}
	}
	return nil
}

// storedIn returns the group of the output, at any depth, that has n under both of its names; nil if there is none.
func (n numbered) storedIn(g *schema.GroupNode) *schema.GroupNode {
	if parquet.FieldIndex(g, n.inSQL) >= 0 && g.FieldIndexByName(n.own) >= 0 {
		return g
	}
	for i := range g.NumFields() {
		if inner, ok := g.Field(i).(*schema.GroupNode); ok {
			if found := n.storedIn(inner); found != nil {
				return found
			}
		}
	}
	return nil
}
