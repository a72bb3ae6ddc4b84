package query

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// Retyped returns the columns that the last of some stages would have if columns of the tables had other types. Each
// stage can read those before it. typeOf returns the type for a column of a table. The result is nil if the stages
// cannot be bound to these types.
func Retyped(ctx context.Context, db *duckdb.Program, tables []Table, stages []Stage, o Options,
	typeOf func(table string, c Column) string) ([]Column, error) {
	b := &binder{db: db, request: &request{tables: tables, options: o}}
	defer b.close()
	if err := b.start(ctx, keptOptimizers); err != nil {
		return nil, err
	}
	columns, err := b.retyped(ctx, stages, typeOf)
	if _, refused := errors.AsType[*duckdb.Error](err); refused {
		return nil, context.Cause(ctx)
	}
	return columns, err
}

func (b *binder) retyped(ctx context.Context, stages []Stage, typeOf func(string, Column) string) ([]Column, error) {
	for _, t := range b.tables {
		columns, err := b.resultOf("FROM " + duckdb.Name(t.Name))
		for _, c := range columns {
			if to := typeOf(t.Name, c); to != c.Type && err == nil {
				err = b.execute(ctx, "ALTER TABLE "+duckdb.Name(t.Name)+" ALTER "+duckdb.Name(c.Name)+" TYPE "+to)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	last := len(stages) - 1
	for _, s := range stages[:last] {
		if err := b.execute(ctx, "CREATE VIEW "+duckdb.Name(s.Name)+" AS FROM "+duckdb.Query(s.SQL)); err != nil {
			return nil, err
		}
	}
	return b.resultOf(stages[last].SQL)
}
