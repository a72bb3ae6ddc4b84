package plan

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/refill"
	"github.com/sluice-engine/sluice/plan/survey"
)

// A late file must not bring back a row that a later file has deleted. Only the queries show the keys and the deletes
// of that file, so they run on it once more, and the chain has three jobs:
//
//	stage the result for the new files ─ stage the result for the later files ─ write the first result
//
// The second job is needed only if the first result would insert rows. Package rowchange then compares the two results
// as it compares the files of a job without queries.

// stageLater returns the draft that stages the result for the later files, if a draft that writes a staged result needs
// that; else nil. If the queries cannot read these files, that draft gets a warning.
func (r *Request) stageLater(ctx context.Context, p *Plan) (*Plan, error) {
	if r.Result == nil || p.handover.Later == nil || p.Changes.Change == nil || p.Changes.Rows.Inserted == 0 {
		return nil, nil
	}
	later, err := r.draftLater(ctx, p)
	if isCausedByLater(err) {
		p.Survey = p.WithNotes(new(p.handover.Later.Overtaken()).WarnOfDeletes())
		return nil, nil
	}
	return later, err
}

// isCausedByLater reports whether an error can be that of later files which were read with other options or queries.
// It must not stop a late insert.
func isCausedByLater(err error) bool {
	f, ok := errors.AsType[*model.Failure](err)
	return ok && (f.Reason == model.ReasonUser || f.Reason == model.ReasonInput)
}

func (r *Request) draftLater(ctx context.Context, first *Plan) (_ *Plan, err error) {
	dir, err := os.MkdirTemp("", "sluice-plan-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	writing := &Plan{request: r, given: first.given, fs: first.fs}
	writing.queries, err = r.bindQueriesTo(ctx, first.fs, dir, first.given, refill.Key{}, first.handover.Later)
	if err != nil {
		return nil, err
	}
	writing.Survey = first.Survey // it has the place and the protection of the output
	p, err := r.stage(ctx, writing)
	if err != nil {
		return nil, err
	}
	p.handover.For, p.Tasks.Notes = r.Result, nil
	return p, nil
}

// withLaterResult returns the survey of the first result with Request.Result as its later files. job has made it.
func (p *Plan) withLaterResult(ctx context.Context, s *survey.Survey, job compiled.Job,
	out output.Output) (*survey.Survey, error) {
	later, o := p.request.Result, p.handover.Later.Overtaken()
	p.handover.Later = nil // they are staged
	if later.Rows == 0 {
		return s, nil
	}
	job.Input = append(slices.Clip(job.Input), later.RowsDir())
	with, err := input.SurveyStaged(ctx, survey.Request{FS: p.fs, Job: job}, out)
	switch {
	case isCausedByLater(err):
		return s.WithNotes(o.WarnOfDeletes()), nil
	case err != nil:
		return nil, err
	case stagedRows(with) != stagedRows(s)+later.Rows:
		return nil, lostResult()
	}
	pathOf := func(f layout.File) string { return f.Path }
	own := lists.Of(s.Files(), pathOf)
	o.Late, o.ReadBefore = lists.Set(own), lists.Set(lists.Without(lists.Of(with.Files(), pathOf), own))
	o.With = with
	next := *s
	next.Overtaken = o
	return &next, nil
}
