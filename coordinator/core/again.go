package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A repeated submission returns the earlier job instead of a second job that writes the same rows, unless the earlier
// job certainly left the output unchanged:
//
//	the same request   the earlier job in any state: the caller lost the answer
//	the same output,   the earlier job while it runs, and if it succeeded;
//	name and key       a new job if it failed or was cancelled, and its publish is undone;
//	                   the earlier job, which continues its publish, if that is neither finished nor undone
//
// An append stores its key in the output, where the plan of a new job finds it. So a new job is also started if the
// output has lost the key or one of its partitions, if the earlier append had no rows or its outcome is unknown, or if
// the output is a table, whose keys only a plan reads.

// unsettled is the state of a job that ended while its publish was neither finished nor undone.
type unsettled struct {
	Conf      model.JobConf     `json:"conf"` // only the fields that the remaining steps need
	Pub       commit.State      `json:"pub"`
	Published commit.StepResult `json:"published"`
	Stopping  *JobStopping      `json:"stopping,omitempty"`
	// Manifests list the files that an undo renames back; there are none after the commit point.
	Manifests []model.ManifestRef `json:"manifests,omitempty"`
	// Changes are the counts of a job that changes rows, for its receipt.
	Changes *model.RowChanges `json:"changes,omitempty"`
}

// unsettledOf is called while a job ends. It returns nil if no step of the publish remains. A remaining cleanup does
// not count: the core abandons a cleanup without a journal entry, so after a replay it always seems to remain.
func unsettledOf(j *job) *unsettled {
	if next := j.Pub.Next(); next == "" || next == commit.Cleanup || j.Conf.StagingDir == "" {
		return nil
	}
	u := &unsettled{
		Conf: model.JobConf{Job: j.Conf.Job, UUID: j.Conf.UUID, Out: j.Conf.Out, StagingDir: j.Conf.StagingDir},
		Pub:  j.Pub.State, Published: j.Published, Stopping: j.Stopping,
	}
	if t := j.Conf.ToTable; t != nil {
		u.Conf.ToTable = &model.TableWriting{Record: t.Record, Encryption: t.Encryption}
	}
	if j.Change != nil {
		u.Changes = &j.Change.Rows
	}
	if !j.Pub.Committed() {
		u.Manifests = j.manifests()
	}
	return u
}

// repeatedJob returns the job that a submission repeats, nil for none.
func (c *Core) repeatedJob(e Submit) *job {
	for _, j := range c.jobList {
		sameRequest := e.Request != "" && j.Request == e.Request
		if j.ID == e.Job || sameRequest {
			return j
		}
	}
	for _, j := range slices.Backward(c.jobList) {
		if !e.Spec.Repeats(&j.Spec) || j.leftOutputUnchanged() {
			continue
		}
		mayLackKey := e.LacksKey || j.State != model.JobSucceeded || j.wroteTable() || j.hadNoRows()
		if e.Spec.AppendsOnce() && j.hasKeyInOutput() && mayLackKey {
			return nil
		}
		return j
	}
	return nil
}

// hasKeyInOutput reports whether the job is an ended append that stored its key in the output, or found it there. The
// output then contains the key as long as it contains the rows.
func (j *job) hasKeyInOutput() bool {
	foundKey := j.Spec.AppendsOnce() && j.Receipt != nil && j.Receipt.Nothing != ""
	return j.State.Terminal() && !j.canContinue() && (j.KeyMarker != "" || foundKey || j.wroteTable())
}

// hadNoRows reports whether the job has ended because of an input without rows, for which it stores no key.
func (j *job) hadNoRows() bool {
	r := j.Receipt
	if r == nil || (r.Changes != nil && r.Changes.Superseded > 0 && j.KeyMarker != "") {
		return false
	}
	return r.RowsIn+r.RowsOut == 0 && r.Nothing != j.Spec.AppendedBefore()
}

// wroteTable reports whether the job has ended after it began to publish in a table.
func (j *job) wroteTable() bool { return j.Receipt != nil && j.Receipt.Table != nil }

// leftOutputUnchanged reports whether the job has ended and its output is certainly unchanged.
func (j *job) leftOutputUnchanged() bool {
	unknown := j.Failure != nil && j.Failure.Reason == model.ReasonUnknownOutcome
	unsuccessful := j.State.Terminal() && j.State != model.JobSucceeded
	return unsuccessful && !unknown && !j.canContinue() && !j.Failure.HasCode(model.CodeUnsettled)
}

// canContinue reports whether the publish of an ended job can be finished or undone. Snapshots of earlier versions
// also mark a job as unsettled if only its cleanup remains; such a job does not continue.
func (j *job) canContinue() bool {
	if j.Unsettled == nil {
		return false
	}
	pub := commit.Publication{State: j.Unsettled.Pub}
	return pub.Next() != commit.Cleanup
}

// continuePublish lets a job that ended unsettled continue its publish.
func (c *Core) continuePublish(j *job) {
	if !j.canContinue() {
		return
	}
	c.append(Entry{JobReopened: &JobReopened{Job: j.ID}})
	c.restartPublish(j)
}

func (r *JobReopened) apply(c *Core, _ *job, _ time.Time) error {
	j := c.jobs[r.Job]
	if j == nil || j.Unsettled == nil {
		return fmt.Errorf("job %s has nothing to continue", r.Job)
	}
	u := j.Unsettled
	j.Conf = u.Conf
	j.Pub = commit.Publication{State: u.Pub}
	j.Published = u.Published
	j.Stopping = u.Stopping
	j.setOptions()
	j.State = model.JobPublishing
	j.Failure = nil
	j.Unsettled = nil
	j.Undoing = u.Manifests
	if u.Changes != nil {
		j.Change = &PlannedChange{Change: layout.Change{Rows: *u.Changes}}
	}
	c.endedBytes -= j.EndedBytes
	j.EndedBytes = 0
	at, _ := slices.BinarySearchFunc(c.active, j.Seq, func(o *job, seq int) int { return o.Seq - seq })
	c.active = slices.Insert(c.active, at, j)
	c.markChanged(j)
	return nil
}
