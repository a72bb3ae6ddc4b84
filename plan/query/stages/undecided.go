package stages

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/query"
)

// A file counts as read even if the queries drop all its rows. So a condition on directories must be decided before the
// files are chosen. This file does that for the conditions that DuckDB cannot hand to the reader of a table, and
// refuses those that remain. A join is decided if that is possible, but never refused: dropping rows is its usual job.

// condition is one by which a step drops rows of new files.
type condition struct {
	query.Condition
	step *step
	// columns are those of the new files on which it depends.
	columns []string
}

// undecided has the conditions on directories that have not excluded any. err is the reason if it is known.
type undecided struct {
	conditions []condition
	err        error
}

// conditionsOf returns some conditions of a step, as far as they depend on the new files.
func (j *Queries) conditionsOf(s *step, all []query.Condition) (list []condition) {
	for _, c := range all {
		var columns []string
		for _, o := range c.Of {
			columns = append(columns, lists.Without(j.fedColumns(o, false), columns)...)
		}
		if len(columns) > 0 {
			list = append(list, condition{Condition: c, step: s, columns: columns})
		}
	}
	return list
}

// fedColumns returns the columns of the new files from which a column of a table is computed. With copied, it returns
// only those whose values it has unchanged.
func (j *Queries) fedColumns(o query.Origin, copied bool) (columns []string) {
	if o.Table == j.feed.Input {
		return o.Path[:1]
	}
	for _, s := range j.written {
		d := s.division
		from := d.Sources
		if copied {
			from = d.Origins
		}
		i := slices.IndexFunc(d.Result, func(c query.Column) bool { return c.Name == o.Path[0] })
		if s.Name != o.Table || i < 0 || from == nil || (copied && len(from[i]) != 1) {
			continue
		}
		for _, earlier := range from[i] {
			columns = append(columns, j.fedColumns(earlier, copied)...)
		}
	}
	return columns
}

// onDirectories returns the conditions whose columns are all in the paths of the new files.
func (j *Queries) onDirectories(all []condition) []condition {
	in := j.feed.files
	isOfRows := func(name string) bool { return !in.Schema.Input.InPaths(name) || in.Job.Prefer == model.PreferFile }
	return lists.Filter(all, func(c condition) bool { return !slices.ContainsFunc(c.columns, isOfRows) })
}

// probeDirectories adds the paths of the files to a set whose directories the remaining conditions exclude. isDecided
// reports whether the plain conditions on a column of the new files have done that already.
func (j *Queries) probeDirectories(ctx context.Context, files []parquet.Found, isDecided func(column string) bool,
	set map[string]bool) *undecided {
	open := func(s *step, all []query.Condition) []condition {
		return slices.DeleteFunc(j.onDirectories(j.conditionsOf(s, all)), func(c condition) bool {
			isPlain := !c.Subquery && !c.Joins && !c.Opaque && c.Of[0].Table == j.feed.Input
			return isPlain && !slices.ContainsFunc(c.columns, func(name string) bool { return !isDecided(name) })
		})
	}
	u := &undecided{}
	for _, s := range j.written {
		conditions := open(s, s.division.Conditions)
		if len(conditions) == 0 {
			continue
		}
		if left, err := j.probe(ctx, conditions, files, set); err == nil {
			conditions = open(s, left)
		} else if slices.ContainsFunc(conditions, func(c condition) bool { return !c.Joins }) {
			u.err = err
		}
		u.conditions = append(u.conditions, conditions...)
	}
	return u
}

// probe adds the paths of the files to a set whose directories fail to meet some conditions of one step. It returns the
// conditions of the step that it has not applied.
func (j *Queries) probe(ctx context.Context, conditions []condition, files []parquet.Found,
	set map[string]bool) (left []query.Condition, err error) {
	s, c := conditions[0].step, &j.config
	of, directoryOf := query.Probed{Table: conditions[0].Of[0].Table}, map[string]string{}
	for _, condition := range conditions {
		for _, o := range condition.Of {
			if copied := j.fedColumns(o, true); o.Table == of.Table && len(copied) == 1 {
				of.Columns, directoryOf[o.Path[0]] = lists.AppendNew(of.Columns, o.Path[0]), copied[0]
			}
		}
	}
	if len(of.Columns) == 0 {
		return s.division.Conditions, nil
	}
	lookups, err := j.lookupsOf(ctx, s)
	if err != nil {
		return nil, err
	}
	of.Lookups = lookups.names()
	p, err := query.ProbeOf(ctx, c.DuckDB, s.SQL, s.tables, query.Options{Now: c.Now, TempDir: c.TempDir, Fed: s.fed}, of)
	if err != nil {
		return nil, err
	}
	inPaths := lists.Of(p.Columns, func(c query.Column) query.Column {
		return query.Column{Name: directoryOf[c.Name], Type: c.Type}
	})
	dirs := directoriesOf(files, inPaths, "CAST")
	if p.SQL == "" || len(dirs.paths) == 0 {
		return p.Left, nil
	}
	allowed, setup, err := lookups.write(ctx, p.Lookups)
	if err != nil {
		return nil, err
	}
	setup = append(setup, "CREATE TABLE "+duckdb.Name(query.ProbedTable)+" AS FROM "+dirs.table(p.Columns))
	passed, err := c.rowNumbers(ctx, allowed, setup, p.SQL)
	if err == nil {
		dirs.addFiles(set, files, func(i int) bool { return !passed[i] })
	}
	return p.Left, err
}

// checkConditions refuses the queries of a job with --new if they would drop rows that a later job should load.
func (j *Queries) checkConditions() error {
	if j.feed == nil {
		return nil
	}
	var all []condition
	for _, s := range j.written {
		all = append(all, j.conditionsOf(s, s.division.Conditions)...)
	}
	all = lists.Filter(all, func(c condition) bool { return !c.Joins })
	for _, c := range lists.Filter(all, func(c condition) bool { return c.Waits }) {
		if err := j.feed.files.CheckMoving("", c.columns); err != nil {
			return err
		}
	}
	u := j.feed.undecided
	if u == nil { // no sample could be bound
		moves := func(c condition) bool { return c.Waits || c.Subquery }
		u = &undecided{conditions: lists.Filter(j.onDirectories(all), moves)}
	}
	i := slices.IndexFunc(u.conditions, func(c condition) bool { return !c.Joins })
	if i < 0 {
		return nil
	}
	if u.err != nil && !isDuckDB(u.err) { // such as a lookup table that cannot be read
		return u.err
	}
	return model.Failf(model.ReasonUser, "--new is refused, because Sluice cannot tell which directories the condition "+
		"on %q excludes, and their files would count as read: compare the column itself with a constant, or with a "+
		"subquery on a small input, in the WHERE of the SELECT that reads %s", u.conditions[i].columns[0], j.feed.Input)
}

func isDuckDB(err error) bool { return errors.As(err, new(*duckdb.Error)) }
