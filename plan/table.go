package plan

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/newfiles"
	"github.com/sluice-engine/sluice/plan/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/totable"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// lookWithTables plans a job whose input or output may be a table, other than a compaction.
func lookWithTables(ctx context.Context, fsys vfs.FS, given model.JobSpec,
	purpose schemas.Purpose, forms footers.FormsFunc) (_ *survey.Survey, err error) {
	spec, err := listing.Absolute(given)
	if err != nil {
		return nil, err
	}
	out, toTable, err := outputTable(ctx, fsys, &spec)
	switch {
	case err != nil:
		return nil, err
	case toTable && purpose != schemas.ForQuery:
		return surveyToTable(ctx, fsys, spec, purpose, out)
	case toTable: // the result of the query is planned for the table
		spec.Out = ""
	}
	r := survey.Request{FS: fsys, Spec: spec, Purpose: purpose}
	files, fromTable, err := listTable(ctx, &r)
	switch {
	case err != nil:
		return nil, err
	case !fromTable:
		return lookAtFiles(ctx, fsys, spec, purpose, forms)
	case spec.Out != "":
		if err := tableformat.OutputOf(&spec).Check(ctx, fsys); err != nil {
			return nil, err
		}
	}
	if r.Output, err = survey.LookAtOutput(ctx, fsys, &r.Spec); err != nil {
		return nil, err
	}
	r.Notes = append(r.Notes, r.Output.Notes...)
	return survey.Run(ctx, r, files)
}

// outputTable returns the table that a job writes. ok is false if its output is files.
func outputTable(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (ref locate.Ref, ok bool, err error) {
	if spec.Out == "" {
		return ref, false, nil
	}
	if ref, ok, err = locate.Find(ctx, fsys, spec, spec.Out); ok || err != nil || spec.Format != model.FormatDelta {
		return ref, ok, err
	}
	if err := (tableformat.Output{Dir: spec.Out, Mode: model.ModeOverwrite}).Check(ctx, fsys); err != nil {
		return ref, false, err
	}
	files, err := existing.List(ctx, fsys, spec.Out)
	if err == nil && len(files) > 0 { // they can be those of a job that creates the table, or has died doing that
		files, err = tablejob.WithoutFilesOfJobs(ctx, readfs.TableStore(fsys), spec.Out, files)
	}
	if err != nil || len(files) == 0 {
		return ref, err == nil, err
	}
	if ref, ok, err = locate.Find(ctx, fsys, spec, spec.Out); ok || err != nil { // that job may have ended meanwhile
		return ref, ok, err
	}
	return ref, false, model.Failf(model.ReasonConflict, "output %s is no Delta table, and has files, such as %s: a new "+
		"table needs an empty directory; choose another --out", spec.Out, files[0].RelPath)
}

// listTable returns the files of an input that is a table, and completes the request. ok is false for any other input.
func listTable(ctx context.Context, r *survey.Request) (l listing.Listing, ok bool, err error) {
	spec := &r.Spec
	var files *source.Files
	if !spec.PlainFiles || isInCatalog(spec) {
		o := source.Options{Paths: spec.Input, Catalog: spec.Catalog, AsOf: spec.AsOf, Where: spec.Where}
		if files, err = source.Input(ctx, r.FS, o); err != nil {
			return l, false, err
		}
	}
	if files == nil {
		// A query refuses the option if none of its inputs is a table.
		if spec.AsOf != "" && (r.Purpose == schemas.ForFiles || r.Purpose == schemas.ForRows) {
			err = NoTableAsOf()
		}
		return l, false, err
	}
	if err := refuseFileOptions(spec, r.Purpose); err != nil {
		return l, false, err
	}
	r.Table = files.Reading
	r.Notes = append(r.Notes, files.Notes...)
	vfs.Prefetch(r.FS, listing.Paths(files.Found))
	return listing.Listing{Files: files.Found}, true, nil
}

func isInCatalog(spec *model.JobSpec) (ok bool) {
	if len(spec.Input) > 0 {
		_, ok = spec.InCatalog(spec.Input[0])
	}
	return ok
}

// NoTableAsOf returns the failure of a job that selects the state of a table, and reads none.
func NoTableAsOf() error {
	return model.Failf(model.ReasonUser, "as_of: no input is a table, and files have no earlier states: remove it")
}

// option is a flag, and whether a job has it.
type option struct {
	flag string
	set  bool
}

// firstSet returns the flag of the first option that is set, or "".
func firstSet(options ...option) string {
	for _, o := range options {
		if o.set {
			return o.flag
		}
	}
	return ""
}

// refuseFileOptions returns an error for an option that selects files or reads their paths, in a job that reads a
// table. The options of a query are also for its other inputs.
func refuseFileOptions(spec *model.JobSpec, purpose schemas.Purpose) error {
	own := purpose != schemas.ForQuery
	flag := firstSet(option{"--new", spec.New}, option{"--file-name-column", spec.FileNameColumn != ""},
		option{"--exclude", own && len(spec.Exclude) > 0}, option{"--base", own && spec.Base != ""},
		option{"--hive-types", own && len(spec.HiveTypes) > 0}, option{"--schema", own && spec.Schema != ""},
		option{"--plain-files", own && spec.PlainFiles})
	if flag == "" {
		return nil
	}
	return model.Failf(model.ReasonUser, "input %s is a table, whose metadata determine its files and columns: remove %s",
		spec.Input[0], flag)
}

// surveyToTable plans a job that adds rows to a table. The table is read before the input, which can be the same table:
// the commit then detects all rows that arrive after the input was read.
func surveyToTable(ctx context.Context, fsys vfs.FS, spec model.JobSpec, purpose schemas.Purpose,
	ref locate.Ref) (_ *survey.Survey, err error) {
	if err := refuseForTables(&spec); err != nil {
		return nil, err
	}
	t, err := locate.Open(fsys, &spec, ref)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	base, nothing, err := readOutput(ctx, t, &spec)
	if err != nil || nothing != "" {
		return &survey.Survey{Nothing: nothing, Spec: spec}, err
	}
	spec.Format = model.FormatParquet
	r := survey.Request{FS: fsys, Spec: spec, Purpose: purpose}
	files, fromTable, err := listTable(ctx, &r)
	to := totable.Output{Format: ref.Format, Name: ref.Name, Table: t, Base: base}
	if err == nil && spec.New {
		return newfiles.Survey(ctx, fsys, spec, &to)
	}
	if err == nil && !fromTable {
		alone := spec
		alone.Out = "" // it is known to be a table
		files, r.Notes, err = listing.List(ctx, fsys, &alone)
		vfs.Prefetch(fsys, listing.Paths(files.Files))
	}
	var s *survey.Survey
	if err == nil {
		s, err = totable.Survey(ctx, r, files, to)
	}
	if err == nil {
		err = newfiles.CheckZoneOfTable(ctx, fsys, s)
	}
	if spec.Mode == model.ModeAppend && purpose == schemas.ForFiles && listing.LacksRows(ctx, fsys, &spec, err) {
		return &survey.Survey{Nothing: noRows, Spec: spec, Notes: r.Notes}, nil
	}
	return s, err
}

// refuseForTables returns an error for an option that a job with a table as its output cannot have.
func refuseForTables(spec *model.JobSpec) error {
	otherFormat := spec.Format != "" && !spec.WritesParquet()
	flag := firstSet(option{"--no-fsync", spec.NoFsync}, option{"--format", otherFormat},
		option{"--spark-table", spec.SparkTable != ""})
	if flag == "" {
		return nil
	}
	return model.Failf(model.ReasonUser, "output %s is a table, and %s is only for plain files: remove it", spec.Out, flag)
}

// readOutput returns the state of the table that a job writes; nil if the job creates it. nothing is the reason if the
// job has nothing to do.
func readOutput(ctx context.Context, t *locate.Opened,
	spec *model.JobSpec) (base *table.Snapshot, nothing string, err error) {
	onlyEmpty := spec.Mode == model.ModeError || spec.Mode == model.ModeIgnore
	o := table.ReadOptions{Mode: CommitMode(spec.Mode), NoFiles: spec.Mode == model.ModeAppend}
	if onlyEmpty {
		o.Mode = table.Append // it replaces nothing
	}
	if spec.AppendsOnce() {
		o.Key = spec.KeyHash()
	}
	base, err = t.Read(ctx, o)
	creates := t.Format == model.TableIceberg || spec.Format == model.FormatDelta
	switch {
	case errors.Is(err, table.ErrNoTable) && creates:
		return nil, "", nil
	case err != nil:
		return nil, "", err
	case base.HasKey:
		return nil, spec.AppendedBefore(), nil
	case !onlyEmpty || len(base.Files) == 0:
		return base, "", nil
	case spec.Mode == model.ModeIgnore:
		return nil, "the table " + t.Name + " has data, and the mode is ignore", nil
	}
	return nil, "", model.Failf(model.ReasonConflict, "the table %s is not empty: use --mode append to add the rows, "+
		"--mode overwrite or overwrite_partitions to replace rows, or choose another table", t.Name)
}

// CommitMode returns the operation with which a job commits to a table. A job that needs an empty table overwrites it,
// so that rows which arrive meanwhile are a conflict.
func CommitMode(m model.Mode) table.Mode {
	switch m {
	case model.ModeCompact:
		return table.Compact
	case model.ModeAppend:
		return table.Append
	case model.ModeOverwritePartitions:
		return table.OverwritePartitions
	}
	return table.Overwrite
}
