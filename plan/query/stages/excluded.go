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
	var decided []query.Column
	for i := 0; len(uses) == 1 && i < len(uses[0].Demands); i++ {
		d := uses[0].Demands[i]
		switch err := c.ruleOut(ctx, d, files, n.RuledOut); {
		case err == nil:
			decided = append(decided, d.Columns...)
		case !errors.As(err, new(*duckdb.Error)): // not every formula is valid SQL
			return n, err
		}
	}
	isDecided := func(name string) bool {
		return strings.Contains(n.Where, duckdb.Name(name)) ||
			slices.ContainsFunc(decided, func(c query.Column) bool { return c.Name == name })
	}
	f.undecided = j.probeDirectories(ctx, files, isDecided, n.RuledOut)
	return n, ctx.Err()
}

// ruleOut adds the paths of the files to a set whose directories have all columns of a demand, and fail to meet it.
func (c *Config) ruleOut(ctx context.Context, d query.Demand, files []parquet.Found, set map[string]bool) error {
	dirs := directoriesOf(files, d.Columns, "TRY_CAST")
	if len(dirs.paths) == 0 {
		return nil
	}
	// A directory stays if its values have no such type, or if the demand fails for them: the job then reports that.
	sql := fmt.Sprintf("SELECT %s AS i FROM %s WHERE COLUMNS(*) IS NOT NULL AND TRY((%s) IS DISTINCT FROM true)",
		duckdb.Name(query.ProbedRow), dirs.table(d.Columns), d.SQL)
	failed, err := c.rowNumbers(ctx, nil, nil, sql)
	if err == nil {
		dirs.addFiles(set, files, func(i int) bool { return failed[i] })
	}
	return err
}

// rowNumbers returns the values of the column i in the result of a query. setup can read the files in allowed.
func (c *Config) rowNumbers(ctx context.Context, allowed, setup []string, sql string) (map[int]bool, error) {
	limits := duckdb.Limits{Threads: 1, TempDir: c.TempDir, Now: c.Now, Allowed: allowed}
	answer, err := c.DuckDB.Run(ctx, limits, setup, "FROM "+duckdb.Query(sql))
	var rows []struct{ I int }
	if err == nil && len(answer) > 0 {
		err = json.Unmarshal(answer, &rows)
	}
	return lists.Set(lists.Of(rows, func(row struct{ I int }) int { return row.I })), err
}

// directories are those that have values for some columns. rows has the SQL of these, after the index of the directory.
type directories struct{ paths, rows []string }

// directoriesOf returns the directories of some files. cast is CAST or TRY_CAST.
func directoriesOf(files []parquet.Found, columns []query.Column, cast string) (d directories) {
	seen := map[string]bool{}
	for _, f := range files {
		dir := path.Dir(f.RelPath)
		if seen[dir] {
			continue
		}
		seen[dir] = true
		if row := rowOf(f.RelPath, columns, cast); row != "" {
			d.rows = append(d.rows, fmt.Sprintf("(%d, %s)", len(d.paths), row))
			d.paths = append(d.paths, dir)
		}
	}
	return d
}

// table returns an item of FROM with a row for each directory.
func (d *directories) table(columns []query.Column) string {
	names := lists.Of(columns, func(c query.Column) string { return duckdb.Name(c.Name) })
	return fmt.Sprintf("(VALUES %s) t(%s, %s)", strings.Join(d.rows, ", "), duckdb.Name(query.ProbedRow),
		strings.Join(names, ", "))
}

// addFiles adds the paths of the files in the directories with some indexes to a set.
func (d *directories) addFiles(set map[string]bool, files []parquet.Found, isExcluded func(i int) bool) {
	excluded := map[string]bool{}
	for i, dir := range d.paths {
		excluded[dir] = isExcluded(i)
	}
	for _, f := range files {
		if excluded[path.Dir(f.RelPath)] {
			set[f.Path] = true
		}
	}
}

// rowOf returns the SQL for the values that the directories of a file give to some columns; "" if they lack one.
func rowOf(relPath string, columns []query.Column, cast string) string {
	values := lists.Of(columns, func(c query.Column) string {
		if text, null, ok := hive.Value(relPath, c.Name); ok && !null && duckdb.Accepts(text) {
			return cast + "(" + duckdb.Literal(text) + " AS " + c.Type + ")"
		}
		return ""
	})
	if slices.Contains(values, "") {
		return ""
	}
	return strings.Join(values, ", ")
}
