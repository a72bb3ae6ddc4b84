package storage_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestAThrottledRequestTakesTurnsWithOthers(t *testing.T) {
	for _, c := range []struct {
		refusals int64
		succeeds bool
	}{{20, true}, {1 << 40, false}} {
		synctest.Test(t, func(t *testing.T) {
			var tries, counted atomic.Int64
			store := &memstore.Store{}
			fill(t, store, []string{"busy/a", "idle/a"}, func(string) []byte { return []byte("x") })
			store.Faults = func(r memstore.Request) memstore.Fault {
				if r.Key == "busy/a" && tries.Add(1) <= c.refusals {
					return memstore.Fault{Before: slowDown()}
				}
				return memstore.Fault{}
			}
			b := bucket(t, store, func(c *storage.Config) { c.OnThrottled = func() { counted.Add(1) } })
			others, stop := context.WithTimeout(t.Context(), time.Hour)
			defer stop()
			go func() {
				for clock.Sleep(others, time.Second) == nil {
					_, _, _ = b.Get(others, "idle/a") // it fails only at the end of the test
				}
			}()
			var job, task storage.Tally
			_, _, err := b.Get(storage.WithTally(storage.WithTally(t.Context(), &job), &task), "busy/a")
			if (err == nil) != c.succeeds || others.Err() != nil {
				t.Errorf("%d refusals: got %v after %d tries", c.refusals, err, tries.Load())
			}
			want := min(c.refusals, tries.Load())
			use := task.Counts().Use()
			if use.Throttled != want || use.ThrottledBy != "s3://lake" || counted.Load() != want ||
				job.Counts() != task.Counts() {
				t.Errorf("counted %+v, %+v and %d, want %d refusals", use, job.Counts(), counted.Load(), want)
			}
		})
	}
}
