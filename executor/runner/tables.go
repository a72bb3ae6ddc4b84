package runner

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/read"
	"github.com/sluice-engine/sluice/shuffle/write"
	"github.com/sluice-engine/sluice/storage/unsynced"
)

// table is a table of a program, in local files: Parquet for queries, Arrow for commands.
type table struct {
	name    string
	columns []string
	choose  string // see model.ProgramTable.Select
	route   string // see model.ProgramTable.Route
	files   []string
	parts   []part // of further files
}

// tableSet is all tables of a program, and what was read for those that are divided among the tasks.
type tableSet struct {
	tables      []table
	rows, bytes int64
	whole       int64 // rows of the tables that every task reads
	left        input.LeftOut
}

// tables makes the tables of the program, in files below dir unless they can be read where they are.
func (r *attempt) tables(ctx context.Context, dir string) (*tableSet, error) {
	set := new(tableSet)
	below := func() string { return filepath.Join(dir, fmt.Sprint("table-", len(set.tables))) }
	for i, p := range r.Program.Reads {
		var t table
		var err error
		if r.Spec.Split != nil {
			conf := r.Conf
			conf.InputSchema = p.Schema
			t, err = r.splitTable(ctx, set, &conf, []model.Split{*r.Spec.Split}, below())
		} else {
			t, err = r.rangeTable(ctx, set, &r.Reads[i], below())
		}
		if err == nil {
			err = r.checkValues(ctx, &t, p.Checks)
		}
		if err != nil {
			return nil, err
		}
		t.name, t.choose = p.Name, p.Select
		t.route = p.Route
		set.tables = append(set.tables, t)
	}
	read := new(tableSet) // every task reads these rows, so they do not count as progress
	if len(r.Program.Reads) == 0 {
		read = set // the only task of its stage
	}
	for i := range r.Program.Tables {
		w := &r.Program.Tables[i]
		t, err := r.splitTable(ctx, read, &w.Conf, w.Splits, below())
		if err == nil {
			err = r.checkValues(ctx, &t, w.Checks)
		}
		if err != nil {
			return nil, err
		}
		t.name, t.choose = w.Name, w.Select
		set.tables = append(set.tables, t)
	}
	if read != set {
		// No report lists the files that are skipped in these tables, so the coordinator could not compare them.
		if i := slices.IndexFunc(read.left.BadFiles, func(f model.BadFile) bool { return f.Unreached }); i >= 0 {
			return nil, model.UnreachedRefused.Mark(model.Failf(model.ReasonInput, "%s", read.left.BadFiles[i].Error))
		}
		set.whole = read.rows
		if r.Spec.Task.Index == 0 { // one task reports them for all
			set.left.BadRecords.Add(read.left.BadRecords)
		}
	}
	return set, nil
}

// rangeTable fetches the task's range of partitions from the map outputs of a stage.
func (r *attempt) rangeTable(ctx context.Context, set *tableSet, from *model.ReadStage, dir string) (table, error) {
	conf, err := r.tableConf(from.Conf, dir)
	if err != nil {
		return table{}, err
	}
	rows, _, err := parquet.JobSchema(&conf)
	if err != nil {
		return table{}, err
	}
	sources := lists.Filter(r.Sources, func(s model.MapSource) bool { return s.Attempt.Task.Stage == from.Stage })
	// All partitions become one file. Its row groups, not files, are what DuckDB reads at the same time.
	all := *r.Spec.Range
	all.Joined = true
	all.Rows = 0
	all.Bytes = 0
	resources := r.resources(filepath.Join(dir, "merge"))
	resources.FS = unsynced.FS{FS: r.FS}
	before := set.rows
	out, err := read.Run(ctx, read.Config{
		Conf: conf, Attempt: r.Attempt, Range: all, Sources: sources, Resources: resources, Fetch: r.Fetch, KeepSchema: true,
		Progress: func(rows, bytes, _ int64) { r.progress(before+rows, set.bytes+bytes, 0) },
	})
	if err != nil {
		return table{}, err
	}
	set.rows += out.Rows
	set.bytes += out.Bytes
	return r.written(conf, rows)
}

// splitTable makes a table of the files of splits. If DuckDB can read them as they are, it returns their paths.
func (r *attempt) splitTable(ctx context.Context, set *tableSet, conf *model.JobConf, splits []model.Split,
	dir string) (table, error) {
	rows, _, err := parquet.JobSchema(conf)
	if err != nil {
		return table{}, err
	}
	all := model.Split{}
	for _, s := range splits {
		all.Chunks = append(all.Chunks, s.Chunks...)
		all.Rows += s.Rows
		all.Bytes += s.Bytes
	}
	t := table{columns: parquet.ColumnNames(rows)}
	if ok, err := r.inPlace(ctx, conf, &all, &t); err != nil || ok {
		set.rows += all.Rows
		set.bytes += all.Bytes
		return t, err
	}
	own, err := r.tableConf(*conf, dir)
	if err != nil {
		return table{}, err
	}
	source, err := files.New(files.Config{FS: r.FS, Conf: &own, Split: all, Threads: r.Threads,
		MemoryBytes: r.MemoryBytes})
	if err != nil {
		return table{}, err
	}
	resources := r.resources(filepath.Join(dir, "spill"))
	resources.FS = unsynced.FS{FS: r.FS}
	before := set.rows
	out, err := write.Fuse(ctx, write.Config{
		Conf: own, Source: source, Rows: all.Rows, Attempt: r.Attempt, Resources: resources, KeepSchema: true,
		TrustsPages: true,
		Progress:    func(rows, bytes int64) { r.progress(before+rows, set.bytes+bytes, 0) },
	})
	if err != nil {
		return table{}, err
	}
	set.rows += out.InRows
	set.bytes += out.InBytes
	set.left.Filtered += out.Filtered
	set.left.Deleted += out.Deleted
	set.left.BadFiles = append(set.left.BadFiles, out.BadFiles...)
	set.left.BadRecords.Add(out.BadRecords)
	return r.written(own, rows)
}

// Sizes of the files of tables. DuckDB reads one row group with each thread, and an ordered list over one with two
// million rows has spilled gigabytes. The operators multiply the size of a file with its number of rows, so it has a limit.
const (
	tableGroupBytes = 8 << 20
	tableGroupRows  = largeGroup
	// minTableGroupBytes keeps the footer small if rows take less room than was estimated.
	minTableGroupBytes = 256 << 10
	tableFileBytes     = 64 << 30
)

// tableConf changes a configuration so that an operator writes one file with all rows below dir.
func (r *attempt) tableConf(conf model.JobConf, dir string) (model.JobConf, error) {
	most := min(max(tableGroupRows*conf.PieceBytes()/max(conf.PieceRows, 1), minTableGroupBytes), tableGroupBytes)
	if conf.RowGroupBytes > most {
		conf.PieceRows = max(conf.PieceRows*most/conf.RowGroupBytes, 1)
		conf.RowGroupBytes = most
	}
	conf.TargetFileBytes = tableFileBytes
	conf.Partitioning = model.Partitioning{Kind: model.PartitionNone}
	conf.Execution = model.ExecutionFused
	conf.Format = ""
	conf.Compression = ""
	conf.SortBy, conf.SortOrders = nil, nil
	conf.ToTable, conf.RowRules = nil, nil // they describe the result of the program
	if r.Program.Command != "" {
		conf.Format, conf.Compression = model.FormatArrow, "none"
	}
	conf.Spec, conf.NoHash = model.JobSpec{NoFsync: true}, true
	conf.Verbatim, conf.CopiedBytes = true, 0 // row groups are copied if their size is suitable
	conf.Job = r.Conf.Job
	conf.StagingDir = dir
	conf.ShareToken = ""
	return conf, r.FS.MkdirAll(dir)
}

// written returns the table that an operator has written.
func (r *attempt) written(conf model.JobConf, rows *schema.Schema) (table, error) {
	t := table{columns: parquet.ColumnNames(rows)}
	entries, err := r.FS.ReadDir(conf.StagingDir)
	if err != nil {
		return t, err
	}
	for _, e := range entries {
		if name := e.Name(); !e.IsDir() && !strings.HasSuffix(strings.TrimSuffix(name, ".tmp"), "manifest") {
			t.files = append(t.files, filepath.Join(conf.StagingDir, name))
		}
	}
	if len(t.files) == 0 {
		return t, model.Failf(model.ReasonInternal, "%s: a table was not written", r.label())
	}
	return t, nil
}
