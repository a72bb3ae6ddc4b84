package tablejob

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// localStaging implements staging on a disk.
type localStaging struct {
	store *table.Store
	out   string
	job   model.JobID
}

func (l localStaging) Dir() string { return filepath.Join(controlDir(l.out), "stage-"+string(l.job)) }

func (l localStaging) Prepare(context.Context) error {
	return table.WhileRemoved(func() error { return vfs.MkdirAll(l.store.FS, l.Dir()) })
}

func (l localStaging) Files(_ context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error) {
	for _, m := range manifests {
		if err := l.store.Guard.CheckInput(m.Path); err != nil {
			return nil, err
		}
	}
	return publish.StagedFiles(l.store.FS, manifests)
}

// Place renames the staged files, and syncs all directories that may be new. The tasks have synced the files.
func (l localStaging) Place(ctx context.Context, files []model.StagedFile) error {
	fsys := l.store.FS
	changed := map[string]bool{l.out: true, filepath.Dir(l.out): true}
	for _, f := range files {
		final := filepath.Join(l.out, f.Final)
		for dir := filepath.Dir(final); !changed[dir]; dir = filepath.Dir(dir) {
			changed[dir] = true
		}
		if f.InPlace() {
			continue
		}
		if err := l.rename(filepath.Join(l.Dir(), filepath.Base(f.Staged)), final); err != nil {
			return err
		}
	}
	dirs := slices.Collect(maps.Keys(changed))
	return vfs.SyncDirs(fsys, l.out, func(syncDir func(string) error) error {
		return parallel.Each(ctx, atOnce, len(dirs), func(i int) error {
			err := syncDir(dirs[i])
			if dirs[i] == filepath.Dir(l.out) && errors.Is(err, fs.ErrPermission) {
				return nil // the job has created nothing in a directory that it may not open
			}
			return lostIfMissing(err)
		})
	})
}

// rename gives a staged file its name. It can be repeated.
func (l localStaging) rename(staged, final string) error {
	fsys := l.store.FS
	err := fsys.Rename(staged, final)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := fsys.Lstat(final); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return lostIfMissing(table.WhileRemoved(func() error {
		if err := fsys.MkdirAll(filepath.Dir(final)); err != nil {
			return err
		}
		return fsys.Rename(staged, final)
	}))
}

func lostIfMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return model.Failf(model.ReasonFilesLost, "a new file was removed before the commit: %w", err)
	}
	return err
}

// Withdraw removes the staged files first, so that a process which still renames them leaves none.
func (l localStaging) Withdraw(ctx context.Context, files []model.StagedFile) error {
	if err := l.Remove(ctx, nil); err != nil {
		return err
	}
	return l.Discard(ctx, publish.Finals(slices.DeleteFunc(slices.Clone(files), func(f model.StagedFile) bool {
		return f.InPlace()
	})))
}

// Discard also removes the directories that are empty then.
func (l localStaging) Discard(ctx context.Context, paths []string) error {
	err := l.store.Remove(ctx, lists.Of(paths, func(rel string) string { return filepath.Join(l.out, rel) })...)
	for dir := range lists.Set(lists.Of(paths, filepath.Dir)) {
		for dir != "." && l.removeEmpty(dir) {
			dir = filepath.Dir(dir)
		}
	}
	return err
}

// removeEmpty reports whether it has removed an empty directory. A link to a directory stays.
func (l localStaging) removeEmpty(dir string) bool {
	dir = filepath.Join(l.out, dir)
	info, err := l.store.FS.Lstat(dir)
	return err == nil && info.IsDir() && l.store.FS.Remove(dir) == nil
}

func (l localStaging) Find(ctx context.Context, match func(name string) bool) (found []layout.OldFile, err error) {
	for dirs := []string{""}; len(dirs) > 0 && ctx.Err() == nil; {
		dir := dirs[len(dirs)-1]
		dirs = dirs[:len(dirs)-1]
		entries, err := l.store.FS.ReadDir(filepath.Join(l.out, dir))
		// No attempt has written to a directory that this user may not read, such as lost+found.
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		for _, e := range entries {
			rel := filepath.Join(dir, e.Name())
			if e.IsDir() && rel != storage.ControlDir {
				dirs = append(dirs, rel)
			}
			if !e.Type().IsRegular() || !match(e.Name()) {
				continue
			}
			f := layout.OldFile{Path: rel}
			if info, err := e.Info(); err == nil { // the size only serves the report of gc
				f.Size = info.Size()
			}
			found = append(found, f)
		}
	}
	return found, context.Cause(ctx)
}

// Abort has nothing to do, because a disk has no uploads.
func (localStaging) Abort(context.Context) error { return nil }

func (l localStaging) Count(ctx context.Context) (files, bytes int64, err error) {
	entries, err := l.store.List(ctx, l.Dir(), "")
	for _, e := range entries {
		if e.Name != model.ShareTokenFile && !model.IsMasksFile(e.Name) {
			files++
			bytes += e.Size
		}
	}
	return files, bytes, err
}

func (l localStaging) Remove(context.Context, []model.ManifestRef) error {
	if err := l.store.FS.RemoveAll(l.Dir()); err != nil {
		return err
	}
	l.store.RemoveIfEmpty(controlDir(l.out))
	return nil
}
