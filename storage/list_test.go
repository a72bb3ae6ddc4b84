package storage_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// TestListFindsEveryKeyOnce compares a divided listing with the keys themselves, for keys of few
// characters, which branch everywhere.
func TestListFindsEveryKeyOnce(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		alphabet := []rune(rapid.SampledFrom([]string{"ab", "a/", "ab/é", "a\x01\U0010FFFF", "0123456789/"}).Draw(r,
			"alphabet"))
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(r, "seed"), 0))
		text := func(most int) string {
			var b strings.Builder
			for range rng.IntN(most + 1) {
				b.WriteRune(alphabet[rng.IntN(len(alphabet))])
			}
			return b.String()
		}
		var keys []string
		for range rapid.IntRange(0, 300).Draw(r, "keys") {
			keys = append(keys, text(8)+"x")
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
		prefix := text(3)
		store := &memstore.Store{PageSize: rapid.IntRange(1, 20).Draw(r, "page"),
			Directories: rapid.Bool().Draw(r, "directories")}
		b := bucket(t, store, func(c *storage.Config) { c.ListParallel = rapid.IntRange(1, 8).Draw(r, "parallel") })
		fill(t, store, keys, func(string) []byte { return []byte("x") })
		var want, got []string
		for _, k := range keys {
			if strings.HasPrefix(k, prefix) {
				want = append(want, k)
			}
		}
		infos, err := b.List(t.Context(), prefix)
		if err != nil {
			r.Fatal(err)
		}
		for _, i := range infos {
			got = append(got, i.Key)
		}
		if !slices.Equal(got, want) {
			r.Fatalf("got %q, want %q", got, want)
		}
	})
}

// delayed answers every listing after a while.
type delayed struct {
	*memstore.Store
	latency time.Duration
	mu      sync.Mutex
	now     int
	most    int
}

func (d *delayed) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	d.mu.Lock()
	d.now++
	d.most = max(d.most, d.now)
	d.mu.Unlock()
	<-time.After(d.latency)
	d.mu.Lock()
	d.now--
	d.mu.Unlock()
	return d.Store.List(ctx, req)
}

// TestListingsAreDivided measures how much of the latency is hidden, on the clock of a bubble.
func TestListingsAreDivided(t *testing.T) {
	var days []string
	for d := range 300 {
		days = append(days, numbered(fmt.Sprintf("in/day=2024-%02d-%02d/part-%%05d-6f1c.parquet", d/30+1, d%30+1), 90)...)
	}
	for _, c := range []struct {
		name      string
		keys      []string
		faster    float64 // than page by page
		moreCalls float64
	}{
		{"days", days, 3, 2.5},
		{"one directory", numbered("in/part-%06d-6f1c.parquet", 30_000), 3, 2.5},
		{"a file for each of many values", numbered("in/user=%06d/part-0.parquet", 30_000), 3, 2.5},
		{"few", numbered("in/part-%d", 90), 1, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &delayed{Store: &memstore.Store{PageSize: 100}, latency: 100 * time.Millisecond}
			fill(t, store.Store, c.keys, func(string) []byte { return nil })
			b, err := storage.New(storage.S3, "lake", store, storage.Default(), nil)
			if err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			infos, err := b.List(t.Context(), "in/")
			if err != nil || len(infos) != len(c.keys) {
				t.Fatalf("%d objects, %v", len(infos), err)
			}
			pages := float64((len(c.keys) + 99) / 100)
			faster := pages * store.latency.Seconds() / time.Since(start).Seconds()
			calls := float64(b.Counts().List)
			t.Logf("%s: %.0f pages, %.0f requests, %d at a time, %.1f x faster than page by page", c.name, pages, calls,
				store.most, faster)
			if faster < c.faster || calls > pages*(1+c.moreCalls) {
				t.Errorf("%s: %.1f x faster with %.0f requests for %.0f pages, %d at a time", c.name, faster, calls, pages,
					store.most)
			}
		})
	}
}

func TestListingHasALimit(t *testing.T) {
	store := &memstore.Store{PageSize: 10}
	b := bucket(t, store, func(c *storage.Config) { c.MaxListed = 50 })
	fill(t, store, numbered("in/%03d", 51), func(string) []byte { return nil })
	_, err := b.List(t.Context(), "in/")
	if !storage.IsKind(err, storage.TooLarge) || model.AsFailure(err, "").Reason != model.ReasonUser {
		t.Errorf("got %v, want storage.TooLarge with ReasonUser", err)
	}
	if infos, err := b.List(t.Context(), "in/00"); err != nil || len(infos) != 10 {
		t.Errorf("%v, %v; want 10 objects", infos, err)
	}
}

// TestListingFailsWhole fails each request of a listing in turn: no part of a listing is ever taken for
// all of it.
func TestListingFailsWhole(t *testing.T) {
	for at := 0; ; at++ {
		fired := false
		denied := &storage.Error{Kind: storage.Denied, Status: 403, Code: "AccessDenied"}
		store := &memstore.Store{PageSize: 10}
		fill(t, store, numbered("in/%03d", 100), func(string) []byte { return nil })
		first := store.Requests()
		store.Faults = func(r memstore.Request) memstore.Fault {
			if r.N-first == at {
				fired = true
				return memstore.Fault{Before: denied}
			}
			return memstore.Fault{}
		}
		infos, err := bucket(t, store, nil).List(t.Context(), "in/")
		if !fired {
			if err != nil || len(infos) != 100 {
				t.Fatalf("%d objects, %v", len(infos), err)
			}
			return
		}
		if !storage.IsKind(err, storage.Denied) || infos != nil {
			t.Fatalf("request %d failed, and List returns %d objects, %v", at, len(infos), err)
		}
	}
}

func TestHidden(t *testing.T) {
	for rel, want := range map[string]bool{
		"a.parquet": false, "_SUCCESS": true, ".crc": true, "x.tmp": true, "day=1/a": false, "_day=1/a": false,
		"_sluice/a": true,
		"v=x.tmp/a": false, "y.tmp/a": true, "a/.b/c": true, "a/b/_c": true, "a/v=1.tmp": true, "": false,
	} {
		if got := storage.Hidden(rel); got != want {
			t.Errorf("Hidden(%q) = %v", rel, got)
		}
	}
}
