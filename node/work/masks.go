package work

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// writeMasks moves the bitmaps of a plan to its staging directory, where tasks read them. The output must be claimed.
// The file is durable before the journal has the plan, and is removed with the staging directory. It replaces that of
// an earlier plan of the job, whose coordinator has ended before it could record the plan.
func (w *Work) writeMasks(ctx context.Context, j *layout.Job) error {
	if j.Change == nil || len(j.Change.Masks) == 0 {
		return nil
	}
	ctx = storage.WithEncryption(ctx, j.Conf.Encryption())
	path := j.Conf.MasksPath()
	files := smallfile.Store{FS: w.FS, Buckets: w.Stores}
	if err := files.Replace(ctx, path, j.Change.Masks); err != nil {
		// The answer to a request can be lost, and the claim on a bucket is abandoned without a search for objects.
		err = errors.Join(err, files.Remove(context.WithoutCancel(ctx), path))
		return model.Failf(model.AsFailure(err, model.ReasonIO).Reason, "storing which rows the job leaves out: %w", err)
	}
	j.Change.Masks = nil
	return nil
}
