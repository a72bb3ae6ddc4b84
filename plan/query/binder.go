package query

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// binder is a DuckDB process that binds statements to the tables of a query, which have no rows there.
type binder struct {
	*request
	db      *duckdb.Program
	session *duckdb.Session
	ended   bool // an error has ended the process of the session
}

// keptOptimizers are the optimizers that make a plan simpler and do not depend on the data. Most others replace
// operators by equivalent ones that the prover does not know, or use the statistics of the empty tables.
var keptOptimizers = []string{"filter_pushdown", "unused_columns", "expression_rewriter", "deliminator", "cte_inlining",
	"join_order"}

// start starts DuckDB with these optimizers only, and with empty tables.
func (b *binder) start(ctx context.Context, optimizers []string) error {
	b.close()
	l := duckdb.Limits{Threads: 1, TempDir: b.options.TempDir, Now: b.options.Now, TimeZone: b.options.TimeZone,
		Settings: []string{
			"SET VARIABLE sluice_disabled=(SELECT string_agg(name, ',') FROM duckdb_optimizers() WHERE NOT contains(" +
				duckdb.List(optimizers) + ", name))",
			"SET disabled_optimizers=getvariable('sluice_disabled')",
		}}
	l.Allowed = append(l.Allowed, b.options.Files...)
	var setup []string
	for _, t := range b.tables {
		l.Allowed = append(l.Allowed, t.Schema)
		setup = append(setup, t.Create())
	}
	session, err := b.db.Start(ctx, l, setup)
	if err == nil {
		b.session = session
		b.ended = false
	}
	return err
}

func (b *binder) close() {
	if b.session != nil {
		b.session.Close()
	}
	b.session = nil
}

// run executes a SELECT that returns one row.
func (b *binder) run(statement string, row any) error {
	out, err := b.session.Rows(statement)
	b.ended = err != nil
	if e, ok := errors.AsType[*duckdb.Error](err); ok {
		return withPosition(e, b.sql)
	}
	if err != nil {
		return fmt.Errorf("analyse the query: %w", err)
	}
	rows := []json.RawMessage{}
	if err := json.Unmarshal(out, &rows); err != nil {
		return fmt.Errorf("analyse the query: the answer of DuckDB is not a list: %w", err)
	}
	if len(rows) != 1 {
		return fmt.Errorf("analyse the query: DuckDB has returned %d rows instead of 1", len(rows))
	}
	return json.Unmarshal(rows[0], row)
}

// execute executes a statement that returns no rows.
func (b *binder) execute(ctx context.Context, statement string) error {
	if b.ended {
		if err := b.start(ctx, keptOptimizers); err != nil {
			return err
		}
	}
	_, err := b.session.Rows(statement + "; SELECT 1 AS done")
	b.ended = err != nil
	return err
}

// resultOf returns the columns of a statement.
func (b *binder) resultOf(sql string) ([]Column, error) {
	var row struct {
		Columns []Column `json:"columns"`
	}
	err := b.run("SELECT list({'Name': column_name, 'Type': column_type}) AS columns FROM (DESCRIBE FROM "+
		duckdb.Query(sql)+")", &row)
	return row.Columns, err
}

// boundColumns returns the columns of a statement, and nil if DuckDB cannot bind it. That does not end the session.
func (b *binder) boundColumns(sql string) ([]Column, error) {
	var row struct {
		Refused bool `json:"refused"`
	}
	err := b.run("SELECT starts_with("+planOf(duckdb.Literal(sql), false)+", "+duckdb.Literal(errorPrefix)+
		") AS refused", &row)
	if err != nil || row.Refused {
		return nil, err
	}
	return b.resultOf(sql)
}

// textOf returns the statement of a tree. The text is empty if DuckDB cannot bind it, as it cannot bind a subquery that
// reads columns of the outer query.
func (b *binder) textOf(s *statement) (string, error) {
	var row struct {
		SQL  string `json:"sql"`
		Plan string `json:"plan"`
	}
	tree := sqlOf(s)
	if err := b.run("SELECT "+tree+" AS sql, "+planOf(tree, false)+" AS plan", &row); err != nil {
		return "", err
	}
	if _, err := b.parsePlan(row.Plan); err != nil {
		return "", nil //nolint:nilerr // the statement stays a part of the query
	}
	return row.SQL, nil
}

// parsePlan reads a plan as DuckDB has returned it.
func (b *binder) parsePlan(text string) (*operator, error) { return parsePlan(plainJSON(text), b.sql) }

// sqlOf returns an SQL expression for the text of a statement.
func sqlOf(s *statement) string { return "json_deserialize_sql(" + duckdb.Literal(s.String()) + ")" }

// planOf returns an expression for the plan of a statement. Fields with default values are left out.
func planOf(statement string, optimize bool) string {
	return fmt.Sprintf("json_serialize_plan(%s, skip_null:=true, skip_empty:=true, skip_default:=true, optimize:=%t)::VARCHAR", statement, optimize)
}

// withPosition returns an error of DuckDB with its position in the query.
func withPosition(err *duckdb.Error, sql string) error {
	return fmt.Errorf("%w%s", err, duckdb.Position(sql, err.Position))
}

// textsAndNonFinite finds quoted texts, and the numbers that JSON does not have.
var textsAndNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?(?:[iI]nf(?:inity)?|[nN][aA][nN])`)

// plainJSON returns a plan in which infinite numbers and NaN are texts. DuckDB writes them without quotes, which is not
// valid JSON.
func plainJSON(plan string) string {
	if json.Valid([]byte(plan)) {
		return plan
	}
	return textsAndNonFinite.ReplaceAllStringFunc(plan, func(s string) string {
		if s[0] == '"' {
			return s
		}
		return `"` + s + `"`
	})
}
