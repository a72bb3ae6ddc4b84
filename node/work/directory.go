package work

import (
	"context"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// directory is the place of an output in a file system.
type directory struct{ w *Work }

func (d directory) prepare(ctx context.Context, a core.PlanJob, out string,
	mode model.Mode) (claim, publish.Prepared, error) {
	c, p, err := publish.Prepare(ctx, d.w.FS,
		publish.Order{Job: a.Job, Token: uuid.NewString(), Out: out, Mode: mode, Allowed: d.w.Guard.Allows})
	if err != nil || c == nil {
		return nil, p, err
	}
	return c, p, nil
}

func (d directory) isClaimed(_ context.Context, out string) (bool, error) {
	return publish.IsClaimed(d.w.FS, out)
}

func (directory) mayReplace(_ claim, out string, old []layout.OldFile) error {
	return publish.MayReplace(out, old)
}

func (directory) tablesBelow(p publish.Prepared) []tableformat.Table { return p.Tables }

func (d directory) adopt(ctx context.Context, conf model.JobConf) (claim, error) {
	c, err := publish.Adopt(ctx, d.w.FS, conf)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (d directory) publisher(model.JobID) (publisher, error) {
	return newPublisher(d.w.FS, d.w.Threads), nil
}

func (directory) needsClaim(commit.Step) bool { return true }

func (directory) afterFailure(context.Context, commit.Step, model.JobID, error) error { return nil }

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
