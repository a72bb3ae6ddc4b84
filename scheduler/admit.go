package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A job releases its map outputs only when it ends, or its pass does. Jobs that share the threads would therefore fill
// the scratch disks together, and none could finish. So a job writes to scratch only if it is admitted:
//
//   - Jobs are admitted in the order in which they started, while their needs fit into scratchUse of the capacity. The
//     first one is admitted with any need.
//   - Each pass is admitted like a new job. It is younger than all jobs that started before it, here and in giveway.go.
//   - The rest of the capacity is for small jobs, which so pass a large one of any size. That stops while one of them
//     has outgrown this part and keeps the large one waiting: a series of such jobs could do so for ever.
//   - A larger job passes a waiting one only while that one has to wait for older jobs in any case.
//   - A job pauses if the needs of the older jobs and its own grow beyond the capacity.
//
// The need of a job includes room for its reduce tasks; collect.go admits them one by one.
//
// Admission is computed in each round and is not in the journal: a job that uses scratch has been admitted. giveway.go
// describes what happens if the disks are full nevertheless.

// admission is the result of one round.
type admission struct {
	capacity     int64 // bytes; 0 if it is not known
	large, small int64 // the needs of the admitted jobs in the two parts of the capacity
	oldest       *job  // of the admitted jobs that still have to write to scratch; nil for none
	outgrown     *job  // the youngest job that counts as large although its estimate is small; nil for none
}

func (a *admission) planned() int64 { return int64(float64(a.capacity) * scratchUse) }

func (a *admission) isSmall(need int64) bool { return a.small+need <= a.capacity-a.planned() }

func (a *admission) fitsAfter(others, need int64) bool {
	return others == 0 || others+need <= a.planned()
}

func (a *admission) add(j *job, need int64) {
	if a.isSmall(need) {
		a.small += need
		return
	}
	a.large += need
	if j.estimate*int64(j.replicas) <= a.capacity-a.planned() && isYounger(j, a.outgrown) {
		a.outgrown = j
	}
}

// isYounger reports whether j has started after another job. Every job is younger than nil, and nil than none.
func isYounger(j, than *job) bool { return j != nil && (than == nil || j.seq > than.seq) }

// enqueue makes a job the youngest one.
func (s *Scheduler) enqueue(j *job) {
	j.seq = s.nextSeq
	s.nextSeq++
	s.jobs = append(slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j }), j)
}

// plenty limits sums of scratch space: some file systems report a size close to the largest number.
const plenty = 1 << 60

// scratchCapacity returns how many bytes of map outputs the executors can hold, or 0 if one does not report its space.
func (s *Scheduler) scratchCapacity() (bytes int64) {
	for _, x := range s.executors {
		if !x.up || x.leaving {
			continue
		}
		if x.scratch == 0 {
			return 0
		}
		bytes = min(bytes+min(x.capacity, plenty), plenty)
	}
	return bytes
}

// writesScratch reports whether the attempts write map outputs, or the tables of a program.
func (s Shape) writesScratch() bool { return s.Kind == model.TaskMap || s.Program.Any() }

func (st *stage) writesScratch() bool { return st.job.shapes[st.id.Stage].writesScratch() }

// deferred reports whether the tasks of a stage wait for the admission of their job.
func (st *stage) deferred() bool {
	return st.job.deferred && (st.writesScratch() || st.job.shortage.spills)
}

// willWrite reports whether the job has unfinished tasks that write to scratch.
func (j *job) willWrite() bool {
	for n, wanted := range j.wanted() {
		if wanted && j.shapes[n].writesScratch() && (n >= len(j.stages) || j.stages[n].missing > 0) {
			return true
		}
	}
	return false
}

// heldBytes returns the size of the job's map outputs, without copies.
func (j *job) heldBytes() int64 {
	return lists.Sum(j.stages, func(st *stage) int64 { return st.written })
}

func (j *job) usesScratch() bool {
	return slices.ContainsFunc(j.stages, func(st *stage) bool {
		return st.written > 0 || (st.running > 0 && st.writesScratch())
	})
}

func (j *job) runsReaders() bool {
	return slices.ContainsFunc(j.stages, func(st *stage) bool { return st.running > 0 && len(st.needs) > 0 })
}

// need returns the expected size of all map outputs of the job, with the replicas that it asks for. The estimate of the
// plan applies until a task has finished, and after that to the stages that have not started.
func (j *job) need() int64 {
	if !slices.ContainsFunc(j.stages, func(st *stage) bool { return st.read > 0 }) {
		return max(j.estimate, j.gaveWayAt) * int64(j.replicas)
	}
	bytes := j.laterEstimate()
	for _, st := range j.stages {
		if st.kind == model.TaskMap {
			bytes += st.written + int64(st.growth()*float64(st.weight-st.read))
		}
	}
	return bytes * int64(j.replicas)
}

// laterEstimate returns the part of the estimate that belongs to the stages that have not started. The estimate of a
// stage is at most the size of its input.
func (j *job) laterEstimate() int64 {
	if !slices.ContainsFunc(j.shapes[len(j.stages):], func(s Shape) bool { return s.Kind == model.TaskMap }) {
		return 0
	}
	bytes := j.estimate
	for _, st := range j.stages {
		if st.kind == model.TaskMap {
			bytes -= st.weight
		}
	}
	return max(bytes, 0)
}

// growth returns the bytes that the finished tasks of a map stage have written for each byte of their input.
func (st *stage) growth() float64 {
	if st.read == 0 {
		return 1
	}
	return float64(st.written) / float64(st.read)
}

// candidate is a job that asks for admission.
type candidate struct {
	j     *job
	older int64 // the needs of the older large jobs that use scratch
}

// admit decides which jobs may write to scratch in this round.
func (s *Scheduler) admit(now time.Time) {
	s.admission = admission{capacity: s.scratchCapacity()}
	a := &s.admission
	unlimited := a.capacity == 0 || planted.Is(planted.AllAdmitted)
	var candidates []candidate
	var first *job // of the jobs that will write to scratch, admitted or not
	for _, j := range s.jobs {
		j.deferred = false
		writes, reducing := j.willWrite(), s.reduceBytes(j)
		spills := reducing > 0 || j.shortage.spills || j.shortage.waits
		switch need := j.need() + reducing; {
		case !writes:
			a.add(j, j.heldBytes()*int64(j.replicas)+reducing)
			if spills {
				j.deferred = a.oldest != nil && s.restsForScratch(now, j)
				a.noteAdmitted(j)
			}
		case j.gaveWay && (first != nil || a.large > 0):
			j.deferred = true
		case j.usesScratch() || unlimited:
			exceeds := !unlimited && !a.isSmall(need) && a.large > 0 && a.large+need > a.capacity
			rests := a.oldest != nil && s.restsForScratch(now, j)
			// Running readers would wait for the lost outputs of a paused job, and keep their threads.
			j.deferred = (exceeds || rests) && !j.runsReaders()
			a.add(j, need)
			a.noteAdmitted(j)
		default:
			candidates = append(candidates, candidate{j, a.large})
		}
		if (writes || spills) && first == nil {
			first = j
		}
	}
	s.admitCandidates(now, candidates)
}

func (s *Scheduler) admitCandidates(now time.Time, candidates []candidate) {
	a := &s.admission
	before := a.large
	reserved := false // a job waits only for younger ones
	closed := false   // one of them has outgrown its estimate
	for _, c := range candidates {
		j, need := c.j, c.j.need()+s.reduceBytes(c.j)
		hasOlder := a.oldest != nil && a.oldest.seq < j.seq
		switch {
		case closed, hasOlder && (a.oldest.shortage.urgent || s.restsForScratch(now, j)):
			j.deferred = true
		case a.isSmall(need), !reserved && a.fitsAfter(a.large, need):
			a.add(j, need)
			a.noteAdmitted(j)
		default:
			j.deferred = true
			isNext := a.fitsAfter(c.older+a.large-before, need)
			reserved = reserved || (isNext && !planted.Is(planted.LargeJobsPass))
			closed = isNext && isYounger(a.outgrown, j) && !planted.Is(planted.OutgrownJobsPass)
		}
	}
}

func (a *admission) noteAdmitted(j *job) {
	if !j.deferred && (a.oldest == nil || j.seq < a.oldest.seq) {
		a.oldest = j
	}
}

// Deferred reports whether a job may not write to scratch now.
func (s *Scheduler) Deferred(id model.JobID) bool { return s.byID[id] != nil && s.byID[id].deferred }

// HasScratchFor reports whether all executors together have the space for the map outputs of a job, if that is known.
func (s *Scheduler) HasScratchFor(id model.JobID) bool {
	j := s.byID[id]
	return j == nil || s.admission.capacity == 0 || j.need() <= s.admission.capacity
}

// WhyDeferred describes the wait of such a job; "" for another one.
func (s *Scheduler) WhyDeferred(id model.JobID) string {
	j := s.byID[id]
	if j == nil || !j.deferred {
		return ""
	}
	text := "waiting for scratch space that other jobs use"
	if need, all := j.need()+s.reduceBytes(j), s.admission.capacity; need > 0 && all > 0 {
		text += fmt.Sprintf(": it needs about %s of %s", model.Size(need), model.Size(all))
	}
	return text
}
