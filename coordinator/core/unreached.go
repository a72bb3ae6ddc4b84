package core

import (
	"fmt"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

// An attempt that has not reached an input or its output begins a comparison of executors; scheduler/unreached.go has
// the rules. This file selects such attempts, and describes the results to users.
//
// The journal has such a failure with ReasonUnreached. The reason that the executor has reported is stored next to it.

// maxWitnessText limits the message that a task stores for each executor on which it has failed.
const maxWitnessText = 4 << 10

// unreachedBy returns the description of a failure that needs a comparison, and nil for any other failure. One
// process has no other executors, and only waits for the end of an outage.
func (c *Core) unreachedBy(id model.AttemptID, f *model.Failure) *scheduler.Unreached {
	if f.Unreached == "" || (c.cfg.OneProcess && !isOutage(f)) {
		return nil
	}
	u := &scheduler.Unreached{Reason: f.Reason, Outage: f.Unreached == model.UnreachedOutage}
	if a, runs := c.sched.Timed(id); runs && u.Outage {
		u.Late = c.jobs[id.Task.Job].progress[id].Rows > 0 && c.now.Sub(a.Started) >= c.cfg.NoExecutorGrace
	}
	return u
}

// compare ends a running attempt that has not reached an input or its output. Its task runs again, unless the
// comparison has ended: then the job fails.
func (c *Core) compare(x *executor, id model.AttemptID, message string, u *scheduler.Unreached) {
	j := c.jobs[id.Task.Job]
	message = truncate(message, maxWitnessText)
	if !c.cfg.OneProcess {
		message = onExecutor(x.id, message)
	}
	c.append(Entry{AttemptFailed: &AttemptFailure{Attempt: id, Unreached: u, Failure: model.Failure{
		Reason: model.ReasonUnreached, Message: message}}})
	since, _ := c.sched.Outage(j.ID)
	v, ended := c.sched.Verdict(c.now, id.Task, c.patience(j, since), c.cfg.NoExecutorGrace)
	// The time of one process is short and has no setting, and a single request that hangs takes longer.
	if !ended || (c.cfg.OneProcess && id.Number+1 < model.MaxTaskFailures) {
		return
	}
	f := &model.Failure{Reason: v.Witness.Reason, Message: v.Witness.Message}
	if v.Witness.Outage {
		j.outage.since = c.now.Add(-v.Outage) // the cleanup does not wait for it again
	} else {
		j.replanIfChanged(id.Task, f)
	}
	switch {
	case c.cfg.OneProcess:
		f.Message = fmt.Sprintf("tasks have failed %s: %s", c.describeWait(j.outage.since), f.Message)
	case v.Witness.Outage && len(v.Tried) > 1: // their names would not fit into three lines
		f.Message = fmt.Sprintf("tasks have failed on %d executors %s; %s", len(v.Tried), c.describeWait(j.outage.since),
			f.Message)
	case v.Witness.Outage:
		f.Message = fmt.Sprintf("tasks have failed %s; %s", c.describeWait(j.outage.since), f.Message)
	case len(v.Tried) > 1 || f.Reason.Retryable():
		f.Message = fmt.Sprintf("task %s has failed on %s; %s", id.Task, nameExecutors(v.Tried), f.Message)
	}
	c.stopForTask(j.failedTask, j, model.JobFailed, f)
}

// refusesSkipped reports whether the result of an attempt is refused, because it lacks files that another executor may
// reach. The attempt then counts as failed, and its result is discarded.
func (c *Core) refusesSkipped(x *executor, id model.AttemptID, a scheduler.Attempt, bad []model.BadFile) bool {
	bad = lists.Filter(bad, func(f model.BadFile) bool { return f.Unreached })
	if c.cfg.OneProcess || len(bad) == 0 {
		return false
	}
	paths := lists.Of(bad, func(f model.BadFile) string { return f.Path })
	if c.sched.MaySkip(c.now, id, paths, c.cfg.NoExecutorGrace) {
		return false
	}
	c.discard(x, id, map[model.JobID]bool{})
	if a.State == scheduler.AttemptRunning {
		c.compare(x, id, bad[0].Error+" (the file is skipped only if other executors cannot read it either)",
			&scheduler.Unreached{Reason: model.ReasonInput, Skipped: paths})
	}
	return true
}

// onExecutor names the executor in the message of an attempt.
func onExecutor(id model.ExecutorID, message string) string {
	return fmt.Sprintf("on executor %s: %s", id, message)
}

// nameExecutors returns "executor a" or "executors a, b".
func nameExecutors(ids []model.ExecutorID) string {
	names := lists.Of(ids[:min(len(ids), maxNamedReaders)], func(id model.ExecutorID) string { return string(id) })
	switch {
	case len(ids) == 1:
		return "executor " + names[0]
	case len(ids) > len(names):
		return fmt.Sprintf("executors %s and %d more", strings.Join(names, ", "), len(ids)-len(names))
	}
	return "executors " + strings.Join(names, ", ")
}

// whyAvoided describes the comparison that has found an executor at fault, "" if there is none. allJobs reports whether
// all jobs avoid the executor.
func (c *Core) whyAvoided(x *executor) (why string, allJobs bool) {
	f, allJobs, ok := c.sched.FaultOf(c.now, x.incarnation())
	if !ok {
		return "", false
	}
	job := f.Job
	if j := c.jobs[job]; j != nil {
		job = c.firstOfChain(j).ID
	}
	return fmt.Sprintf("executor %s has reached an input or output of job %s, and %s has not; %s", f.Other, job, x.id,
		f.Message), allJobs
}

// describeOutage describes the outage for which a job waits, "" if there is none.
func (c *Core) describeOutage(j *job) string {
	since, on := c.sched.Outage(j.ID)
	if len(on) == 0 {
		return ""
	}
	who := nameExecutors(on) + " "
	if c.cfg.OneProcess {
		who = ""
	}
	text := fmt.Sprintf("an input or output has not answered %ssince %s, and is tried for %v", who,
		since.UTC().Format("15:04:05"), c.patience(j, since))
	if j.lastFailed != "" {
		text += "; the last failure: " + j.lastFailed
	}
	return text
}
