package sim

import (
	"slices"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// With many faults at a time almost any job has a valid reason to fail. So some runs are isolated: they have one kind
// of culprit, and otherwise only harmless faults. In these runs every job must succeed that is not bad itself.

// culprits are the faults that make one executor bad, or some jobs. A fault of a job sets simJob.bad.
var culprits = []Fault{
	KillerTask,
	SpotWave,
	MountHangs,
	FileHangs,
	BadInput,
	PlanError,
	KillerPlan,
	JobTimeout,
	DiskHangs,
	SlowHolder,
	WrongAddress,
	CutOffReader,
	BrokenLink,
	NoAccess,
	NoRoute,
	FileDenied,
	FileGone,
	StoreAway,
}

// harmless are the faults that never make a job fail.
var harmless = []Fault{SlowNetwork, RepeatedReport, RepeatedSubmit, SlowDisk, ExecutorJoins, CoordinatorCrash,
	LeaderChange, LogSnapshot, HandOver, Backfill, PlanWaits, ForeignNotFound}

// isolatedShare is the part of the seeds whose runs are isolated, in permille.
const isolatedShare = 250

// leastIsolated is the least number of executors in an isolated run. With fewer, the reports of the good ones are not
// enough to find the bad one.
const leastIsolated = 3

// isolate makes some profiles isolated. A profile with Options.Only is isolated if its faults permit that.
func (w *World) isolate(p *profile) {
	if only := w.opt.Only; only != nil {
		others := slices.DeleteFunc(slices.Clone(only), func(f Fault) bool { return slices.Contains(harmless, f) })
		p.isolated = len(others) == 1 && slices.Contains(culprits, others[0]) && w.opt.Executors >= leastIsolated
		return
	}
	if w.opt.Executors != 0 || !w.rng.chance(isolatedShare) {
		return
	}
	p.isolated = true
	p.maxLasting = 1
	for _, f := range Faults() {
		p.enabled[f] = p.enabled[f] && slices.Contains(harmless, f)
	}
	p.enabled[culprits[w.rng.intn(len(culprits))]] = true
}

// numExecutors returns the number of executors at the start.
func (w *World) numExecutors() int {
	switch {
	case w.opt.Executors != 0:
		return w.opt.Executors
	case w.profile.isolated:
		return w.rng.between(leastIsolated, 5)
	}
	return w.rng.between(1, 5)
}

// numJobs returns the number of jobs. An isolated run has at least one next to a bad one.
func (w *World) numJobs() int {
	if w.profile.isolated {
		return w.rng.between(2, 4)
	}
	return w.rng.between(1, 3)
}

// othersSucceed checks the end of a job in an isolated run.
func (c *checker) othersSucceed(e *core.JobEnded) {
	if c.w.profile.isolated && e.State != model.JobSucceeded && !c.w.jobOf(e.Job).bad {
		c.fail(11, "job %s ends as %s, but only another job or one executor is bad: %v", e.Job, e.State, e.Failure)
	}
}
