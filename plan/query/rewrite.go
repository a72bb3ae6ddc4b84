package query

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
)

// The changes in this file find columns by their names, which subqueries and aliases can give another meaning. So the
// caller must analyse the new query, and check in its plan that the change has had the intended effect.

// Rewriter changes the text of queries. It must be closed.
type Rewriter struct{ binder binder }

// NewRewriter starts DuckDB. tempDir is an existing directory.
func NewRewriter(ctx context.Context, db *duckdb.Program, tempDir string) (*Rewriter, error) {
	r := &Rewriter{binder{db: db, request: &request{options: Options{TempDir: tempDir}}}}
	return r, r.binder.start(ctx, keptOptimizers)
}

// Close ends DuckDB.
func (r *Rewriter) Close() { r.binder.close() }

func (r *Rewriter) evaluate(expression string) (string, error) {
	var row struct {
		Text string `json:"text"`
	}
	err := r.binder.run("SELECT "+expression+"::VARCHAR AS text", &row)
	return row.Text, err
}

func (r *Rewriter) parse(sql string) (*statement, error) {
	tree, err := r.evaluate("json_serialize_sql(" + duckdb.Literal(sql) + ")")
	if err != nil {
		return nil, err
	}
	return parseStatement(tree, sql)
}

// Value is the name with which the key of OrderBy refers to the value that is compared.
const Value = "__sluice_value"

// OrderBy returns a query that sorts and compares the columns with some lower-case names by a key, which is an
// expression in SQL. What they are compared with gets the key, too. The values that the query returns do not change.
func (r *Rewriter) OrderBy(sql string, names map[string]bool, key string) (string, error) {
	s, err := r.parse(sql)
	if err != nil {
		return "", err
	}
	ofKey, err := r.parse("SELECT " + key)
	if err != nil {
		return "", err
	}
	k := sortKey{names: names, template: ofKey.query.selectList()[0]}
	var selects []queryNode
	walk(s.root, func(q queryNode) {
		if q.isSelect() {
			selects = append(selects, q)
		}
	})
	for _, q := range selects {
		k.namePositions(q)
		if err := r.keepNames(ofKey, q, k.apply); err != nil {
			return "", err
		}
	}
	k.apply(s.root)
	return r.evaluate(sqlOf(s))
}

// keepNames gives an alias to each column of a SELECT that is named after an expression which is about to change.
// plain is a SELECT without other clauses.
func (r *Rewriter) keepNames(plain *statement, q queryNode, change func(expr)) error {
	for _, item := range q.selectList() {
		changed := clone(item)
		if change(changed); item.alias() != "" || item.isStar() || changed.canonical() == item.canonical() {
			continue
		}
		alone := plain.clone()
		alone.query.setSelectList([]expr{item})
		text, err := r.evaluate(sqlOf(alone))
		if err != nil {
			return err
		}
		item.setAlias(strings.TrimPrefix(text, "SELECT "))
	}
	return nil
}

// sortKey has the arguments of OrderBy.
type sortKey struct {
	names    map[string]bool
	template expr
}

func (k *sortKey) isColumn(e expr) bool {
	path := e.columnPath()
	return len(path) > 0 && k.names[path[len(path)-1]]
}

// of returns the key of a value.
func (k *sortKey) of(value expr) expr {
	key := clone(k.template)
	walk(key, func(e expr) {
		if slices.Equal(e.columnPath(), []string{Value}) {
			e.become(clone(value))
		}
	})
	return key
}

// namePositions replaces the numbers in the ORDER BY of a SELECT that stand for the columns.
func (k *sortKey) namePositions(q queryNode) {
	list := q.selectList()
	for _, e := range orderBy(q) {
		if i := position(e); i >= 0 && i < len(list) && !slices.ContainsFunc(list[:i], expr.isStar) && k.isColumn(list[i]) {
			e.become(clone(list[i]))
			e.setAlias("")
		}
	}
}

// position returns the index of the column for which a number in ORDER BY stands; -1 for other expressions.
func position(e expr) int {
	if n, err := strconv.Atoi(e.literal().text()); err == nil && e.literal().isInteger() {
		return n - 1
	}
	return -1
}

// apply changes an object of a tree and its parts.
func (k *sortKey) apply(e expr) {
	for _, part := range partsOf(e) {
		k.apply(part)
	}
	operands, arguments := e.orderedOperands(), lists.Of(e.arguments(), argument.value)
	switch name := e.function(); {
	case e.class() != classFunction:
	case (name == "min" || name == "max") && len(arguments) == 1 && k.isColumn(arguments[0]):
		e.setFunction("arg_" + name)
		e.addArgument(k.of(arguments[0]))
	case slices.Contains(orderingBy, name) && len(arguments) > 1:
		operands = arguments[1:2]
	}
	if slices.ContainsFunc(operands, k.isColumn) {
		for _, operand := range operands {
			operand.become(k.of(operand))
		}
	}
}

// Substitution describes the columns of a table that a query is to return in place of others, which it still computes
// with. They are new, so no * may return them in another place.
type Substitution struct {
	Table string
	// Instead has the new column for each column that is replaced.
	Instead map[string]string
}

// Substitute returns the query of a division with some substitutions. It returns "" unless the query is a SELECT that
// takes the columns straight from their tables.
func (r *Rewriter) Substitute(d *Division, list []Substitution) (string, error) {
	s, err := r.parse(d.Query)
	if err != nil {
		return "", err
	}
	for _, sub := range list {
		name := onlyName(s.query, sub.Table)
		if name == "" {
			return "", nil
		}
		sub.qualifyOrder(s.query, d, name)
		for _, item := range s.query.selectList() {
			for _, column := range slices.Sorted(maps.Keys(sub.Instead)) {
				substitute(item, name, column, sub.Instead[column])
			}
		}
	}
	return r.evaluate(sqlOf(s))
}

// onlyName returns the name under which a SELECT joins a table. It returns "" if the query reads the table in another
// place, or if new columns in the table could change more than the * in its own list.
func onlyName(q queryNode, table string) (name string) {
	isTable := func(t tableRef) bool {
		own, ok := t.lowerName()
		return ok && own == strings.ToLower(table)
	}
	for items := []tableRef{q.from()}; len(items) > 0; items = items[1:] {
		if t := items[0]; t.isJoin() {
			items = append(items, t.left(), t.right())
		} else if isTable(t) {
			name = cmp.Or(t.alias(), table)
		}
	}
	expected := 1 + lists.Count(q.selectList(), expr.isPlainStar)
	walk(q, func(e expr) {
		isRow := slices.Equal(e.columnPath(), []string{strings.ToLower(name)})
		if isTable(tableRef(e)) || e.isStar() || isRow || e.class() == "POSITIONAL_REFERENCE" {
			expected--
		}
	})
	if expected != 0 {
		return ""
	}
	return name
}

// qualifyOrder makes ORDER BY name the columns of the table where it names those of the result that are replaced.
func (sub *Substitution) qualifyOrder(q queryNode, d *Division, table string) {
	for _, e := range orderBy(q) {
		i := slices.IndexFunc(d.Result, func(c Column) bool {
			return slices.Equal(e.columnPath(), []string{strings.ToLower(c.Name)})
		})
		if i = max(i, position(e)); i < 0 || i >= len(d.Copies) || d.Copies[i].Computed || len(d.Copies[i].From) != 1 {
			continue
		}
		if from := d.Copies[i].From[0]; from.Table == sub.Table && len(from.Path) == 1 && sub.Instead[from.Path[0]] != "" {
			e.become(newColumnOf(table, from.Path[0]))
		}
	}
}

// substitute makes an item of a SELECT return another column of a table under the name of the first.
func substitute(item expr, table, column, other string) {
	path := item.columnPath()
	full := []string{strings.ToLower(table), strings.ToLower(column)}
	switch {
	case slices.Equal(path, full) || slices.Equal(path, full[1:]):
		alias := cmp.Or(item.alias(), column)
		item.become(newColumnOf(table, other))
		item.setAlias(alias)
	case item.isStar() && strings.EqualFold(cmp.Or(item.starTable(), table), table):
		item.excludeFromStar(other)
		if !item.starChanges(column) {
			item.replaceInStar(column, newColumnOf(table, other))
		}
	}
}
