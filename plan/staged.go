package plan

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// This file has what the job that writes a staged result needs beyond the steps of every job. Its rows are only right
// for the state of the output that the queries have seen. The plan compares that state with the present one, and the
// commit finds all later changes. After a difference the coordinator runs the queries again.

// maxHandover limits the file, which has the entries of a read list.
const maxHandover = 1 << 30

// surveyStaged sets the survey of a draft whose input is Request.Result.
func (r *Request) surveyStaged(ctx context.Context, p *Plan, before history) error {
	result := r.Result
	h, err := r.readHandover(ctx, result)
	if err == nil && h.For != nil {
		result = h.For
		h, err = r.readHandover(ctx, result)
	}
	if err != nil {
		return err
	}
	p.handover = h
	job := p.given.FromStaged(result.RowsDir(), p.handover.AsText)
	job.CSVCells = p.handover.CSVCells
	out, err := output.Resolve(ctx, p.fs, job)
	if err != nil {
		return err
	}
	s, err := input.SurveyStaged(ctx, survey.Request{FS: p.fs, Job: job}, out)
	switch {
	case err != nil || s.Nothing != "":
		p.Survey = s
		return err
	case stagedRows(s) != result.Rows:
		return lostResult()
	}
	if s, err = s.WithSpelledDirectories(p.handover.Spelled).WithCopiedTypes(p.handover.CopiedTypes); err != nil {
		return err
	}
	if forms := p.handover.Forms; forms != nil {
		if s, err = s.WithForms(*forms); err != nil {
			return err
		}
	}
	if err := p.handover.continueList(s, before); err != nil {
		return err
	}
	if result != r.Result {
		if s, err = p.withLaterResult(ctx, s, job, out); err != nil {
			return err
		}
	}
	p.Survey, err = before.key.Restrict(s)
	return err
}

func (r *Request) readHandover(ctx context.Context, result *layout.StagedResult) (*handover, error) {
	files := smallfile.Store{FS: r.FS, Buckets: r.Stores}
	text, _, err := files.Read(ctx, handoverPath(result), maxHandover)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, lostResult()
	}
	h := new(handover)
	if err == nil {
		err = json.Unmarshal(text, h)
	}
	if err != nil {
		return nil, model.AsFailure(err, model.ReasonIO)
	}
	return h, nil
}

// stagedRows counts the rows of the files that a survey does not take from the output.
func stagedRows(s *survey.Survey) (rows int64) {
	for _, f := range s.Files() {
		if !f.Rewritten {
			rows += lists.Sum(f.RowGroups, func(g layout.RowGroup) int64 { return g.Rows })
		}
	}
	return rows
}

// continueList makes a survey publish the read list of the queries, if they have one.
func (h *handover) continueList(s *survey.Survey, before history) (err error) {
	switch {
	case h.List == nil:
		return nil
	case s.Table != nil:
		s.Landing, err = h.List.ContinueInTable(&s.Job, s.Table.Snapshot)
	default:
		s.Landing, err = h.List.Continue(&s.Job, *before.markers)
	}
	if err == nil && s.Landing == nil {
		return stale("another job with --new has added rows to %s while the query ran: run the job again", s.Job.Out)
	}
	return err
}

// stateBeforeQueries returns handover.Seen. It precedes every other look at the output, so that the queries cannot read
// an older state.
func (r *Request) stateBeforeQueries(ctx context.Context, job *compiled.Job) (_ string, err error) {
	if !job.QueriesOutput() || r.Result != nil || r.Claimer == nil {
		return "", nil
	}
	fsys := r.Files(ctx)
	defer func() { err = errors.Join(err, fsys.Close()) }()
	out, err := output.Find(ctx, fsys, *job)
	if err != nil {
		return "", err
	}
	if out.Kind != output.Table {
		files, err := existing.AllFiles(ctx, fsys, out.Dir)
		return stateOfFiles(files), err
	}
	s, err := out.Snapshot(ctx, fsys, job, table.ReadOptions{NoFiles: true, NoList: true})
	if err != nil {
		return "", err
	}
	return stateOfTable(s), nil
}

// changedSince reports whether the queries read the output, and it is no longer in the state seen.
func (r *Request) changedSince(ctx context.Context, job *compiled.Job, seen string) bool {
	now, err := r.stateBeforeQueries(ctx, job)
	return err == nil && now != seen
}

func stateOfTable(s *table.Snapshot) string { return s.Base.Table + "@" + s.Base.Snapshot }

// stateOfFiles returns a hash of the versions of the data files among some files.
func stateOfFiles(files []layout.OldFile) string {
	files = lists.Filter(files, publish.IsData)
	slices.SortFunc(files, func(a, b layout.OldFile) int { return strings.Compare(a.Path, b.Path) })
	hash := sha256.New()
	for _, f := range files {
		if f.ETag != "" { // stores report the time with different precisions
			f.ModTime = 0
		}
		hash.Write(fmt.Appendf(nil, "%q %d %d %q\n", f.Path, f.Size, f.ModTime, f.ETag))
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// seen returns handover.Seen if the job writes a staged result, and else "".
func (p *Plan) seen() string {
	if p.request.Result == nil {
		return ""
	}
	return p.handover.Seen
}

// missesTable reports whether the queries have read another state of the table than the base of the commit.
func (p *Plan) missesTable(base *table.Snapshot) bool {
	return p.seen() != "" && p.seen() != stateOfTable(base)
}

// missesFiles is missesTable for the listing under the claim.
func (p *Plan) missesFiles(old []layout.OldFile) bool {
	return p.seen() != "" && p.seen() != stateOfFiles(old)
}

func changedSinceQueries(job *compiled.Job) error {
	return stale("another writer has changed %s since the query has read it: nothing was published; run the job again",
		job.Out)
}

func lostResult() error {
	return stale("the temporary files with the query's result were removed: run the job again")
}

// stale returns a failure after which the job begins again.
func stale(format string, a ...any) error {
	f := model.Failf(model.ReasonConflict, format, a...)
	f.Stale = true
	return f
}
