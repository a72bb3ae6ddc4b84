package query

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
)

// read is what a query reads of a table.
type read struct {
	table Table
	names []string // of all columns
	types []typ
	used  []bool
	// filters are the conditions on the rows, one for each place of the query that reads the table; "" if it reads all
	// rows.
	filters []string
	demands []Demand // of the last such place
	// computed are the formulas that the query may compare. As parts of a key, they are numbered after the columns.
	computed []*formula
}

// numberOf returns the number of a computed formula.
func (r *read) numberOf(f *formula) int {
	i := slices.IndexFunc(r.computed, f.same)
	if i < 0 {
		i, r.computed = len(r.computed), append(r.computed, f)
	}
	return len(r.names) + i
}

// formula returns the column or the computed formula with a number.
func (r *read) formula(number int) *formula {
	if number >= len(r.names) {
		return r.computed[number-len(r.names)]
	}
	return columnFormula(r.table.Name, number, r.names[number], r.types[number])
}

// nameOf returns the name of a column, or the SQL of a computed formula.
func (r *read) nameOf(number int) string {
	if number >= len(r.names) {
		return r.formula(number).sql
	}
	return r.names[number]
}

// cost returns the bytes of the columns that the query uses.
func (r *read) cost() int64 {
	n := lists.Count(r.used, func(used bool) bool { return used })
	return r.table.Bytes * int64(max(n, 1)) / int64(max(len(r.used), 1))
}

// tableReads is what a statement reads of the tables.
type tableReads struct {
	reads   []*read
	unread  []*read             // tables that the query names, although no value in them changes its result
	columns map[string][]Column // of each table
}

// findTables returns the tables that the statement for the tasks reads, and those that it only names.
func (a *analysis) findTables() tableReads {
	found := tableReads{columns: a.unchanged.columns}
	if a.task.plan == nil { // only the text is known
		for _, t := range a.tables {
			if strings.Contains(strings.ToLower(a.sql), strings.ToLower(t.Name)) {
				found.reads = append(found.reads, unfilteredRead(t, a.unchanged.columns[t.Name], true))
			}
		}
		return found
	}
	found.reads = readsOf(a.task.plan, a.tables)
	unoptimized := readsOf(a.unchanged.bound, a.tables)
	names := tableNames(a.tree.query)
	for _, t := range a.tables {
		named := findRead(unoptimized, t.Name) != nil || names[strings.ToLower(t.Name)]
		if named && findRead(found.reads, t.Name) == nil {
			found.unread = append(found.unread, unfilteredRead(t, a.unchanged.columns[t.Name], false))
		}
	}
	return found
}

// unfilteredRead returns a read of all rows, and of all columns or of none.
func unfilteredRead(t Table, columns []Column, used bool) *read {
	r := &read{table: t, filters: []string{""}}
	for _, c := range columns {
		r.names = append(r.names, c.Name)
		r.used = append(r.used, used)
	}
	return r
}

// findRead returns the read of a table, or nil.
func findRead(reads []*read, table string) *read {
	if i := slices.IndexFunc(reads, func(r *read) bool { return r.table.Name == table }); i >= 0 {
		return reads[i]
	}
	return nil
}

// readsOf returns what a plan reads of the tables.
func readsOf(plan *operator, tables []Table) []*read {
	var reads []*read
	eachScan(plan, nil, func(scan *operator, filter []expression) {
		name := scan.tableName()
		i := slices.IndexFunc(tables, func(t Table) bool { return t.Name == name })
		if i < 0 {
			return // a table of DuckDB's own, which the prover refuses
		}
		r := findRead(reads, name)
		if r == nil {
			r = &read{table: tables[i], names: scan.scan.Names, types: scan.scan.ReturnedTypes,
				used: make([]bool, len(scan.scan.Names))}
			reads = append(reads, r)
		}
		r.filters, r.demands = append(r.filters, r.conditions(scan, filter)), r.demandsOf(scan, filter)
		for _, c := range scan.scan.ColumnIndexes {
			if c.Index < uint64(len(r.used)) {
				r.used[c.Index] = true
			}
		}
	})
	return reads
}

// eachScan calls visit with each scan of a table in a plan. filter has the conditions of the operator whose input is o,
// if that is a filter.
func eachScan(o *operator, filter []expression, visit func(scan *operator, filter []expression)) {
	var conditions []expression
	if o.Type == "LOGICAL_FILTER" {
		conditions, _ = o.expressionList() // conditions are optional: the query applies them again
	}
	for _, child := range o.Children {
		eachScan(child, conditions, visit)
	}
	if o.Type == "LOGICAL_GET" && o.tableName() != "" {
		visit(o, filter)
	}
}

// uses describes how the tasks read the tables. Without a choice, one task reads all of them.
func (t *tableReads) uses(c *choice) []Use {
	list := lists.Of(t.reads, func(r *read) Use { return t.use(r, c) })
	for _, r := range t.unread {
		u := t.use(r, nil)
		u.Empty = true
		list = append(list, u)
	}
	return list
}

// use describes how the tasks read a table. Without a choice, one task reads all tables.
func (t *tableReads) use(r *read, c *choice) Use {
	u := Use{Name: r.table.Name, Whole: c == nil || c.whole[r.table.Name]}
	used := slices.Clone(r.used)
	if c != nil {
		for part, number := range c.by[r.table.Name] {
			u.By, u.As = append(u.By, r.nameOf(number)), append(u.As, c.as[part].String())
			for _, column := range r.formula(number).reads {
				used[column] = true
			}
		}
		u.Key = c.keyOf(r, t.columns[r.table.Name])
		if u.Key != nil && c.finer != nil {
			u.Key.Finer = new(t.use(r, c.finer))
		}
	}
	if len(r.filters) == 1 {
		u.Demands = r.demands
	}
	if !slices.Contains(r.filters, "") {
		u.Filter, _ = combine("OR", slices.Compact(slices.Sorted(slices.Values(r.filters))))
	}
	if !slices.Contains(used, true) && len(used) > 0 {
		// Decimals of 38 digits can be wider ones, whose values are checked when they are read.
		isCheap := func(c Column) bool { return !strings.Contains(c.Type, "DECIMAL(38") }
		used[max(slices.IndexFunc(t.columns[r.table.Name], isCheap), 0)], u.OnlyCounts = true, true
	}
	var list []string
	for i, name := range r.names {
		if used[i] {
			u.Columns = append(u.Columns, name)
			list = append(list, duckdb.Name(name))
		} else {
			list = append(list, "NULL::"+t.columns[r.table.Name][i].Type+" AS "+duckdb.Name(name))
		}
	}
	if len(u.Columns) < len(r.names) {
		u.Select = strings.Join(list, ", ")
	}
	return u
}
