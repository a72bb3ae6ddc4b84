package core

import (
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A plan or a publish step that gets no answer from a store is repeated for the patience of its job, counted from its
// first failure. Tasks wait as long; their clock is in the scheduler, which also compares executors. This clock is
// volatile, so the next leader begins it again. The reasons are in docs/internals/adr/0293-one-clock-for-outages.md.

// The pause before a plan is repeated doubles from minPlanPause to maxPlanPause.
const (
	minPlanPause = time.Second
	maxPlanPause = 8 * time.Second
)

// ageShare is the divisor of a job's age for its patience. A wait in vain then adds a quarter to the time that the job
// has lost in any case.
const ageShare = 4

// outage is the wait of a job's plan or publish step. A success ends it.
type outage struct {
	since    time.Time // zero if there is no outage
	last     string    // message of the newest failure
	lastAt   time.Time
	failures int
	renewals int       // how often since was set again
	planAt   time.Time // when the plan is repeated; zero unless it waits for that
	gaveUp   bool      // it has outlasted a publish step, and so has stopped the job
}

func isOutage(f *model.Failure) bool { return f != nil && f.Unreached == model.UnreachedOutage }

// patience returns how long a job waits for a store or for executors that have been away since some time. The longer it
// has run by then, the more work its failure would discard.
func (c *Core) patience(j *job, since time.Time) time.Duration {
	hasWork := j.Pub.Next() != commit.Cleanup && j.Receipt == nil // a job with a receipt has ended, and was reopened
	if !c.cfg.patienceGrows || !hasWork || planted.Is(planted.FixedPatience) {
		return c.cfg.NoExecutorGrace
	}
	age := since.Sub(c.firstOfChain(j).Submitted)
	return max(c.cfg.NoExecutorGrace, (age / ageShare).Truncate(time.Second))
}

// outlasts records a failure by an outage, and reports whether the job still waits for the end of the outage. worked
// states that a store has answered this try.
func (c *Core) outlasts(j *job, f *model.Failure, worked bool) bool {
	o := &j.outage
	// A long try with answers shows that the outage before it had ended. The limit ends a job whose store answers all
	// requests but one.
	isNew := worked && c.now.Sub(o.lastAt) >= c.cfg.NoExecutorGrace && o.renewals < model.MaxTaskFailures-1
	if o.since.IsZero() {
		o.since = c.now
	} else if isNew {
		o.since = c.now
		o.renewals++
	}
	o.last, o.lastAt = truncate(f.Message, maxWitnessText), c.now
	o.failures++
	c.markChanged(j)
	return c.now.Sub(o.since) < c.patience(j, o.since)
}

// planFailed handles the failure of a plan whose job is not stopped.
func (c *Core) planFailed(j *job, e PlanFailed) {
	// The user of one process has probably given a wrong address, and is waiting. The jobs of a cluster run unattended,
	// and may start before their store does.
	misaddressed := c.cfg.OneProcess && e.NeverAnswered && j.outage.since.IsZero()
	switch {
	case !isOutage(&e.Failure) || misaddressed || planted.Is(planted.PlanEndsAtOutage):
		c.stop(j, model.JobFailed, &e.Failure)
	case c.outlasts(j, &e.Failure, e.Worked):
		j.outage.planAt = c.now.Add(min(minPlanPause<<min(j.outage.failures-1, 8), maxPlanPause))
		j.turn = turn{}
		c.recordRunning(j)
	default:
		c.stop(j, model.JobFailed, model.Failf(model.ReasonIO, "the plan has failed %s: %s",
			c.describeWait(j.outage.since), e.Failure.Message))
	}
}

// planDeadline returns when a plan is repeated.
func (j *job) planDeadline() (time.Time, bool) {
	return j.outage.planAt, !j.outage.planAt.IsZero() && j.Stopping == nil
}

// retryPlan repeats a plan if its pause has ended.
func (c *Core) retryPlan(j *job) {
	if at, waits := j.planDeadline(); waits && !at.After(c.now) {
		j.outage.planAt = time.Time{}
		c.askPlan(j)
	}
}

// isPatient reports whether the publish steps of a job wait for the end of an outage. They do not if its user has asked
// for its end.
func (j *job) isPatient() bool {
	s := j.Stopping
	timedOut := s != nil && s.Failure != nil && s.Failure.Reason == model.ReasonTimeout
	cancelled := s != nil && s.State == model.JobCancelled
	return !timedOut && !cancelled && !planted.Is(planted.PublishEndsAtOutage)
}

// describeWait returns how long a job has waited, and what limits that.
func (c *Core) describeWait(since time.Time) string {
	text := fmt.Sprintf("for %v", c.now.Sub(since).Truncate(time.Second))
	if c.cfg.OneProcess {
		return text
	}
	return text + " (--executor-timeout)"
}

// outageDetail describes the outage for which a plan or a publish step waits; "" if there is none.
func (c *Core) outageDetail(j *job) string {
	o := &j.outage
	if o.last == "" || j.live() {
		return ""
	}
	what := "the plan"
	switch step := j.Pub.Next(); step {
	case "":
	case commit.Undo, commit.Finish:
		what = "unsettled: the step " + string(step)
	default:
		what = "the step " + string(step)
	}
	if j.Stopping != nil {
		what = "stopping: " + what
	}
	return fmt.Sprintf("%s has got no answer since %s, and is tried again; the last failure: %s", what,
		o.since.UTC().Format("15:04:05"), o.last)
}
