package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// Numbers of the properties of plans, timeouts and versions; see checker.
const (
	checkPlans    = 14
	checkTimeouts = 15
	checkVersions = 16
)

const (
	// deathsUntilAlone and deathsUntilFailure are the numbers of deaths that the manual states.
	deathsUntilAlone   = 2
	deathsUntilFailure = 4
	// longestInLine is how long a plan may be in line while no other plan computes.
	longestInLine = 5 * time.Second
)

// planState is what the checker knows about the plan of a job.
type planState struct {
	submitted time.Time
	counted   int // deaths according to the log
	possible  int // coordinators that died before the plan was in the log
	kills     int // coordinators that it has killed
}

// planEntry checks the entries that concern plans and timeouts.
func (c *checker) planEntry(e *core.Entry) {
	if e.Version == core.Version && c.w.cluster.hasOlder() {
		c.fail(checkVersions, "an entry %s has a version that a coordinator cannot read", e.Kind())
	}
	switch {
	case e.JobSubmitted != nil:
		c.w.jobOf(e.JobSubmitted.Job).planState.submitted = e.Now
	case e.PlanPart != nil && e.PlanPart.Record != nil:
		p := &c.w.jobOf(e.PlanPart.Job).planState
		p.counted = e.PlanPart.Record.Deaths
		if p.counted > p.possible {
			c.fail(checkPlans, "the plan of job %s counts %d deaths, but only %d coordinators have died", e.PlanPart.Job,
				p.counted, p.possible)
		}
	case e.AttemptStarted != nil:
		if a := e.AttemptStarted.Attempt; c.isOverTime(a.Task.Job) {
			c.fail(checkTimeouts, "attempt %s starts after the timeout of its job", a)
		}
	}
}

func (c *checker) isOverTime(id model.JobID) bool {
	j := c.w.jobOf(id)
	return j.spec.TimeLimit() > 0 && !c.now.Before(j.planState.submitted.Add(j.spec.TimeLimit()))
}

// failsByPlanOrTime checks a failure that is caused by a timeout or by the deaths of coordinators, and reports whether
// it is one.
func (c *checker) failsByPlanOrTime(id model.JobID, j *jobState, f *model.Failure) bool {
	sj := c.w.jobOf(id)
	switch {
	case f.Reason == model.ReasonTimeout:
		if !c.isOverTime(id) || j.committed {
			c.fail(checkTimeouts, "job %s fails before its timeout %q, or after its commit", id, sj.spec.Timeout)
		}
	case strings.HasPrefix(f.Message, "the coordinator died"):
		if !sj.planNeeds.kills() || sj.planState.counted != deathsUntilFailure {
			c.fail(checkPlans, "job %s, whose plan needs %d bytes, fails after %d deaths", id, sj.planNeeds.bytes,
				sj.planState.counted)
		}
	default:
		return false
	}
	return true
}

// unplanned returns the jobs that are in the log without a plan, and are not stopped.
func (c *checker) unplanned() (jobs []*simJob) {
	for id, j := range c.jobs {
		if j.rank == rankSubmitted {
			jobs = append(jobs, c.w.jobOf(id))
		}
	}
	slices.SortFunc(jobs, func(a, b *simJob) int { return a.number - b.number })
	return jobs
}

// leaderDied is called after the last entries of a coordinator that did not stop in order.
func (c *checker) leaderDied() {
	for _, j := range c.unplanned() {
		j.planState.possible++
	}
}

// mayLoseLeader reports whether another death by chance leaves each job without a fault below the limit. No coordinator
// could distinguish such deaths from those by memory.
func (c *checker) mayLoseLeader() bool {
	return !slices.ContainsFunc(c.unplanned(), func(j *simJob) bool {
		return !j.planNeeds.kills() && j.planState.possible >= deathsUntilFailure-1
	})
}

// plans checks the plans of the leader after a step.
func (c *checker) plans(leader *coordinator, heap int64) {
	var computing []*simPlan
	isBusy := false
	for _, p := range leader.plans {
		alone := p.job.planState.counted >= deathsUntilAlone
		if p.Activity == core.PlanComputes && !p.paused && !p.stopped {
			computing = append(computing, p)
		}
		isBusy = isBusy || (alone && p.Activity == core.PlanWaits)
	}
	for _, p := range computing {
		if p.job.planState.counted >= deathsUntilAlone && len(computing) > 1 {
			c.fail(checkPlans, "the plan of job %s has seen two deaths, but is one of %d that run", p.Job, len(computing))
		}
	}
	inLine := len(c.unplanned()) > len(leader.plans) ||
		slices.ContainsFunc(leader.plans, func(p *simPlan) bool { return p.Activity == core.PlanComputes })
	isBusy = isBusy || (c.w.storeBack > 0 && c.w.now < c.w.storeBack+2*longestInLine) // plans pause during an outage
	switch {
	case isBusy || len(computing) > 0 || !inLine || c.w.cluster.hasOlder():
		leader.idleSteps = 0
	case time.Duration(leader.idleSteps)*planStep > longestInLine:
		c.fail(checkPlans, "plans that wait have held up the others for %v", longestInLine)
	default:
		leader.idleSteps++
	}
	if heap <= coordinatorMemory {
		return
	}
	i := slices.IndexFunc(computing, func(p *simPlan) bool { return p.job.planNeeds.kills() })
	if i < 0 {
		c.fail(checkPlans, "%d plans take %s together, and kill the coordinator", len(leader.plans), model.Size(heap))
	}
	killer := &computing[i].job.planState
	killer.kills++
	if killer.kills > deathsUntilFailure {
		c.fail(checkPlans, "the plan of job %s kills coordinator number %d", computing[i].Job, killer.kills)
	}
}
