package coordinator

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestAStoreThatThrottlesAPlanIsNamed(t *testing.T) {
	store := &memstore.Store{Faults: func(memstore.Request) memstore.Fault {
		return memstore.Fault{Before: &storage.Error{Kind: storage.Throttled, Status: 503, Err: errors.New("slow down")}}
	}}
	cfg := storage.Default()
	cfg.MaxTries = 20
	cfg.FirstPause, cfg.MaxPause = 1, 1
	b, err := storage.New(storage.S3, "lake", store, cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	seen, see := context.WithCancel(t.Context())
	defer see()
	r := startPlanning(t, filepath.Join(t.TempDir(), "j.db"), func(ctx context.Context, _ core.PlanJob) error {
		_, err := b.Stat(ctx, "in/a")
		<-seen.Done()
		return model.UnreachedRefused.Mark(err) // an outage would be waited for
	})
	r.executor("x", 0, nil, -1)
	id := r.submitNamed("throttled")
	const want = "s3://lake throttles: 20 of 20 requests"
	err = r.co.Watch(t.Context(), id, func(st model.JobStatus) error {
		if strings.Contains(st.Detail, want) {
			see() // the plan ends only when its status has named the store
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if notes := r.await(id).Receipt.AllNotes(); len(notes) != 1 || !strings.Contains(notes[0].Text, want) {
		t.Errorf("the notes are %v, want one with %q", notes, want)
	}
}
