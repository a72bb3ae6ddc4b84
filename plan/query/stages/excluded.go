package stages

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/survey"
)

// This file finds the new files whose directories the queries exclude.

// needed binds the queries to a sample of some files, and returns what they need of these.
func (f *feed) needed(ctx context.Context, c Config, job compiled.Job, out output.Output,
	files []parquet.Found) (n survey.Needed, _ error) {
	j, err := newQueries(ctx, c, job, out, f, firstNeeds(&job))
	if err != nil {
		return n, err
	}
	if err = j.bind(ctx); isBindingError(err) && j.known != nil {
		j, err = f.guessTypes(ctx, j, err)
	}
	if _, isBound := errors.AsType[*lackingNewFiles](err); err != nil && !isBound {
		return n, err
	}
	if j.ordersDirectoriesByCharacters(f.Input, files) { // the next look compares them as dates
		return n, nil
	}
	var uses []query.Use
	for _, s := range j.steps {
		uses = append(uses, lists.Filter(s.division.Tables, func(u query.Use) bool { return u.Name == f.Input })...)
	}
	n.Where, n.RuledOut = j.conditions()[f.Input], map[string]bool{}
	for i := 0; len(uses) == 1 && i < len(uses[0].Demands); i++ {
		if err := c.ruleOut(ctx, uses[0].Demands[i], files, n.RuledOut); err != nil {
			return n, err
		}
	}
	return n, nil
}

// ruleOut adds the paths of the files to a set whose directories have all columns of a demand, and fail to meet it.
func (c *Config) ruleOut(ctx context.Context, d query.Demand, files []parquet.Found, set map[string]bool) error {
	rows := map[string]string{} // by directory
	for _, f := range files {
		if dir := path.Dir(f.RelPath); rows[dir] == "" {
			rows[dir] = rowOf(f.RelPath, d.Columns)
		}
	}
	var dirs, values []string
	for dir, row := range rows {
		if row != "" {
			values = append(values, fmt.Sprintf("(%d, %s)", len(dirs), row))
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	names := strings.Join(lists.Of(d.Columns, func(c query.Column) string { return duckdb.Name(c.Name) }), ", ")
	// A directory stays if its values have no such type, or if the demand fails for them: the job then reports that.
	sql := fmt.Sprintf(`SELECT "sluice row" AS i FROM (VALUES %s) t("sluice row", %s) WHERE COLUMNS(*) IS NOT NULL `+
		"AND TRY((%s) IS DISTINCT FROM true)", strings.Join(values, ", "), names, d.SQL)
	answer, err := c.DuckDB.Run(ctx, duckdb.Limits{Threads: 1, TempDir: c.TempDir, Now: c.Now}, nil,
		"FROM "+duckdb.Query(sql))
	if errors.As(err, new(*duckdb.Error)) || (err == nil && len(answer) == 0) { // not every formula is valid SQL
		return nil
	}
	var failed []struct{ I int }
	if err == nil {
		err = json.Unmarshal(answer, &failed)
	}
	excluded := lists.Set(lists.Of(failed, func(row struct{ I int }) string { return dirs[row.I] }))
	for _, f := range files {
		if excluded[path.Dir(f.RelPath)] {
			set[f.Path] = true
		}
	}
	return err
}

// rowOf returns the SQL for the values that the directories of a file give to some columns; "" if they lack one.
func rowOf(relPath string, columns []query.Column) string {
	values := lists.Of(columns, func(c query.Column) string {
		if text, null, ok := hive.Value(relPath, c.Name); ok && !null && duckdb.Accepts(text) {
			return "TRY_CAST(" + duckdb.Literal(text) + " AS " + c.Type + ")"
		}
		return ""
	})
	if slices.Contains(values, "") {
		return ""
	}
	return strings.Join(values, ", ")
}
