package work

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// claim is the right to write an output: a directory (package publish), a part of a bucket (package remote) or a table
// (package tablejob).
type claim interface {
	// End removes the claim of a job whose cleanup is done.
	End() error
	// Close releases the claim without removing it. The next job finds the claim of a dead process.
	Close() error
	// Abandon removes the files that preparing the output made, for a job that does not begin.
	Abandon(stagingDir string) error
}

// Adopt implements coordinator.Work.
func (w *Work) Adopt(ctx context.Context, conf model.JobConf) error {
	if err := w.adoptResult(ctx, &conf); err != nil {
		return err
	}
	claim, err := w.planned(&conf).adopt(storage.WithEncryption(ctx, conf.Encryption()), conf)
	if err != nil {
		return err
	}
	w.keep(conf.Job, claim)
	return nil
}

// excuseConflict returns the error of a job's claim, unless another job has the claim and the step needs none.
func excuseConflict(out target, step commit.Step, err error) error {
	if err != nil && !out.needsClaim(step) && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonConflict {
		return nil
	}
	return err
}

// mayPublish returns an error if a step may not begin: the job has lost a claim that the step needs, or its output has
// changed.
func (w *Work) mayPublish(ctx context.Context, out target, step commit.Step, a commit.StepArgs) error {
	return storage.Together(a.Conf.Out, func() error { return excuseConflict(out, step, w.verify(a.Conf.Job)) },
		func() error {
			switch step {
			case commit.Record:
				return out.mayRecord(ctx, a)
			case commit.Commit:
				return w.confirmNeighbours(ctx, a)
			default:
				return nil
			}
		})
}

// afterCheck calls check and then work, unless check has failed. In a bucket work may read before the end of check; see
// storage.WhileChecking.
func afterCheck(ctx context.Context, out string, check func() error, work func(context.Context) error) error {
	if storage.IsURL(out) {
		return storage.WhileChecking(ctx, check, work)
	}
	if err := check(); err != nil {
		return err
	}
	return work(ctx)
}

// hold claims the output of a planned job unless this process has the claim. The claim may have been unavailable when
// the job was restored from the journal.
func (w *Work) hold(ctx context.Context, conf model.JobConf) error {
	if w.held(conf.Job) != nil || conf.StagingDir == "" {
		return nil
	}
	return w.Adopt(ctx, conf)
}

// verify returns an error if another job has claimed the output while this process was paused. Not every claim can
// detect that.
func (w *Work) verify(job model.JobID) error {
	if c, ok := w.held(job).(interface{ Verify() error }); ok {
		return c.Verify()
	}
	return nil
}

func (w *Work) keep(job model.JobID, c claim) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.claims[job] = c
}

// held returns the claim of a job, or nil.
func (w *Work) held(job model.JobID) claim {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.claims[job]
}

// take returns the claim of a job, or nil, and removes it from the map. The caller must end or close it.
func (w *Work) take(job model.JobID) claim {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.claims[job]
	delete(w.claims, job)
	return c
}

// releasePause is the time between two tries to give up a claim.
const releasePause = 2 * time.Second

// mayHaveClaim records a claim that is closed, and may not have been removed. Only one in a bucket excludes other jobs
// then.
func (w *Work) mayHaveClaim(job model.JobID, c claim) {
	if inBucket, ok := c.(*remote.Claim); ok {
		w.mayHaveClaimIn(job, inBucket.Out)
	}
}

func (w *Work) mayHaveClaimIn(job model.JobID, outs ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, out := range outs {
		w.unreleased[job] = lists.AppendNew(w.unreleased[job], out)
	}
}

// takeUnreleased returns the outputs that mayHaveClaimIn has recorded, and removes them from the map.
func (w *Work) takeUnreleased(job model.JobID) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	outs := w.unreleased[job]
	delete(w.unreleased, job)
	return outs
}

// Release implements coordinator.Work. A claim in a bucket names this process, and so excludes the jobs of this host
// until it is rewritten. That is repeated, because the store can have an outage.
func (w *Work) Release(ctx context.Context, job model.JobID) (err error) {
	defer func() { err = errors.Join(err, w.removeResult(ctx, job)) }()
	w.endTurn(job)
	if held := w.take(job); held != nil {
		if err := held.Close(); err != nil {
			return err
		}
		w.mayHaveClaim(job, held)
	}
	for outs := w.takeUnreleased(job); len(outs) > 0; {
		if err := remote.Disown(ctx, w.Stores, outs[0], job); err == nil || errors.Is(err, fs.ErrNotExist) {
			outs = outs[1:]
		} else if clock.Sleep(ctx, releasePause) != nil {
			w.mayHaveClaimIn(job, outs...)
			return ctx.Err()
		}
	}
	return nil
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
	for job, turn := range w.turns {
		errs = append(errs, turn.Close())
		delete(w.turns, job)
	}
	for job, d := range w.results {
		d.Leave()
		delete(w.results, job)
	}
	return errors.Join(errs...)
}
