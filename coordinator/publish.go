package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/pending"
)

// silentTicks are the seconds without a new request after which a brief step is given up.
const silentTicks = 15

var errSilent = model.UnreachedOutage.Mark(errors.New("the store does not answer"))

// isOutage reports whether the error of a plan, a publish step or a claim may end by itself. One process does not wait
// for its own disks.
func (co *Coordinator) isOutage(err error) bool {
	return model.UnreachedBy(err, func(string) bool { return co.c.Core.OneProcess }) == model.UnreachedOutage
}

// failureOf returns the failure of a plan or a publish step for the core.
func (co *Coordinator) failureOf(err error, otherwise model.Reason) *model.Failure {
	f := model.AsFailure(err, otherwise)
	if co.isOutage(err) {
		f.Unreached = model.UnreachedOutage
		// A coordinator finds out an unknown outcome by itself. The user of one process needs the advice.
		if f.Reason != model.ReasonUnknownOutcome || !co.c.Core.OneProcess {
			f.Message = storage.DescribeOutage(err)
		}
	}
	return f
}

func (co *Coordinator) publish(a core.PublishStep) {
	owner := a.Args.Conf.Job // of the claim: the job, or an ended follow-up of it
	awaitChore := co.endChore(owner)
	co.workers.Go(func() {
		awaitChore()
		co.enqueueThen(co.answer(a), func(c *core.Core) {
			if !a.Late && owner == a.Job { // reportEnded releases this claim
				return
			}
			if st, known := c.Job(a.Job); !known || st.State.Terminal() || (a.Late && a.Step == commit.Cleanup) {
				co.release(owner)
			}
		})
	})
}

// answer carries out a step, and returns its result.
func (co *Coordinator) answer(a core.PublishStep) core.Event {
	var res commit.StepResult
	var tally storage.Tally
	var err error
	if a.Late {
		err = co.awaitAdoption(co.work)
	}
	if err == nil {
		err = co.c.Log.Verify() // a paused process may not have noticed that another server leads and publishes now
	}
	if err == nil {
		res, err = co.carryOut(storage.WithTally(co.work, &tally), a)
	}
	if err == nil {
		return core.PublishDone{Job: a.Job, Step: a.Step, Result: res, Late: a.Late}
	}
	failure := co.failureOf(err, model.ReasonIO)
	switch {
	case failure.Stale && a.Args.Conf.Spec.Replans < model.MaxReplans:
		co.c.Logger.Warn("the job is planned again", "job", a.Job, "reason", err)
	case a.Late && co.isOutage(err): // the failure of the job has named it
		co.c.Logger.Debug("publish step failed", "job", a.Job, "step", a.Step, "error", err)
	case failure.Reason != model.ReasonUser || a.Late || co.isOutage(err): // otherwise the job fails with this message
		co.c.Logger.Warn("publish step failed", "job", a.Job, "step", a.Step, "error", err)
	}
	return core.PublishFailed{Job: a.Job, Step: a.Step, Failure: *failure, Silent: errors.Is(err, errSilent),
		Worked: tally.Answered(), Late: a.Late}
}

// carryOut runs a step. A brief one is cancelled and left behind when it makes no progress: requests about the claim
// cannot be interrupted.
func (co *Coordinator) carryOut(ctx context.Context, a core.PublishStep) (commit.StepResult, error) {
	if a.Step == commit.Check {
		ctx, inspector := co.withInspector(ctx, a.Job)
		defer inspector.stop()
		ctx, ended := co.watchRequests(ctx, a.Job, inspector.requests)
		res, err := co.c.Work.Publish(ctx, a.Step, a.Args)
		ended(err)
		inspector.report("check", &res.Store, &res.Notes)
		return res, err
	}
	if !a.Brief {
		ctx, ended := co.watchRequests(ctx, a.Job, nil)
		res, err := co.c.Work.Publish(ctx, a.Step, a.Args)
		ended(err)
		return res, err
	}
	calls := new(pending.Calls)
	ctx, stop := context.WithCancel(pending.With(ctx, calls))
	defer stop()
	var res commit.StepResult
	done := make(chan error, 1)
	go func() {
		var err error
		res, err = co.c.Work.Publish(ctx, a.Step, a.Args)
		done <- err
	}()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for begun, silent := uint64(0), 0; silent < silentTicks; silent++ {
		select {
		case err := <-done:
			return res, err
		case <-tick.C:
		}
		if n := calls.Begun(); n != begun {
			begun, silent = n, 0
		}
	}
	return commit.StepResult{}, fmt.Errorf("%w, so the staged files stay in %s for now", errSilent, a.Args.Conf.Out)
}
