package work

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// CheckOutput returns an error if a job cannot write to its output because of a table: one that Sluice does not
// support, one around the output, or one inside it. Callers check that before they spend time on the input.
func CheckOutput(ctx context.Context, local vfs.FS, spec *model.JobSpec) error {
	_, err := onOutput(ctx, local, *spec, output.Existing)
	return err
}

// CheckPlainOutput returns an error if the output is a table, is located in one, or contains one that the job would
// write to or remove.
func CheckPlainOutput(ctx context.Context, local vfs.FS, spec *model.JobSpec) error {
	out := tableformat.OutputOf(spec)
	var err error
	if out.Dir, err = storage.Absolute(out.Dir); err != nil {
		return err
	}
	_, err = Reading(ctx, local, CollectMemory, func(fsys vfs.FS) error { return out.Check(ctx, fsys) })
	return err
}

// IsDelta reports whether a directory or a URL is known to be a Delta table. The plan of a job reports errors.
func IsDelta(ctx context.Context, local vfs.FS, dir string) (is bool) {
	dir, err := storage.Absolute(dir)
	if err != nil {
		return false
	}
	_, err = Reading(ctx, local, CollectMemory, func(fsys vfs.FS) (err error) {
		is, err = tableformat.IsDelta(ctx, fsys, dir)
		return err
	})
	return is && err == nil
}

// OutputColumns returns the names of the columns that an append finds in the output of a job.
func OutputColumns(ctx context.Context, spec model.JobSpec) ([]string, error) {
	return onOutput(ctx, vfs.OS, spec, output.Columns)
}

// onOutput asks one question about the output of a job.
func onOutput[T any](ctx context.Context, local vfs.FS, spec model.JobSpec,
	ask func(context.Context, vfs.FS, compiled.Job) (T, error)) (answer T, err error) {
	_, err = Reading(ctx, local, CollectMemory, func(fsys vfs.FS) error {
		job, err := compiled.Located(ctx, fsys, spec)
		if err == nil {
			answer, err = ask(ctx, fsys, job)
		}
		return err
	})
	return answer, err
}
