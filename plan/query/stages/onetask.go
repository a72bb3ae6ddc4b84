package stages

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/query"
)

// This file decides whether one task runs a query. Sizes say little about its memory, so on one machine DuckDB first
// gets the whole query, and only the tables that must be copied for it count. If that task runs out of memory or
// scratch space, the job is planned again with Config.Divide.

const (
	fitsMemory = "its tables fit into memory"
	fewBytes   = "its tables are small"
	inPlace    = "DuckDB reads its large tables where they are"
	oneTask    = "its number of tasks is 1"
)

// oneTaskByTotals returns the reason why one task runs a program, if the sizes of all tables that it may read are
// enough to decide that.
func (j *Queries) oneTaskByTotals(s *step) string {
	switch {
	case j.leavesOutFiles() || (j.feed != nil && j.feed.isSample): // only the full analysis finds the conditions
		return ""
	case s.N == 1 && len(s.By) == 0:
		return oneTask
	case j.mustDivide(s):
		return ""
	}
	if reason := j.fitByTotals(s.tables); reason != "" {
		return reason
	}
	copied := lists.Filter(s.tables, func(t query.Table) bool { return !j.readsInPlace(s, t.Name, nil) })
	if j.fitByTotals(copied) != "" {
		return inPlace
	}
	return ""
}

// mustDivide reports whether a step has several tasks if it can, whatever its size is.
func (j *Queries) mustDivide(s *step) bool { return s.N > 0 || len(s.By) > 0 || j.config.Divide }

// fitByTotals returns the reason why some tables suit one task with all their columns, if they do.
func (j *Queries) fitByTotals(tables []query.Table) string {
	c := &j.config
	var bytes, rows int64
	var all volume
	for _, t := range tables {
		bytes, rows = bytes+t.Bytes, rows+t.Rows
		all.add(j.volumeOf(t, nil))
	}
	if (c.Memory > 0 && rows*leastGroupBytes > c.Memory) || !c.holds(all) {
		return ""
	}
	return c.fitByBytes(bytes)
}

func (c *Config) fitByBytes(bytes int64) string {
	switch {
	case c.Memory > 0 && bytes <= c.Memory/wholeShare:
		return fitsMemory
	case bytes <= minTaskBytes:
		return fewBytes
	}
	return ""
}

// readsInPlace reports whether a query on one machine can read some columns of a table without a copy; nil selects all.
// The task decides that for each file, so a mistake here costs only time.
func (j *Queries) readsInPlace(s *step, table string, columns []string) bool {
	in := j.inputs[table]
	if in == nil || j.config.Memory == 0 || s.Exec != "" {
		return false
	}
	wanted := in.Schema.Columns.Root()
	if columns == nil {
		columns = parquet.ColumnNames(in.Schema.Columns)
	}
	for _, name := range columns {
		i := wanted.FieldIndexByName(name)
		if i < 0 || slices.ContainsFunc(in.Schema.Input.Kinds, func(k footers.Kind) bool {
			at := k.Schema.Root().FieldIndexByName(name)
			return at < 0 || parquet.CompareNodes(wanted.Field(i), k.Schema.Root().Field(at)) != nil
		}) {
			return false
		}
	}
	p, err := in.Tasks("", "", 1, model.ExecutionStaged)
	return err == nil && !slices.ContainsFunc(p.Splits, func(s model.Split) bool { return !p.Conf.ReadsPlainFiles(s.Chunks) })
}

// divided reports whether several tasks run a program, and the reason why not.
func (j *Queries) divided(s *step) (bool, string) {
	d := s.division
	// The tasks of a divided query cannot read a stage completely, even if its rows do not matter.
	unread := slices.IndexFunc(d.Tables, func(u query.Use) bool { return u.Empty && j.inputs[u.Name] == nil })
	switch {
	case d.One != "":
		return false, d.One
	case unread >= 0:
		return false, "it names stage " + d.Tables[unread].Name + " and needs none of its rows"
	case s.N == 1:
		return false, oneTask
	case j.mustDivide(s):
		return true, ""
	case !s.inPlace && j.config.Memory > 0 && s.groups*leastGroupBytes > j.config.Memory:
		return true, ""
	case j.config.oneTaskByColumns(s) != "":
		return false, j.config.oneTaskByColumns(s)
	case s.groups > 0 && len(s.division.Tables) == 1 && s.groups*groupBytes <= j.config.Memory:
		return false, fmt.Sprintf("its groups, about %d, fit into memory", s.groups)
	}
	return true, ""
}

// oneTaskByColumns returns the reason why one task runs a program on the columns that it reads, if there is one.
func (c *Config) oneTaskByColumns(s *step) string {
	switch {
	case s.inPlace:
		return inPlace
	case s.holdsRows() && !c.holds(s.volume):
		return ""
	}
	return c.fitByBytes(s.bytes)
}

// copiesLittle reports whether a step reads some tables in place, and the others suit one task.
func (j *Queries) copiesLittle(s *step) bool {
	if j.mustDivide(s) || s.division.One != "" && s.division.Stages == nil {
		return false
	}
	var bytes int64
	var copied volume
	some := false
	for _, u := range s.division.Tables {
		t := s.tables[slices.IndexFunc(s.tables, func(t query.Table) bool { return t.Name == u.Name })]
		if j.readsInPlace(s, u.Name, u.Columns) {
			some = true
			continue
		}
		bytes += j.usedBytes(t, u.Columns)
		copied.add(j.volumeOf(t, u.Columns))
	}
	return some && j.config.holds(copied) && j.config.fitByBytes(bytes) != ""
}

// isTentative reports whether the next plan may divide a step that one task runs.
func (j *Queries) isTentative(s *step) bool { return s.Exec == "" && !j.mustDivide(s) }
