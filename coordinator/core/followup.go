package core

import (
	"crypto/sha256"
	"fmt"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A job that failed can be followed by another one that continues its work; see model.JobSpec.Next. So can one that has
// staged a result; see result.go. Clients see one job with the id of the first one. For executors and for the publish
// it is another job with an id of its own, because an executor that could not be reached may still run attempts of the
// failed job, and its files must not be confused with the new ones.
//
// The failed job does not end after its cleanup, but together with the job that continues it, with the result of that
// job. So a client never sees the first failure.

// firstOfChain returns the first job of the chain of follow-ups that contains j. Clients see the whole chain under its
// id.
func (c *Core) firstOfChain(j *job) *job {
	for c.jobs[j.Continues] != nil {
		j = c.jobs[j.Continues]
	}
	return j
}

// workingJob returns the job that does the work of j now: j, or its last follow-up that has not ended.
func (j *job) workingJob() *job {
	for j.followUp != nil && !j.followUp.State.Terminal() {
		j = j.followUp
	}
	return j
}

// followUpSpec returns the spec of the job that can continue a stopped job, and false if there is none.
func (c *Core) followUpSpec(j *job) (model.JobSpec, bool) {
	if j.followUp != nil || j.Receipt != nil { // a job with a receipt had ended, and was reopened to undo its publish
		return model.JobSpec{}, false
	}
	if j.stoppedForNewPlan() || j.stoppedForPasses() { // it uses up none of the tries for conflicts with other writers
		return j.Spec, true
	}
	end := model.JobStatus{State: j.Stopping.State, Failure: j.Stopping.Failure}
	if j.Result != nil { // the other remedies are for the inputs and the queries, which have succeeded
		return j.Spec.Replanned(end)
	}
	return c.firstOfChain(j).Spec.NextOf(j.Spec, end)
}

// submitFollowUp submits the job that continues j, and returns it. Without a result it begins with its inputs.
func (c *Core) submitFollowUp(j *job, spec model.JobSpec, result *layout.StagedResult) *job {
	first := c.firstOfChain(j)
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
		Result:    result,
	}})
	return j.followUp
}

// derivedUUID derives a UUID from another one and a name, without a random source. Different names give different
// UUIDs.
func derivedUUID(uuid, name string) string {
	random := sha256.Sum256([]byte(uuid + name))
	return fmt.Sprintf("%x-%x-%x-%x-%x", random[:4], random[4:6], random[6:8], random[8:10], random[10:16])
}

// afterCleanup is called when the cleanup of a job is done that has stopped, or has a follow-up. It submits a follow-up
// or ends the job. A job whose follow-up still runs does not end yet.
func (c *Core) afterCleanup(j *job) {
	switch {
	case j.followUp == nil:
		if spec, ok := c.followUpSpec(j); ok {
			c.askPlan(c.submitFollowUp(j, spec, nil))
			return
		}
		c.end(j, j.Stopping.State, j.Stopping.Failure)
	case j.followUp.State.Terminal():
		last := j.followUp
		c.append(Entry{JobEnded: &JobEnded{Job: j.ID, State: last.State, Failure: last.Failure, Receipt: last.Receipt,
			Outage: c.endsInOutage(j)}})
		c.endPredecessor(j)
	}
}

// endPredecessor is called when j has ended. It ends the job that j continued, unless the cleanup of that job is not
// done yet.
func (c *Core) endPredecessor(j *job) {
	if before := c.jobs[j.Continues]; before != nil && !before.State.Terminal() {
		if before.pubAction.Verdict == commit.Wait { // otherwise its cleanup has waited for j
			before.stepPublish(c, commit.Tick{})
		}
		c.runPubAction(before)
	}
}

// takeResult copies the result of the job that continued j into j, and removes that job.
func (c *Core) takeResult(j *job) {
	followUp := j.followUp
	j.Spec = followUp.Spec
	j.KeyMarker, j.Repeated = followUp.KeyMarker, followUp.Repeated
	j.InRows = followUp.InRows
	j.Final = followUp.Final
	j.Retries = followUp.Retries
	j.Profile = followUp.Profile
	j.Unsettled = followUp.Unsettled
	j.Uncleaned = append(j.Uncleaned, followUp.Uncleaned...)
	c.forget(followUp)
}
