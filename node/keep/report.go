package keep

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// State is the state of a table at the end of a round.
type State string

// The states.
const (
	// StateGood means that nothing was due.
	StateGood State = "good"
	// StateDone means that the jobs of the round have done all that was due.
	StateDone State = "done"
	// StateDue means that work is left: in a dry run, beyond a limit, after a conflict with another writer, or because
	// an expiry may not delete its files.
	StateDue State = "due"
	// StateDamaged means that a file cannot be read. Its partition stays as it is, and the others are kept.
	StateDamaged State = "damaged"
	// StateRefused means that Sluice does not support the table, or may not change it.
	StateRefused State = "refused"
	// StateFailed means that the examination or a job has failed, in this round or before a pause.
	StateFailed State = "failed"
)

// States are all states.
var States = []State{StateGood, StateDone, StateDue, StateDamaged, StateRefused, StateFailed}

// IsFault reports whether a table needs its owner.
func (s State) IsFault() bool { return s == StateDamaged || s == StateRefused || s == StateFailed }

// Table is what a round has found in a table or a directory, and what it has done.
type Table struct {
	// Name is a directory, or like "table:db.events".
	Name string `json:"name"`
	// Format is "iceberg", "delta" or "directory"; "" if it is not known.
	Format string `json:"format"`
	// Location is the directory that the metadata of a table names.
	Location string `json:"location,omitempty"`
	State    State  `json:"state"`
	// Reason explains the state, if that is necessary.
	Reason string `json:"reason,omitempty"`
	// Due reports that work is left, as far as that is known; DueSince is when the oldest of it became due.
	Due      bool      `json:"due"`
	DueSince time.Time `json:"due_since,omitzero"`
	// PausedUntil is when a table that has failed is examined again.
	PausedUntil time.Time `json:"paused_until,omitzero"`

	// These describe the table before the jobs of the round. Snapshots are the commits in the log of Delta, which only a
	// dry run counts.
	Files       int64 `json:"files"`
	Bytes       int64 `json:"bytes"`
	SmallFiles  int64 `json:"small_files"`
	DeleteFiles int64 `json:"delete_files"`
	Snapshots   int64 `json:"snapshots"`

	// Work is what the jobs have done, or in a dry run would do.
	Work Work          `json:"work"`
	Jobs []model.JobID `json:"jobs,omitempty"`
	// ExpiredPaths and OrphanPaths are the files that would be removed. Only a dry run lists them.
	ExpiredPaths []string `json:"expired_paths,omitempty"`
	OrphanPaths  []string `json:"orphan_paths,omitempty"`
	// Notes are those that the process has not reported for the table before.
	Notes []string `json:"notes,omitempty"`
	// NoteDetails are the same notes with their codes.
	NoteDetails model.Notes `json:"note_details,omitempty"`
	// Repeated reports that the round before had the same state and reason, and that no new failure has occurred.
	Repeated bool `json:"-"`
}

// Work counts what compactions do.
type Work struct {
	FilesRewritten int64 `json:"files_rewritten"`
	BytesRewritten int64 `json:"bytes_rewritten"`
	// FilesSaved is the number of data files that the table has fewer afterwards.
	FilesSaved       int64 `json:"files_saved"`
	SnapshotsExpired int64 `json:"snapshots_expired"`
	ExpiredFiles     int64 `json:"expired_files"`
	ExpiredBytes     int64 `json:"expired_bytes"`
	OrphanFiles      int64 `json:"orphan_files,omitempty"`
	OrphanBytes      int64 `json:"orphan_bytes,omitempty"`
}

func (w *Work) add(other Work) {
	w.FilesRewritten += other.FilesRewritten
	w.BytesRewritten += other.BytesRewritten
	w.FilesSaved += other.FilesSaved
	w.SnapshotsExpired += other.SnapshotsExpired
	w.ExpiredFiles += other.ExpiredFiles
	w.ExpiredBytes += other.ExpiredBytes
	w.OrphanFiles += other.OrphanFiles
	w.OrphanBytes += other.OrphanBytes
}

// Round is the result of a round.
type Round struct {
	Began  time.Time `json:"began"`
	Ended  time.Time `json:"ended"`
	DryRun bool      `json:"dry_run"`
	// Tables are ordered with the worst first: those with a fault, then by the files that are saved.
	Tables []Table `json:"tables"`
	// Work has the sums of the tables.
	Work Work `json:"work"`
	// Faults counts the tables that are damaged, refused or failed.
	Faults int `json:"faults"`
	// LongestWait is for how many seconds the table that has waited longest has been due, at the end of the round.
	LongestWait float64 `json:"longest_wait_seconds"`
	// Problems are the listings of the catalog that have failed. Their tables are missing in this round.
	Problems []string `json:"problems,omitempty"`
	// Warnings name the exclusions that match nothing, and the tables whose files cannot be protected.
	Warnings []string `json:"warnings,omitempty"`
	// NoteDetails are these warnings with their codes.
	NoteDetails model.Notes `json:"note_details,omitempty"`
}

// end orders the tables, and sets the sums.
func (r *Round) end(now time.Time) {
	r.Ended = now
	slices.SortFunc(r.Tables, func(a, b Table) int {
		return cmp.Or(lists.TrueFirst(a.State.IsFault(), b.State.IsFault()),
			cmp.Compare(b.Work.FilesSaved, a.Work.FilesSaved), lists.TrueFirst(a.Due, b.Due),
			cmp.Compare(b.SmallFiles+b.DeleteFiles, a.SmallFiles+a.DeleteFiles), cmp.Compare(a.Name, b.Name))
	})
	for _, t := range r.Tables {
		r.Work.add(t.Work)
		if t.State.IsFault() {
			r.Faults++
		}
		if t.Due && !t.DueSince.IsZero() {
			r.LongestWait = max(r.LongestWait, now.Sub(t.DueSince).Round(time.Second).Seconds())
		}
	}
}

// Err returns a failure if a table has a fault, or a listing has failed. It is of ReasonUser if tables were only
// refused.
func (r *Round) Err() error {
	reason := model.ReasonUser
	var names []string
	for _, t := range r.Tables[:r.Faults] {
		names = append(names, t.Name)
		if t.State != StateRefused {
			reason = model.ReasonIO
		}
	}
	switch {
	case len(names) > 0:
		return model.Failf(reason, "not kept, or only in part: %s; --exclude leaves a table out", model.NameSome(names))
	case len(r.Problems) > 0:
		return model.Failf(model.ReasonIO, "not all tables were found: %s", r.Problems[0])
	}
	return nil
}
