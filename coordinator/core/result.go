package core

import (
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Some options can be planned only when the result of a query is complete. The first job of the chain then publishes
// the result in a temporary directory, and a follow-up writes it to the output:
//
//	stages    plan ─ tasks ─ record … finish ─┐                          ┌─ cleanup ─ end
//	writes                                    └─ plan ─ tasks ─ publish ─┘
//
// The cleanup of the first job removes the directory, so it waits until the follow-up has ended, in whatever way. If
// that job is planned again, its own follow-up runs the queries again: another writer may have changed what they read.
// A follow-up can stage a further result, and leave the writing to a third job.

// awaitsWriter reports whether the next step of a job must wait for the job that writes its staged result. It submits
// that job when the result is complete.
func (c *Core) awaitsWriter(j *job) bool {
	if j.Staging == nil || j.pubAction.Step != commit.Cleanup || !j.Pub.Committed() {
		return false
	}
	if j.followUp == nil {
		result := *j.Staging
		result.Rows = j.Published.Rows
		c.sendForgetJob(j) // its map outputs would take the scratch space of the follow-up
		c.askPlan(c.submitFollowUp(j, j.Spec, &result))
	}
	return !j.followUp.State.Terminal()
}

// StagedConfs returns the configurations of the jobs in a chain whose cleanup waits, so that they still have a claim.
func (c *Core) StagedConfs(id model.JobID) (confs []model.JobConf) {
	for j := c.jobs[id]; j != nil && j != j.workingJob(); j = j.followUp {
		if j.Staging != nil && j.Pub.Committed() {
			confs = append(confs, j.Conf)
		}
	}
	return confs
}

// addQueries changes the receipt of a job that writes a staged result into that of the whole work: its input is that
// of the queries.
func (c *Core) addQueries(j *job, r *model.Receipt) {
	q := c.jobs[j.Continues].makeReceipt(c.now, r.State, nil)
	r.Started, r.Nothing = q.Started, c.reword(j, r.Nothing)
	r.FilesIn, r.BytesIn = q.FilesIn, q.BytesIn
	r.RowsIn, r.Filtered = q.RowsIn, q.Filtered
	r.Deleted = q.Deleted
	r.BadFiles, r.BadRecords = q.BadFiles, q.BadRecords
	r.ShuffleBytes += q.ShuffleBytes
	r.MapTasks += q.MapTasks
	r.Tasks += q.Tasks
	r.Retries += q.Retries
	r.Spills += q.Spills
	r.Fetch.LocalBytes += q.Fetch.LocalBytes
	r.Fetch.RemoteBytes += q.Fetch.RemoteBytes
	r.Fetch.Refetches += q.Fetch.Refetches
	r.Store.Add(q.Store)
	own := lists.Of(r.AllNotes(), func(n model.Note) model.Note {
		n.Text = c.reword(j, n.Text)
		return n
	})
	r.SetNotes(model.ShortNotes(slices.Concat(lists.Without(q.AllNotes(), own), own)))
	if r.Failure != nil {
		r.Failure = new(*r.Failure)
		r.Failure.Message = c.reword(j, r.Failure.Message)
	}
}

// reword returns a message of a job without the paths of the results that the jobs before it have staged.
func (c *Core) reword(j *job, message string) string {
	for ; j != nil && j.Result != nil; j = c.jobs[j.Continues] {
		message = j.Result.Reword(message)
	}
	return message
}
