package core

import (
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A plan that needs more memory than the coordinator has kills the process, and would kill each leader after it. A
// killed process records nothing, so the journal states beforehand which plans run. A coordinator that finds such a
// statement when it begins to lead counts a death for the plan. A coordinator that stops in order withdraws the
// statements (Resign).

const (
	// aloneAfter is the number of deaths after which a plan runs as the only one. One death can have any cause.
	aloneAfter = 2
	// failAfter is the number of deaths that fail the job. At the last two no other plan ran that could be the cause.
	failAfter = aloneAfter + 2
)

// PlanRecord is what the journal states about a plan that is not finished.
type PlanRecord struct {
	// Since is when the plan began to run; zero while it does not run.
	Since time.Time `json:"since,omitzero"`
	// Deaths is the number of coordinators that died while it ran.
	Deaths int `json:"deaths,omitempty"`
}

// Resign reports that the coordinator stops in order. The shell passes no event after it.
type Resign struct{}

func (Resign) handle(c *Core) { c.resigned = !planted.Is(planted.HandoverCounts) }

// runsAlone reports whether the plan of the job must be the only one that runs.
func (j *job) runsAlone() bool { return j.Plan.Deaths >= aloneAfter }

// recordRunning states in the journal whether a death of the coordinator would count for the plan of a job.
func (c *Core) recordRunning(j *job) {
	// Pauses of other plans are not recorded, because they can be frequent, and a death too many only makes a plan run
	// alone. A plan that runs alone can fail, so only the deaths during its own turn count.
	runs := j.turn.begun && j.turn.Activity != PlanIdle && !c.resigned
	if j.runsAlone() && j.turn.paused {
		runs = false
	}
	if j.Stopping != nil || runs != j.Plan.Since.IsZero() {
		return
	}
	r := PlanRecord{Deaths: j.Plan.Deaths}
	if runs {
		r.Since = c.now
	}
	c.append(Entry{PlanPart: &PlanPart{Job: j.ID, Record: &r}})
}

// recoverPlan continues with a job whose plan the last coordinator did not finish.
func (c *Core) recoverPlan(j *job) {
	if r := j.Plan; !r.Since.IsZero() {
		// A leader cannot record its resignation if the other coordinators have stopped before it. Then each of them has
		// a time of its own stop.
		stopped := c.cfg.Stopped.Add(c.skew)
		inOrder := stopped.After(r.Since) && !stopped.After(c.now)
		died := !inOrder && !planted.Is(planted.PlanDeathsIgnored)
		if died {
			r.Deaths++
		}
		c.append(Entry{PlanPart: &PlanPart{Job: j.ID, Record: &PlanRecord{Deaths: r.Deaths}, Died: died}})
	}
	if j.Plan.Deaths < failAfter {
		c.askPlan(j)
		return
	}
	c.stop(j, model.JobFailed, model.Failf(model.ReasonOutOfMemory,
		"the coordinator died %d times while it planned this job, the last %d times with no other plan running: "+
			"the plan probably needs more memory than the coordinator has; give the coordinators more memory, "+
			"or give the job fewer files at a time", j.Plan.Deaths, j.Plan.Deaths-aloneAfter))
}
