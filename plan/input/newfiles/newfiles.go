// Package newfiles is the source of files for a job with --new. It lists the files that the output has not read
// (package landing), and runs the steps of a plan on them. If the steps fail, it runs them on fewer files to find those
// that must be set aside.
package newfiles

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/schema/totable"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// source has what all surveys of a job with --new have in common.
type source struct {
	fs    vfs.FS
	job   compiled.Job
	run   *landing.Run
	notes model.Notes
	query *Query // nil if the rows go to the output as they are

	once      sync.Once // sets output and outputErr, and adds the notes of output
	output    survey.Output
	outputErr error
}

// request returns a request for the steps.
func (n *source) request() survey.Request {
	if n.query != nil {
		return n.requestOfQuery()
	}
	return survey.Request{FS: n.fs, Job: n.job, Output: n.output, Notes: n.notes, Landing: n.run}
}

// lookAtOutput examines the output, unless that is done. A job without new files does not need it.
func (n *source) lookAtOutput(ctx context.Context) error {
	n.once.Do(func() {
		n.output, n.outputErr = output.Dataset(ctx, n.fs, &n.job, nil)
		n.notes = append(n.notes, n.output.Notes...)
	})
	return n.outputErr
}

// open reads the list of the output of a job, and lists the files of the input that it may lack.
func open(ctx context.Context, fsys vfs.FS, job compiled.Job, in tableformat.Input, to *totable.Output,
	q *Query) (n *source, all parquet.Listing, err error) {
	n = &source{fs: fsys, job: job}
	if to != nil {
		err = n.openTable(ctx, to)
	} else {
		err = n.openFiles(ctx)
	}
	if err == nil {
		n.run.Writer, err = writerOf(&job, to != nil)
	}
	if err == nil {
		err = n.openQuery(q)
	}
	if err != nil {
		return nil, all, err
	}
	all, notes, err := listing.FindWanted(ctx, fsys, &n.job, in, n.run.Wanted)
	n.notes = append(n.notes, notes...)
	return n, all, err
}

// openFiles reads the list of an output of plain files.
func (n *source) openFiles(ctx context.Context) (err error) {
	n.run, err = landing.Open(ctx, n.fs, n.job, time.Now(), func() (bool, error) {
		err := n.lookAtOutput(ctx)
		return n.output.Dataset.HasFiles(), err
	})
	if err != nil {
		return err
	}
	return n.checkPartitioner(ctx)
}

// Survey plans a job that reads only new files. in keeps the files of tables out of the listing. The caller has
// resolved the output: to is nil unless it is a table. q is nil unless queries read the files.
func Survey(ctx context.Context, fsys vfs.FS, job compiled.Job, in tableformat.Input, to *totable.Output,
	q *Query) (*survey.Survey, error) {
	for sample := []string(nil); ; {
		n, all, err := open(ctx, fsys, job, in, to, q)
		if err != nil {
			return nil, err
		}
		if q != nil && q.Later != nil {
			return n.surveyLater(ctx)
		}
		certain, err := n.exclude(ctx, &all, sample)
		if err != nil {
			return nil, err
		}
		s, err := n.survey(ctx, all, to)
		if err != nil || certain || sample != nil || s.Nothing != "" {
			return s, err
		}
		sample = lists.Of(n.run.New, func(f landing.File) string { return f.Path })
	}
}

// survey chooses among the files of a listing, and runs the steps on them.
func (n *source) survey(ctx context.Context, all parquet.Listing, to *totable.Output) (_ *survey.Survey, err error) {
	run, job, q := n.run, n.job, n.query
	if err := run.Compare(ctx, all, n); err != nil {
		return nil, err
	}
	n.notes = slices.Concat(run.Notes, n.notes, model.CodeFileLeftOut.Notes(filenames.Notes(listing.Paths(all.LeftOut))))
	if len(run.New) > 0 || job.FromNow || job.Again {
		if err := n.lookAtOutput(ctx); err != nil {
			return nil, err
		}
		if n.output.Dataset != nil {
			if err := n.output.Dataset.CheckPartitionBy(n.job.PartitionBy); err != nil {
				return nil, err
			}
		}
	}
	if job.Again {
		return n.surveyAgain(ctx)
	}
	var s *survey.Survey
	if len(run.New) > 0 && !job.FromNow {
		if s, err = n.surveyOfFitting(ctx); err != nil {
			return nil, err
		}
	}
	if s != nil && q != nil && hasNoRows(s) {
		s = nil
	}
	if s != nil && q == nil {
		if err := s.CheckMovingWhere(); err != nil {
			return nil, err
		}
	}
	if s != nil && to == nil && q == nil {
		g := reading{Options: statedOptions(&n.job)}
		g.Options.Where = n.job.Where
		run.Reading = n.recordOf(g, s)
	}
	notes := len(run.Notes)
	if err := run.Conclude(); err != nil {
		return nil, err
	}
	if err := n.adviseOnAltered(ctx, to != nil); err != nil {
		return nil, err
	}
	if err := run.RefuseOvertaking(); err != nil {
		return nil, err
	}
	n.followPartitioning()
	unfinished, err := n.warningsOf(ctx, run.List.Unfinished)
	if err != nil {
		return nil, err
	}
	run.Notes = append(run.Notes, unfinished...)
	if s != nil {
		s = s.WithNotes(run.Notes[notes:]...)
		s.InputOf = all.InputOf
		if with := s.Overtaken.With; with != nil {
			with.InputOf = all.InputOf
		}
	} else {
		s = &survey.Survey{Nothing: nothingNew(&n.job, run), Job: n.job, Notes: run.Notes, Landing: run}
	}
	if to != nil {
		n.setTable(s, to)
	}
	return s, nil
}

// nothingNew returns why a job reads no file.
func nothingNew(job *compiled.Job, run *landing.Run) string {
	r := run.Receipt()
	if job.FromNow {
		return fmt.Sprintf("%s marked as read; without --from-now the next job reads the files that arrive from now on",
			model.NumberOf(r.Marked, "file"))
	}
	parts := []string{fmt.Sprintf("%d read before", r.Known)}
	if r.Settling > 0 {
		parts = append(parts, fmt.Sprintf("%d changed in the last %v and may still be growing (--settle sets this wait)",
			r.Settling, job.SettleTime()))
	}
	if run.NumHeld() > 0 {
		parts = append(parts, fmt.Sprintf("%d held back", run.NumHeld()))
	}
	if run.NumExcluded() > 0 {
		parts = append(parts, fmt.Sprintf("%d in directories that the condition excludes", run.NumExcluded()))
	}
	if r.NumSetAside > 0 {
		parts = append(parts, fmt.Sprintf("%d set aside (`sluice status` says why)", r.NumSetAside))
	}
	if r.NumDuplicates > 0 {
		parts = append(parts, model.NumberOf(r.NumDuplicates, "duplicate"))
	}
	if blank := run.NumBlank() + len(run.New); blank > 0 {
		parts = append(parts, fmt.Sprintf("%d without rows", blank))
	}
	if len(run.Missing) > 0 {
		parts = append(parts, fmt.Sprintf("%d listed but not found", len(run.Missing)))
	}
	if r.Known == 0 && len(parts) == 1 {
		return "no new files: the input is empty"
	}
	return "no new files: " + strings.Join(parts, ", ")
}
