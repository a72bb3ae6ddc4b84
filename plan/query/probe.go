package query

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
)

// A condition such as dt < (SELECT max(day) FROM closed) needs other tables, so it is no Demand. This file takes such
// conditions out of the SELECT that reads a table, and applies them to a stand-in that has only some of its columns.
// DuckDB shows which conditions these are: the others cannot be bound to it.

// The names of the stand-in, and of its first column, which numbers its rows.
const (
	ProbedTable = "sluice directories"
	ProbedRow   = "sluice row"
)

// Probed is the table that the stand-in replaces.
type Probed struct {
	Table   string
	Columns []string
	// Lookups are the names of the tables that a Probe may read.
	Lookups []string
}

// Probe finds the values of some columns for which a query can need rows.
type Probe struct {
	// SQL returns the column i with each ProbedRow that passes; it is "" if no condition needs only these columns.
	SQL string
	// Columns follow ProbedRow in the stand-in, and Lookups are the other tables that SQL reads.
	Columns []Column
	Lookups []string
	// Left is Division.Conditions without those of WHERE that SQL applies.
	Left []Condition
}

// prober has the state of ProbeOf.
type prober struct {
	*analysis
	of Probed
}

// ProbeOf returns the probe for a query that Analyse has accepted with the same tables and options.
func ProbeOf(ctx context.Context, db *duckdb.Program, sql string, tables []Table, o Options,
	of Probed) (*Probe, error) {
	p := &prober{analysis: newAnalysis(db, &request{sql: sql, tables: tables, options: o}), of: of}
	defer p.binder.close()
	if err := p.binder.start(ctx, keptOptimizers); err != nil {
		return nil, err
	}
	if err := p.bind(); err != nil {
		return nil, err
	}
	isProbed := func(c Column) bool { return slices.Contains(of.Columns, c.Name) }
	probe := &Probe{Left: p.conditionsOf(p.unchanged.bound),
		Columns: lists.Filter(p.unchanged.columns[of.Table], isProbed)}
	reader := p.onlyReader()
	if reader == nil {
		return probe, nil
	}
	list := lists.Of(probe.Columns, func(c Column) string { return ", NULL::" + c.Type + " AS " + duckdb.Name(c.Name) })
	create := createEmpty(ProbedTable, "SELECT 0 AS "+duckdb.Name(ProbedRow)+strings.Join(list, ""))
	if err := p.binder.execute(ctx, create); err != nil {
		return nil, err
	}
	return probe, p.take(reader, probe)
}

// onlyReader returns the SELECT that has the table in its FROM; nil if names could mean other things in a probe.
func (p *prober) onlyReader() queryNode {
	var readers []queryNode
	walk(p.tree.query, func(q queryNode) {
		if q.isSelect() && p.tableIn(q.from()) != nil {
			readers = append(readers, q)
		}
	})
	names := lists.Of(allCommonTables(p.tree.query), commonTable.lowerName)
	if len(readers) != 1 || len(lists.Set(names)) < len(names) || p.tableIn(readers[0].from()).renamesColumns() {
		return nil
	}
	return readers[0]
}

// tableIn returns the reference to the table among the joins of a FROM, or nil.
func (p *prober) tableIn(from tableRef) tableRef {
	if !from.isJoin() {
		if name, ok := from.lowerName(); ok && name == strings.ToLower(p.of.Table) {
			return from
		}
		return nil
	}
	if left := p.tableIn(from.left()); left != nil {
		return left
	}
	return p.tableIn(from.right())
}

// take moves the conditions of a SELECT that need no other column into a probe. That also gets the joins, unless they
// need one.
func (p *prober) take(reader queryNode, probe *Probe) error {
	from := clone(reader.from())
	standIn, isNatural := p.tableIn(from), false
	standIn.readInstead(ProbedTable)
	walk(from, func(t tableRef) { isNatural = isNatural || t.isNatural() })
	if err := p.try(probe, from, nil); err != nil {
		return err
	}
	if probe.SQL == "" || isNatural || !from.isJoin() {
		from, probe.SQL = standIn, ""
	}
	var taken, left []expr
	for _, condition := range operandsOfAnd(reader.where()) {
		before := probe.SQL
		if !anyPart(expr.isStar, condition) {
			if err := p.try(probe, from, append(slices.Clip(taken), condition)); err != nil {
				return err
			}
		}
		if probe.SQL == before {
			left = append(left, condition)
		} else {
			taken = append(taken, condition)
		}
	}
	reader.setWhere(left)
	var row struct {
		Plan string `json:"plan"`
	}
	if err := p.binder.run("SELECT "+planOf(sqlOf(p.tree), false)+" AS plan", &row); err != nil {
		return err
	}
	rest, err := p.binder.parsePlan(row.Plan)
	probe.Left = p.conditionsOf(rest)
	return err
}

// try gives a probe the statement with a FROM and some conditions, if it reads only permitted tables and can be bound.
func (p *prober) try(probe *Probe, from tableRef, conditions []expr) error {
	q := newSelect([]expr{newColumn(ProbedRow, "i")}, ProbedTable, nil, nil)
	q.setSource(from)
	q.setWhere(conditions)
	q.setModifiers([]modifier{newDistinct()})
	q.setCommonTables(allCommonTables(p.tree.query))
	removeUnusedTables(q)
	read := slices.Collect(maps.Keys(tableNames(q)))
	var lookups []string
	for _, t := range p.tables {
		if slices.Contains(read, strings.ToLower(t.Name)) {
			lookups = append(lookups, t.Name)
		}
	}
	if len(lists.Without(lookups, p.of.Lookups)) > 0 {
		return nil
	}
	sql, err := p.binder.textOf(p.tree.withQuery(q))
	if sql != "" {
		probe.SQL, probe.Lookups = sql, lookups
	}
	return err
}

// operandsOfAnd returns the conditions that a WHERE demands. It may be nil.
func operandsOfAnd(e expr) (all []expr) {
	if e.kind() != "CONJUNCTION_AND" {
		return lists.Filter([]expr{e}, func(e expr) bool { return e != nil })
	}
	for _, part := range e.operands() {
		all = append(all, operandsOfAnd(part)...)
	}
	return all
}
