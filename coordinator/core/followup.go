package core

import (
	"crypto/sha256"
	"fmt"

	"github.com/sluice-engine/sluice/commit"
	"github.com/sluice-engine/sluice/model"
)

// A job that failed can be followed by another one that continues its work; see model.JobSpec.Next. Clients see one job
// with the id of the first one. For executors and for the publish it is another job with an id of its own, because an
// executor that could not be reached may still run attempts of the failed job, and its files must not be confused with
// the new ones.
//
// The failed job does not end after its cleanup, but together with the job that continues it, with the result of that
// job. So a client never sees the first failure. Coordinators of earlier versions do not know the rule: while one of
// them is a member of the cluster, the job ends with its failure, and the client submits the next one.

// first returns the first job of the chain of follow-ups that contains j. Clients see the whole chain under its id.
func (c *Core) first(j *job) *job {
	for c.jobs[j.Continues] != nil {
		j = c.jobs[j.Continues]
	}
	return j
}

// working returns the job that does the work of j now: j, or its last follow-up that has not ended.
func (j *job) working() *job {
	for j.by != nil && !j.by.State.Terminal() {
		j = j.by
	}
	return j
}

// next returns the spec of the job that can continue a stopped job, and false if there is none.
func (c *Core) next(j *job) (model.JobSpec, bool) {
	if j.by != nil || j.Receipt != nil { // a job with a receipt had ended, and was reopened to undo its publish
		return model.JobSpec{}, false
	}
	return c.first(j).Spec.NextOf(j.Spec, model.JobStatus{State: j.Stopping.State, Failure: j.Stopping.Failure})
}

// follow submits the job that continues j, and returns it.
func (c *Core) follow(j *job, spec model.JobSpec) *job {
	first := c.first(j)
	n := 2 // position of the new job in the chain
	for at := j; at != first; at = c.jobs[at.Continues] {
		n++
	}
	id := model.JobID(fmt.Sprintf("%s-%d", first.ID, n))
	c.append(Entry{JobSubmitted: &JobSubmitted{
		Job:       id,
		UUID:      derivedUUID(first.UUID, string(id)),
		Spec:      spec,
		Continues: j.ID,
	}})
	return j.by
}

// derivedUUID derives a UUID from another one and a name, without a random source. Different names give different UUIDs.
func derivedUUID(uuid, name string) string {
	random := sha256.Sum256([]byte(uuid + name))
	return fmt.Sprintf("%x-%x-%x-%x-%x", random[:4], random[4:6], random[6:8], random[8:10], random[10:16])
}

// stopped is called when the cleanup of a stopped job is done. It submits a follow-up or ends the job. A job whose
// follow-up still runs does not end yet.
func (c *Core) stopped(j *job) {
	switch {
	case j.by == nil:
		spec, ok := c.next(j)
		if ok && j.allRead {
			c.askPlan(c.follow(j, spec))
			return
		}
		c.end(j, j.Stopping.State, j.Stopping.Failure)
	case j.by.State.Terminal():
		c.append(Entry{JobEnded: &JobEnded{Job: j.ID, State: j.by.State, Failure: j.by.Failure, Receipt: j.by.Receipt}})
		c.ended(j)
	}
}

// ended is called when j has ended. It ends the job that j continued, unless the cleanup of that job is not done yet.
func (c *Core) ended(j *job) {
	if before := c.jobs[j.Continues]; before != nil && !before.State.Terminal() {
		before.stepPublish(c, commit.Tick{})
		c.carryOut(before)
	}
}

// takeResult copies the result of the job that continued j into j, and removes that job.
func (c *Core) takeResult(j *job) {
	by := j.by
	j.Spec = by.Spec
	j.KeyMarker = by.KeyMarker
	j.InRows = by.InRows
	j.Final = by.Final
	j.Retries = by.Retries
	j.Profile = by.Profile
	j.Unsettled = by.Unsettled
	c.forget(by)
}
