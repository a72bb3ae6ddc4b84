package scheduler

import (
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Executors do not know what the others write. So each attempt of a job with Limits.Scratch gets a quota, at which its
// executor stops it.
//
// Invariant: the map outputs and the quotas of the running attempts, each with its copies, do not exceed the limit. An
// attempt that hangs writes no more, and does not count.
//
// An attempt gets an equal part of the rest among those that can start now. If that is less than the task probably
// needs, it waits for the running attempts, which return what they have not written. A task that has exceeded its
// quota asks for more. If it has had all that was left, the job overflows; see passes.go.

const (
	// quotaMargin is the divisor of a task's expected bytes for the part that its quota has in addition.
	quotaMargin = 4
	// quotaGrowth is how many times its last quota a task asks for after it has exceeded that.
	quotaGrowth = 4
)

// copiesOf returns how often the files of a stage's attempts are stored.
func (s *Scheduler) copiesOf(st *stage) int64 {
	if st.kind != model.TaskMap {
		return 1
	}
	_, executors, _ := s.Disks()
	return int64(max(min(st.job.replicas, executors), 1))
}

// unpromised returns the largest quota that an attempt of a stage can get.
func (s *Scheduler) unpromised(st *stage) int64 {
	free := st.job.limits.Scratch
	for _, o := range st.job.stages {
		if taken := o.written + o.quotas; taken > 0 {
			free -= taken * s.copiesOf(o)
		}
	}
	return free / s.copiesOf(st)
}

// wants returns the quota with which a task probably finishes.
func (s *Scheduler) wants(st *stage, tk *task) int64 {
	expected := int64(st.growth() * float64(tk.weight))
	if st.kind != model.TaskMap {
		_, _, memory := s.Disks()
		expected = layout.TaskScratch(tk.collected, memory)
	}
	return max(expected+expected/quotaMargin, quotaGrowth*tk.exceeded)
}

// lacksQuota reports whether a task has to wait for the running attempts of its stage.
func (s *Scheduler) lacksQuota(t *turn, st *stage, tk *task) bool {
	if t.j.limits.Scratch == 0 {
		return false
	}
	// The quotas of this round are not known yet, so the next attempt starts in the next one.
	return t.threads > t.j.threads || (st.quotas > 0 && s.unpromised(st) < s.wants(st, tk))
}

// Quota returns the scratch space for an attempt of a task that starts now; 0 is no limit.
func (s *Scheduler) Quota(id model.TaskID) int64 {
	st, tk, err := s.task(id)
	if err != nil || st.job.limits.Scratch == 0 {
		return 0
	}
	free, sharing := s.unpromised(st), min(s.Slots(st.program), st.missing)-st.running
	if st.kind != model.TaskMap { // half is left for map outputs that must be written again while readers wait
		sharing = 2 * (min(s.Threads(), st.missing) - st.running)
	}
	return max(min(max(free/int64(max(sharing, 1)), s.wants(st, tk)), free), 1)
}

// exceededQuota ends an attempt that has reached its quota. That is the fault of neither its task nor its executor.
func (s *Scheduler) exceededQuota(now time.Time, r ref) {
	st, quota := r.st, r.attempt().quota
	s.end(r, AttemptLost)
	t := &st.tasks[r.task]
	t.exceeded = max(t.exceeded, quota)
	t.notBefore = now.Add(minRetryDelay)
	if st.quotas == 0 && s.unpromised(st) <= quota {
		st.job.shortage.atLimit = true
	}
	st.requeue(r.task)
}
