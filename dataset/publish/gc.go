package publish

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Sweep configures Collect.
type Sweep struct {
	Job model.JobID // the job id with which Collect claims outputs
	// OlderThan is the time for which the staged files of a dead job are kept, because resuming the job could use them.
	// A publication that was in progress is finished or undone regardless of its age.
	OlderThan time.Duration
	DryRun    bool
	// Compactions leaves the other jobs in a table alone. They are reported as kept, also if they run.
	Compactions bool
	// Rows, if set, is called with each directory of rows that is found (IsRows). Package rows removes them.
	Rows func(dir string)
	// Output, if set, is called with each directory that has control files, before they are examined.
	Output func(dir string)
	// Notes, if set, is called with each note for the user.
	Notes func(model.Note)
}

// Note passes a note to Notes.
func (s Sweep) Note(n model.Note) {
	if s.Notes != nil {
		s.Notes(n)
	}
}

// Leftover describes what a dead or running job has in an output.
type Leftover struct {
	Out  string      `json:"out"`
	Job  model.JobID `json:"job"`
	Fate Fate        `json:"fate"`
	// Rows is the directory with the rows that a program has sent to a job, if the leftover is such a directory.
	Rows string `json:"rows,omitempty"`
	// Files and Bytes are those that it has staged, or has written in a table before it began to publish.
	Files int64     `json:"staged_files"`
	Bytes int64     `json:"staged_bytes"`
	Seen  time.Time `json:"last_seen"`
}

// Fate is what Collect did with a leftover, or, in a dry run, what it would do.
type Fate string

// The fates.
const (
	FateAlive    Fate = "alive"    // the job is running; nothing was changed
	FateKept     Fate = "kept"     // the job is dead, but may still be resumed
	FateRemoved  Fate = "removed"  // its staged files were removed
	FateUndone   Fate = "undone"   // the publication was undone: the output has its old data
	FateFinished Fate = "finished" // the publication was finished: the output has the new data
	// FateOpen is only for a dry run: the job has sent a commit to a table, which shows whether it has succeeded.
	FateOpen Fate = "open"
	// FateEnded is FateRemoved for a job on a table whose cleaning is forbidden. It cannot commit, and files may stay.
	FateEnded Fate = "ended"
)

// Collect finishes or undoes the publications of dead jobs, and removes their files, in the outputs at and below a
// directory. It changes nothing else.
func Collect(ctx context.Context, fsys vfs.FS, dir string, s Sweep) ([]Leftover, error) {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	outs, err := outputs(ctx, fsys, dir, s.Rows)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "searching %s for the files of dead jobs: %w", dir, err)
	}
	var found []Leftover
	var errs []error
	for _, out := range outs {
		if s.Output != nil {
			s.Output(out)
		}
		left, err := collect(ctx, fsys, out, s)
		found = append(found, left...)
		errs = append(errs, err)
	}
	return found, errors.Join(errs...)
}

// outputs returns the directories, dir included, that contain control files of Sluice. It calls rows, which may be nil,
// with each directory of rows.
func outputs(ctx context.Context, fsys vfs.FS, dir string, rows func(string)) (outs []string, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch {
		case !e.IsDir() || isSystemDir(e):
		case IsRows(e.Name()):
			if rows != nil {
				rows(filepath.Join(dir, e.Name()))
			}
		case isSide(e.Name()):
			if err := removeLeft(fsys, filepath.Join(dir, e.Name())); err != nil {
				return nil, err
			}
		case e.Name() == controlDir:
			outs = append(outs, dir)
		default:
			below, err := outputs(ctx, fsys, filepath.Join(dir, e.Name()), rows)
			if err != nil && !errors.Is(err, fs.ErrNotExist) { // removed since it was listed
				return nil, err
			}
			outs = append(outs, below...)
		}
	}
	return outs, nil
}

// removeLeft removes a side that contains only directories. They remain if a process had a deleted file open. A side
// that was changed recently is kept, because a new job may be about to create files in it.
func removeLeft(fsys vfs.FS, side string) error {
	info, err := fsys.Stat(side)
	recent := err == nil && time.Since(info.ModTime()) < ClaimTimeout
	if errors.Is(err, fs.ErrNotExist) || recent {
		return nil
	}
	hollow, err := isHollow(fsys, side)
	if err != nil || !hollow {
		return err
	}
	return removeHollow(fsys, side)
}

// collect handles one output.
func collect(ctx context.Context, fsys vfs.FS, out string, s Sweep) ([]Leftover, error) {
	// the side is never created, but a claim must state one
	l := places{fs: fsys, job: s.Job, out: out, side: sideAt(out, s.Job, 0)}
	c := newClaim(l, claimBody{Job: s.Job, Host: hostID(), PID: os.Getpid(), Side: l.side})
	left, ended, err := c.Examine(ctx, s)
	if err != nil {
		return nil, err
	}
	if left == nil {
		if s.DryRun {
			return nil, nil
		}
		return nil, removeMade(fsys, out, "")
	}
	if ended {
		if err := c.Take(ctx); err != nil {
			return nil, err
		}
		err = c.End()
	}
	return []Leftover{*left}, err
}

// Staged counts the files in the staging directory, except the share token and the masks.
func (l places) Staged(context.Context) (files, bytes int64, err error) {
	entries, err := l.fs.ReadDir(l.stage())
	if err != nil {
		return 0, 0, notIf(missing, err)
	}
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && info.Mode().IsRegular() && e.Name() != model.ShareTokenFile && !model.IsMasksFile(e.Name()) {
			files, bytes = files+1, bytes+info.Size()
		}
	}
	return files, bytes, nil
}
