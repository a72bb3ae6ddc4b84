package coordinator

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/model"
)

func TestASampleDoesNotWaitForTheFirstExecutor(t *testing.T) {
	r := startPlanning(t, filepath.Join(t.TempDir(), "journal"), func(ctx context.Context, _ core.PlanJob) error {
		large := func(int, int) ([]model.SplitChunk, *int) { return []model.SplitChunk{{Bytes: 1 << 40}}, new(int) }
		answers := inspect.Series[int]{Name: "large"}.Start(ctx, inspect.Request[int]{NumChunks: 1, Part: large})
		defer answers.Stop()
		_, done := answers.Take(0)
		done()
		return errors.New("the plan has continued")
	})
	if f := r.await(r.submit()).Failure; f == nil || !strings.Contains(f.Error(), "the plan has continued") {
		t.Errorf("the job has ended with %v", f)
	}
}
