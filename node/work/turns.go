package work

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
	"github.com/sluice-engine/sluice/storage"
)

// confirmNeighbours precedes the commit of a job, and fails if the files next to its output no longer agree with its
// own. The job can have a turn afterwards, which the caller must end.
func (w *Work) confirmNeighbours(ctx context.Context, a commit.StepArgs) error {
	n := a.Replacement.Neighbours
	if n == nil {
		return nil
	}
	if turn := neighbours.TakeTurn(ctx, w.FS, n); turn != nil {
		w.mu.Lock()
		w.turns[a.Conf.Job] = turn
		w.mu.Unlock()
	}
	var mayWithdraw func(string) bool
	if n.IsFirst && storage.IsURL(n.Dir) { // the objects have had their names since the step Rename
		mayWithdraw = func(dir string) bool {
			claimed, err := w.filesAt(dir).isClaimed(ctx, dir)
			return claimed && err == nil
		}
	}
	fsys := w.Files(ctx)
	return errors.Join(neighbours.Confirm(ctx, fsys, n, a.Conf.Spec.TextOptions, mayWithdraw), fsys.Close())
}

// endTurn lets the jobs next to the output of a job commit.
func (w *Work) endTurn(job model.JobID) {
	w.mu.Lock()
	turn := w.turns[job]
	delete(w.turns, job)
	w.mu.Unlock()
	if turn != nil {
		_ = turn.Close() // nothing was written, and the lock ends in any case
	}
}
