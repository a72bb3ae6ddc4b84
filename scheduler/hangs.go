package scheduler

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// An attempt hangs while its executor reports that a read or a write does not return. The call may still return, so the
// attempt continues. If all running attempts of a task hang, the task gets another one on an untried executor, which is
// one that runs none of them (alone.go).
//
// An attempt that hangs does not count in the resources of its executor and its job. Otherwise a few of them could
// occupy the cluster for ever, and leave no room for the attempts that replace them. Its job gets no further tasks on
// that executor, because they would probably hang too, and each keeps its memory.

// ExecutorHangs lists all attempts that hang on an incarnation, also those that were revoked. Volatile.
type ExecutorHangs struct {
	On       model.Incarnation
	Attempts []model.AttemptID
}

func (e ExecutorHangs) apply(s *Scheduler, _ time.Time) error {
	x := s.executor(e.On)
	if x == nil || planted.Is(planted.HangIgnored) {
		return nil
	}
	x.hangs = e.Attempts
	for _, r := range x.running {
		r.setHung(slices.Contains(e.Attempts, r.id()))
	}
	return nil
}

// setHung releases the resources of a running attempt that hangs, or reserves them again when it continues.
func (r ref) setHung(hung bool) {
	a := r.attempt()
	if a.hung == hung {
		return
	}
	a.hung = hung
	sign := +1
	if hung {
		sign = -1
	}
	r.st.takeResources(a.on, &r.st.tasks[r.task], a.threads, a.memory, sign)
	r.st.quotas += int64(sign) * a.quota
}

// hangsIn reports whether an attempt of a job hangs on the executor, running or revoked.
func (x *executor) hangsIn(j *job) bool {
	return slices.ContainsFunc(x.hangs, func(id model.AttemptID) bool { return id.Task.Job == j.id })
}

// hungTasks returns the first attempt of each task whose running attempts all hang, in the order of jobs and tasks.
func (s *Scheduler) hungTasks() []ref {
	var all []ref
	for _, x := range s.executors {
		if len(x.hangs) == 0 {
			continue
		}
		for _, r := range x.running {
			attempts := r.st.tasks[r.task].attempts
			first := slices.IndexFunc(attempts, func(a attempt) bool { return a.state == AttemptRunning })
			if r.number == first && !r.st.tasks[r.task].works() {
				all = append(all, r)
			}
		}
	}
	slices.SortFunc(all, compareRefs)
	return all
}

// works reports whether a task has a running attempt that does not hang.
func (t *task) works() bool {
	return slices.ContainsFunc(t.attempts, func(a attempt) bool { return a.state == AttemptRunning && !a.hung })
}

// hungOn returns the executors on which running attempts of a task hang.
func (t *task) hungOn() (all []model.ExecutorID) {
	for _, a := range t.attempts {
		if a.hung {
			all = append(all, a.on.on.Executor)
		}
	}
	return all
}

// untried reports whether the executor can get an attempt of a task, and runs none. While an attempt hangs, a
// comparison of refusals (unreached.go) does not end, so an executor that was refused repeatedly counts as tried.
func (x *executor) untried(st *stage, t *task) bool {
	if w := t.witness(x.on.Executor); w != nil && !w.Outage && w.Times >= model.MaxTaskFailures && t.isRunning() {
		return false
	}
	return x.takes() && x.canRun(st) && !slices.ContainsFunc(t.attempts, func(a attempt) bool {
		return a.state == AttemptRunning && a.on.on.Executor == x.on.Executor
	})
}

// barHangs excludes executors for the jobs whose running attempts hang there. An executor whose attempts were revoked
// is only less promising than others (avoid.go), because no running attempt would end the job if it were excluded.
func (r *room) barHangs() {
	for i := range r.of {
		sp := &r.of[i]
		if len(sp.x.hangs) == 0 {
			continue
		}
		for _, o := range sp.x.running {
			if o.attempt().hung {
				sp.barred = append(sp.barred, o.st.job)
			}
		}
	}
}

// HungTask is a task whose running attempts all hang.
type HungTask struct {
	Attempts []Timed
	// Untried states that an executor can get another attempt, now or when it has room.
	Untried bool
	// Compared states that the task hangs, or has not reached its files, on more than one executor.
	Compared bool
}

// HungTasks returns the tasks whose running attempts all hang, ordered by job, stage and task.
func (s *Scheduler) HungTasks() []HungTask {
	var all []HungTask
	for _, r := range s.hungTasks() {
		t := &r.st.tasks[r.task]
		h := HungTask{Untried: slices.ContainsFunc(s.executors, func(x *executor) bool { return x.untried(r.st, t) })}
		for n := range t.attempts {
			if t.attempts[n].state == AttemptRunning {
				h.Attempts = append(h.Attempts, ref{r.st, r.task, n}.timed())
			}
		}
		elsewhere := func(w Witness) bool { return w.On.Executor != h.Attempts[0].Executor }
		h.Compared = len(h.Attempts) > 1 || slices.ContainsFunc(t.witnesses, elsewhere)
		all = append(all, h)
	}
	return all
}
