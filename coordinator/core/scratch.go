package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/scheduler"
)

// A job whose next tasks write to scratch cannot continue while the scratch disks of all executors are full. The
// scheduler then releases the space of younger jobs. If no attempt runs and no space is left to release, the job with
// the largest map outputs fails after NoExecutorGrace, so that the other jobs can continue.

// A task that needs more space than any disk has fails on each disk and releases the space again, so the disks never
// count as full. Such a job fails after maxDiskFull failures within at least NoExecutorGrace, if none of its tasks was
// done meanwhile and all attempts of that time have ended. Later attempts do not delay the failure: with many tasks and
// executors, one would always be running.
const maxDiskFull = 8

// fullDisks counts the attempts of a job that failed on a full disk since a task was done.
type fullDisks struct {
	since    time.Time
	failures int
	scratch  bool // the last one is known to be that of scratch, and not of the output
}

func (j *job) noteFailure(now time.Time, f *model.Failure) {
	j.lastFailed = f.Message
	if f.Reason != model.ReasonDiskFull {
		return
	}
	if j.fullDisks.failures == 0 {
		j.fullDisks.since = now
	}
	j.fullDisks.failures++
	j.fullDisks.scratch = f.HasCode(model.CodeScratch)
}

// awaitsScratch reports whether other jobs will release scratch space for a job. A job keeps its map outputs until its
// publish has ended, which can take longer than the grace period. A pass is younger than the jobs that ran before it.
func (c *Core) awaitsScratch(j *job) bool {
	return c.sched.AwaitsScratch(j.ID) || slices.ContainsFunc(c.active, func(o *job) bool {
		isOlder := !o.Running.After(j.Running) || !o.Running.After(c.sched.PassBegan(j.ID))
		return o.State == model.JobPublishing && o.scratchBytes() > 0 && isOlder
	})
}

// failIfNoDiskFits fails a job whose tasks find no disk with enough space.
func (c *Core) failIfNoDiskFits(j *job) {
	if j != nil && c.awaitsScratch(j) {
		j.fullDisks = fullDisks{}
	}
	if j == nil || !j.live() || !c.hasTriedEnough(j) {
		return
	}
	if j.fullDisks.scratch && c.takeFewerRows(j) {
		return
	}
	c.stopForTask(j.failedTask, j, model.JobFailed, model.Failf(model.ReasonDiskFull,
		"no disk has enough space: %s; the last failure: %s%s", c.adviceOnSpace(j), j.lastFailed, c.fullDiskNote()))
}

// hasTriedEnough reports whether a job should stop waiting for a disk with more space. One process gets no further
// executors, so one failure suffices if the plan agrees that the rows cannot fit.
func (c *Core) hasTriedEnough(j *job) bool {
	if need := j.needOfOneShuffledFile(); need > 0 && c.cfg.OneProcess && j.fullDisks.scratch {
		if room := c.room(j); !room.Limited && room.Bytes > 0 && need > room.Bytes {
			return true
		}
	}
	end := j.fullDisks.since.Add(c.cfg.NoExecutorGrace)
	return j.fullDisks.failures >= maxDiskFull && !c.now.Before(end) && !c.runsSince(j, end)
}

// adviceOnSpace returns what helps a job whose tasks find no disk with enough space.
func (c *Core) adviceOnSpace(j *job) string {
	more := "give the executors more (--temp-dir, --temp-limit)"
	if c.cfg.OneProcess {
		more = "give --temp-dir a larger disk"
	}
	if why := c.whyTooLarge(j); why != "" && j.fullDisks.scratch {
		return why + ": " + more
	}
	t := j.failedTask
	if t == nil { // a snapshot lacks it
		return more + ", or the output's disk"
	}
	shape, st := j.shapes[t.Stage], j.Stages[t.Stage]
	if !j.fullDisks.scratch && shape.Kind != model.TaskMap {
		more += ", or the output's disk"
	}
	// Smaller map tasks leave the same bytes, but can spread them over more disks.
	spreads := lists.Count(c.executorList, func(x *executor) bool { return x.alive }) > 1 && c.sched.HasScratchFor(j.ID)
	switch fused := j.confOf(t.Stage).Execution == model.ExecutionFused; {
	case j.Spec.Mode == model.ModeCompact:
		return more + ", or compact fewer partitions with --where"
	case j.rewrites(t.Stage):
		return more + ", or change the rows of fewer files in one job"
	case j.fullDisks.scratch && t.Task < len(st.Ranges) && st.Ranges[t.Task].Collected > 0:
		return fmt.Sprintf("a reduce task needs about %s next to the %s of map outputs: %s",
			model.Size(st.Ranges[t.Task].Collected), model.Size(j.scratchBytes()), more)
	case len(shape.Needs) == 0 && !fused && (shape.Kind != model.TaskMap || spreads):
		return more + ", or make the tasks smaller with --split-size"
	}
	return more + ", or read less input at a time"
}

// runsSince reports whether a job has a running attempt that had started by some time.
func (c *Core) runsSince(j *job, at time.Time) bool {
	for a := range c.sched.RunningOf(j.ID) {
		if !a.Started.After(at) {
			return true
		}
	}
	return false
}

// scratchWarnings returns a warning if a plan does not fit into the scratch space of the executors. The job runs all
// the same: the size is an estimate, other jobs release space, and executors can join.
func (c *Core) scratchWarnings(j *job, p *layout.Job) model.Notes {
	need := layout.ScratchNeed{Outputs: p.ScratchBytes(), MapTasks: int64(len(p.Splits)), Replicas: j.Spec.Replicas}
	if p.Collected.Kind == need.Outputs.Kind { // otherwise it is only an upper bound
		need.ReduceTask = layout.TaskScratch(p.Collected.Value, c.sched.SlotMemory())
	}
	passes, w := layout.PlanPasses(p, need.Outputs, need.ReduceTask, c.room(j), c.cfg.OneProcess)
	if len(p.Stages) > 0 {
		w = c.room(j).OnePassWarning(need, c.cfg.OneProcess)
	}
	if passes == nil && w == "" {
		w = need.Warning(c.Executors())
	}
	if w != "" {
		return model.Notes{model.CodeScratch.Warning(w)}
	}
	return nil
}

func (c *Core) hasFullDisk() bool {
	return slices.ContainsFunc(c.executorList, func(x *executor) bool { return x.alive && x.scratch.Low })
}

// noteScratchFull records since when scratch is full everywhere, and returns the job that would fail, or nil.
func (c *Core) noteScratchFull() *job {
	var j *job
	var need scheduler.Programs
	if c.hasFullDisk() {
		j, need = c.largestScratchUser()
	}
	if j == nil || !c.scratchFull(need) {
		c.scratchFullSince = time.Time{}
		return nil
	}
	if c.scratchFullSince.IsZero() {
		c.scratchFullSince = c.now
	}
	return j
}

// watchScratch fails a job when scratch is full everywhere for too long.
func (c *Core) watchScratch() {
	if at, full := c.fullDeadline(); !full || c.now.Before(at) {
		return
	}
	j := c.noteScratchFull()
	if j == nil {
		return
	}
	c.scratchFullSince = time.Time{}
	if why := c.whyTooLarge(j); why != "" && j.scratchBytes() > 0 {
		c.stop(j, model.JobFailed, model.Failf(model.ReasonDiskFull, "the scratch disks of all executors are full: %s: %s%s",
			why, layout.Room{}.Advice(c.cfg.OneProcess), c.fullDiskNote()))
		return
	}
	c.stop(j, model.JobFailed, model.Failf(model.ReasonDiskFull,
		"the scratch disks of all executors are full, %s of that are map outputs of this job: give the executors more space (--temp-dir, --temp-limit), start more of them, or give the job less input at a time%s",
		model.Size(j.scratchBytes()), c.fullDiskNote()))
}

// scratchFull reports whether there are executors that can run the needed programs, none of them has scratch space, and
// none runs an attempt.
func (c *Core) scratchFull(need scheduler.Programs) bool {
	found := false
	for _, x := range c.executorList {
		unsuitable := x.registered && !x.programs.Covers(need)
		if !x.alive || unsuitable {
			continue
		}
		if !x.scratch.Low || c.sched.Load(x.incarnation()).Attempts > 0 {
			return false
		}
		found = true
	}
	return found
}

// largestScratchUser returns the job with the largest map outputs among those that wait to write to scratch, and the
// programs that its tasks run; nil if none waits.
func (c *Core) largestScratchUser() (most *job, need scheduler.Programs) {
	for _, j := range c.active {
		if !j.live() || c.awaitsScratch(j) {
			continue
		}
		if p, wants := c.sched.WantsScratch(j.ID); wants && (most == nil || j.scratchBytes() > most.scratchBytes()) {
			most, need = j, p
		}
	}
	return most, need
}

// scratchBytes are the bytes of the job's map outputs, copies not counted.
func (j *job) scratchBytes() int64 {
	return lists.Sum(j.Stages, func(st *stage) int64 { return st.Scratch })
}

// fullDeadline is when watchScratch fails a job.
func (c *Core) fullDeadline() (time.Time, bool) {
	return c.scratchFullSince.Add(c.cfg.NoExecutorGrace), !c.scratchFullSince.IsZero()
}

// loseStalled ends an incarnation whose scratch disk does not answer.
func (c *Core) loseStalled(x *executor, why string) {
	x.stalled = x.number
	c.lose(x, truncate(why, maxFailureText))
}

// stalledFailure returns the failure of a job without executors if the last executor was lost because its scratch disk
// did not answer; otherwise nil.
func (c *Core) stalledFailure(waited time.Duration) *model.Failure {
	if len(c.executorList) == 0 {
		return nil
	}
	x := slices.MaxFunc(c.executorList, func(a, b *executor) int { return a.lastHeard.Compare(b.lastHeard) })
	if x.stalled == 0 || x.stalled != x.number {
		return nil
	}
	return model.Failf(model.ReasonNoExecutors,
		"no executor for %v: the last one, %s, reported that %s: repair the disk of its --temp-dir or start others, and submit again",
		waited, x.id, x.why)
}
