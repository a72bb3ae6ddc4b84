package scheduler

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
)

// An attempt that uses a slot asks for all threads of the slot, which by default are those of the executor. If other
// attempts use some of them, it starts as a narrow attempt: with the threads that are free, and with the memory that
// belongs to them. This memory must cover the demand of the task, which the plan has estimated. A task with less memory
// would spill at other rows, and the bytes of the output would depend on the other jobs of the cluster.
//
// Only executors that announce MaxSlots get narrow attempts. On them, the slots limit each job and not all jobs
// together. So a job with a limit of one thread does not block the other threads, and a job does not divide an executor
// among several narrow attempts of its own, which would stay narrow when the executor becomes free. That also holds
// if its tasks divide the slot.

// grants returns the resources that an attempt of a task gets: what it asks for, or less if only that is free and is
// enough. The caller checks that the result fits.
func (sp *space) grants(t *turn, st *stage, tk *task) (threads int, memory int64, narrow bool) {
	x := sp.x
	threads, memory = x.asks(t, st, tk)
	freeThreads, freeMemory := x.threads-sp.threads, x.memory-sp.memory
	if threads <= freeThreads && memory <= freeMemory {
		return threads, memory, false
	}
	need, known := st.job.demand.Of(tk.weight)
	waitsForOwn := x.divisions(st) > 1 && slices.Contains(sp.mapJobs, st.job)
	known = known && !st.rewrites() && !waitsForOwn
	ranOut := tk.memory > 0 // the estimate was too low
	if !st.usesSlot() || x.maxSlots == 0 || x.memory == 0 || !known || ranOut || planted.Is(planted.NeverNarrow) {
		return threads, memory, false
	}
	perThread := max(x.memory/int64(x.threads), 1)
	threads = min(threads, freeThreads, int(max(freeMemory/perThread, 1)))
	if planted.Is(planted.DemandIgnored) {
		need = 0
	}
	return threads, min(memory, max(perThread*int64(threads), need)), true
}

// hasSlot reports whether a stage may start another attempt that uses a slot.
func (sp *space) hasSlot(st *stage) bool {
	if sp.maps < sp.x.slots {
		return true
	}
	own := lists.Count(sp.mapJobs, func(j *job) bool { return j == st.job })
	return sp.maps < sp.x.maxSlots && own < sp.x.slots*sp.x.divisions(st)
}

// mapJobs returns the value of space.mapJobs at the beginning of a round.
func (x *executor) mapJobs() (jobs []*job) {
	if x.maps == 0 || x.maxSlots <= x.slots {
		return nil
	}
	for _, r := range x.running {
		if r.st.usesSlot() && !r.attempt().hung {
			jobs = append(jobs, r.st.job)
		}
	}
	return jobs
}

// WholeMemory returns the memory that a proposed attempt has asked for if it gets less; otherwise 0. The caller has
// accepted the proposals before it, and not yet this one.
func (s *Scheduler) WholeMemory(l Launch) int64 {
	st, tk, err := s.task(l.Attempt.Task)
	x := s.executor(l.On)
	if err != nil || x == nil {
		return 0
	}
	if _, whole := x.asks(&turn{j: st.job, threads: st.job.threads}, st, tk); whole > l.Memory {
		return whole
	}
	return 0
}
