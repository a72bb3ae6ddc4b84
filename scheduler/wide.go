package scheduler

import (
	"cmp"
	"math"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// A reduce task asks for one thread. If it has more than a thread's share of the bytes that wait, the other threads
// would become idle before it ends. It then gets more of the free threads of its executor, with their memory. The same
// holds for the tasks that divide a slot, so that a large one among them is not slower than it would be alone.

const threadBytes = layout.ThreadBytes

// widen returns the place of a task with the threads that the later tasks of its stage do not need.
func (r *room) widen(t *turn, st *stage, tk *task, p place, later []int) place {
	useful := tk.weight / threadBytes
	if st.usesSlot() {
		useful = int64(p.x.threads)
	}
	if useful < 2 || p.narrow || (st.usesSlot() && p.x.divisions(st) == 1) {
		return p
	}
	var own *space
	free := 0
	for i := range r.of {
		sp := &r.of[i]
		if sp.x == p.x {
			own = sp
		}
		if sp.serves(st) {
			free += sp.x.threads - sp.threads
		}
	}
	// Jobs that wait for scratch space use no threads, and they wait for the reduce tasks of others.
	jobs := 1 + lists.Count(r.s.jobs, func(j *job) bool { return j != t.j && !j.parked && !j.deferred })
	free = min(free, r.s.Threads()/jobs-t.threads, cmp.Or(t.j.limits.Threads, math.MaxInt)-t.threads)
	// The result is one thread as soon as the sum reaches the limit, so a long list is not read to its end.
	weight := max(tk.weight, 1)
	waiting := weight
	for i := 0; i < len(later) && waiting < weight*int64(free); i++ {
		waiting += st.tasks[later[i]].weight
	}
	share := min(weight*int64(free)/waiting, useful)
	for threads := min(int(share), p.x.threads); threads > p.threads && !own.reserved; threads-- {
		memory := max(p.memory, p.x.memory/int64(p.x.threads)*int64(threads))
		limit := t.j.limits.Memory
		if own.fits(st, threads, memory) && (limit == 0 || t.memory+memory <= limit) {
			p.threads, p.memory = threads, memory
		}
	}
	return p
}
