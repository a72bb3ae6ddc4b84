package query

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
)

// Only this file contains the keys of the JSON trees that DuckDB returns: syntax trees and plans. DuckDB does not
// document them, so known.go checks them against the version that runs.
//
// A syntax tree is changed and passed back to DuckDB, so it must keep the fields that this package does not read. Its
// parts are therefore JSON objects with accessors. An accessor returns the zero value for a missing field, and a
// missing object is nil. Parts share their memory with the tree: a setter changes the tree.

// object is a JSON object, as package json decodes it.
type object = map[string]any

func decodeObject(text string) (object, error) {
	var o object
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	err := d.Decode(&o)
	return o, err
}

func textAt(o object, key string) string {
	text, _ := o[key].(string)
	return text
}

func objectAt(o object, key string) object {
	child, _ := o[key].(object)
	return child
}

func valuesAt(o object, key string) []any {
	list, _ := o[key].([]any)
	return list
}

// textsIn returns those of some values that are texts.
func textsIn(values []any) (texts []string) {
	for _, v := range values {
		if text, ok := v.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// listAt returns the objects of a list. The slice is a copy, and the objects are not.
func listAt[T ~object](o object, key string) []T {
	var list []T
	for _, v := range valuesAt(o, key) {
		if item, ok := v.(object); ok {
			list = append(list, item)
		}
	}
	return list
}

// jsonList converts objects to the value of a field. No objects make an empty list, not null.
func jsonList[T ~object](items []T) []any {
	list := make([]any, len(items))
	for i, item := range items {
		list[i] = object(item)
	}
	return list
}

// jsonValue converts an object to the value of a field. A missing object is null.
func jsonValue(o object) any {
	if o == nil {
		return nil
	}
	return o
}

// objectsIn returns the outermost objects in a value, which can be an object or nested lists.
func objectsIn(v any) []object {
	switch v := v.(type) {
	case object:
		return []object{v}
	case []any:
		var list []object
		for _, item := range v {
			list = append(list, objectsIn(item)...)
		}
		return list
	}
	return nil
}

// partsOf returns the objects in the fields of o, in the order of their keys.
func partsOf[T ~object](o T) []T {
	var list []T
	for _, key := range slices.Sorted(maps.Keys(o)) {
		for _, part := range objectsIn(o[key]) {
			list = append(list, part)
		}
	}
	return list
}

// replaceParts replaces each of the parts of o by the result of replace. It stops at the first error.
func replaceParts[T ~object](o T, replace func(T) (T, error)) error {
	var visit func(v any) (any, error)
	visit = func(v any) (_ any, err error) {
		switch v := v.(type) {
		case object:
			part, err := replace(v)
			return object(part), err
		case []any:
			for i := 0; i < len(v) && err == nil; i++ {
				v[i], err = visit(v[i])
			}
		}
		return v, err
	}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		v, err := visit(o[key])
		if err != nil {
			return err
		}
		o[key] = v
	}
	return nil
}

// walk calls visit with root and with every object in it, the outer ones first. visit gets all objects as a T, whose
// accessors return zero values for objects of other kinds.
func walk[T ~object](root object, visit func(T)) {
	visit(root)
	for _, part := range partsOf(root) {
		walk(part, visit)
	}
}

// clone returns a deep copy of an object.
func clone[T ~object](o T) T {
	copied := maps.Clone(o)
	for key, v := range copied {
		copied[key] = cloneValue(v)
	}
	return copied
}

func cloneValue(v any) any {
	switch v := v.(type) {
	case object:
		return clone(v)
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = cloneValue(item)
		}
		return list
	}
	return v
}

// dropPosition removes the position of an object in the text of the query.
func dropPosition(o object) {
	delete(o, "query_location")
	delete(o, "query_location_length")
}

// errorPrefix is the start of a result of DuckDB's functions for JSON that is an error.
const errorPrefix = `{"error":true`

// readError returns the error that DuckDB's functions for JSON return as a value.
func readError(text string) *duckdb.Error {
	var e struct {
		Type     string `json:"error_type"`
		Message  string `json:"error_message"`
		Position string `json:"position"`
	}
	if json.Unmarshal([]byte(text), &e) != nil {
		e.Message = text
	}
	position, err := strconv.Atoi(e.Position)
	if err != nil {
		position = -1
	}
	kind := e.Type
	if kind != "" && kind != "not implemented" {
		kind = strings.ToUpper(kind[:1]) + kind[1:]
	}
	return &duckdb.Error{Kind: kind, Message: e.Message, Position: position}
}

// collationPattern finds the name of a collation in a syntax tree, a plan or a type, at any depth.
var collationPattern = regexp.MustCompile(`"collation":"([^"]+)"`)

// statement is the syntax tree of one SELECT, as DuckDB's function json_serialize_sql returns it.
type statement struct {
	root  object
	query queryNode // a part of root
}

var errNoSelect = errors.New("the query is not a SELECT statement: to change rows, select their new values with " +
	"--mode upsert --unique-by KEY, or use sluice delete")

// parseStatement reads the result of json_serialize_sql for the text sql.
func parseStatement(tree string, sql string) (*statement, error) {
	root, err := decodeObject(tree)
	if err != nil {
		return nil, fmt.Errorf("read DuckDB's syntax tree: %w", err)
	}
	if root["error"] == true {
		err := readError(tree)
		if err.Kind == "not implemented" {
			return nil, errNoSelect
		}
		return nil, withPosition(err, sql)
	}
	if n := len(listAt[object](root, "statements")); n != 1 {
		return nil, fmt.Errorf("the query has %d statements instead of one SELECT", n)
	}
	s := newStatement(root)
	if s.query == nil {
		return nil, errors.New("DuckDB's syntax tree has an unknown form")
	}
	return s, nil
}

func newStatement(root object) *statement {
	return &statement{root: root, query: objectAt(listAt[object](root, "statements")[0], "node")}
}

func (s *statement) clone() *statement { return newStatement(clone(s.root)) }

// withQuery returns a statement with the query q, which is not copied.
func (s *statement) withQuery(q queryNode) *statement {
	root := clone(s.root)
	listAt[object](root, "statements")[0]["node"] = object(q)
	return newStatement(root)
}

// mayOrder reports whether the statement has a clause for ORDER BY at any place except in a window.
func (s *statement) mayOrder() bool {
	found := false
	walk(s.root, func(m modifier) { found = found || m.kind() == orderModifier })
	return found
}

// String returns the tree for json_deserialize_sql.
func (s *statement) String() string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(s.root); err != nil {
		panic(err) // the tree was read from JSON
	}
	return strings.TrimSpace(b.String())
}

// queryNode is a SELECT, a set operation such as UNION, or a recursive query.
type queryNode object

// newSelect returns SELECT list FROM table WHERE where QUALIFY qualify. The conditions can be nil.
func newSelect(list []expr, table string, where, qualify expr) queryNode {
	q := queryNode{"type": "SELECT_NODE", "sample": nil}
	q.dropAfterWhere()
	q.setCommonTables(nil)
	q.setSelectList(list)
	q.setFrom(table)
	q["where_clause"] = jsonValue(where)
	q["qualify"] = jsonValue(qualify)
	return q
}

func (q queryNode) isSelect() bool          { return q["type"] == "SELECT_NODE" }
func (q queryNode) isSetOperation() bool    { return q["type"] == "SET_OPERATION_NODE" }
func (q queryNode) removesDuplicates() bool { return q["setop_all"] == false } // of a set operation
func (q queryNode) sides() []queryNode      { return listAt[queryNode](q, "children") }
func (q queryNode) selectList() []expr      { return listAt[expr](q, "select_list") }
func (q queryNode) from() tableRef          { return objectAt(q, "from_table") }
func (q queryNode) hasSample() bool         { return q["sample"] != nil }
func (q queryNode) groups() []expr          { return listAt[expr](q, "group_expressions") }
func (q queryNode) groupsByAll() bool       { return q["aggregate_handling"] == "FORCE_AGGREGATES" }
func (q queryNode) where() expr             { return objectAt(q, "where_clause") }
func (q queryNode) having() expr            { return objectAt(q, "having") }
func (q queryNode) qualify() expr           { return objectAt(q, "qualify") }
func (q queryNode) modifiers() []modifier   { return listAt[modifier](q, "modifiers") }

func (q queryNode) commonTables() []commonTable {
	return listAt[commonTable](objectAt(q, "cte_map"), "map")
}

// groupingSets returns the sets of GROUP BY as indexes of groups. An index of an unknown form is -1.
func (q queryNode) groupingSets() [][]int {
	var sets [][]int
	for _, v := range valuesAt(q, "group_sets") {
		members, _ := v.([]any)
		var set []int
		for _, member := range members {
			i, err := strconv.Atoi(fmt.Sprint(member))
			if err != nil {
				i = -1
			}
			set = append(set, i)
		}
		sets = append(sets, set)
	}
	return sets
}

func (q queryNode) setSelectList(list []expr)          { q["select_list"] = jsonList(list) }
func (q queryNode) setModifiers(list []modifier)       { q["modifiers"] = jsonList(list) }
func (q queryNode) setCommonTables(list []commonTable) { q["cte_map"] = object{"map": jsonList(list)} }
func (q queryNode) setGroupsByAll()                    { q["aggregate_handling"] = "FORCE_AGGREGATES" }
func (q queryNode) dropWhere()                         { q["where_clause"] = nil }

// setFrom makes a table the only source of the query.
func (q queryNode) setFrom(table string) {
	q["from_table"] = object{"type": "BASE_TABLE", "alias": "", "sample": nil, "catalog_name": "", "schema_name": "",
		"table_name": table, "column_name_alias": []any{}, "qualified_name": qualifiedName(table)}
}

// setSource makes an item the FROM of the query.
func (q queryNode) setSource(from tableRef) { q["from_table"] = object(from) }

// setWhere makes the query demand all of some conditions.
func (q queryNode) setWhere(all []expr) {
	switch len(all) {
	case 0:
		q.dropWhere()
	case 1:
		q["where_clause"] = object(all[0])
	default:
		q["where_clause"] = object{"class": "CONJUNCTION", "type": "CONJUNCTION_AND", "alias": "", "children": jsonList(all)}
	}
}

func qualifiedName(name string) object { return object{"path": []any{name}} }

// setGroups makes GROUP BY one grouping set of these groups.
func (q queryNode) setGroups(groups []expr) {
	set := make([]any, len(groups))
	for i := range set {
		set[i] = i
	}
	q["group_expressions"] = jsonList(groups)
	q["group_sets"] = []any{set}
}

// dropAfterGroups removes HAVING, QUALIFY, DISTINCT, ORDER BY and LIMIT.
func (q queryNode) dropAfterGroups() {
	q["having"] = nil
	q["qualify"] = nil
	q.setModifiers(nil)
}

// dropAfterWhere removes GROUP BY and all that dropAfterGroups removes.
func (q queryNode) dropAfterWhere() {
	q["group_expressions"] = []any{}
	q["group_sets"] = []any{}
	q["aggregate_handling"] = "STANDARD_HANDLING"
	q.dropAfterGroups()
}

// replaceableSubqueries returns the outermost expressions and items of FROM in a query that are subqueries. It leaves
// out those in columns without AS, because the name of such a column is the text of its expression.
func replaceableSubqueries(q queryNode) []expr {
	var found []expr
	var search func(o object)
	search = func(o object) {
		for _, key := range slices.Sorted(maps.Keys(o)) {
			if key == "subquery" && tableRef(o).subquery() != nil {
				found = append(found, o)
				continue
			}
			for _, part := range objectsIn(o[key]) {
				search(part)
			}
		}
	}
	clauses := maps.Clone(q)
	delete(clauses, "cte_map")
	delete(clauses, "children")
	clauses.setSelectList(slices.DeleteFunc(q.selectList(), func(e expr) bool { return e.alias() == "" }))
	search(clauses)
	return found
}

// commonTable is a common table expression: a named query after WITH.
type commonTable object

func (c commonTable) lowerName() string { return strings.ToLower(textAt(c, "key")) }
func (c commonTable) query() queryNode  { return objectAt(objectAt(c, "value"), "query_node") }

// tableRef is an item of FROM: a table, a subquery, a join or a table function.
type tableRef object

func (t tableRef) isJoin() bool        { return t["type"] == "JOIN" }
func (t tableRef) hasSchema() bool     { return textAt(t, "schema_name") != "" }
func (t tableRef) left() tableRef      { return objectAt(t, "left") }
func (t tableRef) right() tableRef     { return objectAt(t, "right") }
func (t tableRef) alias() string       { return textAt(t, "alias") }
func (t tableRef) subquery() queryNode { return objectAt(objectAt(t, "subquery"), "node") }

// lowerName returns the name of a table or of a common table expression. ok is false for other items.
func (t tableRef) lowerName() (name string, ok bool) {
	name, ok = t["table_name"].(string)
	return strings.ToLower(name), ok
}

func (t tableRef) isNatural() bool      { return t["ref_type"] == "NATURAL" }
func (t tableRef) renamesColumns() bool { return len(valuesAt(t, "column_name_alias")) > 0 }

// readInstead makes a reference to a table read another one under the same name.
func (t tableRef) readInstead(table string) {
	t["alias"] = cmp.Or(t.alias(), textAt(t, "table_name"))
	t["table_name"], t["qualified_name"] = table, qualifiedName(table)
}

// usingColumns returns the lower-case names after the USING of a join.
func (t tableRef) usingColumns() []string {
	return lists.Of(valuesAt(t, "using_columns"), func(name any) string { return strings.ToLower(fmt.Sprint(name)) })
}

// modifier is a DISTINCT, an ORDER BY or a LIMIT.
type modifier object

// The kinds of modifiers.
const (
	distinctModifier = "DISTINCT_MODIFIER"
	orderModifier    = "ORDER_MODIFIER"
	limitModifier    = "LIMIT_MODIFIER"
)

func newDistinct() modifier {
	return modifier{"type": distinctModifier, "distinct_on_targets": []any{}}
}

func newLimit(rows int64) modifier {
	return modifier{"type": limitModifier, "limit": object(newInteger(rows)), "limit_type": "ROW_COUNT"}
}

func (m modifier) kind() string       { return textAt(m, "type") }
func (m modifier) isDistinctOn() bool { return len(valuesAt(m, "distinct_on_targets")) > 0 }
func (m modifier) limit() expr        { return objectAt(m, "limit") }
func (m modifier) isPercentage() bool { return m["limit_type"] == "PERCENTAGE" }
func (m modifier) offset() expr       { return objectAt(m, "offset") }

// orders returns the expressions of an ORDER BY.
func (m modifier) orders() []expr {
	return lists.Of(listAt[object](m, "orders"), func(o object) expr { return objectAt(o, "expression") })
}

// expr is an expression of a syntax tree.
type expr object

// The classes of expressions that this package treats specially.
const (
	classColumn   = "COLUMN_REF"
	classConstant = "CONSTANT"
	classFunction = "FUNCTION"
	classOperator = "OPERATOR"
	classSubquery = "SUBQUERY"
	classWindow   = "WINDOW"
)

func newInteger(n int64) expr {
	return expr{"class": classConstant, "type": "VALUE_CONSTANT", "alias": "",
		"literal": object{"kind": "INTEGER", "text": strconv.FormatInt(n, 10)}}
}

func newColumn(name, alias string) expr {
	return expr{"class": classColumn, "type": "COLUMN_REF", "alias": alias, "column_names": []any{name}}
}

func newColumnOf(table, name string) expr {
	e := newColumn(name, "")
	e["column_names"] = []any{table, name}
	return e
}

// newStar returns the * of SELECT *.
func newStar() expr {
	return expr{"class": "STAR", "type": "STAR", "alias": "", "relation_name": "", "exclude_list": []any{},
		"replace_list": []any{}, "columns": false}
}

// newOperator returns a call of an operator with two arguments.
func newOperator(name string, a, b expr) expr {
	e := expr{
		"class": classFunction, "type": "FUNCTION", "alias": "", "schema": "", "catalog": "", "is_operator": true,
		"distinct": false, "export_state": false, "order_bys": object{"type": orderModifier, "orders": []any{}},
		"arguments": []any{object{"name": "", "expression": object(a)}, object{"name": "", "expression": object(b)}},
	}
	e.setFunction(name)
	return e
}

// class is empty for the objects within an expression that are not expressions, such as a branch of CASE.
func (e expr) class() string { return textAt(e, "class") }

// kind is more specific than the class, such as OPERATOR_NOT.
func (e expr) kind() string { return textAt(e, "type") }

func (e expr) alias() string         { return textAt(e, "alias") }
func (e expr) literal() literal      { return objectAt(e, "literal") }
func (e expr) operands() []expr      { return listAt[expr](e, "children") }
func (e expr) subquery() queryNode   { return tableRef(e).subquery() }
func (e expr) isAnySubquery() bool   { return e["subquery_type"] == "ANY" } // IN, ANY or ALL
func (e expr) function() string      { return textAt(e, "function_name") }
func (e expr) schema() string        { return textAt(e, "schema") }
func (e expr) arguments() []argument { return listAt[argument](e, "arguments") }
func (e expr) isDistinct() bool      { return e["distinct"] == true }
func (e expr) hasFilter() bool       { return e["filter"] != nil }
func (e expr) hasOrder() bool        { return len(modifier(objectAt(e, "order_bys")).orders()) > 0 }
func (e expr) exportsState() bool    { return e["export_state"] == true }
func (e expr) setAlias(alias string) { e["alias"] = alias }
func (e expr) setColumn(name string) { e["column_names"] = []any{name} }

func (e expr) setFunction(name string) {
	e["function_name"] = name
	e["qualified_name"] = qualifiedName(name)
}

// columnPath returns the lower-case parts of a name such as e.city, and nil for other expressions.
func (e expr) columnPath() []string {
	return lists.Of(valuesAt(e, "column_names"), func(name any) string { return strings.ToLower(fmt.Sprint(name)) })
}

// isStar reports whether an expression is a * or COLUMNS, and isPlainStar whether it is a *.
func (e expr) isStar() bool      { return e.class() == "STAR" }
func (e expr) isPlainStar() bool { return e.isStar() && e["columns"] != true && e["expr"] == nil }

// starTable returns the name before the point in a *, or "".
func (e expr) starTable() string { return textAt(e, "relation_name") }

// spelledPaths returns the elements of Division.Spelled that an object of a tree has itself.
func (e expr) spelledPaths() (paths [][]string) {
	if path := textsIn(valuesAt(e, "column_names")); len(path) > 0 {
		return [][]string{path}
	}
	switch operands, arguments := e.operands(), e.arguments(); {
	case len(operands) == 2 && (e.kind() == "ARRAY_EXTRACT" || e.kind() == "STRUCT_EXTRACT"):
		return [][]string{{"", operands[1].literal().text()}}
	case len(arguments) == 2 && (e.function() == "array_extract" || e.function() == "struct_extract"):
		return [][]string{{"", arguments[1].value().literal().text()}}
	}
	if path := e.jsonPath(); path != "" {
		isMark := func(r rune) bool { return strings.ContainsRune(`$./[]"`, r) }
		return [][]string{append([]string{""}, strings.FieldsFunc(path, isMark)...)}
	}
	// "groups" are those of a PIVOT.
	for _, name := range textsIn(slices.Concat(e.changedByStar(), valuesAt(e, "using_columns"), valuesAt(e, "groups"))) {
		paths = append(paths, []string{name})
	}
	return paths
}

// jsonPath returns the constant path with which an expression takes a part of JSON, which may be a struct; "" if it does
// not. The parser takes -> for a lambda.
func (e expr) jsonPath() string {
	name, arguments := e.function(), e.arguments()
	switch {
	case e.class() == "LAMBDA":
		return expr(objectAt(e, "expr")).literal().text()
	case len(arguments) == 2 && (strings.HasPrefix(name, "->") || strings.HasPrefix(name, "json_")):
		return arguments[1].value().literal().text()
	}
	return ""
}

// starChanges reports whether the EXCLUDE, REPLACE or RENAME of a * names a column.
func (e expr) starChanges(column string) bool {
	return slices.ContainsFunc(textsIn(e.changedByStar()), func(name string) bool { return strings.EqualFold(name, column) })
}

// changedByStar returns values whose texts are the names of all such columns.
func (e expr) changedByStar() []any {
	names := slices.Clone(valuesAt(e, "exclude_list"))
	for _, key := range []string{"replace_list", "rename_list", "qualified_exclude_list"} {
		for _, entry := range listAt[object](e, key) {
			names = append(names, entry["key"], entry["column"], objectAt(entry, "key")["column"])
		}
	}
	return names
}

// excludeFromStar adds a column to the EXCLUDE of a *, and replaceInStar one to its REPLACE.
func (e expr) excludeFromStar(column string) {
	e["exclude_list"] = append(valuesAt(e, "exclude_list"), column)
}

func (e expr) replaceInStar(column string, value expr) {
	e["replace_list"] = append(valuesAt(e, "replace_list"), object{"key": column, "value": object(value)})
}

// orderedOperands returns the values that a comparison such as < or BETWEEN puts in order, or the one of an entry of
// ORDER BY; none for other objects.
func (e expr) orderedOperands() []expr {
	var keys []string
	switch {
	case e.class() == "COMPARISON" && strings.Contains(e.kind(), "THAN"):
		keys = []string{"left", "right"}
	case e.class() == "BETWEEN":
		keys = []string{"input", "lower", "upper"}
	case e["null_order"] != nil:
		keys = []string{"expression"}
	}
	return lists.Of(keys, func(key string) expr { return objectAt(e, key) })
}

// addArgument adds a last argument to a function.
func (e expr) addArgument(value expr) {
	e["arguments"] = append(valuesAt(e, "arguments"), object{"name": "", "expression": object(value)})
}

// become replaces an expression in its tree.
func (e expr) become(other expr) {
	clear(e)
	maps.Copy(e, other)
}

// canonical returns a text that is equal for expressions that differ only in aliases, positions and the case of
// column names.
func (e expr) canonical() string {
	e = clone(e)
	walk(e, func(part expr) {
		delete(part, "alias")
		dropPosition(part)
		for i, name := range part.columnPath() {
			valuesAt(part, "column_names")[i] = name
		}
	})
	text, err := json.Marshal(e)
	if err != nil {
		panic(err) // the tree was read from JSON
	}
	return string(text)
}

// literal is the value of a constant.
type literal object

func (l literal) text() string    { return textAt(l, "text") }
func (l literal) isInteger() bool { return l["kind"] == "INTEGER" }

// argument is an argument of a function.
type argument object

func (a argument) name() string { return textAt(a, "name") }
func (a argument) value() expr  { return objectAt(a, "expression") }

// rawPlan is an operator or an expression of a plan with all its fields. It serves to compare and to search whole
// plans. The types operator and expression have only the fields that the prover reads.
type rawPlan object

// decodeRawPlan reads the result of json_serialize_plan.
func decodeRawPlan(text string) (rawPlan, error) {
	root, err := decodeObject(text)
	if err != nil {
		return nil, fmt.Errorf("read DuckDB's plan: %w", err)
	}
	plans := listAt[rawPlan](root, "plans")
	if len(plans) != 1 {
		return nil, fmt.Errorf("DuckDB returns %d plans instead of one", len(plans))
	}
	return plans[0], nil
}

// comparablePlan is decodeRawPlan without the names of expressions and their positions in the text.
func comparablePlan(text string) (rawPlan, error) {
	plan, err := decodeRawPlan(text)
	walk(plan, func(part rawPlan) {
		dropPosition(part)
		if part.class() != "" { // the alias of a type belongs to the type
			delete(part, "alias")
		}
	})
	return plan, err
}

func (p rawPlan) kind() string               { return textAt(p, "type") }
func (p rawPlan) class() string              { return textAt(p, "expression_class") }
func (p rawPlan) children() []rawPlan        { return listAt[rawPlan](p, "children") }
func (p rawPlan) setChildren(list []rawPlan) { p["children"] = jsonList(list) }
func (p rawPlan) expressions() []rawPlan     { return listAt[rawPlan](p, "expressions") }
func (p rawPlan) isConstant() bool           { return p["value"] != nil }
func (p rawPlan) returnType() string         { return textAt(objectAt(p, "return_type"), "id") }

// alias returns the name of an expression. ok is false if p has no name or is not an expression.
func (p rawPlan) alias() (name string, ok bool) {
	name, ok = p["alias"].(string)
	return name, ok && p.class() != ""
}

// function returns the name of the function that p calls, without its schema, or "".
func (p rawPlan) function() string {
	path := valuesAt(objectAt(p, "qname"), "path")
	if len(path) == 0 {
		return ""
	}
	return fmt.Sprint(path[len(path)-1])
}

// compared returns the operands of a comparison or of the condition of a join, and nil for other objects.
func (p rawPlan) compared() []rawPlan {
	if !strings.HasPrefix(p.kind(), "COMPARE_") && textAt(p, "comparison") == "" {
		return nil
	}
	sides := lists.Of(objectsIn([]any{p["left"], p["right"]}), func(side object) rawPlan { return side })
	return append(sides, p.children()...)
}

// operator is a node of a plan as DuckDB's function json_serialize_plan returns it. Fields with the default value are
// missing in the JSON, so an index that is missing is 0. The type has the fields of all kinds of operators.
type operator struct {
	Type     string      `json:"type"`
	Children []*operator `json:"children"`

	Expressions     json.RawMessage `json:"expressions"` // a list of expressions; of lists in a LOGICAL_EXPRESSION_GET
	ProjectionMap   []int           `json:"projection_map"`
	DistinctTargets []expression    `json:"distinct_targets"`
	SetopAll        *bool           `json:"setop_all"` // missing means true
	Orders          []order         `json:"orders"`
	ExprTypes       []typ           `json:"expr_types"`   // of a LOGICAL_EXPRESSION_GET
	ReturnTypes     []typ           `json:"return_types"` // of a LOGICAL_EMPTY_RESULT

	scan      scanFields
	cte       commonTableFields
	join      joinFields
	aggregate aggregateFields
}

// UnmarshalJSON sorts the keys of a node, which are in one object, by the kind of operator.
func (o *operator) UnmarshalJSON(text []byte) error {
	type commonFields operator // without this method
	return json.Unmarshal(text, &struct {
		*commonFields
		*scanFields
		*commonTableFields
		*joinFields
		*aggregateFields
	}{(*commonFields)(o), &o.scan, &o.cte, &o.join, &o.aggregate})
}

// scanFields are the fields of a LOGICAL_GET.
type scanFields struct {
	Names         []string      `json:"names"`
	ReturnedTypes []typ         `json:"returned_types"`
	ColumnIndexes []columnIndex `json:"column_indexes"`
	ProjectionIDs []int         `json:"projection_ids"` // indexes into ColumnIndexes; empty means all
	TableFilters  struct {
		Filters []struct {
			Key   int             `json:"key"`   // index into ColumnIndexes
			Value json.RawMessage `json:"value"` // a scanFilter
		} `json:"filters"`
		OnSeveral []json.RawMessage `json:"multi_column_filters"`
	} `json:"table_filters"`
	Function       function        `json:"qname"`
	ProjectedInput []int           `json:"projected_input"` // the columns of its child that a table function passes on
	FunctionData   json.RawMessage `json:"function_data"`   // a scanData if the function reads a table
}

// commonTableFields are the fields of a LOGICAL_MATERIALIZED_CTE and of a LOGICAL_CTE_REF.
type commonTableFields struct {
	TableIndex uint64 `json:"table_index"`
	CTEIndex   uint64 `json:"cte_index"` // of a reference: the table index of the LOGICAL_MATERIALIZED_CTE
	CTEName    string `json:"ctename"`
	ChunkTypes []typ  `json:"chunk_types"` // of a reference
}

type joinFields struct {
	JoinType           string      `json:"join_type"`
	Conditions         []condition `json:"conditions"`
	Condition          *expression `json:"condition"` // of a LOGICAL_ANY_JOIN
	LeftProjectionMap  []int       `json:"left_projection_map"`
	RightProjectionMap []int       `json:"right_projection_map"`
}

type aggregateFields struct {
	Groups            []expression `json:"groups"`
	GroupingSets      [][]int      `json:"grouping_sets"`
	GroupingFunctions [][]int      `json:"grouping_functions"`
	GroupingsIndex    uint64       `json:"groupings_index"` // noIndex in aggregates that DuckDB has added

	partial bool // another step merges the results
}

// parsePlan reads the result of json_serialize_plan. The position in an error of DuckDB refers to sql.
func parsePlan(text, sql string) (*operator, error) {
	var p struct {
		Error bool        `json:"error"`
		Plans []*operator `json:"plans"`
	}
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		return nil, fmt.Errorf("read DuckDB's plan: %w", err)
	}
	if p.Error {
		return nil, withPosition(readError(text), sql)
	}
	if len(p.Plans) != 1 {
		return nil, fmt.Errorf("the query has %d plans instead of one", len(p.Plans))
	}
	return p.Plans[0], nil
}

// columnIndex is a column that a LOGICAL_GET reads, or a field of one.
type columnIndex struct {
	Index    uint64        `json:"index"`
	Children []columnIndex `json:"child_indexes"` // of the field in a struct
	Kind     string        `json:"index_type"`
	Type     typ           `json:"type"` // as which a field is read
}

// scanData describes a scan of a table.
type scanData struct {
	Table string `json:"table"`
}

// scanFilter is a filter that DuckDB has moved into the scan of a column.
type scanFilter struct {
	Type       string            `json:"filter_type"`
	Comparison string            `json:"comparison_type"`
	Constant   *constant         `json:"constant"`
	Children   []json.RawMessage `json:"child_filters"`
	Expression *expression       `json:"expr"`
}

// order is an expression of ORDER BY.
type order struct {
	Type       string     `json:"type"`       // ASCENDING or DESCENDING
	NullOrder  string     `json:"null_order"` // NULLS FIRST or NULLS LAST
	Expression expression `json:"expression"`
}

// condition is one condition of a join, between an expression on the columns of the left and one on those of the right
// child. Any other condition has no right side.
type condition struct {
	Left       *expression `json:"left"`
	Right      *expression `json:"right"`
	Comparison string      `json:"comparison"`
}

// expression is an expression of a plan. Columns are indexes into the columns of the operator's child.
type expression struct {
	Class        string       `json:"expression_class"`
	Type         string       `json:"type"`
	Alias        string       `json:"alias"`
	ReturnType   typ          `json:"return_type"`
	Children     []expression `json:"children"`
	Index        int          `json:"index"` // of a BOUND_REF
	Function     function     `json:"qname"`
	FunctionData functionData `json:"function_data"`
	Value        *constant    `json:"value"`

	// Of aggregates and window functions.
	AggregateType string          `json:"aggregate_type"`
	Filter        *expression     `json:"filter"`
	OrderBys      json.RawMessage `json:"order_bys"`
	Partitions    []expression    `json:"partitions"`

	Orders         []order `json:"orders"`     // of a window
	ArgumentOrders []order `json:"arg_orders"` // of the rows that a function sees in its window

	// Of a CASE.
	Checks []caseCheck `json:"case_checks"`
	Else   *expression `json:"else_expr"`
}

// caseCheck is a branch of a CASE.
type caseCheck struct {
	When expression `json:"when_expr"`
	Then expression `json:"then_expr"`
}

// functionData are the settings that DuckDB has chosen for a call.
type functionData struct {
	TryCast bool   `json:"try_cast"`
	text    string // all of them
}

// plainCast is the functionData of CAST.
const plainCast = `{"try_cast":false,"is_default_cast":false}`

// UnmarshalJSON also keeps the text.
func (d *functionData) UnmarshalJSON(text []byte) error {
	type fields functionData // without this method
	d.text = string(text)
	return json.Unmarshal(text, (*fields)(d))
}

// typedExpression is an expression of a plan with the whole description of its type, including nested types.
type typedExpression struct {
	Type json.RawMessage `json:"return_type"`
}

// function is the function that an operator or an expression calls.
type function struct {
	Path []string `json:"path"`
}

// emptyList is the value of the constant [].
const emptyList = `{"children":[]}`

type constant struct {
	Type   typ             `json:"type"`
	IsNull bool            `json:"is_null"`
	Value  json.RawMessage `json:"value"`
}

// typ is a type of DuckDB.
type typ struct {
	ID   string    `json:"id"`
	Info *typeInfo `json:"type_info"`
}

type typeInfo struct {
	Alias     string `json:"alias"` // such as JSON, which is a VARCHAR
	Width     int    `json:"width"`
	Scale     int    `json:"scale"`
	Collation string `json:"collation"`
	Fields    []struct {
		Name string `json:"first"`
		Type typ    `json:"second"`
	} `json:"child_types"` // of a struct
}

// planFields are the keys that the types above read in plans.
var planFields = fieldsOf(map[reflect.Type]bool{}, reflect.TypeFor[struct {
	scanFields
	commonTableFields
	joinFields
	aggregateFields
	Plans  []*operator `json:"plans"`
	Filter scanFilter  `json:"value"`
	Data   scanData    `json:"function_data"`
}]())

// essentials returns a syntax tree or a plan without positions and empty fields. A plan keeps only the planFields.
func essentials(text string) (string, error) {
	var root object
	if err := json.Unmarshal([]byte(text), &root); err != nil {
		return "", fmt.Errorf("read DuckDB's plan: %w", err)
	}
	dropFields(root, root["plans"] != nil)
	short, err := json.Marshal(root)
	return string(short), err
}

func dropFields(o object, isPlan bool) {
	dropPosition(o)
	for key, v := range o {
		for _, part := range objectsIn(v) {
			dropFields(part, isPlan)
		}
		empty := v == nil || v == false || v == "" || reflect.DeepEqual(v, []any{}) || reflect.DeepEqual(v, object{})
		unread := isPlan && !planFields[key]
		if empty || unread {
			delete(o, key)
		}
	}
}
