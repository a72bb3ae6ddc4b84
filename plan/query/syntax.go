package query

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// tableNames returns the lower-case names of all tables that a query reads. Some can be those of common table
// expressions.
func tableNames(q queryNode) map[string]bool {
	names := map[string]bool{}
	walk(q, func(t tableRef) {
		if name, ok := t.lowerName(); ok {
			names[name] = true
		}
	})
	return names
}

// canShadowTables reports whether a common table expression around a query would replace the table with its name in
// all places. It does not in main.orders.
func canShadowTables(q queryNode) bool {
	can := true
	walk(q, func(t tableRef) {
		_, isTable := t.lowerName()
		hasText := strings.HasPrefix(expr(t).function(), "query") // query() and query_table()
		can = can && !hasText && (!isTable || !t.hasSchema())
	})
	return can
}

// referenceNames returns the lower-case names in the references to columns of a query. Some can be those of tables or
// fields.
func referenceNames(q queryNode) map[string]bool {
	names := map[string]bool{}
	walk(q, func(e expr) {
		for _, name := range slices.Concat(e.columnPath(), tableRef(e).usingColumns()) {
			names[name] = true
		}
	})
	return names
}

// spelledPaths returns Division.Spelled.
func spelledPaths(q queryNode) (paths [][]string) {
	tables := map[string][]string{} // by alias; a subquery has the name ""
	walk(q, func(t tableRef) {
		if name, isTable := t.lowerName(); isTable || t.subquery() != nil {
			alias := strings.ToLower(cmp.Or(t.alias(), name))
			tables[alias] = lists.AppendNew(tables[alias], name)
		}
	})
	walk(q, func(e expr) { paths = append(paths, e.spelledPaths()...) })
	for _, path := range paths {
		if names := tables[strings.ToLower(path[0])]; len(path) > 1 && len(names) == 1 {
			path[0] = cmp.Or(names[0], path[0])
		}
	}
	return paths
}

// allCommonTables returns the common table expressions of a query and of the queries in it.
func allCommonTables(q queryNode) []commonTable {
	var list []commonTable
	walk(q, func(inner queryNode) { list = append(list, inner.commonTables()...) })
	return list
}

// removeUnusedTables removes the common table expressions of a query that it does not read.
func removeUnusedTables(q queryNode) {
	for {
		names := tableNames(q)
		used := slices.DeleteFunc(q.commonTables(), func(c commonTable) bool { return !names[c.lowerName()] })
		if len(used) == len(q.commonTables()) {
			return
		}
		q.setCommonTables(used)
	}
}

// hasGroupBy reports whether a SELECT has a GROUP BY of any kind.
func hasGroupBy(q queryNode) bool {
	return q.groupsByAll() || len(q.groups()) > 0 || len(q.groupingSets()) > 0
}

// orderBy returns the expressions in the ORDER BY of a query.
func orderBy(q queryNode) []expr {
	var list []expr
	for _, m := range q.modifiers() {
		list = append(list, m.orders()...)
	}
	return list
}

// anyPart reports whether one of the expressions, or a part of one, meets a condition. It does not search within
// subqueries, and skips missing expressions.
func anyPart(condition func(expr) bool, list ...expr) bool {
	return slices.ContainsFunc(list, func(e expr) bool {
		if e == nil {
			return false
		}
		if condition(e) {
			return true
		}
		return e.class() != classSubquery && anyPart(condition, partsOf(e)...)
	})
}
