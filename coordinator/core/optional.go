package core

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// A plan uses an optional feature unless a live executor is known to lack it. So a cluster that is scaled to zero plans
// for executors of the coordinator's version. If only older ones arrive, a follow-up of the job is planned for them.

var optionalFeatures = []model.Feature{model.FeatureSortedParts, model.FeatureOwnSlices, model.FeatureSlices,
	model.FeatureMerges, model.FeatureBands}

// anyLacks reports whether a live executor has registered without a feature.
func (c *Core) anyLacks(f model.Feature) bool {
	return slices.ContainsFunc(c.executorList, func(x *executor) bool { return x.lacks(f) })
}

// needsOlderPlan reports whether a job that no executor can run should be planned again. A job that has begun keeps its
// work, and waits for the return of its executors.
func (c *Core) needsOlderPlan(j *job) bool {
	return j.Started.IsZero() && slices.ContainsFunc(optionalFeatures, func(f model.Feature) bool {
		return slices.Contains(j.Conf.Features, f) && c.anyLacks(f)
	})
}

// stopForOlderPlan stops such a job. If the coordinators cannot run a follow-up, Stale makes the client submit it.
func (c *Core) stopForOlderPlan(j *job) {
	c.stop(j, model.JobFailed, &model.Failure{Reason: model.ReasonNoExecutors, Stale: true,
		Message: "the executors are older than the plan has assumed, so the job needs a new plan"})
}

func (j *job) stoppedForOlderPlan() bool {
	f := j.Stopping.Failure
	return f != nil && f.Stale && f.Reason == model.ReasonNoExecutors
}
