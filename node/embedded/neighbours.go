package embedded

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// amongNeighbours returns the file as the plan needs it; the zero value if it follows no neighbours. Text has no types
// that they could lend. A job that reads one of them writes another version of it, such as step2 after step1.
func (f *singleFile) amongNeighbours() plan.File {
	file := listing.Resolve(f.spec.Out)
	readsOne := func(input string) bool {
		absolute, err := storage.Absolute(input)
		dir, name := path.Split(listing.Resolve(absolute))
		isAlike := err == nil && dir+path.Base(file) == file && names.DifferOnlyInDigits(name, path.Base(file))
		return isAlike || selects(input, file)
	}
	inputs := slices.Concat(f.spec.Input, slices.Concat(slices.Collect(maps.Values(f.spec.Inputs))...))
	if formats.IsText(f.spec.Format) || f.isConverted() || slices.ContainsFunc(inputs, readsOne) {
		return plan.File{}
	}
	return plan.File{Path: f.spec.Out, Planned: func(n *layout.Neighbours) { f.neighbours.Store(n) }}
}

// maxWithdrawal is how long a job waits for another one to take back an object. Nothing shows whether that job still
// runs, and it needs only a few requests.
const maxWithdrawal = 3 * time.Second

// writeIfAgreed is write, unless files next to the file have come to differ from it since the plan.
func (f *singleFile) writeIfAgreed(ctx context.Context, from string, r *model.Receipt) error {
	n := f.neighbours.Load()
	if n == nil {
		return f.write(ctx, from, r)
	}
	confirm := func(mayWithdraw func(string) bool) error {
		use, err := work.Reading(ctx, vfs.OS, work.CollectMemory, func(fsys vfs.FS) error {
			return neighbours.Confirm(ctx, fsys, n, f.spec.TextOptions, mayWithdraw)
		})
		r.Store.Add(use)
		return err
	}
	if turn := neighbours.TakeTurn(ctx, vfs.OS, n); turn != nil {
		defer turn.Close() //nolint:errcheck // nothing was written, and the lock ends in any case
	}
	if len(n.Followed) > 0 { // the neighbours differ, perhaps only until one of them is withdrawn
		if err := clock.Sleep(ctx, maxWithdrawal+time.Second); err != nil {
			return err
		}
	}
	if err := confirm(nil); err != nil {
		return err
	}
	// An object that has replaced another one cannot be taken back.
	if err := f.write(ctx, from, r); err != nil || !n.IsFirst || !storage.IsURL(f.spec.Out) || f.old.Path != "" {
		return err
	}
	begin := time.Now()
	conflict := confirm(func(string) bool { return time.Since(begin) < maxWithdrawal })
	if conflict == nil {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	_, err := withObject(ctx, f.spec.Out, func(b *storage.Bucket, key string) error {
		return b.DeleteAll(ctx, []string{key})
	})
	if err != nil {
		return model.Failf(model.ReasonConflict, "%s may have other types than a file that was written next to it at "+
			"the same time: run the job again with --mode overwrite; it cannot be removed: %w", f.spec.Out, err)
	}
	return conflict
}

// isOvertaken reports whether a job has failed only because of a neighbour that a new plan can follow.
func isOvertaken(st model.JobStatus) bool {
	return st.State == model.JobFailed && st.Failure != nil && st.Failure.Stale
}
