// Package drawnsql makes random tables and queries for tests. The tables are called a, b and c.
package drawnsql

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Drawer makes tables, or one query, from a seed. A query has one right answer: it leaves no choice among rows, and
// fractions are multiples of 1/4, so that the order in which they are added does not matter.
type Drawer struct {
	*rand.Rand
	names    int
	Collated bool // the query compares texts without case
	Ordered  bool // it ends with an ORDER BY of all columns
}

func (r *Drawer) one(list ...string) string { return list[r.IntN(len(list))] }

// Rarely is true in one of n calls.
func (r *Drawer) Rarely(n int) bool { return r.IntN(n) == 0 }

// Table returns a statement for rows whose columns have few values, with nulls, and one value that is more frequent
// than others.
func (r *Drawer) Table() string {
	values := 2 + r.IntN(9)
	column := func(kind string) string {
		nulls := []int{0, 15, 15, 15, 70}[r.IntN(5)] // of 100 rows
		return fmt.Sprintf("CASE WHEN hash(i, %d) %% 100 < %d THEN NULL WHEN hash(i, %d) %% 3 = 0 THEN 1 "+
			"ELSE hash(i, %d) %% %d END::%s", r.IntN(99), nulls, r.IntN(99), r.IntN(99), values, kind)
	}
	rows := r.IntN(40)
	if r.Rarely(15) {
		rows = 0
	}
	return fmt.Sprintf("SELECT %s AS k, if(i %% 3 = 0, 'G', 'g') || %s AS g, %s AS h, "+
		"if(hash(i, 5) %% 29 = 0, 'nan'::DOUBLE, %s / 4) AS v, %s AS d FROM range(%d) r(i)",
		column(r.one("INTEGER", "BIGINT", "SMALLINT")), column("INTEGER"), column("BIGINT"), column("INTEGER"),
		column("DECIMAL(9,2)"), rows)
}

// source returns a FROM clause, and the names by which its columns start.
func (r *Drawer) source(depth int) (from string, tables []string) {
	r.names++
	alias := "t" + strconv.Itoa(r.names)
	switch n := r.IntN(10); {
	case r.Rarely(30):
		r.Collated = true
		return "(SELECT k, g COLLATE NOCASE AS g, h, v, d FROM " + r.one("a", "b", "c") + ") " + alias, []string{alias}
	case depth == 0 || n < 4:
		return r.one("a", "b", "c") + " " + alias, []string{alias}
	case n < 8:
		return r.join(depth - 1)
	case n < 9:
		return fmt.Sprintf("(SELECT k, g, h, v, d FROM %s UNION ALL SELECT k, g, h, v, d FROM %s) %s", r.one("a", "b", "c"),
			r.one("a", "b", "c"), alias), []string{alias}
	default:
		key := r.one("k", "g", "h")
		return fmt.Sprintf("(SELECT %s, max(k) AS k, min(g) AS g, count(*) AS h, sum(v) AS v, max(d) AS d "+
			"FROM %s GROUP BY %s) %s", key+" AS "+key+"0", r.one("a", "b", "c"), key, alias), []string{alias}
	}
}

// join is source for a join of two sources.
func (r *Drawer) join(depth int) (string, []string) {
	left, tables := r.source(depth)
	right, others := r.source(depth)
	condition := r.compare(tables, others, r.one("=", "=", "=", "IS NOT DISTINCT FROM"))
	switch r.IntN(4) {
	case 0:
		condition += " AND " + r.compare(tables, others, "=")
	case 1:
		condition += " AND " + r.compare(tables, others, "<")
	}
	join := r.one("JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN")
	from := "(" + left + " " + join + " " + right + " ON " + condition + ")"
	if join == "SEMI JOIN" || join == "ANTI JOIN" {
		return from, tables
	}
	return from, append(tables, others...)
}

// column returns a column of one of the tables.
func (r *Drawer) column(tables []string, names ...string) string {
	return r.one(tables...) + "." + r.one(names...)
}

// spelled returns a column in an expression, with or without its table.
func (r *Drawer) spelled(tables []string, names ...string) string {
	if len(tables) == 1 && r.Rarely(2) {
		return r.one(names...)
	}
	return r.column(tables, names...)
}

func (r *Drawer) compare(left, right []string, operator string) string {
	l, o := r.key(r.one(left...), r.one(right...))
	return l + " " + operator + " " + o
}

// comparables are pairs of expressions that a query can compare. @ stands for a table.
var comparables = [][2]string{
	{"lower(@.g)"}, {"lower(@.g)"}, {"coalesce(@.k, 1)"}, {"coalesce(@.k, @.h)"}, {"nullif(@.h, 1)"}, {"@.k % 3"},
	{"@.k + @.h"}, {"upper(@.g) || @.k"}, {"CASE WHEN @.k > 1 THEN @.g ELSE 'g1' END"}, {"floor(@.v)"}, {"@.v::VARCHAR"},
	{"DATE '2026-01-01' + @.k::INTEGER"}, {"TRY_CAST(@.g[2:] AS TINYINT)"}, {"concat(@.g, @.h)"},
	{"lower(@.g)", "@.g"}, {"@.k::VARCHAR", "@.g[2:]"}, {"@.k + 1", "@.h"}, {"@.k", "@.v"}, {"@.d", "@.k"},
	{"coalesce(@.k, 0)", "@.k"}, {"@.k", "@.h"}, {"'g' || @.h", "@.g"},
}

// key returns two expressions that can be compared, on the columns of two tables. Half of them are computed.
func (r *Drawer) key(left, right string) (l, o string) {
	pair := [2]string{"@." + r.one("k", "k", "g", "h")}
	if r.Rarely(2) {
		pair = comparables[r.IntN(len(comparables))]
	}
	pair[1] = cmp.Or(pair[1], pair[0])
	if r.Rarely(2) {
		pair[0], pair[1] = pair[1], pair[0]
	}
	return "(" + strings.ReplaceAll(pair[0], "@", left) + ")", "(" + strings.ReplaceAll(pair[1], "@", right) + ")"
}

func (r *Drawer) where(tables []string) string {
	outer, inner := r.key(r.one(tables...), "s")
	other := r.one("a", "b", "c")
	in := func(rest string) string { return " IN (SELECT " + inner + " FROM " + other + " s" + rest + ")" }
	switch r.IntN(18) {
	case 0:
		return " WHERE " + outer + in("")
	case 1:
		return " WHERE " + outer + " NOT" + in(" WHERE "+inner+" IS NOT NULL")
	case 7:
		return " WHERE " + outer + " NOT" + in(r.one("", "", " WHERE s.h > 2", " WHERE s.k > s.h", " WHERE s.d > 7"))
	case 8:
		return " WHERE (" + outer + in(r.one("", "", " WHERE s.h > 2")) + ") IS " + r.one("NULL", "NOT NULL", "NOT TRUE")
	case 2:
		return " WHERE " + r.one("", "NOT ") + "EXISTS (SELECT 1 FROM " + other + " s WHERE " + inner + " = " + outer +
			r.one("", " AND s.v < "+r.column(tables, "v")) + ")"
	case 3:
		return " WHERE " + r.column(tables, "v") + " <= (SELECT max(v) FROM " + other + " s WHERE " + inner + " = " +
			outer + ")"
	case 4:
		return " WHERE " + r.column(tables, "v") + " < (SELECT avg(v) FROM " + other + ")"
	case 5:
		return " WHERE " + r.column(tables, "k") + r.one(" IN (1, 2)", " >= 1", " < 0", " IS NULL") + " AND " +
			r.column(tables, "g") + r.one(" <> 'g2'", " IN ('g1', 'G0')", " >= 'g'")
	case 6:
		return " WHERE " + r.column(tables, "h") + " > 0 OR " + r.column(tables, "g") + " LIKE '%1'"
	}
	return ""
}

// Nested returns a query that can have others in it.
func (r *Drawer) Nested() string {
	switch r.IntN(20) {
	case 0:
		return "SELECT (SELECT count(*) FROM (" + r.query() + ")) AS a, (SELECT count(*) FROM (" + r.query() + ")) AS b"
	case 1:
		return "WITH q AS (" + r.query() + ") SELECT a.*, (SELECT count(*) FROM q b) AS n FROM q a " +
			"WHERE (SELECT count(*) FROM (" + r.query() + ")) > 1"
	case 2:
		return "SELECT * FROM (" + r.query() + ") WHERE EXISTS (" + r.query() + ")"
	case 3:
		return "SELECT to_json(q)::VARCHAR AS doc, count(*) OVER () AS n FROM (" + r.query() + ") q"
	case 4:
		return "SELECT count(*) AS n, count(DISTINCT q) AS m FROM (" + r.query() + ") q"
	case 5:
		if inner := r.query(); !r.Collated {
			return r.one("SELECT * FROM ", "SELECT list(q) AS l FROM ") + "(" + inner + " ORDER BY ALL) q LIMIT 3"
		}
	}
	sql := r.query()
	if r.Rarely(3) && !r.Collated {
		r.Ordered = true
		sql += " ORDER BY ALL" + r.one("", " DESC", " NULLS FIRST") + r.one("", " LIMIT 4", " LIMIT 3 OFFSET 2")
	}
	return sql
}

// query returns a query without ORDER BY.
func (r *Drawer) query() string {
	from, tables := r.source([]int{0, 1, 1, 2}[r.IntN(4)])
	return r.selectFrom(" FROM "+from+r.where(tables), tables)
}

// Keyed returns a query that compares the rows of its tables in few ways, so that it often has one key.
func (r *Drawer) Keyed() string {
	from, tables := r.join(r.IntN(5) / 4)
	where := ""
	if r.Rarely(3) {
		from, tables = r.source(0)
		for where == "" {
			where = r.where(tables)
		}
	} else if r.Rarely(6) {
		where = r.where(tables)
	}
	if r.Rarely(2) {
		return "SELECT " + tables[0] + ", " + tables[len(tables)-1] + " AS other FROM " + from + where
	}
	return r.selectFrom(" FROM "+from+where, tables)
}

// selectFrom returns a query that ends with the clauses FROM and WHERE in from, or with groups of their rows.
func (r *Drawer) selectFrom(from string, tables []string) string {
	values := func() string { return r.value(tables) + " AS c0, " + r.value(tables) + " AS c1" }
	switch r.IntN(16) {
	case 5, 6, 7: // nothing needs the key after the joins
		return "SELECT " + r.column(tables, "k") + " AS c0, " + tables[0] + ".g AS c1, " + tables[len(tables)-1] +
			".h AS c2" + from
	case 8:
		key, _ := r.key(r.one(tables...), "")
		return r.one("SELECT "+key+" AS c0, median("+r.column(tables, "h")+") AS c1"+from+" GROUP BY 1",
			"SELECT "+r.column(tables, "g")+" AS c0, count(*) OVER (PARTITION BY "+key+") AS c1"+from)
	case 0:
		return "SELECT " + values() + ", " + r.wrap(r.spelled(tables, "k", "g"), "1") + " AS c2" + from
	case 1:
		return "SELECT DISTINCT " + values() + from
	case 2:
		return "SELECT " + values() + ", sum(" + r.column(tables, "v") + ") OVER (PARTITION BY " + r.value(tables) +
			r.one("", ", "+r.value(tables)) + ") AS w" + from
	case 3:
		name := r.one("k", "g")
		collate := ""
		if name == "g" && r.Rarely(4) {
			r.Collated = true
			collate = " COLLATE NOCASE"
		}
		return "SELECT " + r.column(tables, name) + " AS c0, " + r.column(tables, "h") + " AS c1" + from + " " +
			r.one("UNION", "UNION ALL", "EXCEPT", "INTERSECT", "EXCEPT ALL", "INTERSECT ALL") +
			" SELECT " + name + collate + ", h FROM " + r.one("a", "b", "c")
	case 4:
		return "SELECT " + r.aggregate(tables) + " AS x0, " + r.wrap(r.constant(), r.aggregate(tables)) + " AS x1" + from
	}
	return r.grouped(from, tables)
}

func (r *Drawer) constant() string {
	return r.one("'EU'", "'1'", "1", "2", "1 + 1", "NULL::INTEGER", "true", "current_date", "DATE '2026-01-01'")
}

// value returns an expression on the columns of a row.
func (r *Drawer) value(tables []string) string {
	number, text := r.spelled(tables, "k", "h"), r.spelled(tables, "g")
	switch n := r.IntN(20); {
	case n < 11:
		return r.spelled(tables, "k", "k", "g", "h", "d")
	case n < 17:
		return r.one(number+" % 3", number+" + 1", "upper("+text+")", "coalesce("+number+", 0)", number+" IS NULL",
			"CASE WHEN "+number+" > 1 THEN 'many' ELSE "+text+" END", number+"::VARCHAR", text+" || '!'",
			"DATE '2026-01-01' + "+number+"::INTEGER", "["+number+", 1][1]")
	case n < 18:
		return r.constant()
	case r.Rarely(4):
		r.Collated = true
		return text + " COLLATE NOCASE"
	}
	return r.one("to_days("+number+"::INTEGER)", "("+number+", 1)", "{'x': "+number+"}", "["+number+"]",
		"("+text+").lower()", "list_transform([1], lambda x: x + "+number+")[1]", number+"::HUGEINT")
}

// aggregate returns a call of an aggregate.
func (r *Drawer) aggregate(tables []string) string {
	of := func(names ...string) string { return r.spelled(tables, names...) }
	if r.Rarely(6) { // these cannot be merged
		k := of("k")
		return r.one("median("+of("h")+")", "median("+of("d")+")", "sum(DISTINCT "+k+")", "list("+k+" ORDER BY "+k+")",
			"wavg("+of("h")+", "+k+" + 1)", "bit_or("+k+")")
	}
	return r.one("count(*)", "count(*)", "count("+of("g")+")", "sum("+of("h", "d")+")", "min("+of("g", "v")+")",
		"max("+of("k", "d")+")", "avg("+of("v", "d", "k")+")", "count(DISTINCT "+of("k", "g")+")", "sum(1)",
		"sum("+of("v")+") FILTER ("+of("h")+" > 1)", "bool_or("+of("k")+" > 1)", "count(DISTINCT "+of("h")+" % 2)")
}

// wrap returns an expression on a value and an aggregate.
func (r *Drawer) wrap(value, aggregate string) string {
	text := "(" + value + ")::VARCHAR"
	if !r.Rarely(4) {
		return r.one("coalesce("+text+", 'all')", "concat("+text+", ':', "+aggregate+")", "("+value+") IS NULL",
			"CASE WHEN ("+aggregate+") IS NOT NULL THEN "+value+" END", "{'x': "+value+", 'y': "+aggregate+"}",
			"["+text+", ("+aggregate+")::VARCHAR]", "json_object('x', "+value+", 'y', "+aggregate+")::VARCHAR",
			"row("+value+", "+aggregate+")")
	}
	field := "x := " + value
	if !strings.ContainsAny(value, " ([':") && strings.Contains("k g h d", value[len(value)-1:]) {
		field = value // the field has the name of the column
	}
	return r.one("to_json(struct_pack("+field+", n := "+aggregate+"))::VARCHAR", "struct_pack("+field+")",
		"struct_insert({'n': "+aggregate+"}, x := "+value+")::VARCHAR", "concat(alias("+value+"), "+aggregate+")",
		"concat(typeof("+value+"), typeof("+aggregate+"))", "list_transform([1, 2], lambda x: concat(x, "+text+"))",
		"concat("+aggregate+", unnest([1, 2]))")
}

// grouped returns a query with GROUP BY.
func (r *Drawer) grouped(from string, tables []string) string {
	var list, values, by []string
	for i := range 1 + r.IntN(5)/2 {
		value := r.value(tables)
		name := "c" + strconv.Itoa(i)
		group := r.one(value, value, name, strconv.Itoa(i+1))
		if _, err := strconv.Atoi(value); err == nil || value[0] == '\'' || value == "true" {
			group = name // GROUP BY reads a constant as a position
		}
		if i == 0 && group != name && r.Rarely(6) {
			name = r.one("k", "g", "h", "user")
		}
		list = append(list, value+" AS "+name)
		values, by = append(values, value), append(by, group)
	}
	value := r.one(values...)
	if len(tables) == 1 && r.Rarely(5) {
		value = strings.ReplaceAll(value, tables[0]+".", "")
	}
	list = append(list, r.aggregate(tables)+" AS x0")
	groups := strings.Join(by, ", ")
	kind := r.IntN(10)
	switch {
	case kind < 3:
		groups = r.one("ROLLUP ("+groups+")", "CUBE ("+groups+")", "GROUPING SETS (("+groups+"), ("+by[0]+"), ())")
		if by[0] == values[0] && r.Rarely(2) {
			list = append(list, "GROUPING("+by[0]+") AS x3")
		}
	case kind < 4:
		groups = "ALL"
		value = "1"
	}
	if r.Rarely(2) {
		list = append(list, r.one(r.wrap(value, r.aggregate(tables)), r.wrap(value, "count(*)"), "x0 IS NULL")+" AS x1")
	}
	rest := ""
	if r.Rarely(3) {
		rest = " HAVING " + r.one("count(*) > 1", "x0 IS NOT NULL", "("+value+") IS NOT NULL",
			"count(*) * 9 > (SELECT count(*) FROM "+r.one("a", "b", "c")+")")
	}
	if groups != "ALL" && r.Rarely(4) {
		list = append(list, r.one("sum(count(*)) OVER ()", "rank() OVER (ORDER BY count(*))",
			"sum(count(*)) OVER (PARTITION BY "+value+" ORDER BY max("+r.column(tables, "d")+"))")+" AS x2")
		rest += r.one("", "", " QUALIFY x2 > 1")
	}
	return "SELECT " + r.one("", "", "", "", "", "", "DISTINCT ") + strings.Join(list, ", ") + from + " GROUP BY " +
		groups + rest
}
