package plan

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/destination"
	"github.com/sluice-engine/sluice/plan/landing"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// output has what differs between plans for plain files and for a table. Jobs have absolute paths here.
type output interface {
	// survey chooses the source of the files, and runs the steps. r has FS, Spec, Purpose and QueryForms.
	survey(ctx context.Context, r survey.Request) (*survey.Survey, error)
	// pending is Pending.
	pending(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (bool, error)
	content
}

// content describes what an output has. Its methods change nothing.
type content interface {
	// columns is ColumnsOfOutput.
	columns(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) ([]string, error)
	// forms returns the forms of earlier text input. If stored is false, those of the surrounding dataset apply.
	forms(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (f model.Forms, stored bool, err error)
	// status is Status, given the job that would compact the output.
	status(ctx context.Context, fsys vfs.FS, compaction *model.JobSpec) (*status.Output, error)
	// statusOfInput is StatusOfInput for the only input of a job.
	statusOfInput(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (*landing.InputStatus, error)
}

// outputOf returns the methods for a resolved output. A plan reads directories and buckets with the same file system.
func outputOf(d destination.Output) output {
	if d.Kind == destination.Table {
		return tableOutput{d}
	}
	return plainOutput{dir: d.Dir}
}

// Destination returns the output that a survey was made for. That of a job with nothing to do is known only if the job
// can still change the output; see survey.Survey.Table.
func Destination(s *survey.Survey) destination.Output {
	if s.Table != nil {
		return destination.TableOf(&s.Spec)
	}
	return destination.Files(s.Spec.Out)
}

// Pending reports whether a job that reads only new files has work; see newfiles.Pending.
func Pending(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (bool, error) {
	spec, err := listing.Absolute(spec)
	if err != nil {
		return false, err
	}
	out, err := destination.Resolve(ctx, fsys, spec)
	if err != nil {
		return false, err
	}
	return outputOf(out).pending(ctx, fsys, spec)
}

// ColumnsOfOutput returns the names of the columns that an append finds in the output of a job: those of a table, or of
// the files, if there are any. The paths of the job are absolute.
func ColumnsOfOutput(ctx context.Context, fsys vfs.FS, spec model.JobSpec) ([]string, error) {
	out, err := destination.Find(ctx, fsys, spec)
	if err != nil {
		return nil, err
	}
	return outputOf(out).columns(ctx, fsys, &spec)
}
