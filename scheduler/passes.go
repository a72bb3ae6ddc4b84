package scheduler

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A job that does not fit into the scratch space runs in passes, each of which is a map stage and a reduce stage. The
// caller chooses them. The scheduler tells it when the space has run out, and forgets the tasks of earlier passes.

// PassStarted ends all started stages of a job: their attempts stop, and they have no tasks any more. Shapes replace
// those of the job. Scratch and Collected are those of JobStarted, for the next pass, and so is Later. The job becomes
// the youngest one, so that those which have waited for the last pass get their turn. Durable.
type PassStarted struct {
	Job                       model.JobID
	Shapes                    []Shape
	Scratch, Collected, Later int64
}

func (e PassStarted) apply(s *Scheduler, now time.Time) error {
	j := s.byID[e.Job]
	if j == nil || len(e.Shapes) <= len(j.stages) {
		return fmt.Errorf("a pass of job %s started: no such job, or no stage for the pass", e.Job)
	}
	if len(s.jobs) > 1 { // otherwise no job can give way because of an outdated report of a full disk
		s.noteEnded(now, j)
	}
	for n, st := range j.stages {
		for t := range st.tasks {
			s.revokeRunning(st, t, -1)
			st.clearHolders(&st.tasks[t])
		}
		j.stages[n] = &stage{id: st.id, job: j, kind: st.kind, needs: st.needs, tasks: []task{}, pending: []int{}}
	}
	j.shapes = slices.Clone(e.Shapes)
	j.estimate, j.collected = e.Scratch, e.Collected
	j.later = e.Later
	j.demand.PerByte = 0 // a task can have any part of the rows of its split
	j.claim, j.shortage = claim{}, shortage{}
	j.gaveWayAt, j.passBegan = 0, now
	if !planted.Is(planted.PassKeepsItsPlace) {
		s.enqueue(j)
	}
	s.dropCopies(func(c copying) bool { return c.attempt.Task.Job == e.Job })
	maps.DeleteFunc(s.copyPauses, func(a model.AttemptID, _ copyPause) bool { return a.Task.Job == e.Job })
	s.copyDirty = true
	return nil
}

// PassBegan returns when the current pass of a job has started; zero if it has none, or a snapshot is newer.
func (s *Scheduler) PassBegan(id model.JobID) time.Time {
	if j := s.byID[id]; j != nil {
		return j.passBegan
	}
	return time.Time{}
}

// MapFiles returns the attempts of a job that can have left a map output, each with the executor that has it.
func (s *Scheduler) MapFiles(id model.JobID) (all []Revoke) {
	j := s.byID[id]
	if j == nil {
		return nil
	}
	for _, st := range j.stages {
		for i := 0; st.kind == model.TaskMap && i < len(st.tasks); i++ {
			t := &st.tasks[i]
			for n, a := range t.attempts {
				if a.state != AttemptBroken && (n != t.committed || !slices.Contains(t.holders, a.on)) {
					all = append(all, Revoke{Attempt: st.attemptID(i, n), On: a.on.on})
				}
			}
			for _, x := range t.holders {
				all = append(all, Revoke{Attempt: st.attemptID(i, t.committed), On: x.on})
			}
		}
	}
	return all
}

// AtLimit reports whether a task needs more than the limit of its job has left.
func (s *Scheduler) AtLimit(id model.JobID) bool {
	return s.byID[id] != nil && s.byID[id].shortage.atLimit
}

// Overflows reports whether a job finds no scratch space, and none of its running attempts will change that.
// AwaitsScratch tells whether other jobs will.
func (s *Scheduler) Overflows(now time.Time, id model.JobID) bool {
	j := s.byID[id]
	if j == nil {
		return false
	}
	h := &j.shortage
	if h.failures == 0 { // a disk that only others have filled is no reason to give up any work
		if now.Before(s.ended.Add(releaseTime)) { // the reports of the executors can be older than the end of a job
			return false
		}
		isLow := func(x *executor) bool { return x.lowScratch }
		return j.threads == 0 && j.heldBytes() > 0 && slices.ContainsFunc(s.executors, isLow) && s.findsNoSpace(j)
	}
	needed := 1
	if h.first.Before(j.passBegan.Add(releaseTime)) { // attempts of the last pass may still have had their files
		needed++
	}
	if h.collects { // its tasks first try to take turns
		needed += 2
	}
	if h.failures < needed || !s.findsNoSpace(j) {
		return false
	}
	// An attempt reserves more than it writes, and so can keep another one from starting.
	for _, x := range s.executors {
		for _, r := range x.running {
			if r.st.job == j && !r.attempt().hung && !r.attempt().started.After(h.first) {
				return false
			}
		}
	}
	return true
}

// Disks returns how many bytes of map outputs the executors can hold, or 0 if that is not known; their number; and the
// least memory of one of their threads.
func (s *Scheduler) Disks() (bytes int64, executors int, memory int64) {
	known := s.scratchCapacity() > 0
	for _, x := range s.executors {
		if !x.up || x.leaving {
			continue
		}
		if known {
			bytes = min(bytes+min(max(x.capacity, x.idleCapacity), plenty), plenty)
		}
		if own := x.memory / int64(x.threads); executors == 0 || own < memory {
			memory = own
		}
		executors++
	}
	return bytes, executors, memory
}
