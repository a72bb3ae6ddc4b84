package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A submission with the request of an earlier job gets that job in any state: the caller has lost the answer. One with
// the output, name and key of an earlier job gets:
//
//	the earlier job                        the same job              another job
//	runs                                   the earlier one           a refusal
//	has neither finished nor undone        the earlier one, which    a new job
//	its publish                            continues its publish
//	has left the output unchanged          a new job                 a new job
//	has ended otherwise, in mode error     the earlier one, unless   a new job
//	                                       the output is empty
//	... and both are appends               the earlier one           the earlier one
//	... in another mode, or with New       a new job                 a new job
//
// The input of an overwrite or an upsert may have been corrected, and a second run doubles no rows. A client without
// requests has only the key to repeat a call, so it gets any earlier job that may have changed the output.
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
	// Outage states that the coordinator repeats the next step by itself; see settle.go.
	Outage bool `json:"outage,omitempty"`
}

// remainingConf returns the configuration of a job for the steps after its end.
func (j *job) remainingConf() model.JobConf {
	conf := model.JobConf{Job: j.Conf.Job, UUID: j.Conf.UUID, Out: j.Conf.Out, StagingDir: j.Conf.StagingDir}
	conf.OutEncryption = j.Conf.OutEncryption
	if t := j.Conf.ToTable; t != nil {
		conf.ToTable = &model.TableWriting{Record: t.Record, Encryption: t.Encryption}
	}
	return conf
}

// unsettledOf is called while a job ends. It returns nil if no step of the publish remains. A remaining cleanup does
// not count: the core abandons a cleanup without a journal entry, so after a replay it always seems to remain. The
// publish of a staged result does not change the output.
func unsettledOf(j *job) *unsettled {
	next := j.Pub.Next()
	if next == "" || next == commit.Cleanup || j.Conf.StagingDir == "" || j.Staging != nil {
		return nil
	}
	u := &unsettled{Conf: j.remainingConf(), Pub: j.Pub.State, Published: j.Published, Stopping: j.Stopping}
	if j.Change != nil {
		u.Changes = &j.Change.Rows
	}
	if !j.Pub.Committed() {
		u.Manifests = j.manifests()
	}
	return u
}

// repeatedJob returns the job that a submission repeats, or why it is refused; neither if it starts a new job.
func (c *Core) repeatedJob(e Submit) (*job, *model.Failure) {
	for _, j := range c.jobList {
		sameRequest := e.Request != "" && j.Request == e.Request
		if j.ID == e.Job || sameRequest {
			return j, nil
		}
	}
	for _, j := range slices.Backward(c.jobList) {
		switch {
		case !e.Spec.Repeats(&j.Spec) || j.leftOutputUnchanged():
			continue
		case e.joins(j):
			return j, nil
		case !j.State.Terminal():
			return nil, e.keyInUse(c.firstOfChain(j).ID)
		}
		break
	}
	return nil, nil
}

// joins reports whether a submission gets the last job with its key that runs, or may have changed the output.
func (e *Submit) joins(j *job) bool {
	mayLackKey := e.LacksKey || j.State != model.JobSucceeded || j.wroteTable() || j.hadNoRows()
	switch {
	case e.Spec.AppendsOnce() && j.hasKeyInOutput() && mayLackKey:
		return false
	case e.Request == "": // the key is all that the caller has to repeat a call
		return true
	case j.State.Terminal() && j.Spec.AppendsOnce() && e.Spec.AppendsOnce(): // the key names the rows, in any files
		return true
	}
	unfinished := !j.State.Terminal() || j.canContinue()
	wouldBeRefused := e.Spec.Mode == model.ModeError && !e.LacksKey
	return (unfinished || wouldBeRefused) && sameJob(e.Spec, j.Spec)
}

// keyInUse refuses a submission whose key belongs to another job that runs.
func (e *Submit) keyInUse(other model.JobID) *model.Failure {
	return model.Failf(model.ReasonConflict,
		"job %s still writes to %s with the same name and key %q, but with another input or other options: "+
			"wait for it with `%s`, and submit this job again",
		other, e.Spec.Out, e.Spec.Key, model.Command("sluice wait "+string(other)))
}

// sameJob reports whether two jobs with the same output ask for the same result.
func sameJob(a, b model.JobSpec) bool { return sameOptions(askedFor(a), askedFor(b)) }

// askedFor returns a job without the spelling of its output, its resources, and what Sluice itself has added.
func askedFor(s model.JobSpec) model.JobSpec {
	s.Out, s.OutTable = "", ""
	s.Wait, s.Timeout = "", ""
	s.Pool, s.Replicas = "", 0
	s.MaxThreads = 0
	s.MaxMemory, s.MaxScratch = 0, 0
	s.Defaulted = nil
	s.Types = slices.DeleteFunc(slices.Clone(s.Types), func(t string) bool { return slices.Contains(s.LateTypes, t) })
	s.LateTypes, s.Replans = nil, 0
	s.Outgrown = false
	if s.OnBadFile == model.BadFileLeave {
		s.OnBadFile = model.BadFileFail
	}
	return s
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
	if r == nil || (r.Changes != nil && r.Changes.LeftOut() > 0 && j.KeyMarker != "") {
		return false
	}
	return r.RowsIn+r.RowsOut == 0 && !j.Repeated && !olderRepetition(r.Nothing)
}

// wroteTable reports whether the job has ended after it began to publish in a table.
func (j *job) wroteTable() bool { return j.Receipt != nil && j.Receipt.Table != nil }

// leftOutputUnchanged reports whether the job has ended and its output is certainly unchanged.
func (j *job) leftOutputUnchanged() bool {
	unknown := j.Failure != nil && j.Failure.Reason == model.ReasonUnknownOutcome
	unsuccessful := j.State.Terminal() && j.State != model.JobSucceeded
	return unsuccessful && !unknown && !j.canContinue() && !isUnsettled(j.Failure)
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
	if j.late.underway == j.pubAction.Step {
		j.pubAction = commit.Action{}
	}
}

func (r *JobReopened) apply(c *Core, _ *job, _ time.Time) error {
	j := c.jobs[r.Job]
	if j == nil || j.Unsettled == nil {
		return fmt.Errorf("job %s has nothing to continue", r.Job)
	}
	j.reopen()
	c.endedBytes -= j.EndedBytes
	j.EndedBytes = 0
	at, _ := slices.BinarySearchFunc(c.active, j.Seq, func(o *job, seq int) int { return o.Seq - seq })
	c.active = slices.Insert(c.active, at, j)
	c.markChanged(j)
	return nil
}

// reopen restores the state that the remaining steps of an unsettled job need.
func (j *job) reopen() {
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
}
