package existing

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The steps of a plan list an output only with the functions in this file.

// List returns the data files of an output, which need not exist.
func List(ctx context.Context, fsys vfs.FS, dir string) ([]parquet.Found, error) {
	found, _, err := list(ctx, fsys, dir)
	return found, err
}

func list(ctx context.Context, fsys vfs.FS, dir string) (_ []parquet.Found, hasEmptyFile bool, _ error) {
	if !storage.IsURL(dir) {
		if _, err := fsys.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			return nil, false, nil
		}
	}
	found, err := publish.Settled(fsys, []string{dir}, func() ([]parquet.Found, error) {
		found, err := parquet.List(ctx, fsys, []string{dir})
		if errors.Is(err, model.ErrNoFiles) {
			err = nil
		}
		return found, err
	})
	// A file without rows stands for an empty result, and the next job removes it.
	data := slices.DeleteFunc(found, func(f parquet.Found) bool { return commit.IsEmptyFile(f.RelPath) })
	return data, len(data) < len(found), err
}

// Selected returns the files of the partitions that a job in place selects, and notes about the files that are left
// out. The caller has resolved the output to plain files.
func Selected(ctx context.Context, fsys vfs.FS, job *compiled.Job) ([]parquet.Found, model.Notes, error) {
	choose := func(ctx context.Context, fsys vfs.FS,
		list func() ([]parquet.Found, error)) ([]parquet.Found, model.Notes, error) {
		var found []parquet.Found
		var notes model.Notes
		var err error
		if job.Declared() != nil {
			found, notes, err = registered(ctx, fsys, job, list)
		} else {
			found, err = list()
		}
		if err == nil {
			found, err = listing.InPartitions(found, job.Partitions)
		}
		if err != nil {
			return nil, nil, err
		}
		// Only the selected partitions are checked: the others are not changed, so they may contain tables.
		tables, err := tableformat.Of(ctx, fsys, found)
		if err != nil {
			return nil, nil, err
		}
		out := tableformat.OutputOf(job.Spec())
		out.Searches = true
		return found, notes, cmp.Or(out.CheckBelow(tables), tableformat.CheckFinished(found))
	}
	return listing.Find(ctx, fsys, job, choose)
}

// AllFiles returns all files of an output, with its markers and documents, as a claim would list them.
func AllFiles(ctx context.Context, fsys vfs.FS, dir string) ([]layout.OldFile, error) {
	return readfs.OldFiles(ctx, fsys, dir)
}

// Preview returns what the claim of a job in this process would find in an output, or its refusal.
func Preview(ctx context.Context, local vfs.FS, buckets remote.Buckets, o publish.Order) (publish.Prepared, error) {
	if storage.IsURL(o.Out) {
		return remote.Preview(ctx, buckets, o)
	}
	return publish.Preview(local, o)
}
