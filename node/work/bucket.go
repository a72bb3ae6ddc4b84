package work

import (
	"context"
	"errors"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// bucket is the place of an output in an object store.
type bucket struct{ w *Work }

func (b bucket) prepare(ctx context.Context, uuid string, o publish.Order) (claim, publish.Prepared, error) {
	c, p, err := remote.Prepare(ctx, b.w.Stores, o.Out, o.Job, uuid, o.Mode)
	b.noteFailure(o.Job, o.Out, err)
	if err != nil || c == nil {
		return nil, p, err
	}
	return c, p, nil
}

func (b bucket) isClaimed(ctx context.Context, out string) (bool, error) {
	return remote.IsClaimed(ctx, b.w.Stores, out)
}

func (b bucket) adopt(ctx context.Context, conf model.JobConf) (claim, error) {
	c, err := remote.Adopt(ctx, b.w.Stores, conf)
	if err != nil {
		b.noteFailure(conf.Job, conf.Out, err)
		return nil, err
	}
	return c, nil
}

// noteFailure gets the result of taking a claim. An outage can begin after the claim was created.
func (b bucket) noteFailure(job model.JobID, out string, err error) {
	if model.UnreachedBy(err, nil) == model.UnreachedOutage {
		b.w.mayHaveClaimIn(job, out)
	}
}

func (b bucket) publisher(model.JobID) (publisher, error) {
	return &remote.Publisher{Buckets: b.w.Stores, Measure: b.w.measure, MayHoldKeys: b.w.mayHoldKeys,
		Check: b.checkObjects}, nil
}

// needsClaim is false for the steps that end a publication: they change only objects of the job, and find out how
// another job has ended the publication.
func (bucket) needsClaim(step commit.Step) bool { return !endsPublication(step) }

// afterFailure gives up the claim if the failure ends the job after its commit point. Otherwise gc could not finish the
// publication as long as this process runs.
func (b bucket) afterFailure(ctx context.Context, step commit.Step, job model.JobID, failure error) error {
	if step != commit.Finish || model.AsFailure(failure, model.ReasonIO).Reason != model.ReasonUser {
		return nil
	}
	c, held := b.w.take(job).(*remote.Claim)
	if !held {
		return nil
	}
	return c.Resign(context.WithoutCancel(ctx))
}

// checkObjects compares the new objects with the input, with the code that checks files.
func (b bucket) checkObjects(ctx context.Context, found []storage.Info, a commit.StepArgs) (commit.StepResult, error) {
	fsys := b.w.Files(ctx)
	out, _ := storage.FromPath(a.Conf.Out)
	// The manifests are opened first, and the new files are fetched with them. Those have the UUID in their names.
	names := lists.Of(a.Manifests, func(m model.ManifestRef) string { return m.Path })
	for _, o := range found {
		u := storage.URL{Scheme: out.Scheme, Bucket: out.Bucket, Key: o.Key}
		fsys.Know(u, o)
		rel := strings.TrimPrefix(strings.TrimPrefix(o.Key, out.Key), "/")
		if strings.Contains(rel, a.Conf.UUID) && !storage.Hidden(rel) {
			names = append(names, u.String())
		}
	}
	fsys.Prefetch(names)
	res, err := b.w.newPublisher(fsys).Do(ctx, commit.Check, a)
	return res, errors.Join(err, fsys.Close())
}
