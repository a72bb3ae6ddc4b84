package layout

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// MaxPause limits the pause of a schedule after failures, unless its interval is longer.
const MaxPause = time.Hour

// Schedule decides which job of a schedule (see model.JobSpec.IsSchedule) runs next, and when: in one process and on a
// cluster. The zero value is the state before the first run. Snapshots of coordinators contain the fields under their
// JSON names.
type Schedule struct {
	// Status has the results of the runs. Its fields Next and Current are not set.
	Status     model.ScheduleStatus `json:"status"`
	Reading    pace                 `json:"reading,omitzero"`
	Compacting pace                 `json:"compacting,omitzero"`
	// Compacts reports that the next run is a compaction.
	Compacts bool `json:"compacts,omitempty"`
	// Over reports that no run follows.
	Over bool `json:"over,omitempty"`
	// Result is the receipt of the schedule as a whole, as far as it has one: that of its runs if it has no interval, or
	// that of the failure with which it has ended.
	Result *model.Receipt `json:"result,omitempty"`
}

// pace determines when a run of one kind is due.
type pace struct {
	Next     time.Time `json:"next,omitzero"`
	Failures int       `json:"failures,omitempty"` // since the last run that succeeded
}

// Due returns when the next run is due; the zero time means at once.
func (s *Schedule) Due() time.Time {
	if s.Compacts {
		return time.Time{}
	}
	return s.Reading.Next
}

// Job returns the next run.
func (s *Schedule) Job(spec *model.JobSpec) model.JobSpec {
	if s.Compacts {
		return spec.CompactingRun()
	}
	return spec.ReadingRun()
}

// Ended records the result of the run that Job has returned.
//
// A failure that only the user can correct ends the schedule if it is that of the first run: most probably an option is
// wrong. A compaction that fails has a pause of its own, and does not delay the reading of new files.
func (s *Schedule) Ended(spec *model.JobSpec, r *model.Receipt) {
	run := r.Run()
	interval := spec.Interval()
	run.Compaction = s.Compacts
	s.record(run)
	if s.Compacts {
		s.Compacts = false
		s.Compacting.after(run, interval)
		if interval == 0 {
			s.Over, s.Result = true, withCompaction(*s.Result, r)
		}
		return
	}
	mistake := s.Reading.Next.IsZero() && r.Failure != nil && r.Failure.Reason == model.ReasonUser
	s.Reading.after(run, interval)
	s.Status.Failures = s.Reading.Failures
	paused := s.Compacting.Failures > 0 && r.Ended.Before(s.Compacting.Next)
	s.Compacts = spec.Compact && r.State == model.JobSucceeded && !paused
	if interval == 0 || mistake {
		s.Over, s.Result = !s.Compacts, r
	}
}

// Cancel ends the schedule between two runs.
func (s *Schedule) Cancel(now time.Time, why *model.Failure) {
	if !s.Over && s.Result != nil {
		s.Result = withCompaction(*s.Result, &model.Receipt{State: model.JobCancelled, Ended: now, Failure: why})
	}
	s.Over = true
}

// record adds a run to the status.
func (s *Schedule) record(r model.ScheduleRun) {
	st := &s.Status
	if !r.Compaction {
		st.Idle = nil
		if r.Nothing != "" {
			st.Idle = &r
		}
	}
	if r.Nothing != "" {
		if r.Compaction {
			s.addToRound(r.OnWaitingFiles())
		}
		return
	}
	st.Jobs++
	if r.State == model.JobSucceeded && !r.Compaction {
		st.Files += r.FilesIn
		st.Rows += r.Rows
	}
	kept := st.Runs[max(len(st.Runs)+1-model.MaxRuns, 0):]
	st.Runs = append(slices.Clone(kept), r) // callers have copies of the status
}

// addToRound adds the notes of a compaction that was no job to the run before it, because the status has no other place
// for them.
func (s *Schedule) addToRound(notes model.Notes) {
	st := &s.Status
	var run *model.ScheduleRun
	switch {
	case len(notes) == 0:
		return
	case st.Idle != nil:
		st.Idle = new(*st.Idle) // callers have copies of the status
		run = st.Idle
	default:
		st.Runs = slices.Clone(st.Runs)
		run = &st.Runs[len(st.Runs)-1]
	}
	notes = slices.Concat(run.AllNotes(), notes)
	run.Notes, run.NoteDetails = notes.Lines(), notes
}

// after sets the pace after a run. Runs begin at the interval, and one that takes longer is followed by the next one at
// once.
func (p *pace) after(r model.ScheduleRun, interval time.Duration) {
	if r.State == model.JobFailed {
		p.Failures++
		p.Next = r.Ended.Add(PauseAfter(p.Failures, interval))
		return
	}
	if r.State == model.JobSucceeded {
		p.Failures = 0
	}
	p.Next = r.Began.Add(interval)
	if p.Next.Before(r.Ended) {
		p.Next = r.Ended
	}
}

// PauseAfter returns the pause after a number of failures in a row: twice the interval after the first, and twice as
// long after each further one.
func PauseAfter(failures int, interval time.Duration) time.Duration {
	pause := interval
	for i := 0; i < failures && pause > 0 && pause < MaxPause; i++ {
		pause = min(2*pause, MaxPause)
	}
	return pause
}

// withCompaction returns the receipt of the job that has read the new files, with the result of the compaction that
// followed.
func withCompaction(r model.Receipt, c *model.Receipt) *model.Receipt {
	r.Ended = c.Ended
	r.Store.Add(c.Store)
	if t := c.Table; t != nil && t.Expired+t.ExpiredFiles > 0 { // only the compaction expires snapshots
		r.Table = new(*cmp.Or(r.Table, t))
		r.Table.Expired = t.Expired
		r.Table.ExpiredFiles, r.Table.ExpiredBytes = t.ExpiredFiles, t.ExpiredBytes
	}
	notes := r.AllNotes()
	switch {
	case c.State != model.JobSucceeded:
		f := model.Failure{Reason: model.ReasonKilled, Message: string(c.State)}
		if c.Failure != nil {
			f = *c.Failure
		}
		f.Message = fmt.Sprintf("the new rows (%d) are published, but the output was not compacted: %s", r.RowsOut,
			f.Message)
		r.State, r.Failure = c.State, &f
	case c.Nothing == "":
		notes = append(notes,
			model.CodeSeveralJobs.Notef("compacted %d files into %d (job %s)", c.FilesIn, c.FilesOut, c.Job))
	}
	skipped := lists.Of(c.BadFiles, model.BadFile.Note)
	for _, n := range slices.Concat(c.AllNotes(), skipped) {
		n.Text = "compaction: " + n.Text
		notes = append(notes, n)
	}
	r.SetNotes(model.ShortNotes(notes))
	return &r
}
