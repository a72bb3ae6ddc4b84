// Package work does the work of a coordinator that needs files.
package work

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/compact"
	"github.com/sluice-engine/sluice/plan/describe"
	"github.com/sluice-engine/sluice/plan/newfiles"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Config of the work.
type Config struct {
	FS     vfs.FS
	Stores *stores.Set
	// Guard limits the paths that jobs may use; nil permits all.
	Guard     *confine.Guard
	Threads   int                       // for reading outputs back
	Execution model.Execution           // of the planned jobs
	Files     func([]model.FileReceipt) // called with the files that a job publishes; may be nil
	// NoneOlder returns an error if a coordinator is known that cannot read entries of a version; nil if there are no
	// others.
	NoneOlder func(version int) error
	DuckDB    *process.DuckDB // binds the queries of jobs
	Memory    int64           // memory limit if this process runs the jobs, else 0
	Warn      func(string)    // called with warnings before a job runs; may be nil if Memory is 0
	// Compaction is what the caller has read for the only job, a compaction; else nil. The first plan uses it. Another
	// plan reads the output again, because it may have changed.
	Compaction *compact.Selection
}

// Work plans jobs, claims outputs and publishes. It implements coordinator.Work.
type Work struct {
	Config

	mu      sync.Mutex // guards claims and waiting
	claims  map[model.JobID]claim
	waiting map[model.JobID]string // why the plan of a job waits
}

// New returns the work of a coordinator.
func New(c Config) *Work {
	c.FS = c.Guard.FS(c.FS)
	return &Work{Config: c, claims: map[model.JobID]claim{}, waiting: map[model.JobID]string{}}
}

// Plan implements coordinator.Work.
func (w *Work) Plan(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	return w.queue(ctx, a, func(ctx context.Context) (layout.Job, error) { return w.plan(ctx, a, slots, memory) })
}

// plan is Plan for an output that no other job writes to.
func (w *Work) plan(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	endCall := meter.Local(ctx, 0) // the guard resolves the links in the paths
	err := w.Guard.CheckJob(a.Spec)
	endCall()
	if err != nil {
		return layout.Job{}, err
	}
	var tally storage.Tally
	ctx = storage.WithTally(ctx, &tally)
	planJob := w.planAll
	switch {
	case a.Spec.New:
		planJob = w.planNew
	case a.Spec.NamesOutTable(): // the table has the keys
	case a.Spec.AppendsOnce():
		planJob = w.planOnce
	}
	j, err := planJob(ctx, a, slots, memory)
	j.Store.Add(tally.Counts().Use())
	return j, err
}

// planAll is plan for a job that reads all files of its input.
func (w *Work) planAll(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	return w.planWith(ctx, a, slots, memory, func(*layout.Job) error { return nil })
}

// planWith is planAll with the argument last of claimFor.
func (w *Work) planWith(ctx context.Context, a core.PlanJob, slots int, memory int64,
	last func(*layout.Job) error) (layout.Job, error) {
	look := w.look
	if len(a.Spec.Stages) > 0 {
		look = w.lookAtPrograms
	}
	for range maxPlans {
		s, j, err := look(ctx, a, slots, memory)
		if err == nil && j.Nothing != "" && s.Table != nil {
			return w.withoutCommit(ctx, s, j)
		}
		if err != nil || j.Nothing != "" {
			return j, err
		}
		if j, err = w.claimFor(ctx, a, s, j, last); !errors.Is(err, describe.ErrOtherDescription) {
			return j, err
		}
	}
	return layout.Job{}, keptBusy(a.Spec.Out)
}

// claimFor claims the output for a plan, and checks that the plan is still valid. last completes the plan when all else
// has succeeded.
func (w *Work) claimFor(ctx context.Context, a core.PlanJob, s *survey.Survey, j layout.Job,
	last func(*layout.Job) error) (_ layout.Job, err error) {
	unpin, err := meter.Pin(ctx)
	if err != nil {
		return layout.Job{}, err
	}
	defer meter.Local(ctx, 0)() // most of what follows waits for the output
	defer func() {
		if err != nil { // otherwise the job holds the claim
			unpin()
		}
	}()
	defer parallel.Recover(&err)
	if w.NoneOlder != nil {
		if err := w.NoneOlder(core.PlanVersion(layout.Features(&j), len(j.Stages) > 0)); err != nil {
			return layout.Job{}, err
		}
	}
	if s.Table != nil {
		return w.claimTable(ctx, a.Job, s, j)
	}
	mode := s.Spec.Mode
	replaces := s.Rewrites() || s.Spec.Again
	if replaces { // it replaces files as a compaction does
		mode = model.ModeCompact
	}
	a.UUID = j.Conf.UUID // see plan.UUID
	claim, p, err := w.prepare(ctx, a, s.Spec.Out, mode)
	if err != nil || p.Nothing != "" {
		return layout.Job{Nothing: p.Nothing}, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, claim.Abandon(p.StagingDir))
		}
	}()
	defer parallel.Recover(&err)
	old, err := plan.Replaces(s, p.Old)
	if err == nil && mode.Removes() {
		err = w.mayRemove(p.Out, old)
	}
	if certain := mode == model.ModeCompact || mode == model.ModeOverwrite; err == nil && certain {
		err = mayReplace(claim, p.Out, old)
	}
	if replaces && storage.IsURL(p.Out) {
		p.Tables = tableformat.Among(p.Out, p.Old)
	}
	if err == nil {
		err = tableformat.OutputOf(&s.Spec).CheckBelow(p.Tables)
	}
	if err == nil {
		j.Description, err = w.checkClaimed(ctx, s, p)
	}
	if err == nil {
		err = last(&j)
	}
	if err != nil {
		return layout.Job{}, err
	}
	w.keep(a.Job, claim)
	j.Conf.Out = p.Out
	j.Conf.StagingDir = p.StagingDir
	j.Conf.ShareToken = p.ShareToken
	j.Old = old
	return j, nil
}

// checkClaimed checks that the claimed output is the one for which a job was planned, and returns the description that
// the job publishes.
func (w *Work) checkClaimed(ctx context.Context, s *survey.Survey,
	p publish.Prepared) (c *layout.DescriptionChange, err error) {
	output := readfs.New(ctx, w.FS, w.Stores)
	defer func() { err = errors.Join(err, output.Close()) }()
	if c, err = describe.Next(ctx, output, s); err != nil {
		return nil, err
	}
	if err = plan.CheckStillEmpty(ctx, output, s); err == nil && p.Marked {
		err = newfiles.CheckZone(ctx, output, s)
	}
	if w.NoneOlder != nil && w.NoneOlder(model.VersionMarkers) != nil {
		return nil, err // such a coordinator could undo the rows and leave the markers
	}
	return c, err
}

// look plans a job without programs.
func (w *Work) look(ctx context.Context, a core.PlanJob, slots int,
	memory int64) (*survey.Survey, layout.Job, error) {
	input := readfs.New(ctx, w.FS, w.Stores)
	look, store := plan.Look, model.StoreUse{}
	if c := w.Compaction; c != nil {
		w.Compaction = nil
		look, store = c.Survey, c.Store
	}
	s, err := look(ctx, input, a.Spec)
	err = errors.Join(err, input.Close())
	if err != nil {
		return nil, layout.Job{}, err
	}
	if s.Nothing != "" {
		return s, layout.Job{Nothing: s.Nothing, Notes: s.Notes}, nil
	}
	if s, err = w.checkMemory(ctx, s); err != nil {
		return nil, layout.Job{}, err
	}
	before := len(s.Notes)
	s = s.WithAttemptMemory(memory, w.Execution)
	if w.Memory > 0 {
		for _, n := range s.Notes[before:] {
			w.Warn(n)
		}
	}
	if a.SortedParts && w.allRead(model.FeatureSortedParts) {
		s = s.WithSortedParts()
	}
	if w.Memory == 0 {
		slots = s.ClusterSlots(slots)
	}
	j, err := s.Tasks(a.Job, plan.UUID(s, a.UUID), slots, w.Execution)
	j.Store = store
	if err == nil {
		j, err = s.ChooseLevels(ctx, j, a.OwnSlices && w.allRead(model.FeatureOwnSlices))
		err = errors.Join(err, input.Close())
	}
	if err == nil {
		j.Figures, err = plan.Figures(s, j)
	}
	return s, j, err
}

// allRead reports whether all coordinators can continue a job with a feature.
func (w *Work) allRead(f model.Feature) bool {
	return w.NoneOlder == nil || w.NoneOlder(f.Version()) == nil
}

// checkMemory returns the survey for the memory of this process, and warns of an input that needs more.
func (w *Work) checkMemory(ctx context.Context, s *survey.Survey) (*survey.Survey, error) {
	if w.Memory == 0 {
		return s, nil
	}
	before := len(s.Notes)
	s, err := s.WithMemoryLimit(ctx, w.Memory, w.Threads)
	for _, n := range s.Notes[before:] {
		w.Warn(n)
	}
	return s, err
}

// Publish implements coordinator.Work. It removes the claim after the last step.
func (w *Work) Publish(ctx context.Context, step commit.Step, args commit.StepArgs) (commit.StepResult, error) {
	if err := w.mayPublish(ctx, step, args.Conf); err != nil {
		return commit.StepResult{}, err
	}
	if step == commit.Record {
		// Executors that have registered since the plan may have files in the output.
		if err := w.Guard.CheckOutput(args.Conf.Out); err != nil {
			return commit.StepResult{}, err
		}
		if err := w.refuseTable(ctx, args); err != nil {
			return commit.StepResult{}, err
		}
	}
	if err := w.tellFiles(step, args); err != nil {
		return commit.StepResult{}, err
	}
	var tally storage.Tally
	res, err := w.publishStep(storage.WithTally(ctx, &tally), step, args)
	res.Store = tally.Counts().Use()
	if err != nil {
		return res, errors.Join(err, w.releaseTable(step, args.Conf.Job), w.resign(ctx, step, args.Conf.Job, err))
	}
	if step != commit.Cleanup {
		return res, nil
	}
	w.mu.Lock()
	claim := w.claims[args.Conf.Job]
	delete(w.claims, args.Conf.Job)
	w.mu.Unlock()
	if claim == nil {
		return res, nil
	}
	if err := claim.End(); err != nil {
		return res, fmt.Errorf("the claim on %s cannot be removed: %w", args.Conf.Out, err)
	}
	return res, nil
}

// Adopt implements coordinator.Work.
func (w *Work) Adopt(ctx context.Context, conf model.JobConf) error {
	claim, err := w.adopt(ctx, conf)
	if err != nil {
		return err
	}
	w.keep(conf.Job, claim)
	return nil
}

// mayPublish returns an error if the job has no claim on its output. In a bucket the steps that end a publication need
// none: they change only objects of the job, and find out how another job has ended the publication.
func (w *Work) mayPublish(ctx context.Context, step commit.Step, conf model.JobConf) error {
	err := w.hold(ctx, conf)
	if err == nil {
		err = w.verify(conf.Job)
	}
	ends := step == commit.Finish || step == commit.Undo || step == commit.Cleanup
	if err != nil && ends && storage.IsURL(conf.Out) && conf.ToTable == nil &&
		model.AsFailure(err, model.ReasonIO).Reason == model.ReasonConflict {
		return nil
	}
	return err
}

// hold claims the output of a planned job unless this process has the claim. The claim may have been unavailable when
// the job was restored from the journal.
func (w *Work) hold(ctx context.Context, conf model.JobConf) error {
	w.mu.Lock()
	held := w.claims[conf.Job] != nil
	w.mu.Unlock()
	if held || conf.StagingDir == "" {
		return nil
	}
	return w.Adopt(ctx, conf)
}

// verify returns an error if another job has claimed the output while this process was paused. Not every claim can
// detect that.
func (w *Work) verify(job model.JobID) error {
	w.mu.Lock()
	held := w.claims[job]
	w.mu.Unlock()
	if c, ok := held.(interface{ Verify() error }); ok {
		return c.Verify()
	}
	return nil
}

func (w *Work) keep(job model.JobID, c claim) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.claims[job] = c
}

// Close releases the claims without removing them. The next coordinator claims the outputs of its jobs again.
func (w *Work) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	var errs []error
	for job, c := range w.claims {
		errs = append(errs, c.Close())
		delete(w.claims, job)
	}
	return errors.Join(errs...)
}
