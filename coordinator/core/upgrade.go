package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

// A plan has the version of the program that made it, and older processes would misread it. So during an upgrade a new
// job waits in two places:
//
//   - before its plan, while another coordinator is known to be older, because that one would stop at the plan's entry;
//   - with its tasks or inspections, while all executors are older.
//
// Both waits are volatile: the next leader begins them again. The reasons are in
// docs/internals/adr/0263-one-rule-for-versions.md.

// upgradeTime is how long a job waits for that. It is far longer than Config.NoExecutorGrace, because the processes of
// a cluster are replaced one by one, and each executor first hands its work over.
const upgradeTime = time.Hour

// maxOldNames limits the processes that a message names.
const maxOldNames = 5

var ownZones = scheduler.NewFeatures([]model.Feature{model.FeatureTimeZones})

// upgradeWait is the state of a job that waits until processes are replaced.
type upgradeWait struct {
	why   string // names the processes; "" if the job does not wait
	since time.Time
}

func (w upgradeWait) deadline() (time.Time, bool) { return w.since.Add(upgradeTime), w.why != "" }

// upgradeText returns what clients see of the wait; "" if there is none.
func (j *job) upgradeText() string {
	at, waits := j.upgrade.deadline()
	if !waits || j.Stopping != nil {
		return ""
	}
	return fmt.Sprintf("%s, or the job fails at %s UTC", j.upgrade.why, at.UTC().Format("15:04:05"))
}

func (e OlderCoordinators) handle(c *Core) {
	c.older = e.Addrs
	for _, j := range c.active {
		if c.cfg.PlanMemory == 0 && j.planning && !j.turn.begun && !c.holdsPlan(j) { // such plans take no turns
			c.beginPlan(j)
		}
	}
}

// holdsPlan reports whether the plan of a job must not begin yet.
func (c *Core) holdsPlan(j *job) bool { return len(c.older) > 0 && j.planning && !j.turn.begun }

// watchUpgrade begins and ends the wait of a job. lack and lacks are the results of lacksPrograms.
func (c *Core) watchUpgrade(j *job, lack scheduler.Programs, lacks bool) {
	why, reason := "", model.ReasonNoExecutors
	switch {
	case c.holdsPlan(j):
		why, reason = replaceText("coordinator", c.older), model.ReasonUser
	case lacks && c.hasFormerZones(j, lack):
		c.stop(j, model.JobFailed, &model.Failure{Reason: model.ReasonNoExecutors, Stale: true,
			Message: "the executors have other rules for time zones than the plan, so the job needs a new plan"})
	case lacks:
		why = c.unfitExecutors(lack)
	}
	w := &j.upgrade
	if why != w.why {
		w.why = why
		c.markChanged(j)
	}
	switch at, waits := w.deadline(); {
	case !waits && lacks: // an old executor that dies and returns again and again must not prolong the wait
	case !waits:
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = c.now
	case !c.now.Before(at):
		*w = upgradeWait{}
		c.stop(j, model.JobFailed, model.Failf(reason, "the job has waited for an hour: %s, and submit it again", why))
		c.stopPlan(j)
	}
}

// unfitExecutors names the executors whose replacement would let them run what a job lacks. It returns "" if the job
// lacks something else, such as DuckDB.
func (c *Core) unfitExecutors(lack scheduler.Programs) string {
	ofPlan := lack
	ofPlan.SQL, ofPlan.Commands = false, false
	var unfit []string
	someFit, wouldHelp, older := false, false, false
	for _, x := range c.executorList {
		switch p := x.programs; {
		case !x.alive:
		case p.Covers(ofPlan):
			someFit = true
		default:
			unfit = append(unfit, string(x.id))
			wouldHelp = wouldHelp || p.Covers(scheduler.Programs{SQL: lack.SQL, Commands: lack.Commands})
			older = older || p.Version < Version
		}
	}
	switch {
	case len(unfit) == 0, someFit && !wouldHelp:
		return ""
	case older:
		return replaceText("executor", unfit)
	}
	return "the executors have other rules for time zones than the coordinator: " +
		"give all processes the same version of sluice"
}

// whyOutdated names an executor that gets no new job. Next to newer ones no job waits, so nothing else would show it.
func (x *executor) whyOutdated() string {
	if !x.registered || x.programs.Version >= Version {
		return ""
	}
	return replaceText("executor", []string{string(x.id)}) + ", since it gets no tasks of new jobs"
}

// replaceText asks to replace some processes of a role.
func replaceText(role string, names []string) string {
	if len(names) == 1 {
		return fmt.Sprintf("the %s %s has an older version of sluice: replace it", role, names[0])
	}
	list := strings.Join(names[:min(len(names), maxOldNames)], ", ")
	if more := len(names) - maxOldNames; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("the %ss %s have an older version of sluice: replace them", role, list)
}

// hasFormerZones reports whether another release has planned a job with rules for time zones that this coordinator and
// some executor no longer have. Executors with those rules will not come back, but a new plan could run.
func (c *Core) hasFormerZones(j *job, lack scheduler.Programs) bool {
	isFormer := func(f model.Feature) bool { return f.IsTimeZones() && f != model.FeatureTimeZones }
	lack.Features = ownZones
	hasOurs := func(x *executor) bool { return x.alive && x.programs.Covers(lack) }
	return slices.ContainsFunc(j.Conf.Features, isFormer) && slices.ContainsFunc(c.executorList, hasOurs)
}

// stoppedForNewPlan reports whether a job was stopped only because no executor could run its plan.
func (j *job) stoppedForNewPlan() bool {
	f := j.Stopping.Failure
	return f != nil && f.Stale && f.Reason == model.ReasonNoExecutors
}
