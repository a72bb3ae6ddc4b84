// Package input chooses the files that a job reads, and hands them to package survey. Its compiled.Origin decides:
//
//	AllFiles     listing, the snapshot of a table (tables.go), or the partitions in Glue (glue.go)
//	NewFiles     newfiles, which compares a landing zone with the read list (landing)
//	SmallFiles   compact
//	StoredRows   stored.go; package rowchange then finds those that lose rows
//
// The other packages below this one read what a plan needs from the chosen files.
package input

import (
	"context"
	"errors"
	"path"

	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/schema/totable"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Survey resolves the output of a job, chooses the files that it reads, and surveys them. The caller sets FS and Job,
// and the fields that describe who reads the rows.
func Survey(ctx context.Context, r survey.Request) (*survey.Survey, error) {
	if err := guard.Paths(&r.Job); err != nil {
		return nil, err
	}
	if r.Job.From == compiled.SmallFiles {
		selection, err := compact.Select(ctx, r.FS, r.Job)
		if err != nil {
			return nil, err
		}
		return selection.Survey(ctx, r.FS, r.Job)
	}
	// Both searches look for the marks of table formats in all directories above a path. In a bucket each takes several
	// round trips, and neither needs the other's result.
	var out output.Output
	err := storage.Together(r.Job.Out, func() (err error) {
		out, err = output.Resolve(ctx, r.FS, r.Job)
		return err
	}, func() error {
		r.Searched = searchEarly(ctx, r.FS, &r.Job)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return SurveyFor(ctx, r, out)
}

// SurveyFor is Survey for an output that the caller has resolved.
func SurveyFor(ctx context.Context, r survey.Request, out output.Output) (*survey.Survey, error) {
	if r.Job.From == compiled.StoredRows {
		return storedRows(ctx, r, out)
	}
	return newRows(ctx, r, out, nil)
}

// SurveyStaged surveys the staged result of queries. r has a result of compiled.Job.FromStaged.
func SurveyStaged(ctx context.Context, r survey.Request, out output.Output) (*survey.Survey, error) {
	r.Job.Widen = r.Job.Widen && out.Kind != output.Table // there it applies only to the new files of the queries
	return newRows(ctx, r, out, nil)
}

// NewFilesFor surveys the new files of the input that a job with queries reads with --new. r has the job without its
// queries, which determines the read list.
func NewFilesFor(ctx context.Context, r survey.Request, out output.Output, q newfiles.Query) (*survey.Survey, error) {
	return newRows(ctx, r, out, &q)
}

// List is the first half of Survey for a job without an output. The caller can look at the files, and complete the
// request, before it gives both to survey.Run.
func List(ctx context.Context, r *survey.Request) (listing.Listing, error) {
	in, err := findInput(ctx, r)
	if err != nil {
		return listing.Listing{}, err
	}
	return in.list(ctx, r, "")
}

// newRows surveys the rows that a job brings to its output, or to its queries if q is not nil.
func newRows(ctx context.Context, r survey.Request, out output.Output,
	q *newfiles.Query) (s *survey.Survey, err error) {
	// A table is read before the input, which can be the same table: the commit then detects all rows that arrive after
	// the input was read.
	var to *totable.Output
	if out.Kind == output.Table {
		t, failure := locate.Open(r.FS, r.Job.Spec(), out.Ref)
		if failure != nil {
			return nil, failure
		}
		defer func() { err = errors.Join(err, t.Close()) }()
		to = &totable.Output{Format: t.Format, Name: t.Name, Table: t}
		if to.Base, s, err = output.ReadBase(ctx, t, &r.Job); s != nil || err != nil {
			return s, err
		}
		r.Job.Format = model.FormatParquet // that of its files
	} else if err := guard.FileName(ctx, r.FS, &r.Job); err != nil {
		return nil, err
	}
	in, err := findInput(ctx, &r)
	switch {
	case err != nil:
	case r.Job.From == compiled.NewFiles:
		s, err = newfiles.Survey(ctx, r.FS, r.Job, in.paths, to, q)
	default:
		s, err = allFiles(ctx, &r, in, out.Dir, to)
	}
	switch {
	case err != nil && isEmptyDay(ctx, &r, to != nil, err):
		return r.Idle("the input has no rows"), nil
	case err == nil && s.Nothing == "" && to == nil && r.Purpose.Writes():
		return checkEnding(ctx, r.FS, s)
	}
	return s, err
}

// allFiles surveys all files of an input, for the plain files in dir or for the table to. It adds the notes of the
// listings to the request.
func allFiles(ctx context.Context, r *survey.Request, in found, dir string,
	to *totable.Output) (s *survey.Survey, err error) {
	files, err := in.list(ctx, r, dir)
	if err != nil {
		return nil, err
	}
	// The output is examined before the footers of the input, because text is read with the output's types and forms.
	var fitted survey.Request
	var kept map[string]bool
	if to == nil && r.Purpose == schemas.ForFiles && in.ofTable == nil {
		kept = loss.KeptApart(&r.Job, files.Files)
	}
	r.Job.NoShuffle = r.Job.NoShuffle || len(kept) > 0
	if to != nil {
		fitted, err = totable.Request(*r, *to)
	} else {
		fitted, err = forDirectory(ctx, r, files)
	}
	if err == nil {
		s, err = survey.Run(ctx, fitted, files)
	}
	if err != nil {
		return nil, err
	}
	s.InputOf = files.InputOf
	if len(kept) > 0 && s.Schema != nil {
		s = s.WithKeptNames(kept)
	}
	if to != nil && !r.Job.IsStaged { // otherwise the plan of the queries has guarded their inputs
		return s, guard.ZoneOfTable(ctx, r.FS, s)
	}
	return s, nil
}

// forDirectory returns the request that fits the rows to an output of plain files.
func forDirectory(ctx context.Context, r *survey.Request, files listing.Listing) (fitted survey.Request, err error) {
	if !r.Purpose.Writes() { // the columns in Glue are for the result of a query, and not for its inputs
		r.Job.Glue = nil
	}
	r.Output, err = output.Dataset(ctx, r.FS, &r.Job, files.Files)
	r.Notes = append(r.Notes, r.Output.Notes...)
	fitted = *r
	if r.Purpose == schemas.ForResult {
		fitted.Job.NoShuffle = r.Job.NoShuffle || !r.Job.HasLayout() // each task of the query writes its own rows
		if d := r.Output.Dataset; d != nil {
			d.Derived = nil // tasks add no column to the result of a query
		}
	}
	return fitted, err
}

// isEmptyDay reports whether a job has failed only because its input is an empty day of a feed. Such an input has no
// columns, so it cannot be the whole content of a dataset, and cannot replace rows.
func isEmptyDay(ctx context.Context, r *survey.Request, toTable bool, failure error) bool {
	switch job := &r.Job; {
	case r.Purpose != schemas.ForFiles || job.From != compiled.AllFiles || job.IsStaged:
		return false
	case job.Replaces == compiled.ReplaceNothing:
		return listing.LacksRows(ctx, r.FS, job, failure)
	case job.File != "": // a single file needs columns
		return false
	case toTable || neighbours.Of(r.FS, job, nil) == nil || !listing.LacksRows(ctx, r.FS, job, failure):
		return false
	}
	old, err := existing.List(ctx, r.FS, r.Job.Out)
	return err == nil && len(old) == 0
}

// checkEnding refuses to make a directory of Parquet files under a name such as result.csv, because Parquet is only
// the default and the name asks for something else. Whoever has chosen another format, or has such a directory
// already, gets a note.
func checkEnding(ctx context.Context, fsys vfs.FS, s *survey.Survey) (*survey.Survey, error) {
	job := &s.Job
	named, ok := formats.OfOutput(job.Out)
	if !ok || named == job.Format {
		return s, nil
	}
	name := path.Base(job.Out)
	if job.Format == model.FormatParquet && s.Schema.Dataset.Own() == nil {
		if old, err := existing.List(ctx, fsys, job.Out); err == nil && len(old) == 0 {
			return nil, model.Failf(model.ReasonUser, "out: %s would be a directory of Parquet files: add --single-file "+
				"for one %s file, or --format %[2]s for a directory of such files; for Parquet, choose another name",
				name, named)
		}
	}
	return s.WithNotes(model.CodeNamedLikeFile.Notef("%s is a directory with %s files, despite its name", name,
		job.Format)), nil
}
