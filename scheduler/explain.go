package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// WhyIdle describes why a job with pending work runs no attempt. It returns "" if the job runs one or has no work.
func (s *Scheduler) WhyIdle(id model.JobID) string {
	j := s.byID[id]
	if j == nil || j.threads > 0 {
		return ""
	}
	var pending, held, blocked int
	var until time.Time
	wanted := j.wanted()
	for _, st := range j.stages {
		switch n := len(st.pending) + len(st.held); {
		case n == 0 || !wanted[st.id.Stage]:
		case !st.ready():
			blocked += n
		default:
			pending += len(st.pending)
			held += len(st.held)
			if len(st.held) > 0 {
				if t := st.tasks[st.held[0]].notBefore; until.IsZero() || t.Before(until) {
					until = t
				}
			}
		}
	}
	switch {
	case pending > 0:
		return s.whyNoRoom(j)
	case held > 0:
		return fmt.Sprintf("%d tasks failed and are tried again from %s on", held, until.UTC().Format("15:04:05"))
	case blocked > 0:
		return "the executors that hold its map outputs have to come back"
	}
	return ""
}

// whyNoRoom describes why tasks that could run get no executor.
func (s *Scheduler) whyNoRoom(j *job) string {
	switch {
	case !slices.ContainsFunc(s.executors, (*executor).takes):
		return "no executor takes tasks"
	case slices.ContainsFunc(j.stages, waitsForScratch) && len(s.staying()) == 0:
		return "the scratch disks of all executors are full"
	case j.shortage.waits:
		return "its tasks wait for scratch space that other jobs use"
	case s.othersRun(j):
		return "other jobs use the executors"
	}
	return "no executor has room"
}

// WantsScratch reports whether a job has tasks that could run and write to scratch, and the programs that executors
// need for the first of them.
func (s *Scheduler) WantsScratch(id model.JobID) (need Programs, ok bool) {
	j := s.byID[id]
	if j == nil {
		return Programs{}, false
	}
	if i := slices.IndexFunc(j.stages, waitsForScratch); i >= 0 {
		return j.stages[i].program, true
	}
	return Programs{}, false
}

// waitsForScratch reports whether a stage has pending tasks that write to scratch.
func waitsForScratch(st *stage) bool { return st.usesSlot() && len(st.pending) > 0 }

func (s *Scheduler) othersRun(j *job) bool {
	return slices.ContainsFunc(s.jobs, func(o *job) bool { return o != j && o.threads > 0 })
}
