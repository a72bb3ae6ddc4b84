package publish

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// commit is step 4: it gives the staged files their final names, durably, and then creates the commit object, which is
// the commit point. If the commit object exists already, the step has succeeded.
func (p *Publisher) commit(ctx context.Context, l places, a commit.StepArgs) (res commit.StepResult, err error) {
	done, err := exists(l.fs, l.commit())
	if err != nil {
		return res, err
	}
	rec, err := l.findRecord()
	if err != nil {
		return res, err
	}
	left := Left{}
	if rec != nil {
		left = LeftBy(&a.Replacement, rec.Remove)
	}
	if done {
		err = l.fs.SyncDir(filepath.Dir(l.commit()))
	} else {
		err = l.commitFiles(ctx, a, rec, left, p.MayHoldKeys)
	}
	if err != nil || len(left) == 0 {
		return res, err
	}
	added, err := StagedFiles(l.fs, a.Manifests)
	if err != nil {
		return res, err
	}
	return left.Result(ctx, a, added, p.Measure)
}

// commitFiles commits the files outside of the directories in left, to which it may add others. rec may be nil.
func (l places) commitFiles(ctx context.Context, a commit.StepArgs, rec *record, left Left,
	mayHoldKeys KeysFunc) error {
	now, err := l.refuseLateFiles(a)
	if err != nil {
		return err
	}
	if HasMarkers(a) {
		if err := l.permitMarkers(a); err != nil {
			return err
		}
	}
	if err := l.checkWatched(ctx, a, rec, left, watchedOf(&a.Replacement)); err != nil {
		return err
	}
	if rec != nil {
		if err := l.prepareOthers(a, rec.Remove, now, left); err != nil {
			return err
		}
		if err := l.keepMarkers(rec.Remove); err != nil {
			return err
		}
	}
	if err := l.readyFiles(ctx, a, left); err != nil {
		return err
	}
	// The first check keeps readers from finding removed rows. This one covers the time in which the names were synced.
	unconfirmed, err := l.checkKeys(ctx, a, mayHoldKeys)
	if err != nil {
		return err
	}
	if err := l.checkWatched(ctx, a, rec, left, unconfirmed); err != nil {
		return err
	}
	return vfs.WriteFile(l.fs, l.commit(), nil)
}

// readyFiles gives the new files their access, and their names unless these must wait for the commit point.
func (l places) readyFiles(ctx context.Context, a commit.StepArgs, left Left) error {
	give, err := l.giveAccess(ctx, a)
	if err != nil {
		return err
	}
	postponed, err := l.postponeNames(&a.Replacement)
	if err != nil {
		return err
	}
	if !postponed {
		return l.nameFiles(ctx, a.Manifests, left, give, a.Conf.Spec.NoFsync)
	}
	dirs, err := l.newDirs(l.out)
	if err != nil {
		return err
	}
	return eachStaged(l.fs, a.Manifests, func(f model.StagedFile) error {
		found, err := l.find(f)
		if err != nil {
			return err
		}
		like, err := dirs.nearestExample(filepath.Dir(f.Final))
		if err != nil {
			return err
		}
		return give(found.Path, f.Final, like)
	})
}

// prepareOthers handles the files that are kept in an output where other files are replaced.
// now is the result of refuseLateFiles.
func (l places) prepareOthers(a commit.StepArgs, remove, now []layout.OldFile, left Left) error {
	switch r := &a.Replacement; {
	case r.Spares:
		return l.keepSpared(Changed(now, remove), SparedBy(r))
	case r.Scope == layout.ScopeAll: // no file is kept
		return nil
	}
	whole, err := l.exchanges()
	if err != nil {
		return err
	}
	if !whole {
		if len(commit.Summaries(remove)) == len(remove) { // no rows are replaced
			return nil
		}
		added, err := l.added(a.Manifests)
		if err != nil {
			return err
		}
		return l.chooseParts(a, remove, slices.DeleteFunc(added, left.Has))
	}
	if err := l.linkOthers(a, remove); err != nil {
		return errors.Join(notIf(cannotBe, err), l.publishInPlace())
	}
	return nil
}

// postponeNames reports whether the files must get their names after the commit point: without an exchange each would
// replace the old file with its name, which an undo could not bring back. The new directory is the sign for that, as it
// is after an exchange has failed.
func (l places) postponeNames(r *layout.Replacement) (bool, error) {
	if r.Names == "" {
		return false, nil
	}
	if whole, err := l.exchanges(); whole || err != nil {
		return false, err
	}
	return true, errors.Join(l.fs.MkdirAll(l.next()), l.fs.SyncDir(l.stage()), l.fs.SyncDir(l.side))
}

// nameFiles gives the files their final names, unless they have them already, in the output or in the directory that is
// exchanged with it. It skips the directories in left, which may be nil.
func (l places) nameFiles(ctx context.Context, manifests []model.ManifestRef, left Left, give giveFunc,
	forget bool) (err error) {
	target, err := l.target()
	if err != nil {
		return err
	}
	names, err := newNames(l.fs, target, forget)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, names.close()) }()
	names.stopAt(l.side)
	dirs, err := l.newDirs(target)
	if err != nil {
		return err
	}
	err = l.eachAtOnce(ctx, manifests, atOnce,
		func(_ context.Context, f model.StagedFile) error {
			if left.Has(f.Final) {
				return nil
			}
			return l.nameFile(f, dirs.of(f.Final), give)
		},
		func(f model.StagedFile) error {
			if left.Has(f.Final) {
				return nil
			}
			if err := dirs.make(filepath.Dir(f.Final)); err != nil {
				return err
			}
			names.add(filepath.Join(dirs.of(f.Final).path, filepath.Base(f.Final)))
			return nil
		})
	if err != nil {
		return err
	}
	return names.sync()
}

// nameFile gives a file its access and its name.
func (l places) nameFile(f model.StagedFile, in madeDir, give giveFunc) error {
	final := filepath.Join(in.path, filepath.Base(f.Final))
	found, err := l.find(f)
	if err != nil || found.Path == final {
		return err
	}
	if err := give(found.Path, f.Final, in.like); err != nil {
		return err
	}
	return l.fs.Rename(found.Path, final)
}

// find returns the current place of a file of the job: staged, in the new output, or in the output. In a bucket all
// files have their final names.
func (l places) find(f model.StagedFile) (found parquet.Found, err error) {
	places := []string{filepath.Join(l.out, f.Final)}
	if _, inBucket := storage.FromPath(l.out); !inBucket {
		places = []string{f.Staged, filepath.Join(l.next(), f.Final), places[0],
			filepath.Join(l.part(filepath.Dir(f.Final)).next(), filepath.Base(f.Final))}
	}
	for _, path := range places {
		info, err := l.fs.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return found, err
		}
		if info.Size() != f.Bytes {
			return found, model.Failf(model.ReasonCorruption, "%s has %d bytes instead of %d", path, info.Size(), f.Bytes)
		}
		return parquet.Found{Path: path, RelPath: f.Final, Size: info.Size(), ModTime: info.ModTime().UnixNano()}, nil
	}
	return found, &fs.PathError{Op: "publish", Path: f.Staged, Err: fs.ErrNotExist}
}
