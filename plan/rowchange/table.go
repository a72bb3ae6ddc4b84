package rowchange

import (
	"context"
	"path"
	"reflect"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/prune"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// tableFiles is a dataset that is a table.
type tableFiles struct {
	*planner
	described *existing.DataSet
	// snapshot is that of the survey with the files that find has read, and entries has these by their locations.
	snapshot *table.Snapshot
	entries  map[string]*table.File
	// proven has the files whose rows all match the condition of a delete.
	proven map[string]bool
}

func (d *tableFiles) columns() *existing.DataSet { return d.described }

func (d *tableFiles) paths() []string { return nil }

func (d *tableFiles) withoutEmptyText() (columns []string) {
	if s := d.survey.Table.Snapshot; s.Format == model.TableDelta {
		for _, p := range s.SpecOf(s.Spec).Fields {
			_, names := table.Find(s.Fields, p.Source)
			columns = append(columns, names...)
		}
	}
	return columns
}

func (d *tableFiles) find(ctx context.Context, columns *schema.Schema, _ keyValue, where string) (s stored, err error) {
	chosen, err := d.choose(ctx, where)
	if err != nil {
		return s, err
	}
	s.proven = d.proven
	var l listing.Listing
	d.entries = make(map[string]*table.File, len(chosen))
	for _, f := range chosen {
		if err := source.CheckFormats(d.snapshot, f); err != nil {
			return s, err
		}
		found, err := source.Found(d.snapshot, f, path.Base(f.Location))
		if err != nil {
			return s, err
		}
		d.entries[f.Location], l.Files = f, append(l.Files, found)
	}
	if s.conf, err = encoded(columns, nil); err != nil {
		return s, err
	}
	fields := d.fieldsOf(columns)
	s.declared = spark.DeclaredTypes{}
	for _, f := range fields {
		s.declared[f.Name] = f.Padded
	}
	if s.conf.FromTable, err = source.Reading(d.snapshot, fields, chosen); err != nil {
		return s, err
	}
	readfs.KnowAll(d.FS, l.Files)
	in, err := footers.Read(ctx, footers.Options{FS: d.FS, Job: new(d.job.StoredFiles()), Table: s.conf.FromTable}, l)
	if err != nil {
		return s, err
	}
	s.set(in.Files, func(f *layout.File) layout.OldFile {
		entry := d.entries[f.Path]
		return layout.OldFile{Path: f.Path, Size: entry.Bytes, ETag: entry.Token, Partition: entry.Partition.Key}
	})
	return s, nil
}

// fieldsOf returns the fields of the table for some columns.
func (d *tableFiles) fieldsOf(columns *schema.Schema) []table.Field {
	names := parquet.ColumnNames(columns)
	return lists.Filter(d.snapshot.Fields, func(f table.Field) bool { return slices.Contains(names, f.Name) })
}

func (d *tableFiles) withColumns(found *stored, columns *schema.Schema) (_ losers.Rows, err error) {
	s := stored{files: found.files}
	if s.conf, err = encoded(columns, nil); err == nil {
		entries := lists.Of(s.files, func(f layout.File) *table.File { return d.entries[f.Path] })
		s.conf.FromTable, err = source.Reading(d.snapshot, d.fieldsOf(columns), entries)
	}
	return s.rows(), err
}

// choose reads the files of the table that may have a row for a condition, and sets snapshot and proven.
//
// They can be of a later version than the base of the commit. That is safe, because the commit examines all changes
// since its base.
func (d *tableFiles) choose(ctx context.Context, where string) ([]*table.File, error) {
	o := table.ReadOptions{Mode: d.job.Operation(), NoList: true, Replaced: true}
	var err error
	if o.StatsOf, o.Select, err = source.WithRows(where); err != nil {
		return nil, err
	}
	if d.job.Rule == compiled.RemoveMatches && d.job.Matching == "" && where != "" {
		d.proven = map[string]bool{}
		o.Select = proving(o.Select, where, d.proven)
	}
	if d.job.Partitions != "" {
		o.Select = prune.InPartitions(d.job.Partitions)
	}
	now, err := output.TableOf(d.job).Snapshot(ctx, d.FS, d.job, o)
	if err != nil {
		return nil, err
	}
	planned := new(*d.survey.Table)
	if !planned.Defined && !reflect.DeepEqual(now.Fields, planned.Snapshot.Fields) {
		return nil, model.Failf(model.ReasonConflict, "%w: %s has other columns now: run the job again", errReplaced,
			d.described.Dir)
	}
	d.snapshot = new(*planned.Snapshot)
	d.snapshot.Files, d.snapshot.Deletes = now.Files, now.Deletes
	d.snapshot.Dropped, d.snapshot.Specs = now.Dropped, now.Specs
	planned.Snapshot, d.result.Table = d.snapshot, planned
	chosen, err := source.Selected(now, o.Select)
	if err != nil {
		return nil, err
	}
	return chosen, source.CheckAllowed(readfs.TableStore(d.FS).Guard, now, chosen)
}

func (d *tableFiles) rewriting(ctx context.Context, files []layout.File) (model.JobConf, []layout.File, error) {
	if d.snapshot.ChangeFeed {
		return model.JobConf{}, nil, model.Failf(model.ReasonUser, "%s has a change data feed, and the job would "+
			"remove only some rows of %s: Sluice writes no change files, so readers of the feed would get its other "+
			"rows as changes; use an engine that writes the feed, or remove whole partitions",
			d.described.Dir, files[0].Path)
	}
	entries := lists.Of(files, func(f layout.File) *table.File { return d.entries[f.Path] })
	s, err := compact.OfTableFiles(ctx, d.FS, d.job.StoredFiles(), d.snapshot, entries)
	if err != nil {
		return model.JobConf{}, nil, err
	}
	d.result.Table.RewrittenFields, d.result.Table.Partitions = s.Table.Fields, s.Table.Partitions
	conf, err := s.Conf(model.ExecutionFused)
	return conf, s.Files(), err
}
