package remote

import (
	"context"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Staging is the staged files of one job, for a publisher that has a commit point of its own.
type Staging struct{ place place }

// OpenStaging returns the files that a job stages for an output.
func OpenStaging(ctx context.Context, buckets Buckets, out string, job model.JobID, uuid string) (Staging, error) {
	p, err := openPlace(ctx, buckets, out, job, uuid)
	return Staging{p}, err
}

// Dir returns the model.JobConf.StagingDir of the job.
func (s Staging) Dir() string { return s.place.stagingDir() }

// Prepare tests whether the store supports conditional writes.
func (s Staging) Prepare(ctx context.Context) error {
	_, err := s.place.bucket.Probe(ctx, s.probe())
	return err
}

// probe has no dot in its name, which a bucket for tables accepts only in data files.
func (s Staging) probe() string { return s.place.control() + "probe-" + string(s.place.job) }

// Files returns the files in some manifests.
func (s Staging) Files(ctx context.Context, manifests []model.ManifestRef) ([]model.StagedFile, error) {
	return s.place.added(ctx, manifests)
}

// Place gives files their final names. It can be repeated.
func (s Staging) Place(ctx context.Context, files []model.StagedFile) error {
	return s.place.completeAll(ctx, files)
}

// Withdraw removes some files, whether they have their final names or not, and all files that are only staged.
func (s Staging) Withdraw(ctx context.Context, files []model.StagedFile) error {
	if err := s.place.withdrawAll(ctx, files); err != nil {
		return err
	}
	return s.place.abortStaged(ctx)
}

// Count returns the number of staged files and their bytes.
func (s Staging) Count(ctx context.Context) (files, bytes int64, err error) {
	return s.place.Staged(ctx)
}

// Remove removes all that is still staged. Files that have their final names stay.
func (s Staging) Remove(ctx context.Context) error { return s.place.removeStaged(ctx, s.probe()) }

// completeAll makes an object of every staged file.
func (p place) completeAll(ctx context.Context, files []model.StagedFile) (err error) {
	staged := make([]storage.Staged, len(files))
	for i := range files {
		if staged[i], err = p.upload(&files[i]); err != nil {
			return err
		}
	}
	return p.bucket.CompleteAll(ctx, p.prefix, staged, atOnce)
}

// withdrawAll reverts completeAll.
func (p place) withdrawAll(ctx context.Context, files []model.StagedFile) error {
	err := parallel.Each(ctx, atOnce, len(files), func(i int) error {
		s, err := p.upload(&files[i])
		if err != nil {
			return err
		}
		return p.bucket.Withdraw(ctx, s)
	})
	if err != nil {
		return err
	}
	return p.tidyAdded(ctx, files)
}
