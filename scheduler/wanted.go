package scheduler

import (
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// An autoscaler removes any executor, also one that holds map outputs. The executor then copies them to the others. If
// these have no space, the outputs are made again, which raises the number of executors, and the job never ends. So the
// wanted number depends on the bytes that must be held as well as on the tasks.

// scratchUse is the part of the scratch space that is planned for map outputs. The rest is for estimates
// that are too low, and for attempts, which reserve more than they write.
const scratchUse = 0.9

// offer is what one executor provides.
type offer struct {
	threads, slots, maxSlots int
	memory                   int64
	scratch                  int64 // bytes of map outputs that it can hold when it is new; 0 if that is not known
}

func (x *executor) offer() offer {
	o := offer{threads: x.threads, slots: x.slots, maxSlots: max(x.slots, x.maxSlots), memory: x.memory}
	// A disk that others have filled does not show what a new executor has.
	if filled := x.lowScratch && x.bytes == 0; x.scratch > 0 && !filled {
		o.scratch = x.scratch + x.bytes + x.usedScratch
	}
	return o
}

// WantedExecutors returns the number of executors that the jobs should have: enough to hold their map outputs, and
// beyond that as many as their tasks can use. It is at least the number of executors that run attempts.
func (s *Scheduler) WantedExecutors() int {
	o := s.meanOffer()
	var used float64
	for _, j := range s.jobs {
		used += j.usableExecutors(o)
	}
	const rounding = 1e-9 // three thirds are one executor
	n := int(math.Ceil(used - rounding))
	if n > 0 {
		n += s.numAtFault()
	}
	h := s.holdings()
	if planted.Is(planted.HeldBytesIgnored) {
		h = holdings{}
	}
	kept := lists.Count(s.executors, func(x *executor) bool { return len(x.running) > 0 || h.kept[x] })
	// A task whose only attempt hangs can use another executor. Further ones would only delay the failure of its job.
	if slices.ContainsFunc(s.HungTasks(), func(t HungTask) bool { return !t.Compared }) {
		kept++
	}
	return max(n, kept, h.replicas, s.executorsFor(h, o))
}

// numAtFault returns the number of executors that do not reach what others reach. They do no work, and an autoscaler
// may keep just them. The limit stops the growth of a cluster whose new executors all have such a fault.
func (s *Scheduler) numAtFault() int {
	atFault := func(x *executor) bool { return x.up && !x.leaving && x.suspicion.Last.Job != "" }
	return min(lists.Count(s.executors, atFault), maxWitnesses-1)
}

// meanOffer returns the mean of the executors, which a new one is assumed to provide. Without executors it is the offer
// of the last one, or one thread.
func (s *Scheduler) meanOffer() offer {
	var sum offer
	n, withScratch := 0, int64(0)
	for _, x := range s.executors {
		if !x.up {
			continue
		}
		o := x.offer()
		n++
		sum.threads += o.threads
		sum.slots += o.slots
		sum.maxSlots += o.maxSlots
		sum.memory += o.memory
		sum.scratch += o.scratch
		withScratch += min(o.scratch, 1)
	}
	switch {
	case n > 0:
		return offer{threads: sum.threads / n, slots: sum.slots / n, maxSlots: sum.maxSlots / n,
			memory: sum.memory / int64(n), scratch: sum.scratch / max(withScratch, 1)}
	case s.lastOffer.threads > 0:
		return s.lastOffer
	}
	return offer{threads: 1, slots: 1, maxSlots: 1}
}

// SlotMemory returns the memory that a slot of a new executor is assumed to have; 0 if it is not known.
func (s *Scheduler) SlotMemory() int64 {
	o := s.meanOffer()
	return o.memory / int64(o.slots)
}

// usableExecutors returns how many executors the unfinished tasks of a job can use at a time, within the job's limits.
// Stages run one after the other, so the widest one counts. A pool has no limit: it only divides the threads.
func (j *job) usableExecutors(o offer) float64 {
	if j.doomed != nil {
		return 0
	}
	var most float64
	wanted := j.wanted()
	for n, st := range j.stages {
		if wanted[n] && st.missing > 0 {
			most = max(most, st.usableExecutors(o), float64(st.numAlone(o)))
		}
	}
	return most
}

func (st *stage) usableExecutors(o offer) float64 {
	x := executor{threads: o.threads, slots: o.slots, slotThreads: max(o.threads/o.slots, 1), memory: o.memory}
	each, memory := x.asks(&turn{j: st.job}, st, &task{})
	attempts := st.missing
	limits := st.job.limits
	if planted.Is(planted.LimitsIgnored) {
		limits = Limits{}
	}
	if limits.Memory > 0 && memory > 0 {
		attempts = int(min(int64(attempts), max(limits.Memory/memory, 1)))
	}
	threads := attempts * each
	if limits.Threads > 0 {
		threads = min(threads, limits.Threads)
		attempts = (threads + each - 1) / each
	}
	byThreads := float64(threads) / float64(o.threads)
	switch {
	case !st.usesSlot():
		return byThreads
	case attempts <= o.slots: // other jobs can use the rest of the executor
		return max(byThreads, float64(attempts)/float64(o.maxSlots))
	}
	return float64(attempts) / float64(o.slots)
}

// holdings are the map outputs that jobs need, and those that their started stages and later passes will
// still write.
type holdings struct {
	bytes    int64 // with replicas
	outputs  int   // with replicas
	largest  int64 // bytes of one output
	replicas int   // the most that one job asks for
	on       map[*executor]int64
	// kept are the holders that count in any case: those whose space is not known, and those of a job that has lost
	// outputs. There may have been too little time to copy them, and the next reduction would lose them again.
	kept map[*executor]bool
}

func (s *Scheduler) holdings() holdings {
	h := holdings{on: map[*executor]int64{}, kept: map[*executor]bool{}}
	for _, j := range s.jobs {
		wanted := j.wanted()
		hasLost := slices.ContainsFunc(j.stages, func(st *stage) bool { return st.kind == model.TaskMap && st.lost > 0 })
		for n, st := range j.stages {
			if st.kind == model.TaskMap && wanted[n] && j.doomed == nil && len(st.tasks) > 0 {
				h.add(st, hasLost)
			}
		}
	}
	return h
}

// add adds the outputs of a stage. An unfinished task is assumed to write as much for its input as the finished ones.
func (h *holdings) add(st *stage, keepHolders bool) {
	ratio := st.growth()
	replicas := st.job.replicas
	h.replicas = max(h.replicas, replicas)
	h.outputs += replicas * len(st.tasks)
	h.bytes += int64(replicas) * st.job.later
	for i := range st.tasks {
		t := &st.tasks[i]
		bytes := t.bytes
		if t.committed < 0 {
			bytes = int64(ratio * float64(t.weight))
		}
		h.bytes += int64(replicas) * bytes
		h.largest = max(h.largest, bytes)
		for _, x := range t.holders {
			h.on[x] += bytes
			if keepHolders || !x.up || x.scratch == 0 {
				h.kept[x] = true
			}
		}
	}
}

// executorsFor returns the number of executors whose scratch space holds the outputs, whichever of the present ones
// remain. Space that other files take does not count, and neither do outputs that are not needed any more.
func (s *Scheduler) executorsFor(h holdings, fresh offer) int {
	var rooms []int64
	for _, x := range s.executors {
		if x.up && !x.leaving && x.scratch > 0 {
			rooms = append(rooms, x.scratch+h.on[x]+x.usedScratch)
		}
	}
	if h.bytes == 0 || (len(rooms) == 0 && fresh.scratch == 0) {
		return 0
	}
	slices.Sort(rooms)
	left := h.bytes
	isFull := func(room int64) bool { return room < h.largest && (room < fresh.scratch/2 || fresh.scratch == 0) }
	most := h.outputs + lists.Count(rooms, isFull)
	for n := range most { // each executor that is not full holds at least one output
		room := fresh.scratch
		if n < len(rooms) {
			room = rooms[n]
		} else if room == 0 {
			return n + 1 // its space is known when it has started
		}
		room = int64(float64(room) * scratchUse)
		if left <= room {
			return n + 1
		}
		left -= room - min(h.largest, room/2) // an output is not divided, so the end of the space can stay empty
	}
	return most
}
