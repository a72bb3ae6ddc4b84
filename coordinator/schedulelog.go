package coordinator

import (
	"fmt"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// noteSchedule adds the lines of schedules: one for each run that was a job. c has applied the entry.
func (l *jobLog) noteSchedule(e *core.Entry, c *core.Core) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case e.ScheduleSubmitted != nil:
		s := e.ScheduleSubmitted
		l.jobs[s.Schedule] = &jobLines{}
		l.order = append(l.order, s.Schedule)
		l.forgetOld()
		l.add(s.Schedule, e, "submitted: the output is "+s.Spec.Out)
	case e.RunSkipped != nil:
		l.forget(e.RunSkipped.Job)
	case e.JobEnded != nil && e.JobEnded.Receipt != nil:
		if st, _ := c.Job(e.JobEnded.Job); l.jobs[st.RunOf] != nil {
			l.add(st.RunOf, e, describeRun(e.JobEnded.Receipt))
		}
	case e.ScheduleEnded != nil && l.jobs[e.ScheduleEnded.Schedule] != nil:
		id := e.ScheduleEnded.Schedule
		st, _ := c.Job(id)
		l.add(id, e, string(st.State))
		l.jobs[id].Ended = true
		l.jobs[id].cut(maxEndedJobLines)
	}
}

func describeRun(r *model.Receipt) string {
	switch {
	case r.Failure != nil:
		return fmt.Sprintf("job %s ended as %s: %s", r.Job, r.State, r.Failure.Message)
	case r.Nothing != "":
		return fmt.Sprintf("job %s added no rows: %s", r.Job, r.Nothing)
	case r.Changes != nil:
		c := r.Changes
		return fmt.Sprintf("job %s succeeded: files read %d, rows inserted %d, replaced %d, skipped as duplicate or "+
			"outdated %d, removed %d",
			r.Job, r.FilesIn-c.RewrittenFiles, c.Inserted, c.Replaced, c.Superseded, c.Removed)
	case r.Mode == model.ModeCompact:
		return fmt.Sprintf("job %s compacted %d files into %d", r.Job, r.FilesIn, r.FilesOut)
	}
	return fmt.Sprintf("job %s succeeded: files read %d, rows added %d", r.Job, r.FilesIn, r.RowsOut)
}
