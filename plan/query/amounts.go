package query

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// DuckDB reads durations as plain numbers. This file follows such numbers through the computations of a query, so that
// the caller can keep two units from meeting.

// Amount is a value that depends on the unit of a column.
type Amount struct {
	// Table and Path name the column. Unit is any text that is equal for equal units.
	Table, Path, Unit string
	// Seconds is the length of the unit; 0 if it has none.
	Seconds float64
	// Factor is the constant by which the query has multiplied the numbers; 0 if the value is no multiple of them.
	Factor float64
	// Steps lists the constants and the functions with which the query has changed the numbers. Sums and casts are left
	// out, because they convert no unit.
	Steps string
}

// Amounts is what a query does with numbers that have a unit.
type Amounts struct {
	// Columns has the amounts from which each column of the result is made.
	Columns [][]Amount
	// Conditions are the amounts that the query compares with values without a unit.
	Conditions []Amount
	// Clash has two amounts in different units that the query compares, adds or returns in one column; nil if it has
	// none.
	Clash []Amount
}

// meter is the state of Division.Amounts.
type meter struct {
	*tracer
	of    func(Origin) []Amount
	found Amounts
}

// Amounts follows the numbers that have a unit. of returns those in a column of a table, or in a part of one. The
// result is nil if DuckDB's plan does not show them.
func (d *Division) Amounts(of func(Origin) []Amount) *Amounts {
	m := &meter{tracer: &tracer{exact: true}, of: of}
	m.compute = m.computed
	m.visit = func(o *operator, in [][]Origins) { m.eachExpression(o, in, m.examine) }
	columns := m.trace(d.bound, len(d.Result))
	if columns == nil {
		return nil
	}
	for _, c := range columns {
		m.meet(c)
		m.found.Columns = append(m.found.Columns, m.amounts(c))
	}
	return &m.found
}

// amounts returns the amounts among some origins.
func (m *meter) amounts(origins Origins) (all []Amount) {
	for _, o := range origins {
		own := []Amount{o.amount}
		switch {
		case !o.isColumn():
			continue
		case o.amount == Amount{}:
			own = m.of(o)
		}
		all = append(all, lists.Without(own, all)...)
	}
	return all
}

var (
	// proportional are the functions whose result has the unit of their arguments.
	proportional = []string{"__cast", "+", "-", "%", "/", "//", "*", "abs", "round", "floor", "ceil", "ceiling", "trunc",
		"sum", "fsum", "kahan_sum", "avg", "mean", "favg", "median", "mad", "quantile", "quantile_cont", "approx_quantile",
		"stddev", "stddev_pop", "stddev_samp", "list_aggr", "list_aggregate"}
	// meeting are those besides the comparisons whose arguments need one unit.
	meeting = []string{"+", "-", "%", "/", "//", "list_value"}
	// counting are those whose result is the same in any unit.
	counting = []string{"count", "approx_count_distinct", "len", "length", "array_length", "sign", "typeof"}
)

func isComparison(e *expression) bool { return strings.HasPrefix(e.Type, "COMPARE_") }

// computed implements tracer.compute. A condition returns no amount: examine records it.
func (m *meter) computed(e *expression, in []Origins) (found Origins) {
	name := e.Function.name()
	if e.resultType().ID == "BOOLEAN" || slices.Contains(counting, name) {
		return nil
	}
	arguments := lists.Of(m.originsOfAll(e.Children, in), m.amounts)
	several := lists.Count(arguments, func(a []Amount) bool { return len(a) > 0 }) > 1
	for i, own := range arguments {
		for _, a := range own {
			if texts := constantsIn(e); len(texts) > 0 || (a.Factor != 0 && !slices.Contains(proportional, name)) {
				a.Steps = strings.TrimSpace(a.Steps + " " + name + "(" + strings.Join(texts, ",") + ")")
			}
			a.Factor *= factorOf(e, i, several)
			found = append(found, Origin{Table: a.Table, amount: a})
		}
	}
	return m.either(found)
}

// factorOf returns the constant by which a function multiplies one of its arguments, or 0. several states that others
// have a unit, too.
func factorOf(e *expression, argument int, several bool) float64 {
	name := e.Function.name()
	divides := name == "/" || name == "//"
	switch {
	case !slices.Contains(proportional, name):
		return 0
	case !divides && name != "*":
		return 1
	case several || len(e.Children) != 2 || (divides && argument == 1):
		return 0
	}
	other := &e.Children[1-argument]
	x := math.Abs(other.number())
	switch {
	case other.readsColumns():
		return 1 // such as a count or a rate
	case divides && x != 0:
		return 1 / x
	}
	return x
}

// number returns the value of a constant, or of a product or a power of constants; 0 for other expressions.
func (e *expression) number() float64 {
	if e.Value != nil {
		x, _ := strconv.ParseFloat(string(e.Value.Value), 64) // 0 for other types
		if info := e.Value.Type.Info; info != nil {
			x /= math.Pow10(info.Scale)
		}
		return x
	}
	switch name := e.Function.name(); {
	case e.Type == "OPERATOR_CAST" && len(e.Children) == 1:
		return e.Children[0].number()
	case len(e.Children) != 2:
	case name == "*":
		return e.Children[0].number() * e.Children[1].number()
	case name == "pow" || name == "power" || name == "**" || name == "^":
		return math.Pow(e.Children[0].number(), e.Children[1].number())
	}
	return 0
}

func (e *expression) readsColumns() bool {
	return e.Type == "BOUND_REF" || e.Class == "BOUND_AGGREGATE" ||
		slices.ContainsFunc(e.inputs(), (*expression).readsColumns)
}

// constantsIn returns the texts of the constants in those arguments of an expression that read no column.
func constantsIn(e *expression) (texts []string) {
	var collect func(e *expression)
	collect = func(e *expression) {
		if x := e.number(); x != 0 {
			texts = append(texts, strconv.FormatFloat(x, 'g', -1, 64))
			return
		}
		if e.Value != nil {
			texts = append(texts, string(e.Value.Value))
		}
		for _, part := range e.inputs() {
			collect(part)
		}
	}
	for _, argument := range e.inputs() {
		if !argument.readsColumns() {
			collect(argument)
		}
	}
	return texts
}

// examine records the clashes and the conditions in an expression, without its parts.
func (m *meter) examine(e *expression, in []Origins) {
	arguments := m.originsOfAll(e.Children, in)
	for _, own := range arguments { // a CASE or a UNION can have mixed them
		m.meet(own)
	}
	if isComparison(e) || slices.Contains(meeting, e.Function.name()) {
		m.meet(slices.Concat(arguments...))
	}
	all := lists.Of(arguments, m.amounts)
	texts := constantsIn(e)
	isPlain := func(own []Amount) bool { return len(own) == 0 }
	if !isComparison(e) || !slices.ContainsFunc(all, isPlain) || slices.Equal(texts, []string{"0"}) {
		return
	}
	for _, a := range slices.Concat(all...) {
		a.Steps = strings.TrimSpace(a.Steps + " compared(" + strings.Join(texts, ",") + ")")
		m.found.Conditions = lists.AppendNew(m.found.Conditions, a)
	}
}

// meet records a clash among values that need one unit. The fields of a row do not.
func (m *meter) meet(origins Origins) {
	all := m.amounts(lists.Filter(origins, func(o Origin) bool { return !o.inside }))
	for i, a := range all {
		for _, b := range all[:i] {
			if m.found.Clash == nil && b.clashesWith(a) {
				m.found.Clash = []Amount{b, a}
			}
		}
	}
}

// clashesWith reports whether two amounts have different units that the query has not converted. It may have
// multiplied one for other reasons too, as in took > 2 * allowed, so the factors need only be nearer to the right ones
// than to those of another unit.
func (a Amount) clashesWith(b Amount) bool {
	switch {
	case a.Unit == b.Unit || a.Factor == 0 || b.Factor == 0:
		return false
	case a.Seconds == 0 || b.Seconds == 0:
		return a.Factor == b.Factor
	case a.Seconds < b.Seconds:
		a, b = b, a
	}
	converted := (a.Factor / b.Factor) / (a.Seconds / b.Seconds)
	return a.Seconds != b.Seconds && (converted < 1.0/30 || converted > 999)
}
