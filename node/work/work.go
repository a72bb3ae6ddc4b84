// Package work does the work of a coordinator that needs files.
package work

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/rows"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/shuffle/losers"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Config of the work.
type Config struct {
	plan.Site
	// Published is called with the files that a job publishes, and again if they change. It may be nil.
	Published func([]model.FileReceipt)
	// Compaction is what the caller has read for the only job, a compaction; else nil. The first plan uses it. Another
	// plan reads the output again, because it may have changed.
	Compaction *compact.Selection
	// Scratch is the space of this process if it runs the jobs; else nil.
	Scratch *scratch.Space
	// ResultSpace returns a private directory for the staged results of queries, if this process runs the jobs; else it
	// is nil.
	ResultSpace func() (string, error)
	// LossBytes is the memory for the positions of the rows that a job removes; 0 is three eighths of Memory.
	LossBytes int64
}

// Work plans jobs, claims outputs and publishes. It implements coordinator.Work.
type Work struct {
	Config

	mu      sync.Mutex // guards the maps
	claims  map[model.JobID]claim
	results map[model.JobID]*rows.Dir // of the jobs that stage a result
	// unreleased has the outputs in buckets that may have a claim of a job, although the job does not hold it.
	unreleased map[model.JobID][]string
	waiting    map[model.JobID]string    // why the plan of a job waits
	turns      map[model.JobID]io.Closer // the locks of the jobs that commit among neighbours
}

// New returns the work of a coordinator.
func New(c Config) *Work {
	c.FS = c.Guard.FS(c.FS)
	return &Work{Config: c, claims: map[model.JobID]claim{}, results: map[model.JobID]*rows.Dir{},
		unreleased: map[model.JobID][]string{}, waiting: map[model.JobID]string{}, turns: map[model.JobID]io.Closer{}}
}

// Plan implements coordinator.Work.
func (w *Work) Plan(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	return w.queue(ctx, a, func(ctx context.Context) (layout.Job, error) { return w.plan(ctx, a, slots, memory) })
}

// plan plans a job and claims its output. If another job has the output, the error is a conflict with Busy set.
func (w *Work) plan(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	if err := w.checkPaths(ctx, &a.Spec); err != nil {
		return layout.Job{}, err
	}
	var tally storage.Tally
	ctx = storage.WithTally(ctx, &tally)
	r := plan.Request{Site: w.Site, ID: a.Job, UUID: a.UUID, Slots: slots, SlotMemory: memory,
		Claimer: &claimer{Work: w, job: a}, Submitted: a.Submitted, Result: a.Result}
	if r.Cluster {
		r.Machine, r.ClusterThreads = a.Machine, a.Threads
	} else if w.Scratch != nil {
		r.MeanExecutor = DryRun{Site: w.Site, Slots: slots}.meanExecutor()
		r.ScratchBytes, _ = w.Scratch.Free()
	}
	if a.Staged {
		r.Execution = model.ExecutionStaged
	}
	r.Search = func(fsys vfs.FS) (losers.Options, func() error) { return w.searchOptions(ctx, fsys, &a.Spec) }
	if w.Compaction != nil {
		r.Compaction, w.Compaction = w.Compaction, nil
	}
	p, err := plan.Prepare(ctx, a.Spec, r)
	if err != nil {
		return layout.Job{}, err
	}
	j := p.Tasks
	if j.Nothing != "" && p.Table != nil && p.Landing == nil {
		j, err = w.expire(ctx, p)
	}
	j.Store.Add(tally.Counts().Use())
	return j, err
}

// checkPaths refuses a job that reads or writes where the cluster does not permit it.
func (w *Work) checkPaths(ctx context.Context, spec *model.JobSpec) error {
	defer meter.Local(ctx, 0)() // the guard resolves the links in the paths
	if err := w.Guard.CheckJob(*spec); err != nil || !spec.New || spec.ReadList != "" || spec.NamesOutTable() {
		return err
	}
	out, err := storage.Absolute(spec.Out)
	// A directory that turns out to be a Delta table has its list inside, and needs no other place.
	if dir := landing.Dir(out, ""); err == nil && dir != "" {
		if err := w.Guard.CheckOutput(dir); err != nil && !IsDelta(ctx, w.FS, out) {
			return fmt.Errorf("the read list needs another place (--read-list): %w", err)
		}
	}
	return err
}

// Publish implements coordinator.Work. It removes the claim after the last step.
func (w *Work) Publish(ctx context.Context, step commit.Step, args commit.StepArgs) (commit.StepResult, error) {
	res, err := w.publish(ctx, step, args)
	if step != commit.Commit || err != nil { // the new files are visible after the step that follows Commit
		w.endTurn(args.Conf.Job)
	}
	return res, err
}

func (w *Work) publish(ctx context.Context, step commit.Step, args commit.StepArgs) (commit.StepResult, error) {
	ctx = storage.WithEncryption(ctx, args.Conf.Encryption())
	out := w.planned(&args.Conf)
	if err := excuseConflict(out, step, w.hold(ctx, args.Conf)); err != nil {
		return commit.StepResult{}, err
	}
	if step == commit.Record {
		// Executors that have registered since the plan may have files in the output.
		if err := w.Guard.CheckOutput(args.Conf.Out); err != nil {
			return commit.StepResult{}, err
		}
	}
	var res commit.StepResult
	var tally storage.Tally
	var refusal error
	err := afterCheck(ctx, args.Conf.Out, func() error {
		refusal = w.mayPublish(ctx, out, step, args)
		if refusal == nil {
			refusal = w.tellFiles(step, args, nil)
		}
		return refusal
	}, func(ctx context.Context) (err error) {
		res, err = w.publishStep(storage.WithTally(ctx, &tally), out, step, args)
		return err
	})
	if refusal != nil {
		return commit.StepResult{}, refusal
	}
	res.Store = tally.Counts().Use()
	if err != nil {
		return res, errors.Join(err, out.afterFailure(ctx, step, args.Conf.Job, err))
	}
	if len(res.Left) > 0 {
		return res, w.tellFiles(step, args, lists.Set(res.Left))
	}
	if step != commit.Cleanup {
		return res, nil
	}
	claim := w.take(args.Conf.Job)
	if claim == nil {
		return res, nil
	}
	if err := claim.End(); err != nil {
		w.mayHaveClaim(args.Conf.Job, claim)
		return res, fmt.Errorf("the claim on %s cannot be removed: %w", args.Conf.Out, err)
	}
	return res, w.removeResult(ctx, args.Conf.Job)
}
