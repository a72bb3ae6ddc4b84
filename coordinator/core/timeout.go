package core

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// timeoutOf returns when a job fails because of its timeout; ok is false if the timeout cannot end it.
//
// The time counts from the submission, which is in the journal, so a restart or another leader does not extend it, and
// neither does a job that continues this one.
func (c *Core) timeoutOf(j *job) (at time.Time, ok bool) {
	limit := j.Spec.TimeLimit()
	switch {
	case limit <= 0:
		return at, false
	case j.Stopping != nil, j.Receipt != nil: // it ends in any case, or was reopened to settle its publish
		return at, false
	case j.Pub.TooLate(): // readers may have seen the new data, so the publish can only be completed
		return at, false
	case planted.Is(planted.TimeoutFromPlan) && !j.Running.IsZero():
		return j.Running.Add(limit), true
	}
	return c.firstOfChain(j).Submitted.Add(limit), true
}

// watchTimeouts stops the jobs whose time is over. As after a cancellation, their staged files are removed before they
// end.
func (c *Core) watchTimeouts() {
	isOver := func(j *job) bool {
		at, ok := c.timeoutOf(j)
		return ok && !c.now.Before(at)
	}
	for i := slices.IndexFunc(c.active, isOver); i >= 0; i = slices.IndexFunc(c.active, isOver) {
		j := c.active[i]
		state := string(j.State)
		if detail := c.detail(j); detail != "" {
			state += " (" + detail + ")"
		}
		c.stop(j, model.JobFailed, model.Failf(model.ReasonTimeout,
			"the job has exceeded its --timeout of %s%s: give it more time or less input; it was %s",
			j.Spec.Timeout, unchangedText, state))
		c.stopPlan(j)
	}
}
