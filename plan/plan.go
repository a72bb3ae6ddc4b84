// Package plan turns a job into tasks before any task runs. A plan is a row of steps. Each step is a function in a
// package of its own, and returns a value that is not changed afterwards:
//
//	listing.List            the input files, and the columns that their paths make
//	→ footers.Read          the schema and the row groups of each file
//	→ schemas.Join          the columns of the job
//	  schemas.Complete      the types and the metadata of its output
//	→ partitioning.Decide   the number of partitions, and the bounds of ranges
//	→ categories.Decide     the dictionaries of columns with categories
//	→ tasks.Make            the splits, and the configuration of the tasks
//
// survey.Run calls the steps from the footers to the categories, and Survey.Tasks the last one, when the executors
// are known. Other packages call the steps:
//
//	compact    a source of files: the small files of an output
//	source     a source of files: the snapshot of a table (dataset/table/source; see table.go)
//	newfiles   a source of files: the files that an output has not read (--new)
//	widen      gives columns of an output other types, and adds its old files to the input (--widen)
//	refill     restricts a repeated append to the partitions of its key that are empty (--refill)
//	stages     plans a job with queries, as several jobs without one
//
// A further source of files makes a listing.Listing, calls survey.Run, and gets a case in lookFor.
//
// This package chooses the source (Look), explains a plan (Explain), and names the files that a job replaces once the
// caller has claimed its output (Replaces).
package plan

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compact"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/newfiles"
	"github.com/sluice-engine/sluice/plan/refill"
	"github.com/sluice-engine/sluice/plan/schemas"
	"github.com/sluice-engine/sluice/plan/siblings"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Look lists the input of a job, reads every footer, and decides the schema and the partitioning. The error names the
// file, the column or the flag.
func Look(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (*survey.Survey, error) {
	s, err := lookFor(ctx, fsys, spec, schemas.ForFiles, nil)
	if err != nil {
		return nil, err
	}
	s.Given = &spec
	if !spec.Refill {
		return s, nil
	}
	key, err := refill.Look(ctx, fsys, &spec)
	if err == nil {
		err = key.Refusal(&spec)
	}
	if err != nil {
		return nil, err
	}
	return key.Restrict(s)
}

// LookAtTable is Look for an input of a query; see schemas.ForQuery. forms is footers.Options.QueryForms.
func LookAtTable(ctx context.Context, fsys vfs.FS, spec model.JobSpec,
	forms footers.FormsFunc) (*survey.Survey, error) {
	return lookFor(ctx, fsys, spec, schemas.ForQuery, forms)
}

// LookAtResult is Look for a file without rows that has the schema of the result of a query.
func LookAtResult(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (*survey.Survey, error) {
	return lookFor(ctx, fsys, spec, schemas.ForResult, nil)
}

// LookAtRows is Look for a program that reads the rows of a dataset, and has no output; see schemas.ForRows.
func LookAtRows(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (*survey.Survey, error) {
	spec.Out = ""
	return lookFor(ctx, fsys, spec, schemas.ForRows, nil)
}

// lookFor chooses the source of the files.
func lookFor(ctx context.Context, fsys vfs.FS, spec model.JobSpec, purpose schemas.Purpose,
	forms footers.FormsFunc) (*survey.Survey, error) {
	if spec.Mode == model.ModeCompact {
		selection, err := compact.Select(ctx, fsys, spec)
		if err != nil {
			return nil, err
		}
		return selection.Survey(ctx, fsys, spec)
	}
	if spec.Catalog == "" && spec.AsOf == "" && spec.Format != model.FormatDelta {
		// The plan of files looks for tables in any case, so a job without tables needs no further request.
		if s, err := lookAtFiles(ctx, fsys, spec, purpose, forms); !errors.Is(err, tableformat.ErrDelta) {
			return s, err
		}
	}
	return lookWithTables(ctx, fsys, spec, purpose, forms)
}

// lookAtFiles plans a job whose input and output are plain files.
func lookAtFiles(ctx context.Context, fsys vfs.FS, spec model.JobSpec,
	purpose schemas.Purpose, forms footers.FormsFunc) (*survey.Survey, error) {
	if spec.New {
		return newfiles.Survey(ctx, fsys, spec, nil)
	}
	return surveyAllFiles(ctx, fsys, spec, purpose, forms)
}

// noRows is the reason why an append of an empty input has nothing to do.
const noRows = "the input has no rows"

// surveyAllFiles plans a job that reads all files of its input.
func surveyAllFiles(ctx context.Context, fsys vfs.FS, spec model.JobSpec,
	purpose schemas.Purpose, forms footers.FormsFunc) (s *survey.Survey, err error) {
	if spec, err = listing.Absolute(spec); err != nil {
		return nil, err
	}
	if purpose == schemas.ForResult && !spec.HasLayout() {
		spec.NoShuffle = true
	}
	var output survey.Output
	files, notes, err := listing.List(ctx, fsys, &spec)
	if err == nil {
		err = checkPatterns(ctx, fsys, &spec, files.Files)
	}
	if err == nil {
		vfs.Prefetch(fsys, listing.Paths(files.Files))
		output, err = survey.LookAtOutput(ctx, fsys, &spec)
		notes = append(notes, output.Notes...)
	}
	if purpose == schemas.ForResult && output.Dataset != nil {
		output.Dataset.Derived = nil // tasks write the result of a query unchanged
	}
	if err == nil {
		r := survey.Request{FS: fsys, Spec: spec, Purpose: purpose, Output: output, Notes: notes, QueryForms: forms}
		s, err = survey.Run(ctx, r, files)
	}
	if err == nil && spec.Mode == model.ModeOverwrite {
		return checkDirectories(warnOfBuckets(s, files.Files), files.Files)
	}
	if purpose == schemas.ForFiles && err != nil && mayBeEmpty(ctx, fsys, &spec, err) {
		return &survey.Survey{Nothing: noRows, Spec: spec, Notes: notes}, nil
	}
	return s, err
}

// mayBeEmpty reports whether a job has failed only because its input is an empty day of a feed. Such an input has no
// columns, so it cannot be the whole content of a dataset, and cannot replace rows.
func mayBeEmpty(ctx context.Context, fsys vfs.FS, spec *model.JobSpec, failure error) bool {
	appends := spec.Mode == model.ModeAppend
	if (!appends && siblings.Of(fsys, spec) == nil) || !listing.LacksRows(ctx, fsys, spec, failure) {
		return false
	}
	if appends {
		return true
	}
	old, err := existing.List(ctx, fsys, spec.Out)
	return err == nil && len(old) == 0
}
