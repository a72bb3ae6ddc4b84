package coordinator

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
)

// adoptPause is the time between two tries to take a claim again during an outage.
const adoptPause = time.Second

// chore takes or releases the claim of a job in the background, which lasts as long as an outage does. It must have
// ended before other work for that job begins.
type chore struct {
	stop context.CancelFunc
	done chan struct{}
}

// endChore asks the chore of a job to end, and returns a function that waits for that.
func (co *Coordinator) endChore(job model.JobID) (wait func()) {
	c := co.chores[job]
	if c == nil {
		return func() {}
	}
	c.stop()
	return func() { <-c.done }
}

// beginChore replaces the chore of a job.
func (co *Coordinator) beginChore(job model.JobID, do func(context.Context)) {
	awaitLast := co.endChore(job)
	ctx, stop := context.WithCancel(co.work)
	c := &chore{stop: stop, done: make(chan struct{})}
	co.chores[job] = c
	co.workers.Go(func() {
		awaitLast()
		do(ctx)
		stop()
		close(c.done)
		co.enqueueThen(nil, func(*core.Core) {
			if co.chores[job] == c {
				delete(co.chores, job)
			}
		})
	})
}

// adopt takes the claims of all running jobs again after a restart. The event loop does not wait for that, or an outage
// would keep clients and executors out. A claim that cannot be taken is tried again before the job is published, where
// a failure ends only that job.
func (co *Coordinator) adopt() {
	var tried sync.WaitGroup
	for _, j := range co.core.Jobs() {
		confs := co.core.StagedConfs(j.Job)
		if conf, planned := co.core.Conf(j.Job); planned && !j.State.Terminal() {
			confs = append(confs, conf)
		}
		for _, conf := range confs {
			tried.Add(1)
			co.beginChore(conf.Job, func(ctx context.Context) {
				err := co.c.Work.Adopt(co.work, conf) // the claim outlasts ctx
				tried.Done()
				if err != nil {
					co.c.Logger.Warn("cannot claim the output of a job after the restart", "job", j.Job, "error", err)
				}
				for co.isOutage(err) && clock.Sleep(ctx, adoptPause) == nil {
					err = co.c.Work.Adopt(co.work, conf)
				}
			})
		}
	}
	co.workers.Go(func() {
		tried.Wait()
		close(co.adopted)
	})
}

// awaitAdoption returns when each running job has had a try to take its claim again. Until then, other jobs would take
// these claims for those of dead jobs.
func (co *Coordinator) awaitAdoption(ctx context.Context) error {
	select {
	case <-co.adopted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// release gives up the claim of a job that has ended. A job still has one if its last step has failed.
func (co *Coordinator) release(job model.JobID) {
	co.beginChore(job, func(ctx context.Context) {
		if err := co.c.Work.Release(ctx, job); err != nil && ctx.Err() == nil {
			co.c.Logger.Warn("the claim of an ended job cannot be released", "job", job, "error", err)
		}
	})
}
