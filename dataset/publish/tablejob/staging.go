package tablejob

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// atOnce limits concurrent operations on files, which mostly wait for the storage.
const atOnce = 64

// staging is the new files of a job, on a disk or in a bucket. remote.Staging describes the methods.
type staging interface {
	Dir() string
	Prepare(ctx context.Context) error
	Files(ctx context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error)
	Place(ctx context.Context, files []model.StagedFile) error
	Withdraw(ctx context.Context, files []model.StagedFile) error
	Count(ctx context.Context) (files, bytes int64, err error)
	Find(ctx context.Context, match func(name string) bool) ([]layout.OldFile, error)
	Discard(ctx context.Context, paths []string) error
	Abort(ctx context.Context) error
	Remove(ctx context.Context, manifests []model.ManifestRef) error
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
