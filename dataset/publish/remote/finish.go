package remote

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// finish is step 5: the old files are removed, and the markers that the job has made useless. The outcome is checked
// first, because another process may have undone the publication. a is empty for the publication of another job.
//
// The markers are listed before the record is read. No other job adds a marker while the record exists, so the listing
// then has only committed ones.
func (p place) finish(ctx context.Context, a commit.StepArgs) (model.Notes, error) {
	var control []string
	var marked bool
	reads := []func() error{func() error { return p.requireCommitted(ctx) }, func() (err error) {
		marked, err = p.exists(ctx, p.prefix+successObject)
		return err
	}}
	if publish.HasMarkers(a) || a.Conf.Job == "" {
		reads = append(reads, func() (err error) {
			_, control, err = p.controlObjects(ctx)
			return err
		})
	}
	if err := parallel.All(reads...); err != nil {
		return nil, err
	}
	r, _, err := p.readRecord(ctx)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, p.finishAgain(ctx, a)
	}
	inGlue, err := p.register(ctx, r.Glue, a.Conf.Job != "")
	if err != nil {
		return nil, err
	}
	if err := p.removeOld(ctx, r.Remove); err != nil {
		return nil, err
	}
	if err := p.tidy(ctx, lists.Of(r.Remove, func(f layout.OldFile) string { return p.prefix + f.Path })); err != nil {
		return nil, err
	}
	notes, err := p.dropEmptied(ctx, inGlue, r.Glue)
	if err != nil {
		return nil, err
	}
	if !marked && !r.Compaction {
		if _, err := p.bucket.PutAbsent(ctx, p.prefix+successObject, nil, func([]byte) bool { return true }); err != nil {
			return nil, err
		}
	}
	// The record goes last, so that gc recognizes a published job as long as some of its work is left.
	if err := p.removeOutdated(ctx, a, publish.MarkersAmong(withoutRemoved(control, r.Remove))); err != nil {
		return nil, err
	}
	return notes, p.bucket.DeleteAll(ctx, []string{p.record()})
}

func (p place) requireCommitted(ctx context.Context) error {
	decision, err := p.outcome(ctx)
	if err == nil && decision != committed {
		return p.unknown()
	}
	return err
}

// finishAgain is finish after the record was removed. Only outdated markers can be left, and another job may be
// publishing.
func (p place) finishAgain(ctx context.Context, a commit.StepArgs) error {
	if !publish.HasMarkers(a) {
		return nil
	}
	m, err := p.markers(ctx)
	if err != nil {
		return err
	}
	return p.removeOutdated(ctx, a, m)
}

// withoutRemoved returns some paths below the output, except those of removed files.
func withoutRemoved(paths []string, removed []layout.OldFile) []string {
	present := lists.Set(paths)
	for _, f := range removed {
		delete(present, f.Path)
	}
	return slices.DeleteFunc(paths, func(rel string) bool { return !present[rel] })
}
