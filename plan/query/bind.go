package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// bind verifies the query, and finds the functions and the ORDER BY in its plan.
func (a *analysis) bind() error {
	var row struct {
		Tree string `json:"tree"`
		Plan string `json:"plan"`
	}
	text := duckdb.Literal(a.sql)
	err := a.binder.run("SELECT json_serialize_sql("+text+")::VARCHAR AS tree, "+planOf(text, false)+" AS plan", &row)
	if err != nil {
		return err
	}
	if a.tree, err = parseStatement(row.Tree, a.sql); err != nil {
		return a.notOneSelect(err)
	}
	a.unchanged.ordered = a.tree.mayOrder()
	a.unchanged.named, a.unchanged.spelled = referenceNames(a.tree.query), spelledPaths(a.tree.query)
	a.final = &final{}
	a.unchanged.boundText = plainJSON(row.Plan)
	a.unchanged.bound, err = parsePlan(a.unchanged.boundText, a.sql)
	if mistake := a.describe(); mistake != nil {
		return cmp.Or(err, mistake)
	}
	if err != nil {
		a.oneTaskReason = "DuckDB does not describe its plan"
		return nil //nolint:nilerr // one task runs the query
	}
	a.task.plan = a.unchanged.bound
	if name := a.unchanged.bound.rowNumberTable(); name != "" && a.namesRowNumber() {
		return fmt.Errorf("the query reads rowid of table %s, and the rows of a dataset have no numbers: use row_number() OVER ()", name)
	}
	a.unchanged.collated = hasCollation(row.Tree) || hasCollation(a.unchanged.boundText)
	if err := a.findCollations(); err != nil {
		return err
	}
	if a.options.One != "" && len(a.options.Fed) == 0 {
		a.oneTaskReason = a.options.One
		return nil
	}
	if a.dialect, err = a.binder.knownDialect(); err != nil {
		return err
	}
	a.oneTaskReason, a.note = a.dialect.refusal()
	if a.oneTaskReason != "" {
		return nil
	}
	a.checkPlan()
	a.oneTaskReason = cmp.Or(a.options.One, a.oneTaskReason)
	if a.oneTaskReason == "" {
		a.original = a.tree.clone()
	}
	return nil
}

// notOneSelect returns err, which is about the syntax of the query, or what DuckDB reports about it.
func (a *analysis) notOneSelect(err error) error {
	if !errors.Is(err, errNoSelect) {
		return err
	}
	if e := a.describe(); e != nil && strings.Contains(e.Error(), "PIVOT") {
		return errors.New("PIVOT needs the values for which it makes columns, because the columns of the result must be known before the query runs: name them, such as PIVOT sales ON year IN (2025, 2026) USING sum(amount)")
	}
	return err
}

// describe finds the columns of the tables and of the result.
func (a *analysis) describe() error {
	row := map[string][]Column{}
	list := "SELECT (SELECT list({'Name': column_name, 'Type': column_type}) FROM (DESCRIBE FROM " + duckdb.Query(a.sql) +
		")) AS result"
	for i, t := range a.tables {
		list += fmt.Sprintf(", (SELECT list({'Name': column_name, 'Type': column_type}) FROM (DESCRIBE %s)) AS table%d",
			duckdb.Name(t.Name), i)
	}
	if err := a.binder.run(list, &row); err != nil {
		return err
	}
	a.unchanged.result = row["result"]
	a.unchanged.columns = map[string][]Column{}
	for i, t := range a.tables {
		a.unchanged.columns[t.Name] = row[fmt.Sprintf("table%d", i)]
	}
	return nil
}

// checkPlan finds out why the query cannot be divided, as far as its plan shows that before it is optimized.
func (a *analysis) checkPlan() {
	called := calledFunctions(a.unchanged.boundText)
	for _, name := range a.dialect.changing {
		if called[name] && name != "error" { // DuckDB adds it to subqueries that can have one row only
			a.oneTaskReason, a.changing = name+"() returns other values in each task", name
		}
	}
	if followOrder(a.unchanged.bound).limited {
		a.oneTaskReason = "LIMIT chooses rows by the order of a subquery"
	}
	f, err := finalOf(a.tree.query)
	if err == nil {
		a.final = f
		err = f.bindOrder(a.unchanged.bound)
	}
	if err != nil {
		a.oneTaskReason = err.Error()
	}
}

// rowNumberName is the column with the number of a row, which DuckDB's own tables have.
const rowNumberName = "rowid"

// namesRowNumber reports whether the query reads row numbers by their name. DuckDB reads them for count(*), too.
func (a *analysis) namesRowNumber() bool {
	for _, columns := range a.unchanged.columns {
		if slices.ContainsFunc(columns, func(c Column) bool { return strings.EqualFold(c.Name, rowNumberName) }) {
			return false
		}
	}
	return strings.Contains(strings.ToLower(a.sql), rowNumberName)
}

// optimize makes the statement of the tasks and its plan.
func (a *analysis) optimize(ctx context.Context) error {
	if a.oneTaskReason != "" {
		return nil
	}
	if err := a.final.adaptToTasks(a.tree.query); err != nil {
		a.oneTaskReason = err.Error()
		return nil //nolint:nilerr // one task runs the query
	}
	var row struct {
		SQL   string `json:"sql"`
		Bound string `json:"bound"`
		Plan  string `json:"plan"`
	}
	unlimited := sqlOf(a.final.withoutLimit(a.tree))
	statement := "SELECT " + sqlOf(a.tree) + " AS sql, " + planOf(unlimited, false) + " AS bound, " +
		planOf(unlimited, true) + " AS plan"
	err := a.binder.run(statement, &row)
	if err == nil && row.Plan == "" {
		// The rewriter computes constants, and DuckDB cannot write those of types such as BIT as JSON.
		without := slices.DeleteFunc(slices.Clone(keptOptimizers),
			func(name string) bool { return name == "expression_rewriter" })
		if err = a.binder.start(ctx, without); err == nil {
			err = a.binder.run(statement, &row)
		}
	}
	if err != nil {
		return a.noteRefusal(err)
	}
	same, err := samePlan(a.unchanged.boundText, plainJSON(row.Bound), a.final)
	if err != nil || !same {
		a.oneTaskReason = "its text has another meaning without ORDER BY and LIMIT"
		return nil //nolint:nilerr // one task runs the query
	}
	plan, err := a.binder.parsePlan(row.Plan)
	if err != nil {
		a.oneTaskReason = "DuckDB does not describe its optimized plan"
		return nil //nolint:nilerr // one task runs the query
	}
	if a.task.result, err = a.binder.resultOf(row.SQL); err != nil {
		return err
	}
	if n := len(a.unchanged.result); len(a.task.result) < n || !sameColumns(a.task.result[:n], a.unchanged.result) {
		a.oneTaskReason = "the statement for the tasks has other columns"
		return nil
	}
	a.task.sql = row.SQL
	a.task.plan = plan
	return nil
}

// sameColumns reports whether two results have the same names and types.
func sameColumns(a, b []Column) bool {
	return slices.EqualFunc(a, b, func(x, y Column) bool { return x.Name == y.Name && x.Type == y.Type })
}

// noteRefusal records that DuckDB refuses the statement for the tasks, although it accepts the query. It returns other
// errors.
func (a *analysis) noteRefusal(err error) error {
	var e *duckdb.Error
	if !errors.As(err, &e) {
		return err
	}
	a.oneTaskReason = "DuckDB refuses the statement for the tasks: " + e.Message
	return nil
}
