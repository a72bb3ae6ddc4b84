package keep

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// maxValidity is the time after which an unchanged table is examined again. A job can die in it without a commit.
const maxValidity = 24 * time.Hour

// memory is what a process remembers about a table between its rounds.
type memory struct {
	// idle is the last finding, if it had nothing to do.
	idle      *finding
	inventory inventory
	// nextSweep is when a round looks for orphans again, and sweepRefusal is why the last one could not.
	nextSweep    time.Time
	sweepRefusal error
	// failed is the finding of the last failure, and failures their number since the last success.
	failed   *finding
	failures int
	// state and reason are those of the last round, and noted has the reported notes by their codes.
	state  State
	reason string
	noted  map[model.Code]model.Notes
}

// examined remembers a finding that later rounds can use again.
func (m *memory) examined(f *finding) {
	m.idle = nil
	if f.stamp != "" && f.err == nil && f.damage == nil && !f.hasWork() { // a file can be restored without a commit
		m.idle = new(*f)
	}
}

// withStamp returns the last finding if it still holds; else nil.
func (m *memory) withStamp(stamp string, now time.Time) *finding {
	if m.idle == nil || m.idle.stamp != stamp || !now.Before(m.idle.validUntil) {
		return nil
	}
	return m.idle
}

// duringPause returns the finding for a table that has failed, if its pause lasts; else nil.
func (m *memory) duringPause(now time.Time) *finding {
	if m.failed == nil || !now.Before(m.failed.PausedUntil) {
		return nil
	}
	f := *m.failed
	f.paused = true
	f.Work, f.Jobs = Work{}, nil
	return &f
}

// conclude sets the state of a table at the end of its turn, and removes what was reported before.
func (k *Keeper) conclude(ctx context.Context, f *finding) {
	m := k.memories[f.Name]
	inReason := f.errNote
	switch {
	case f.paused:
	case f.err != nil && isRefusal(f.err):
		f.State, f.Reason = StateRefused, f.err.Error()
	case f.err != nil:
		f.State, f.Reason = StateFailed, f.err.Error()
	case f.damage != nil:
		f.State, f.Reason = StateDamaged, f.damage.Error()
		f.Due, inReason = true, f.damageNote
	case m.sweepRefusal != nil: // it gets no pause, which would also stop the compactions
		f.State, f.Reason = StateRefused, m.sweepRefusal.Error()
	case f.unfinished.Code != "":
		f.State, f.Reason = StateDue, f.unfinished.Text
		f.Due, inReason = true, f.unfinished
	case f.Due:
		f.State = StateDue
	case len(f.Jobs) > 0 || f.Work.OrphanFiles > 0:
		f.State = StateDone
	default:
		f.State = StateGood
	}
	if !f.Due {
		f.DueSince = time.Time{}
	}
	// A refusal that only a job finds, such as that of a commit, costs the work of the job. So it gets the pause, too.
	switch {
	case f.paused:
	case f.State == StateFailed || (f.err != nil && len(f.Jobs) > 0):
		m.failures++
		if k.c.Interval > 0 {
			f.PausedUntil = clock.Now(ctx).Add(layout.PauseAfter(m.failures, k.c.Interval)).UTC()
		}
		m.failed = new(*f)
	default:
		m.failed, m.failures = nil, 0
	}
	failedAgain := f.State == StateFailed && !f.paused
	f.Repeated = f.State == m.state && f.Reason == m.reason && !failedAgain
	m.state, m.reason = f.State, f.Reason
	f.NoteDetails = lists.Without(m.unreported(f.NoteDetails, len(f.Jobs) > 0), model.Notes{inReason})
	f.Notes = f.NoteDetails.Lines()
}

// isRefusal reports whether an error lasts until the table or an option is changed.
func isRefusal(err error) bool {
	return model.AsFailure(err, model.ReasonIO).Reason == model.ReasonUser && !restcatalog.IsOutage(err)
}

// unreported returns the new notes of a round. The figures in a note change from round to round, so a note is new only
// if the table has more notes with its code than before. Only a round with a job shows all notes, so after such a
// round those that have ended are forgotten, and are reported again if they return.
func (m *memory) unreported(notes model.Notes, hadJob bool) (fresh model.Notes) {
	now := map[model.Code]model.Notes{}
	for _, note := range notes {
		if !slices.Contains(now[note.Code], note) {
			now[note.Code] = append(now[note.Code], note)
			fresh = append(fresh, note)
		}
	}
	fresh = lists.Filter(fresh, func(note model.Note) bool {
		before := m.noted[note.Code]
		return len(now[note.Code]) > len(before) && !slices.Contains(before, note)
	})
	for code, before := range m.noted {
		if !hadJob && len(before) > len(now[code]) {
			now[code] = before
		}
	}
	m.noted = now
	return fresh
}
