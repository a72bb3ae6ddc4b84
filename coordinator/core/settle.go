package core

import (
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// An outage that outlasts its clock ends a job, and can leave half of its files in the output, or its uploads open. A
// cluster then repeats the missing step of the ended job, as a late step, until it gets another result than an outage:
//
//	undo or finish   the job is reopened with that result, and ends again after its remaining steps
//	cleanup          the job stays as it is
//
// The job has no claim between two tries, so another job or gc can take its output over. The steps find that out, as
// they do after a restart.

// latePause is the time between two tries of a late step.
const latePause = 5 * time.Second

// uncleaned is a job whose cleanup an outage has prevented.
type uncleaned struct {
	Conf          model.JobConf `json:"conf"` // only the fields that the cleanup needs
	MayHaveRecord bool          `json:"may_have_record,omitempty"`
}

// lateStep is the volatile state of the late steps of a job.
type lateStep struct {
	underway commit.Step
	at       time.Time // of the next try
}

// JobCleaned records that the first late cleanup of an ended job needs no further try.
type JobCleaned struct {
	Job model.JobID `json:"job"`
}

func (*JobCleaned) subject() model.JobID { return "" }

func (e *JobCleaned) apply(c *Core, _ *job, _ time.Time) error {
	j := c.jobs[e.Job]
	if j == nil || len(j.Uncleaned) == 0 {
		return fmt.Errorf("job %s has nothing to clean", e.Job)
	}
	j.Uncleaned = j.Uncleaned[1:]
	return nil
}

// endsInOutage returns JobEnded.Outage.
func (c *Core) endsInOutage(j *job) bool {
	return isOutage(j.pubFailure) && !c.cfg.OneProcess && !planted.Is(planted.NeverSettled)
}

// keepLateStep is called while a job ends in an outage.
func (j *job) keepLateStep() {
	if j.Unsettled != nil {
		j.Unsettled.Outage = true
	} else if j.Conf.StagingDir != "" {
		j.Uncleaned = append(j.Uncleaned, uncleaned{Conf: j.remainingConf(), MayHaveRecord: j.Pub.Begun && j.Pub.Stopping})
	}
}

func (j *job) settlesLate() bool { return j.Unsettled != nil && j.Unsettled.Outage }

func (j *job) hasLateStep() bool { return j.settlesLate() || len(j.Uncleaned) > 0 }

// findLateSteps updates Core.late. A follow-up passes its late steps to the first job of its chain.
func (c *Core) findLateSteps() {
	c.late = lists.Filter(c.jobList, func(j *job) bool { return j.hasLateStep() && c.jobs[j.Continues] == nil })
	for _, j := range c.late {
		if j.late.at.IsZero() {
			j.late.at = c.now.Add(latePause)
		}
	}
}

// lateDeadline returns when the next late step of a job begins. Older coordinators could not read JobCleaned.
func (c *Core) lateDeadline(j *job) (time.Time, bool) {
	isDue := c.jobs[j.ID] == j && j.State.Terminal() && j.hasLateStep() && j.late.underway == ""
	return j.late.at, isDue && len(c.older) == 0
}

// beginLateSteps begins the late steps whose pause has ended.
func (c *Core) beginLateSteps() {
	for _, j := range c.late {
		if at, waits := c.lateDeadline(j); !waits || at.After(c.now) {
			continue
		}
		a := PublishStep{Job: j.ID, Late: true}
		if j.settlesLate() {
			reopened := *j
			reopened.reopen()
			a.Step, a.Args = reopened.Pub.Next(), c.publishArgs(&reopened)
		} else {
			u := j.Uncleaned[0]
			a.Step, a.Args = commit.Cleanup, commit.StepArgs{Conf: u.Conf, MayHaveRecord: u.MayHaveRecord, Repeated: true}
		}
		j.late.underway = a.Step
		c.emit(a)
	}
}

// endLateStep takes the result of a late step; f is nil for a success. It reports whether the job is reopened, so that
// the result is that of its next step.
func (c *Core) endLateStep(id model.JobID, step commit.Step, f *model.Failure) (reopened bool) {
	j := c.jobs[id]
	if j == nil || j.late.underway != step {
		return false
	}
	switch {
	case isOutage(f):
	case step != commit.Cleanup:
		c.continuePublish(j)
	case len(c.older) == 0:
		c.append(Entry{JobCleaned: &JobCleaned{Job: id}})
	}
	j.late = lateStep{at: c.now.Add(latePause)}
	return step != commit.Cleanup && !j.State.Terminal()
}

// lateDetail describes what is left to do for an ended job; "" if readers of its output are not concerned.
func (j *job) lateDetail() string {
	if !j.settlesLate() {
		return ""
	}
	if pub := (commit.Publication{State: j.Unsettled.Pub}); pub.Committed() {
		return "unsettled: the coordinator completes the publish when it gets an answer"
	}
	return "unsettled: the coordinator undoes the publish when it gets an answer, unless the job has committed"
}
