package ui

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// Run prints the line of a run for a log, and one for each of its notes. next is when new files are looked for again;
// it is shown after a failure, unless it is zero.
func Run(w io.Writer, r model.ScheduleRun, next time.Time) error {
	p := &printer{w: w}
	at := r.Ended.UTC().Format(time.RFC3339)
	text := runResult(r)
	if r.Job != "" {
		text = fmt.Sprintf("job %s %s", r.Job, text)
	}
	switch {
	case r.State == model.JobFailed && !r.Compaction && !next.IsZero():
		text += "; next run in " + units.Seconds(next.Sub(r.Ended))
	case r.State == model.JobSucceeded && r.Nothing == "":
		text += " in " + units.Duration(r.Ended.Sub(r.Began))
	}
	p.line("%s %s", at, text)
	for _, n := range r.AllNotes() {
		p.note(at+" ", n)
	}
	return p.err
}

// runResult describes what a run has done, in one line.
func runResult(r model.ScheduleRun) string {
	why := strings.ReplaceAll(r.Failure, "\n", "; ")
	switch {
	case r.State == model.JobFailed && r.Compaction:
		return "failed to compact: " + why
	case r.State == model.JobFailed:
		return "failed: " + why
	case r.State != model.JobSucceeded:
		return "was " + why
	case r.Nothing != "" && r.Compaction: // it may have expired snapshots
		return "nothing to compact: " + r.Nothing
	case r.Nothing != "":
		return "nothing to do: " + r.Nothing
	case r.Compaction:
		return fmt.Sprintf("compacted %s into %s", counted(r.FilesIn, "file"), Count(r.FilesOut))
	}
	read := "read " + counted(r.FilesIn, "new file")
	if r.Deleted > 0 {
		read += ", deleted " + counted(r.Deleted, "row")
	}
	return fmt.Sprintf("%s and added %s as %s", read, counted(r.Rows, "row"), counted(r.FilesOut, "file"))
}

// Schedules prints a table of schedules.
func Schedules(w io.Writer, all []model.JobStatus, now time.Time) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "no schedules")
		return err
	}
	t := columns("id", "name", "every", "state", "last job", "next run", ">failures", ">jobs", ">files", ">rows")
	for _, j := range all {
		s := j.Schedule
		last, next := "-", "-"
		if n := len(s.Runs); n > 0 {
			last = since(now, s.Runs[n-1].Ended)
		}
		if s.Current != "" {
			next = "now"
		} else if !s.Next.IsZero() {
			next = "in " + units.Seconds(max(s.Next.Sub(now), 0))
		}
		t.AppendRow([]any{j.Job, j.Name, j.Spec.Every, stateInList(&j), last, next, s.Failures, Count(s.Jobs),
			Count(s.Files), Count(s.Rows)})
	}
	return block(w, t)
}

// schedule prints the last runs of a schedule; s may be nil.
func (p *printer) schedule(s *model.ScheduleStatus, now time.Time) {
	if s == nil {
		return
	}
	p.pair("total", "%s, which read %s and added %s", counted(s.Jobs, "job"), counted(s.Files, "file"),
		counted(s.Rows, "row"))
	if r := s.Idle; r != nil {
		p.pair("last run", "%s, %s", since(now, r.Ended), runResult(*r))
		p.notes(r.AllNotes())
	}
	if len(s.Runs) == 0 {
		return
	}
	t := columns("job", "ended", ">time", "result")
	for _, r := range s.Runs {
		t.AppendRow([]any{r.Job, since(now, r.Ended), units.Duration(r.Ended.Sub(r.Began)), runResult(r)})
	}
	p.table(t.Render())
	if s.Idle == nil { // else its notes are above
		p.notes(s.OnWaitingFiles())
	}
}
