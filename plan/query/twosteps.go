package query

import (
	"errors"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// twoSteps is a query as an aggregation in two steps.
type twoSteps struct {
	*split
	first   taskStatement // computes the partial results
	tables  tableReads    // of the first step
	choice  *choice       // divides the first step
	restSQL string        // the text of split.rest

	// These fields are those of the analysis.
	final      *final
	result     []Column
	taskResult []Column
}

// inTwoSteps analyses the query as an aggregation in two steps. It returns nil if the query is not an aggregation, or
// if its first step cannot be divided. constants has the canonical texts of the subqueries that the second step
// computes.
func (a *analysis) inTwoSteps(tables tableReads, constants map[string]bool) (*twoSteps, error) {
	names, err := a.scopeOf(a.tree)
	if err != nil || names == nil {
		return nil, err
	}
	s, err := splitOf(a.tree, a.unchanged.result, names, constants)
	if err != nil {
		return nil, nil //nolint:nilerr // other queries have one step
	}
	var row struct {
		SQL  string `json:"sql"`
		Rest string `json:"rest"`
		Plan string `json:"plan"`
	}
	partial := sqlOf(s.partial)
	err = a.binder.run("SELECT "+partial+" AS sql, "+sqlOf(s.rest)+" AS rest, "+planOf(partial, true)+" AS plan", &row)
	if _, ok := errors.AsType[*duckdb.Error](err); ok {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	plan, err := a.binder.parsePlan(row.Plan)
	if err != nil {
		return nil, nil //nolint:nilerr // the query uses a name of the result where a table has a column with this name
	}
	tables.reads = readsOf(plan, a.tables)
	p := &twoSteps{split: s, first: taskStatement{sql: row.SQL, plan: plan}, tables: tables, restSQL: row.Rest,
		final: a.final, result: a.unchanged.result, taskResult: a.task.result}
	if !p.bindSlots() {
		return nil, nil
	}
	if p.choice, err = a.chooser(tables, plan).choose(); err != nil {
		if _, ok := errors.AsType[*obstacle](err); ok {
			err = nil
		}
		return nil, err
	}
	if ok, err := p.check(a.binder); !ok {
		return nil, err
	}
	return p, nil
}

// check finds the columns of the partial results. It reports whether DuckDB accepts the second step, and gives its
// columns the names and types of those of the query.
func (p *twoSteps) check(b *binder) (ok bool, err error) {
	if p.first.result, err = b.resultOf(p.first.sql); err != nil {
		return false, err
	}
	columns, err := b.boundColumns(p.second("("+p.first.sql+")", "SELECT * FROM ("+p.restSQL+")"))
	return sameColumns(columns, p.taskResult), err
}

// bindSlots finds the partial results and their types in the plan. It returns false if one differs from what the
// statement names, or if it cannot be merged.
func (p *twoSteps) bindSlots() bool {
	o := p.first.plan.root()
	list, err := o.expressionList()
	if o.Type != "LOGICAL_PROJECTION" || err != nil || len(list) != len(p.slots) ||
		o.Children[0].Type != "LOGICAL_AGGREGATE_AND_GROUP_BY" {
		return false
	}
	merged := o.Children[0]
	aggregates, err := merged.expressionList()
	if err != nil {
		return false
	}
	merged.aggregate.partial = true
	groups := map[int]bool{} // the columns of the aggregate that are groups of the query
	for i := range list {
		if !p.slots[i].computes(&list[i], len(merged.aggregate.Groups), aggregates) {
			return false
		}
		if p.slots[i].kind == slotGroup {
			groups[list[i].Index] = true
		}
		if p.slots[i].kind == slotSynonym && !groups[list[i].Index] {
			return false
		}
		p.slots[i].typ = list[i].ReturnType
		if !p.slots[i].mergeable() {
			return false
		}
	}
	return true
}

// shuffled returns the way that shuffles the partial results. It returns nil if there are no groups by which they can
// be divided.
func (p *twoSteps) shuffled() *Partial {
	m := &Partial{Tables: p.tables.uses(p.choice), Map: p.first.sql, MapResult: p.first.result}
	for i := range p.slots {
		if s := &p.slots[i]; s.kind == slotGroup {
			m.By = append(m.By, s.name)
			m.As = append(m.As, s.typ.String())
		}
	}
	if m.By == nil {
		return nil
	}
	if p.needsAllGroups {
		m.Reduce = p.merge("partial", true)
		m.ReduceResult = p.first.result
		m.Last = p.lastStatement()
		return m
	}
	m.Reduce = p.second("partial", p.restSQL)
	m.ReduceResult = p.taskResult
	if !p.final.empty() {
		m.Last = p.final.statement(p.result, "result")
	}
	return m
}

// lastStatement returns the statement that makes the result from the partial results of all tasks.
func (p *twoSteps) lastStatement() string {
	return p.final.statement(p.result, "("+p.second("result", p.restSQL)+")")
}
