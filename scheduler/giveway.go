package scheduler

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// After a wrong estimate, or the loss of disks, the oldest admitted job can find no scratch space. No further job is
// admitted then, and space is released in this order:
//
//  1. Jobs that have written all their map outputs finish, if that releases as much as step 2, and if their reduce
//     tasks find the space for it.
//  2. The youngest job gives way: its attempts stop, its map outputs are removed, and it waits for the older jobs.
//
// The oldest job never gives way, so every job eventually has the disks for itself. Only then can it fail for a lack of
// space. All this state is volatile: after a restart a job may give way once more.
const (
	// releaseTime is the time in which executors remove files and report their free space.
	releaseTime = 3 * time.Second
	// maxFullRounds limits the search for an executor with space, in seconds with a failure.
	maxFullRounds = 4
	// scratchRest is the pause of a younger job that finds no space. Its failures set executors aside for all jobs.
	scratchRest = 10 * time.Second
)

// GiveWay proposes that a job releases its scratch space for an older one. The caller ends the attempts, records the
// outputs as lost, and applies GaveWay before both.
type GiveWay struct {
	Job, To  model.JobID
	Attempts []model.AttemptID
	Outputs  []model.AttemptID
}

func (GiveWay) action() {}

// GaveWay accepts GiveWay. Volatile.
type GaveWay struct{ Job model.JobID }

func (e GaveWay) apply(s *Scheduler, now time.Time) error {
	if j := s.byID[e.Job]; j != nil {
		j.gaveWay, j.gaveWayAt = true, j.need()/int64(j.replicas)
		s.noteReleased(now)
	}
	return nil
}

// shortage is the evidence that a job finds no scratch space, since one of its tasks has finished.
type shortage struct {
	fullOn []*executor // on which its attempts have failed since space was last released
	rounds int         // seconds with such a failure
	last   time.Time   // of the last round
	urgent bool        // it has found no space as the oldest job
	final  bool        // no other job had space to release
	spills bool        // a task that writes no map output has found scratch full
	waits  bool        // a task waits for the space of collected rows, and no attempt has started since

	failures int       // of attempts that have found scratch full
	first    time.Time // of the first one
	collects bool      // one of them has read map outputs
	atLimit  bool      // an attempt has exceeded all that the limit of the job has left
}

func (s *Scheduler) noteFull(now time.Time, st *stage, x *executor, f *model.Failure) {
	h := &st.job.shortage
	if !st.writesScratch() {
		if !f.HasCode(model.CodeScratch) {
			return // the disk of the output is full
		}
		h.spills = true
	}
	if now.Before(s.released.Add(releaseTime)) {
		h.last = now
		return
	}
	if h.failures++; h.failures == 1 {
		h.first = now
	}
	h.collects = h.collects || !st.usesSlot()
	h.fullOn = lists.AppendNew(h.fullOn, x)
	if now.Sub(h.last) >= time.Second {
		h.rounds++
		h.last = now
	}
}

func (s *Scheduler) noteReleased(now time.Time) {
	s.released = now
	for _, j := range s.jobs {
		j.shortage.fullOn, j.shortage.rounds = nil, 0
		j.shortage.failures = 0
	}
}

// findsNoSpace reports whether a job has a task for which no executor has scratch space.
func (s *Scheduler) findsNoSpace(j *job) bool {
	wanted := j.wanted()
	i := slices.IndexFunc(j.stages, func(st *stage) bool {
		needsSpace := st.writesScratch() || j.shortage.spills
		return wanted[st.id.Stage] && needsSpace && len(st.pending)+len(st.held) > 0
	})
	if i < 0 {
		return false
	}
	full := false
	for _, x := range s.executors {
		switch {
		case !x.up: // its space is known when it has registered again
			return false
		case x.leaving || !x.programs.Covers(j.stages[i].program):
		case !x.lowScratch && !slices.Contains(j.shortage.fullOn, x):
			return j.shortage.rounds >= maxFullRounds
		default:
			full = true
		}
	}
	return full
}

func (s *Scheduler) restsForScratch(now time.Time, j *job) bool {
	until := j.shortage.last.Add(scratchRest)
	if !until.After(now) || !s.findsNoSpace(j) {
		return false
	}
	s.wakeAt(until)
	return true
}

// makeRoom proposes the next release of scratch space.
func (s *Scheduler) makeRoom(now time.Time) []Action {
	j := s.admission.oldest
	if j == nil || j.shortage.final || !s.findsNoSpace(j) {
		return nil
	}
	j.shortage.urgent = true
	if s.awaits(now, s.released) {
		return nil
	}
	finishing := s.finishingBytes()
	for _, o := range slices.Backward(s.jobs) {
		if o == j || planted.Is(planted.NobodyGivesWay) {
			break
		}
		if g, bytes := o.releasable(); len(g.Attempts)+len(g.Outputs) > 0 {
			if finishing > bytes || s.awaitsRemoval(now, bytes) {
				return nil
			}
			g.To = j.id
			return []Action{g}
		}
	}
	if finishing == 0 && !s.awaitsRemoval(now, 0) {
		j.shortage.urgent, j.shortage.final = false, true
		s.admit(now)
	}
	return nil
}

// awaits reports whether the space that was released at a time can still be missing in the reports of the executors.
func (s *Scheduler) awaits(now, released time.Time) bool {
	until := released.Add(releaseTime)
	if until.After(now) {
		s.wakeAt(until)
	}
	return until.After(now)
}

// awaitsRemoval reports whether a job that held more than some bytes has just ended.
func (s *Scheduler) awaitsRemoval(now time.Time, bytes int64) bool {
	return s.endedBytes > bytes && s.awaits(now, s.ended)
}

// noteEnded records that the map outputs of a job are being removed. The oldest job then looks for space again.
func (s *Scheduler) noteEnded(now time.Time, j *job) {
	if j.heldBytes() == 0 {
		return
	}
	s.ended, s.endedBytes = now, j.heldBytes()
	if o := s.admission.oldest; o == nil || o == j || o.shortage.urgent {
		s.noteReleased(now)
	}
}

// finishes reports whether the job can end without further space.
func (j *job) finishes() bool {
	stuck := j.shortage.spills || (j.shortage.waits && j.threads == 0)
	return !j.willWrite() && !stuck
}

// finishingBytes returns the scratch space of the jobs that can end without further space.
func (s *Scheduler) finishingBytes() (bytes int64) {
	for _, j := range s.jobs {
		if j.finishes() {
			bytes += j.heldBytes()
		}
	}
	return bytes
}

// releasable returns what an unfinished job can release.
func (j *job) releasable() (g GiveWay, bytes int64) {
	g.Job = j.id
	if !j.usesScratch() || j.finishes() {
		return g, 0
	}
	for _, st := range j.stages {
		for i := range st.tasks {
			t := &st.tasks[i]
			for n := range t.attempts {
				if t.attempts[n].state == AttemptRunning {
					g.Attempts = append(g.Attempts, st.attemptID(i, n))
				}
			}
			kept := slices.ContainsFunc(t.holders, func(x *executor) bool { return x.lost })
			if st.kind == model.TaskMap && t.committed >= 0 && !kept {
				g.Outputs = append(g.Outputs, st.attemptID(i, t.committed))
				bytes += t.bytes
			}
		}
	}
	return g, bytes
}

// AwaitsScratch reports whether a job that finds no scratch space can still get some from other jobs.
func (s *Scheduler) AwaitsScratch(id model.JobID) bool {
	j := s.byID[id]
	if j == nil || j.finishes() {
		return false
	}
	if j != s.admission.oldest {
		return true
	}
	others := slices.ContainsFunc(s.jobs, func(o *job) bool { return o != j && o.usesScratch() })
	return others && !j.shortage.final
}
