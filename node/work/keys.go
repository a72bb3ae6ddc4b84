package work

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// noteWithoutKey is for an append that cannot store its key. A coordinator that does not know markers could undo the
// rows and leave the marker.
const noteWithoutKey = "the key is not stored in the output, because a coordinator of the cluster has an older version of sluice: only the cluster's list of jobs prevents a repetition; replace that coordinator"

// planOnce is plan for an append with a key. The output is examined before the input, which may have been removed
// after the first job. The key is searched for again under the claim, where no other job can add it.
func (w *Work) planOnce(ctx context.Context, a core.PlanJob, slots int, memory int64) (layout.Job, error) {
	out, err := storage.Absolute(a.Spec.Out)
	if err != nil {
		return layout.Job{}, err
	}
	hash := a.Spec.KeyHash()
	repeated := layout.Job{Nothing: a.Spec.AppendedBefore()}
	before, err := w.settledMarkers(ctx, a, out)
	if f := new(model.Failure); before.HasKey(hash) && (err == nil || (errors.As(err, &f) && f.Busy)) {
		return repeated, nil
	}
	if err != nil {
		return layout.Job{}, err
	}
	j, err := w.planWith(ctx, a, slots, memory, func(j *layout.Job) error {
		now, err := w.markers(ctx, out)
		switch {
		case err != nil:
			return err
		case now.HasKey(hash):
			return errOutdated
		case w.NoneOlder != nil && w.NoneOlder(model.VersionMarkers) != nil:
			j.Notes = append(j.Notes, noteWithoutKey)
		default:
			j.KeyMarker = now.NextKey(hash, a.UUID)
		}
		return nil
	})
	if err == nil || ctx.Err() != nil {
		return j, err
	}
	// If the same job has published in the meantime, the error does not matter.
	now, merr := w.markers(ctx, out)
	if merr == nil && now.HasKey(hash) {
		return repeated, nil
	}
	if errors.Is(err, errOutdated) {
		err = errors.Join(publish.KeepsChanging(out), merr)
	}
	return layout.Job{}, err
}

// LacksKey reports whether the output of an append is known not to have its key, for another reason than the age of the
// key. It implements coordinator.Config.LacksKey.
func (w *Work) LacksKey(ctx context.Context, spec model.JobSpec) bool {
	if spec.NamesOutTable() {
		return true // the plan of a new job looks for it
	}
	out, err := storage.Absolute(spec.Out)
	if err != nil || w.Guard.CheckJob(spec) != nil {
		return false
	}
	m, err := w.markers(ctx, out)
	return err == nil && len(m.Keys) < publish.MaxKeys && !m.HasKey(spec.KeyHash())
}
