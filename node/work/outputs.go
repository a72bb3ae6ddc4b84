package work

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// claim is the right to write an output: a directory (package publish), a part of a bucket (package remote) or a table
// (package tablejob).
type claim interface {
	// End removes the claim of a job whose cleanup is done.
	End() error
	// Close releases the claim without removing it. The next job finds the claim of a dead process.
	Close() error
	// Abandon removes the files that preparing the output made, for a job that does not begin.
	Abandon(stagingDir string) error
}

// publisher carries out the steps of a publication.
type publisher interface {
	Do(ctx context.Context, step commit.Step, a commit.StepArgs) (commit.StepResult, error)
	Added(ctx context.Context, a commit.StepArgs) ([]string, error)
}

// prepare claims the output of a job.
func (w *Work) prepare(ctx context.Context, a core.PlanJob, out string,
	mode model.Mode) (claim, publish.Prepared, error) {
	if storage.IsURL(out) {
		c, p, err := remote.Prepare(ctx, w.Stores, out, a.Job, a.UUID, mode)
		if err != nil || c == nil {
			return nil, p, err
		}
		return c, p, nil
	}
	c, p, err := publish.Prepare(ctx, w.FS,
		publish.Order{Job: a.Job, Token: uuid.NewString(), Out: out, Mode: mode, Allowed: w.Guard.Allows})
	if err != nil || c == nil { // nothing to do
		return nil, p, err
	}
	return c, p, nil
}

// isClaimed reports whether an output has the claim of a job, which may be dead.
func (w *Work) isClaimed(ctx context.Context, out string) (bool, error) {
	out, err := storage.Absolute(out)
	if err != nil {
		return false, err
	}
	if storage.IsURL(out) {
		return remote.IsClaimed(ctx, w.Stores, out)
	}
	return publish.IsClaimed(w.FS, out)
}

// adopt claims the output of a job again after a restart.
func (w *Work) adopt(ctx context.Context, conf model.JobConf) (claim, error) {
	if conf.ToTable != nil {
		c, err := tablejob.Adopt(ctx, readfs.New(ctx, w.FS, w.Stores), &conf)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
	if storage.IsURL(conf.Out) {
		c, err := remote.Adopt(ctx, w.Stores, conf)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
	c, err := publish.Adopt(ctx, w.FS, conf)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// publisherOf returns the publisher for the output of a job.
func (w *Work) publisherOf(conf model.JobConf) publisher {
	if c := w.tableClaim(conf.Job); c != nil {
		return tablejob.Publisher{Claim: c, Check: w.checkTableFiles}
	}
	if storage.IsURL(conf.Out) {
		return &remote.Publisher{Buckets: w.Stores, Check: w.checkObjects}
	}
	return newPublisher(w.FS, w.Threads)
}

// tellFiles reports the files that a job is about to commit.
func (w *Work) tellFiles(step commit.Step, args commit.StepArgs) error {
	if step != commit.Commit || w.Files == nil || storage.IsURL(args.Conf.Out) {
		return nil
	}
	files, err := newPublisher(w.FS, w.Threads).Files(args)
	if err == nil {
		w.Files(files)
	}
	return err
}

func newPublisher(fsys vfs.FS, threads int) *publish.Publisher {
	return &publish.Publisher{
		FS: fsys,
		CountRows: func(ctx context.Context, path string, conf *model.JobConf) (int64, error) {
			return verify.CountRows(ctx, fsys, path, conf)
		},
		Hash: func(ctx context.Context, files []parquet.Found, conf model.JobConf) (model.ContentHash, error) {
			like, _, err := parquet.JobSchema(&conf)
			if err != nil {
				return model.ContentHash{}, err
			}
			return verify.Hash(ctx, fsys, conf.Out, files, like, &conf, threads)
		},
	}
}

// checkObjects compares the new objects with the input, with the code that checks files.
func (w *Work) checkObjects(ctx context.Context, found []storage.Info, a commit.StepArgs) (commit.StepResult, error) {
	fsys := readfs.New(ctx, w.FS, w.Stores)
	out, _ := storage.FromPath(a.Conf.Out)
	var names []string
	for _, o := range found {
		u := storage.URL{Scheme: out.Scheme, Bucket: out.Bucket, Key: o.Key}
		fsys.Know(u, o)
		if !storage.Hidden(strings.TrimPrefix(strings.TrimPrefix(o.Key, out.Key), "/")) {
			names = append(names, u.String())
		}
	}
	fsys.Prefetch(names)
	res, err := newPublisher(fsys, w.Threads).Do(ctx, commit.Check, a)
	return res, errors.Join(err, fsys.Close())
}

// mayRemove returns an error if there is a secret among the files of an output that a job can remove.
func (w *Work) mayRemove(out string, old []layout.OldFile) error {
	for _, f := range old {
		if err := w.Guard.CheckRemoval(out+"/"+f.Path, f.Size); err != nil {
			return err
		}
	}
	return nil
}

// mayReplace returns an error if a file that the job is certain to remove cannot be removed.
func mayReplace(c claim, out string, old []layout.OldFile) error {
	if inBucket, ok := c.(*remote.Claim); ok {
		return inBucket.MayRemove(old)
	}
	return publish.MayReplace(out, old)
}

// resign gives up the claim in a bucket if the failure of a step ends the job after its commit point. Otherwise gc
// could not finish the publication as long as this process runs.
func (w *Work) resign(ctx context.Context, step commit.Step, job model.JobID, failure error) error {
	if step != commit.Finish || model.AsFailure(failure, model.ReasonIO).Reason != model.ReasonUser {
		return nil
	}
	w.mu.Lock()
	c, inBucket := w.claims[job].(*remote.Claim)
	if inBucket {
		delete(w.claims, job)
	}
	w.mu.Unlock()
	if !inBucket {
		return nil
	}
	return c.Resign(context.WithoutCancel(ctx))
}

// releasePause is the time between two tries to give up a claim.
const releasePause = 2 * time.Second

// Release implements coordinator.Work. A claim in a bucket names this process, and so excludes the jobs of this host
// until it is rewritten. That is repeated, because the store can have an outage.
func (w *Work) Release(ctx context.Context, job model.JobID) error {
	w.mu.Lock()
	held := w.claims[job]
	delete(w.claims, job)
	w.mu.Unlock()
	if held == nil {
		return nil
	}
	c, inBucket := held.(*remote.Claim)
	if err := held.Close(); err != nil || !inBucket {
		return err
	}
	for {
		if err := c.Resign(ctx); err == nil || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(releasePause):
		}
	}
}
