package core

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

// status returns what clients see of a job.
func (c *Core) status(first *job) model.JobStatus {
	j := first.workingJob()
	s := model.JobStatus{
		Job: first.ID, Name: j.Spec.Name, User: first.User, State: j.State, Detail: c.detail(j),
		Submitted: first.Submitted, Ended: j.Ended, Spec: j.Spec,
		Stages: j.Final, RowsTotal: j.InRows, Failure: j.Failure, Receipt: j.Receipt, TraceParent: first.TraceParent,
		RunOf: first.RunOf, Request: first.Request, Warnings: j.warningTexts(), NoteDetails: j.warnings(),
	}
	if j.Staging != nil && j.followUp == nil && j.State == model.JobPublishing { // the output is not concerned yet
		s.State = model.JobRunning
	}
	if why := cmp.Or(j.upgradeText(), j.waitsFor()); why != "" {
		s.SetWaiting(why)
	}
	if !j.State.Terminal() {
		if text := j.requestsSoFar().Throttling(); text != "" {
			s.Detail = strings.TrimPrefix(s.Detail+"; "+text, "; ")
		}
		if j.Final == nil {
			s.Stages = c.stageStatuses(j)
		}
		if j.followUp != nil {
			s.Failure = j.followUp.Failure // the follow-up has ended, and j ends with its result
		} else if j.Stopping != nil {
			if _, again := c.followUpSpec(j); !again {
				s.Failure = j.Stopping.Failure
			}
		}
	}
	s.Progress = progressOf(first, s.Stages)
	return s
}

// detail describes what an unfinished job waits for.
func (c *Core) detail(j *job) string {
	step := j.Pub.Underway()
	failsAt, lacksExecutor := c.noExecutorDeadline(j)
	switch {
	case j.State.Terminal():
		return j.lateDetail()
	case c.outageDetail(j) != "" && !lacksExecutor:
		return c.outageDetail(j)
	case j.Stopping != nil && (j.planning || step == ""):
		return "stopping"
	case j.Stopping != nil:
		return fmt.Sprintf("stopping: %s", step)
	case j.upgrade.why != "":
		return "waiting: " + j.upgradeText()
	case j.State == model.JobPlanning && !lacksExecutor:
		return j.planDetail()
	case j.State == model.JobPublishing && step == "" && j.pubFailure != nil:
		return fmt.Sprintf("%s failed and will be tried again: %s", j.Pub.Next(), j.pubFailure.Message)
	case j.State == model.JobPublishing:
		return string(step)
	case !c.noExecutorSince.IsZero() && c.launchers != nil:
		return "waiting for a launcher to start an executor"
	case !c.noExecutorSince.IsZero():
		return fmt.Sprintf("waiting for an executor until %s: start one with the cluster's --token-file; the log of one that runs has the reason why it is not registered",
			failsAt.UTC().Format("15:04:05"))
	case !j.noProgramsSince.IsZero():
		lack, _ := c.lacksPrograms(j)
		return fmt.Sprintf("waiting until %s: %s", j.noProgramsSince.Add(c.cfg.NoExecutorGrace).UTC().Format("15:04:05"),
			noProgramsText(lack))
	}
	if text := cmp.Or(c.hangDetail(j), c.suspectDetail(j), c.sched.WhyDeferred(j.ID), j.lossText()); text != "" {
		return text
	}
	waits := describeWaits(j.fetches.waits)
	for n := range j.Stages {
		if k := c.sched.Counts(j.stageID(n)); n+1 < len(j.Stages) && k.Done < k.Tasks && c.sched.Wanted(j.stageID(n)) {
			return strings.TrimSuffix(fmt.Sprintf("lost outputs of stage %d are made again: %d; %s", n, k.Tasks-k.Done, waits),
				"; ")
		}
	}
	if waits != "" {
		return waits
	}
	if outage := c.describeOutage(j); outage != "" {
		return outage
	}
	why := c.sched.WhyIdle(j.ID)
	if why != "" && j.inPasses() && j.fullDisks.scratch {
		return "the scratch space is used up: the job waits for room, or continues with a smaller pass"
	}
	if why != "" && j.lastFailed != "" {
		why += "; the last failure: " + j.lastFailed
	}
	return why
}

func (c *Core) stageStatuses(j *job) []model.StageStatus {
	out := make([]model.StageStatus, 0, len(j.Stages))
	for n, st := range j.Stages {
		if !st.Fixed {
			continue
		}
		k := st.Counts
		live := j.live() && !j.isPast(n)
		if live {
			k = c.sched.Counts(j.stageID(n))
		}
		s := model.StageStatus{
			Stage: n, Kind: st.Kind, Tasks: k.Tasks, Done: k.Done, Running: k.Running, Failed: k.Failed, Lost: k.Lost,
			Rows: st.Rows, Bytes: st.Bytes, Files: st.Files, RowsGoal: j.rowsGoal(n),
		}
		st.Profile.show(&s)
		if live {
			s.TaskSeconds = c.sched.TaskSeconds(j.stageID(n))
		}
		if len(j.Planned) > 0 {
			s.Name = j.Planned[n].Name
			j.showKey(&s)
		} else if j.rewrites(n) {
			s.Name = rewriteName
		} else if p := j.passOf(n); p != nil {
			var shown bool
			if s.Name, shown = p.stageName(st.Kind); !shown {
				continue
			}
		}
		for id, p := range j.progress { // sums do not depend on the order
			if a, ok := c.sched.Attempt(id); ok && id.Task.Stage == n && a.State == scheduler.AttemptRunning {
				s.Rows += p.Rows
				s.Bytes += p.Bytes
				s.Files += p.Files
			}
		}
		// The rows of text files are an estimate, and a query can write more rows than it reads.
		if s.Rows > s.RowsGoal && s.Done < s.Tasks {
			s.RowsGoal = 0
		}
		out = append(out, s)
	}
	return out
}

// rowsGoal is the number of rows that a stage has when it is finished: the rows of the input, or those in the map
// outputs that it reads.
func (j *job) rowsGoal(n int) int64 {
	switch {
	case len(j.shapes[n].Needs) > 0:
	case len(j.Planned) > 0:
		return j.Stages[n].Expected
	case j.rewrites(n):
		return j.Change.InputRows
	default:
		return j.rowsOfInput()
	}
	return lists.Sum(j.Stages[n].Ranges, func(r model.ReduceRange) int64 { return r.Rows })
}
