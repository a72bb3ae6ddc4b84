package web

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
)

// A schedule of a cluster has an id and a status like a job. Its runs are jobs, and only these are in a history.

// scheduleFigures returns the figures at the top of the screen of a schedule.
func scheduleFigures(s *model.ScheduleStatus) []figure {
	next := figure{name: "Next run", value: none}
	if !s.Next.IsZero() {
		next.value, next.remark = s.Next.UTC().Format(time.TimeOnly), s.Next.UTC().Format(time.DateOnly)+" UTC"
	}
	return []figure{next, {name: "Jobs", value: units.Count(s.Jobs)}, {name: "Files read", value: units.Count(s.Files)},
		{name: "Rows added", value: units.Count(s.Rows)}, {name: "Failures in a row", value: units.Count(s.Failures)}}
}

// lastRuns returns the last runs of a schedule, newest first.
func lastRuns(s *model.ScheduleStatus) []model.ScheduleRun {
	runs := slices.Clone(s.Runs)
	if s.Idle != nil {
		runs = append(runs, *s.Idle)
	}
	slices.SortStableFunc(runs, func(a, b model.ScheduleRun) int { return b.Began.Compare(a.Began) })
	return runs
}

// aboutRun describes what a run did.
func aboutRun(r model.ScheduleRun) string {
	if waiting := r.OnWaitingFiles(); len(waiting) > 0 && r.Failure == "" {
		return waiting[0].Text
	}
	if r.Compaction {
		return cmp.Or(r.Failure, r.Nothing, "compaction")
	}
	if r.Deleted > 0 {
		return "new files, which deleted " + units.Counted(r.Deleted, "row")
	}
	return cmp.Or(r.Failure, r.Nothing, "new files")
}

// scheduleRow returns the line of a schedule in the list of jobs.
func scheduleRow(r *history.Record, st *model.JobStatus) jobRow {
	row := jobRow{Summary: r.Summary(), detail: r.Detail, schedule: true}
	row.Kind, row.RowsIn = "schedule", st.Schedule.Rows
	row.FilesWait = st.HasWaitingFiles()
	return row
}
