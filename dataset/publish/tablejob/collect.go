package tablejob

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// listed is a record that a listing has found.
type listed struct {
	record
	job  model.JobID
	seen time.Time // of its newest file
	// publishes reports that the job has recorded its new files.
	publishes bool
	// temporary has the locations of its files that were still being written. begun reports that it has any other.
	temporary []string
	begun     bool
}

// recordsIn returns the records in a control directory.
func recordsIn(ctx context.Context, store *table.Store, dir string) (all []*listed, err error) {
	entries, err := store.List(ctx, dir, "")
	byName := map[string]*listed{}
	for _, e := range entries {
		name, job := recordOf(e.Name)
		if name == "" {
			continue
		}
		r := byName[name]
		if r == nil {
			r = &listed{record: record{store: store, dir: dir, name: name}, job: job}
			byName[name], all = r, append(all, r)
		}
		r.publishes = r.publishes || e.Name == name+filesSuffix
		if strings.HasPrefix(e.Name, table.TempPrefix) {
			r.temporary = append(r.temporary, dir+"/"+e.Name)
		} else {
			r.begun = true
		}
		if e.Modified.After(r.seen) {
			r.seen = e.Modified
		}
	}
	return all, err
}

// WithoutFilesOfJobs removes from some files in the table at a location those of the jobs that have a record there.
func WithoutFilesOfJobs(ctx context.Context, store *table.Store, location string,
	files []parquet.Found) ([]parquet.Found, error) {
	ids, err := changesOfJobs(ctx, store, location)
	for _, id := range ids {
		files = slices.DeleteFunc(files, func(f parquet.Found) bool { return strings.Contains(f.RelPath, id) })
	}
	return files, err
}

// changesOfJobs returns the ids of the changes of the jobs that have a record in the table at a location.
func changesOfJobs(ctx context.Context, store *table.Store, location string) (ids []string, err error) {
	all, err := recordsIn(ctx, store, controlDir(location))
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		var plan Plan
		if _, err := r.read(ctx, planSuffix, &plan); err != nil {
			return nil, err
		}
		if id := plan.Change.ID; id != "" {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// Opener opens the table that a record names.
type Opener func(locate.Ref) (*locate.Opened, error)

// Collect ends the dead jobs that have a record in the table at a location. A job that may have committed is resolved
// whatever its age.
func Collect(ctx context.Context, store *table.Store, location string, open Opener,
	s publish.Sweep) (found []publish.Leftover, err error) {
	all, err := recordsIn(ctx, store, controlDir(location))
	if storage.IsKind(err, storage.Denied, storage.Unsupported) {
		s.Note(model.CodeDeadJob.Note(
			"the store cannot list the files of " + location + ", so gc finds no dead jobs there. Their files stay, " +
				"and readers of the table ignore them: " + table.FirstLine(err)))
		return nil, nil
	}
	errs := []error{err}
	noted := false
	for _, r := range all {
		ctx := storage.WithOptionalCleanup(ctx)
		// Where removals are forbidden, each job leaves its record, and an unattended sweep must not examine them all.
		if (noted && s.Compactions) || r.isLeftAlone(ctx, s) {
			found = append(found, publish.Leftover{Out: r.table(), Job: r.job, Seen: r.seen, Fate: publish.FateKept})
			continue
		}
		left, err := r.collect(ctx, open, s)
		if notes := refusalNotes(ctx); len(notes) > 0 && !noted { // the other jobs have the same cause
			s.Note(notes[0].Code.Notef("job %s: %s", r.job, notes[0].Text))
			noted = true
			if s.Compactions {
				left.Fate = publish.FateKept
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("job %s in %s: %w", r.job, location, err))
			continue
		}
		found = append(found, left)
	}
	if !s.DryRun {
		store.RemoveIfEmpty(controlDir(location))
	}
	return found, errors.Join(errs...)
}

// isLeftAlone reports whether a sweep of compactions passes over a job. It need not find out whether such a job is
// alive, which can take half a minute.
func (r *listed) isLeftAlone(ctx context.Context, s publish.Sweep) bool {
	if !s.Compactions {
		return false
	}
	var plan Plan
	if planned, _ := r.read(ctx, planSuffix, &plan); !planned { // collect reports an error
		return false
	}
	return plan.Change.Mode != table.Compact || r.mayBeResumed(ctx, s)
}

// mayBeResumed reports whether a planned job is too young for the removal of its files.
func (r *listed) mayBeResumed(ctx context.Context, s publish.Sweep) bool {
	return !r.publishes && clock.Now(ctx).Sub(r.seen) < s.OlderThan
}

func (r *listed) collect(ctx context.Context, open Opener, s publish.Sweep) (left publish.Leftover, err error) {
	left = publish.Leftover{Out: r.table(), Job: r.job, Seen: r.seen, Fate: publish.FateRemoved}
	beat, alive, err := r.alive(ctx)
	if err != nil {
		return left, err
	}
	// The job may be writing its first heartbeat. It repeats that if the temporary file is removed, but it must keep
	// what it has written since the listing.
	if !r.begun && beat == (heartbeat{}) {
		if s.DryRun {
			return left, nil
		}
		return left, storage.SkipForbidden(ctx, r.store.Remove(ctx, r.temporary...))
	}
	rest := leftovers{strays: !beat.Tidy}
	var plan Plan
	planned, err := r.read(ctx, planSuffix, &plan)
	ctx = storage.WithEncryption(ctx, plan.Encryption)
	if err == nil && planned {
		left.Files, left.Bytes, err = r.countStaged(ctx, &plan, rest.strays && !r.publishes)
	}
	switch {
	case err != nil:
		return left, err
	case alive:
		left.Fate = publish.FateAlive
		return left, nil
	case planned && r.mayBeResumed(ctx, s):
		left.Fate = publish.FateKept
		return left, nil
	case s.DryRun:
		left.Fate, err = r.foresee(ctx, planned)
		return left, err
	case planned:
		left.Fate, err = r.end(ctx, open, &plan)
		if errors.Is(err, table.ErrUnknown) { // no later call finds out more
			return left, errors.Join(fmt.Errorf("%w. The record of the job is removed, so this is reported once", err),
				r.cleanup(ctx, rest))
		}
		if err != nil {
			return left, err
		}
	}
	err = r.cleanup(ctx, rest)
	if left.Fate == publish.FateRemoved && storage.SkippedCleanup(ctx) != nil {
		left.Fate = publish.FateEnded
	}
	return left, err
}

// countStaged counts the staged files of a job, and with inPlace also those that it has written in place.
func (r *listed) countStaged(ctx context.Context, plan *Plan, inPlace bool) (files, bytes int64, err error) {
	if plan.Job != r.job || plan.Change.ID == "" {
		return 0, 0, model.Failf(model.ReasonCorruption, "%s is not the plan of this job", r.at(planSuffix))
	}
	staged, err := stagingOf(ctx, r.store, plan)
	if err != nil {
		return 0, 0, err
	}
	if files, bytes, err = staged.Count(ctx); err != nil || !inPlace {
		return files, bytes, err
	}
	found, err := findInPlace(ctx, plan, staged)
	for _, f := range found {
		bytes += f.Size
	}
	return files + int64(len(found)), bytes, err
}

// alive returns the heartbeat of the job, if it has one, and whether its process runs it.
func (r record) alive(ctx context.Context) (first heartbeat, alive bool, err error) {
	if ok, err := r.read(ctx, aliveSuffix, &first); !ok || first.Ended || err != nil {
		return first, false, err
	}
	alive, err = first.Process.Alive(ctx, func() (string, error) {
		var now heartbeat
		if ok, err := r.read(ctx, aliveSuffix, &now); !ok || now.Ended || err != nil {
			return "", err
		}
		return now.Process.Host + "/" + strconv.FormatInt(now.Beat, 10), nil
	})
	return first, alive, err
}

// foresee returns the fate of a dead job as far as its record shows it.
func (r *listed) foresee(ctx context.Context, planned bool) (publish.Fate, error) {
	if !planned || !r.publishes {
		return publish.FateRemoved, nil
	}
	if done, err := r.has(ctx, doneSuffix); done || err != nil {
		return publish.FateFinished, err
	}
	stored, err := (&tries{record: r.record}).All(ctx)
	if len(stored) > 0 {
		return publish.FateOpen, err
	}
	return publish.FateUndone, err
}

// end finds out whether a dead job has committed, and removes its new files if it has not.
func (r *listed) end(ctx context.Context, open Opener, plan *Plan) (publish.Fate, error) {
	ref := plan.Table
	if ref.Format == model.TableDelta {
		ref = locate.DeltaAt(r.table()) // it may have been mounted at another path
	}
	t, err := open(ref)
	if err != nil {
		return "", err
	}
	res, committed, err := r.undo(ctx, t, plan)
	if err == nil {
		err = r.removeLeft(ctx, plan, res.Left)
	}
	fate := publish.FateRemoved
	switch {
	case committed:
		fate = publish.FateFinished
	case r.publishes:
		fate = publish.FateUndone
	}
	return fate, errors.Join(err, t.Close())
}
