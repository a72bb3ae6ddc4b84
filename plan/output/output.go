// Package output finds out what the output of a job is: a directory, a part of a bucket, or a table, and what it
// contains. Every verb opens its output here, and so passes the same guards.
package output

import (
	"context"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Kind determines how an output is claimed, where it stores keys and its read list, and how files are published in it.
type Kind int

// The kinds of outputs.
const (
	None      Kind = iota // the job only reads
	Directory             // plain files in a file system
	Bucket                // plain files in an object store
	Table                 // an Iceberg or Delta table, wherever its files are
)

// Output is the output of a job.
type Output struct {
	Kind Kind
	// Dir is the path or the URL of plain files; "" for the other kinds.
	Dir string
	// Ref is set for a table, which need not exist yet.
	Ref locate.Ref
}

// Files returns the output of plain files at an absolute path or the URL of an object store.
func Files(dir string) Output {
	switch {
	case dir == "":
		return Output{}
	case storage.IsURL(dir):
		return Output{Kind: Bucket, Dir: dir}
	}
	return Output{Kind: Directory, Dir: dir}
}

// TableOf returns the output of a job that is known to write a table.
func TableOf(job *compiled.Job) Output {
	return Output{Kind: Table, Ref: locate.Output(job.Spec(), job.Out)}
}

// Resolve returns the output of a job, and refuses one that the job would damage: plain files in a table or around one,
// and a new Delta table in a directory that has files. The search that protects tables also finds a Delta table, so
// plain files need no request for that.
func Resolve(ctx context.Context, fsys vfs.FS, job compiled.Job) (o Output, err error) {
	if job.Format != model.FormatDelta || job.InPlace() {
		o, err = Existing(ctx, fsys, job)
	} else if o, err = Find(ctx, fsys, job); o.Dir != "" {
		o, err = TableOf(&job), mayCreateDelta(ctx, fsys, &job)
	}
	if err != nil {
		return Output{}, err
	}
	return o, guard.Options(&job, o.Kind == Table)
}

// Existing is Resolve for a job that creates no Delta table.
func Existing(ctx context.Context, fsys vfs.FS, job compiled.Job) (Output, error) {
	return examine(job, func(job *compiled.Job) (bool,
		error) {
		return tableformat.OutputOf(job.Spec()).Examine(ctx, fsys)
	})
}

// Find is Existing for a caller that changes nothing. It takes one request, and accepts plain files anywhere.
func Find(ctx context.Context, fsys vfs.FS, job compiled.Job) (Output, error) {
	return examine(job, func(job *compiled.Job) (bool, error) { return tableformat.IsDelta(ctx, fsys, job.Out) })
}

// examine returns the output of a job. It calls isDelta unless the options show the result.
func examine(job compiled.Job, isDelta func(*compiled.Job) (bool, error)) (Output, error) {
	if job.Out == "" {
		return Output{}, nil
	}
	if _, inCatalog := job.InCatalog(job.Out); inCatalog {
		return TableOf(&job), nil
	}

	switch is, err := isDelta(&job); {
	case err != nil:
		return Output{}, err
	case is && job.Glue != nil:
		return Output{}, model.Failf(model.ReasonUser, "%s is a Delta table, and Glue would list %s there as plain files: "+
			"name the directory with --out, without --out-table", job.Out, job.Glue)
	case is:
		return TableOf(&job), nil
	}
	return Files(job.Out), nil
}

// mayCreateDelta returns an error unless the output of a job is empty, or has become a Delta table in the meantime.
func mayCreateDelta(ctx context.Context, fsys vfs.FS, job *compiled.Job) error {
	// A new table takes the whole directory, whatever the mode of the job is.
	if err := tableformat.OutputOf(new(job.AsOverwrite()).Spec()).Check(ctx, fsys); err != nil {
		return err
	}
	dir := job.Out
	if storage.IsURL(dir) { // rights for a folder do not include its name without '/'
		dir = strings.TrimSuffix(dir, "/") + "/"
	}
	files, err := existing.List(ctx, fsys, dir)
	if err == nil && len(files) > 0 { // they can be those of a job that creates the table, or has died doing that
		files, err = tablejob.WithoutFilesOfJobs(ctx, readfs.TableStore(fsys), job.Out, files)
	}
	if err != nil || len(files) == 0 {
		return err
	}
	if is, err := tableformat.IsDelta(ctx, fsys, job.Out); is || err != nil { // that job may have ended meanwhile
		return err
	}
	return model.Failf(model.ReasonConflict, "output %s is not a Delta table, and already has files, such as %s: a "+
		"new table needs an empty directory, so choose another --out", job.Out, files[0].RelPath)
}
