package scheduler

import "github.com/sluice-engine/sluice/model/layout"

// Unless the user has chosen its slots, an executor has one. If that has more threads than a task keeps busy, several
// tasks of a job divide it. Each asks for an equal part with at least the memory that the plan has stated, and a task
// gets more if the others leave threads free; see wide.go. Programs and rewrites use many threads by themselves, and
// keep the whole slot.

// divisions returns the number of tasks of a stage among which the executor is divided.
func (x *executor) divisions(st *stage) int {
	j := st.job
	if x.maxSlots <= x.slots || !st.usesSlot() || st.program.Any() || st.rewrites() {
		return 1
	}
	// Within a low limit, only one of the smaller tasks might run.
	fewThreads := j.limits.Threads > 0 && j.limits.Threads <= layout.OneTaskThreads
	if fewThreads || (j.limits.Memory > 0 && j.limits.Memory < x.memory) {
		return 1
	}
	return layout.Machine{Threads: x.threads, Memory: x.memory}.Tasks(j.demand.Least)
}
