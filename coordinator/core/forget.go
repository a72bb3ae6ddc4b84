package core

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Ended jobs are stored for a while, for users who look at them and for repeated submissions with the same name and
// key. The limits on their number and size are part of Apply. Their age limit is configurable, so a journal entry
// records which jobs were removed because of it.

// forgetBeyondLimits removes the oldest ended jobs beyond the limits.
func (c *Core) forgetBeyondLimits() {
	ended := len(c.jobList) - len(c.active)
	for ended > maxEndedJobs || (c.endedBytes > maxEndedBytes && ended > 1) {
		i := slices.IndexFunc(c.jobList, c.mayForget)
		if i < 0 {
			return
		}
		c.forget(c.jobList[i])
		ended--
	}
}

// mayForget reports whether a job has ended, and no job waits for its result. If a follow-up were removed before the
// failed job has ended, that job would be continued again, and its rows published twice. A job with a late step stays
// until that is done.
func (c *Core) mayForget(j *job) bool {
	before := c.jobs[j.Continues]
	return j.State.Terminal() && !j.hasLateStep() && (before == nil || before.State.Terminal())
}

// jsonBytes returns the size of a value as JSON.
func jsonBytes(v any) int { return len(mustEncode(v)) }

// mustEncode returns a value as JSON. An entry contains the value, so it can be encoded.
func mustEncode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("core: a value of an entry cannot be encoded: %v", err))
	}
	return text
}

// forget removes an ended job.
func (c *Core) forget(j *job) {
	delete(c.jobs, j.ID)
	if before := c.jobs[j.Continues]; before != nil {
		before.followUp = nil
	}
	c.jobList = slices.DeleteFunc(c.jobList, func(o *job) bool { return o == j })
	c.changed = slices.DeleteFunc(c.changed, func(o *job) bool { return o == j })
	c.endedBytes -= j.EndedBytes
}

func (f *JobsForgotten) apply(c *Core, _ *job, _ time.Time) error {
	for _, id := range f.Jobs {
		if j := c.jobs[id]; j != nil && j.State.Terminal() {
			c.forget(j)
		}
	}
	return nil
}

// forgetOld removes the jobs that are older than KeepJobs.
func (c *Core) forgetOld() {
	if at, waits := c.nextForgotten(); !waits || at.After(c.now) {
		return
	}
	var old []model.JobID
	for _, j := range c.jobList {
		if c.mayForget(j) && !j.Ended.Add(c.cfg.KeepJobs).After(c.now) {
			old = append(old, j.ID)
		}
	}
	c.forgetAt = time.Time{}
	if len(old) > 0 {
		c.append(Entry{JobsForgotten: &JobsForgotten{Jobs: old}})
	}
}

// nextForgotten returns when the next job reaches its age limit. The time is computed again only when it has passed,
// because jobs that end later expire later.
func (c *Core) nextForgotten() (time.Time, bool) {
	if c.forgetAt.IsZero() && len(c.jobList) > len(c.active) {
		for _, j := range c.jobList {
			if t := j.Ended.Add(c.cfg.KeepJobs); c.mayForget(j) && (c.forgetAt.IsZero() || t.Before(c.forgetAt)) {
				c.forgetAt = t
			}
		}
	}
	return c.forgetAt, !c.forgetAt.IsZero()
}
