package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// Outages of the store during plans and publish steps, and their property. access.go has those of tasks.

// checkOutages is the number of the property; see checker.
const checkOutages = 17

// settleTime is the time after an outage within which a coordinator has carried out the steps of ended jobs.
const settleTime = 45 * time.Second

// outages is what a job has met outside of its tasks.
type outages struct {
	met   bool
	first time.Duration
	age   time.Duration // of the job at that time
}

// patienceAt returns the least time for which a job of some age waits for its store.
func patienceAt(age time.Duration) time.Duration {
	return max(core.DefaultNoExecutorGrace, (age / 4).Truncate(time.Second))
}

// longOutage begins an outage that outlasts the patience of jobs, and often also all tries of their undo or finish.
func (w *World) longOutage() bool {
	if w.now < w.storeBack {
		return false
	}
	w.storeBack = w.now + w.rng.span(core.DefaultNoExecutorGrace, 6*time.Minute)
	return true
}

// meetsOutage reports whether the store is away for an operation of a plan or a publish step. Those are short, so it
// also begins outages: one at a random time would seldom begin between two of them.
func (w *World) meetsOutage(j *simJob) bool {
	for _, k := range []struct {
		f     Fault
		begin func() bool
	}{{StoreAway, w.storeAway}, {LongOutage, w.longOutage}} {
		if !w.calm && w.profile.enabled[k.f] && w.rng.chance(50) && k.begin() {
			w.count(k.f)
		}
	}
	if w.now >= w.storeBack {
		return false
	}
	if !j.outages.met {
		j.outages = outages{met: true, first: w.now}
		if state := w.check.jobs[j.id]; state != nil {
			j.outages.age = w.check.now.Sub(state.submitted)
		}
	}
	return true
}

func noAnswer() *model.Failure {
	f := model.Failf(model.ReasonIO, "the store does not answer")
	f.Unreached = model.UnreachedOutage
	return f
}

// failsByOutage checks the failure of a job whose plan or publish step has got no answer, and reports whether it is
// one.
func (c *checker) failsByOutage(id model.JobID, f *model.Failure) bool {
	if !strings.HasSuffix(f.Message, noAnswer().Message) || strings.HasPrefix(f.Message, "tasks ") ||
		f.Reason != model.ReasonIO {
		return false
	}
	o := c.w.jobOf(id).outages
	if waited := c.w.now - o.first; !o.met || (waited < patienceAt(o.age) && c.w.result.Faults[ClockJump] == 0) {
		c.fail(checkOutages, "job %s fails %v after its first outage: %s", id, waited, f.Message)
	}
	return true
}

// storeIsGone reports whether the store never answers again.
func (w *World) storeIsGone() bool { return w.storeBack >= forever }

// mayStillSettle reports whether the coordinator may not have had the time for the steps of ended jobs.
func (w *World) mayStillSettle() bool { return !w.storeIsGone() && w.now < w.storeBack+settleTime }

// settled checks the output of an ended job as other programs see it, which know no publish record.
func (c *checker) settled(id model.JobID) {
	sj, j := c.w.jobOf(id), c.jobs[id]
	if !sj.outages.met || sj.publishErrors > 0 || c.w.storeIsGone() {
		return
	}
	files := slices.Sorted(maps.Keys(sj.dir.files))
	if j.ended.State != model.JobSucceeded && !slices.Equal(files, sj.dir.old) {
		c.fail(checkOutages, "job %s has ended as %s, and the store is back, but its output has %v", id, j.ended.State,
			files)
	}
}
