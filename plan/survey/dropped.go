package survey

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// Dropped has the partitions that a plan selects for removal. At most one way to select them is set; the zero value
// has none.
type Dropped struct {
	// Condition is that of --replace-where or of --again.
	Condition *layout.Condition
	// Written are the directories of the new rows, each with a slash at its end, if the job overwrites partitions and
	// writes the files of the others again. Its publication could not distinguish the two kinds.
	Written []string
	// All reports that --again replaces an output without partitions. Counted are its files, whose rows the plan has
	// compared with the read list.
	All     bool
	Counted []parquet.Found
}

// selectDropped returns the partitions that the steps of a plan select.
func (s *Survey) selectDropped(ctx context.Context, r *Request) (d Dropped, err error) {
	writes := r.Purpose.Writes()
	switch {
	case s.Job.ReplaceWhere != "" && writes:
		d.Condition, err = s.replaceWhere(s.Job.ReplaceWhere)
	case !s.Rewrites():
	case s.Job.Replaces == compiled.ReplacePartitions:
		d.Written, err = s.Rows().DirectoriesOfNewRows(ctx, s.Partitioning.Rule.Periods)
	case r.Reloads == nil:
	case len(s.Job.PartitionBy) == 0:
		d.All = true
	case *r.Reloads != "":
		var columns scope.Columns // with the types of the rows, which the same condition selects
		if columns, err = s.directoryColumns(nil); err == nil {
			// The job that has loaded the rows may have stored the empty texts of any column as null.
			d.Condition, err = columns.WithEmptyAsNull(s.withoutEmptyText(s.Job.PartitionBy)).Condition("where", *r.Reloads)
		}
	}
	return d, err
}

// FiltersPartitions reports whether the job has a --where that would also be valid as its --replace-where.
func (s *Survey) FiltersPartitions() bool {
	if s.Job.Where == "" || s.Schema == nil {
		return false
	}
	_, err := s.replaceWhere(s.Job.Where)
	return err == nil
}

// replaceWhere returns the condition for a value of that option.
func (s *Survey) replaceWhere(where string) (_ *layout.Condition, err error) {
	var columns scope.Columns
	if s.Table != nil {
		columns, err = scope.OfTable(s.Table.Snapshot)
	} else {
		columns, err = s.directoryColumns(s.Partitioning.Rule.Periods)
		columns = columns.WithTypedTimes()
	}
	if err != nil {
		return nil, err
	}
	return columns.WithEmptyAsNull(s.withoutEmptyText(s.Partitioning.Rule.NullIfEmpty)).Condition("replace_where", where)
}

// directoryColumns returns the partition columns of an output of plain files, with types that hold their directories.
func (s *Survey) directoryColumns(periods []string) (scope.Columns, error) {
	columns, err := scope.OfDirectories(s.Schema.Columns, s.Job.PartitionBy, periods)
	for _, p := range s.Schema.Directories {
		if p.NeedsText && err == nil {
			columns = columns.WithText(p.Name)
		}
	}
	return columns, err
}

// withoutEmptyText returns those of some partition columns for whose empty text the output has no directory.
func (s *Survey) withoutEmptyText(columns []string) []string {
	return lists.Without(columns, s.Schema.Dataset.EmptyTextColumns())
}

// InDropped returns the test whether a plain file of the output is in the partitions of Dropped.
func (s *Survey) InDropped() (scope.Test, error) {
	switch d := &s.Dropped; {
	case d.All:
		return scope.All, nil
	case d.Condition != nil:
		return scope.Of(d.Condition)
	case len(d.Written) == 0:
		return scope.None, nil
	}
	dataset := s.Schema.Dataset // its directories can get other names with their types
	old := lists.Of(dataset.Files, func(f parquet.Found) string { return dataset.Moved(f.RelPath) })
	has := scope.Written(s.Schema.DirectoryColumns(), s.Job.Out, s.Dropped.Written, old)
	return func(file string) (bool, error) { return has(dataset.Moved(file)) }, nil
}

// withoutDropped returns the schema without those old files in its input that the job drops.
func (s *Survey) withoutDropped() (*schemas.Schema, error) {
	has, err := s.InDropped()
	if err != nil {
		return nil, err
	}
	// The input's RelPath is not the place of an old file: it can have further directories for parts of times.
	dropped := map[string]bool{}
	for _, f := range s.Schema.Dataset.Files {
		if dropped[f.Path], err = has(f.RelPath); err != nil {
			return nil, err
		}
	}
	next, files := *s.Schema, s.Files()
	next.Input = next.Input.Filter(func(i int) bool { return !files[i].Rewritten || !dropped[files[i].Path] })
	return &next, nil
}
