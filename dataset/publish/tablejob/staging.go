package tablejob

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// atOnce limits concurrent operations on files, which mostly wait for the storage.
const atOnce = 64

// staging is the staged files of a job, on a disk or in a bucket. remote.Staging describes the methods.
type staging interface {
	Dir() string
	Prepare(ctx context.Context) error
	Files(ctx context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error)
	Place(ctx context.Context, files []model.StagedFile) error
	Withdraw(ctx context.Context, files []model.StagedFile) error
	Count(ctx context.Context) (files, bytes int64, err error)
	Remove(ctx context.Context) error
}

// outputs implements remote.Buckets.
type outputs struct{ smallfile.Buckets }

func (o outputs) Output(ctx context.Context, u storage.URL) (*storage.Bucket, error) {
	return o.Bucket(ctx, u)
}

// stagingOf returns the staged files of a job. They are below the directory of the data files, which may be on another
// disk or in another bucket than the record.
func stagingOf(ctx context.Context, store *table.Store, p *Plan) (staging, error) {
	if err := store.Guard.CheckOutput(p.DataDir); err != nil {
		return nil, err
	}
	if storage.IsURL(p.DataDir) {
		return remote.OpenStaging(ctx, outputs{store.Buckets}, p.DataDir, p.Job, p.Change.ID)
	}
	return localStaging{store: store, out: p.DataDir, job: p.Job}, nil
}

// localStaging implements staging on a disk.
type localStaging struct {
	store *table.Store
	out   string
	job   model.JobID
}

func (l localStaging) Dir() string { return filepath.Join(controlDir(l.out), "stage-"+string(l.job)) }

func (l localStaging) Prepare(context.Context) error {
	return whileRemoved(func() error { return l.store.FS.MkdirAll(l.Dir()) })
}

// whileRemoved repeats the creation of a file in a control directory, which another job removes if it is empty.
func whileRemoved(create func() error) (err error) {
	const maxTries = 5
	for range maxTries {
		if err = create(); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

func (l localStaging) Files(_ context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error) {
	for _, m := range manifests {
		if err := l.store.Guard.CheckInput(m.Path); err != nil {
			return nil, err
		}
	}
	return publish.StagedFiles(l.store.FS, manifests)
}

// Place renames the files, which their tasks have synced, and syncs all directories that may be new.
func (l localStaging) Place(ctx context.Context, files []model.StagedFile) error {
	fsys := l.store.FS
	changed := map[string]bool{l.out: true, filepath.Dir(l.out): true}
	for _, f := range files {
		final := filepath.Join(l.out, f.Final)
		if dir := filepath.Dir(final); !changed[dir] {
			if err := fsys.MkdirAll(dir); err != nil {
				return err
			}
		}
		for dir := filepath.Dir(final); !changed[dir]; dir = filepath.Dir(dir) {
			changed[dir] = true
		}
		err := fsys.Rename(filepath.Join(l.Dir(), filepath.Base(f.Staged)), final)
		if errors.Is(err, fs.ErrNotExist) {
			_, err = fsys.Lstat(final) // the step is repeated
		}
		if err != nil {
			return err
		}
	}
	dirs := slices.Collect(maps.Keys(changed))
	return parallel.Each(ctx, atOnce, len(dirs), func(i int) error {
		err := fsys.SyncDir(dirs[i])
		if dirs[i] == filepath.Dir(l.out) && errors.Is(err, fs.ErrPermission) {
			return nil // the job has created nothing in a directory that it may not open
		}
		return err
	})
}

// Withdraw removes the staged files first, so that a process which still renames them leaves none.
func (l localStaging) Withdraw(ctx context.Context, files []model.StagedFile) error {
	if err := l.Remove(ctx); err != nil {
		return err
	}
	named := lists.Of(files, func(f model.StagedFile) string { return filepath.Join(l.out, f.Final) })
	return l.store.Remove(ctx, named...)
}

func (l localStaging) Count(ctx context.Context) (files, bytes int64, err error) {
	entries, err := l.store.List(ctx, l.Dir(), "")
	for _, e := range entries {
		if e.Name != model.ShareTokenFile {
			files++
			bytes += e.Size
		}
	}
	return files, bytes, err
}

func (l localStaging) Remove(context.Context) error {
	if err := l.store.FS.RemoveAll(l.Dir()); err != nil {
		return err
	}
	removeIfEmpty(l.store, controlDir(l.out))
	return nil
}
