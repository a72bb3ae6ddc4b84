package core

import (
	"fmt"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Schedules returns the status of all stored schedules, in the order in which they were submitted.
func (c *Core) Schedules() []model.JobStatus { return lists.Of(c.schedules, c.scheduleStatus) }

// scheduleStatus returns what clients see of a schedule. During a run it has the stages of that job.
func (c *Core) scheduleStatus(s *schedule) model.JobStatus {
	runs := s.Plan.Status
	runs.Current = s.Current
	st := model.JobStatus{
		Job: s.ID, Name: s.Spec.Name, User: s.User, State: s.State, Submitted: s.Submitted, Ended: s.Ended, Spec: s.Spec,
		Schedule: &runs, Request: s.Request,
	}
	if s.State.Terminal() {
		st.Failure = s.Cancelled
		if s.Plan.Result != nil {
			r := *s.Plan.Result
			r.Job = s.ID
			st.Receipt, st.Failure = &r, r.Failure
		}
		return st
	}
	if j := c.jobs[s.Current]; j != nil {
		run := c.status(j)
		st.Stages, st.RowsTotal = run.Stages, run.RowsTotal
		st.Progress = run.Progress
	} else if !s.Plan.Over && s.Cancelled == nil {
		runs.Next, _ = s.deadline(c.now)
	}
	st.Detail = c.scheduleDetail(s, &runs)
	return st
}

// scheduleDetail describes what a schedule does or waits for.
func (c *Core) scheduleDetail(s *schedule, runs *model.ScheduleStatus) string {
	every := ""
	if s.Spec.Every != "" {
		every = "every " + s.Spec.Every + ": "
	}
	j := c.jobs[s.Current]
	switch {
	case s.Cancelled != nil || s.Plan.Over:
		return "stopping"
	case j != nil && j.upgrade.why != "":
		return every + c.detail(j)
	case j != nil && j.mayBeSkipped() && s.Plan.Compacts:
		return every + "looking for small files"
	case j != nil && j.mayBeSkipped():
		return every + "looking for new files"
	case j != nil:
		if why := c.detail(j.workingJob()); why != "" {
			return fmt.Sprintf("%sjob %s: %s", every, j.ID, why)
		}
		return fmt.Sprintf("%sjob %s runs", every, j.ID)
	case runs.Failures > 0:
		return fmt.Sprintf("%sfailure %d in a row, next run at %s UTC", every, runs.Failures, runs.Next.Format("15:04:05"))
	}
	return fmt.Sprintf("%snext run at %s UTC", every, runs.Next.Format("15:04:05"))
}
