package storage_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/semaphore"
	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/storetest"
)

// meter is a budget that remembers the most that was ever taken.
type meter struct {
	*semaphore.Weighted
	now, most atomic.Int64
}

func newMeter(bytes int64) *meter { return &meter{Weighted: semaphore.NewWeighted(bytes)} }

func (m *meter) TryAcquire(n int64) bool {
	if !m.Weighted.TryAcquire(n) {
		return false
	}
	now := m.now.Add(n)
	for most := m.most.Load(); now > most && !m.most.CompareAndSwap(most, now); most = m.most.Load() {
	}
	return true
}

func (m *meter) Release(n int64) {
	m.now.Add(-n)
	m.Weighted.Release(n)
}

// reading is a bucket with one object.
func reading(t testing.TB, content []byte, memory storage.Memory,
	change func(*storage.Config)) (*storage.Bucket, storage.Info) {
	t.Helper()
	cfg := storage.Default()
	if change != nil {
		change(&cfg)
	}
	store := &memstore.Store{}
	fill(t, store, []string{"file"}, func(string) []byte { return content })
	b, err := storage.New(storage.S3, "lake", store, cfg, memory)
	if err != nil {
		t.Fatal(err)
	}
	info, err := store.Head(t.Context(), "file")
	if err != nil {
		t.Fatal(err)
	}
	return b, info
}

func TestTinyObjectsTakeOneRequest(t *testing.T) {
	content := random(20_000, 1)
	memory := newMeter(1 << 20)
	b, info := reading(t, content, memory, nil)
	f := b.Open(t.Context(), info)
	for _, off := range []int64{19_000, 0, 4, 10_000, 19_992} { // as a Parquet file is read
		got := make([]byte, 8)
		if n, err := f.ReadAt(got, off); n != 8 || err != nil || !bytes.Equal(got, content[off:off+8]) {
			t.Fatalf("at %d: %d, %v", off, n, err)
		}
	}
	if counts := b.Counts(); counts.Get != 1 || counts.Requests() != 1 || memory.now.Load() != 20_000 {
		t.Errorf("%+v, %d bytes held", counts, memory.now.Load())
	}
	if err := f.Close(); err != nil || memory.now.Load() != 0 {
		t.Errorf("%v, %d bytes held after Close", err, memory.now.Load())
	}
}

func TestNearRangesTakeOneRequest(t *testing.T) {
	content := random(20<<20, 2)
	b, info := reading(t, content, nil, func(c *storage.Config) { c.GapBytes = 1000 })
	f := b.Open(t.Context(), info)
	defer f.Close()
	// one request
	near := []storage.Range{{Offset: 100, Bytes: 500}, {Offset: 1600, Bytes: 100}, {Offset: 1700, Bytes: 100},
		{Offset: 3000, Bytes: 10},          // beyond the gap: another
		{Offset: 1 << 20, Bytes: 12 << 20}, // longer than a request may be: two
		{Offset: 13<<20 + 10, Bytes: 10},   // near the end of it: with its second half
	}
	f.Prefetch(near...)
	for _, r := range near {
		got := make([]byte, r.Bytes)
		if _, err := f.ReadAt(got, r.Offset); err != nil || !bytes.Equal(got, content[r.Offset:r.End()]) {
			t.Errorf("%v: %v, want the bytes of the range", r, err)
		}
	}
	if got := b.Counts().Get; got != 4 {
		t.Errorf("%d requests, want 4", got)
	}
}

// TestReadingAheadNeverChangesWhatIsRead reads random ranges, announced or not, with any limits.
func TestReadingAheadNeverChangesWhatIsRead(t *testing.T) {
	content := random(100_000, 3)
	rapid.Check(t, func(r *rapid.T) {
		memory := newMeter(rapid.Int64Range(0, 200_000).Draw(r, "memory"))
		b, info := reading(t, content, memory, func(c *storage.Config) {
			c.WholeBytes = rapid.SampledFrom([]int64{0, 1 << 20}).Draw(r, "whole")
			c.GapBytes = rapid.Int64Range(0, 10_000).Draw(r, "gap")
			c.RangeBytes = rapid.Int64Range(100, 50_000).Draw(r, "range")
			c.FileAheadBytes = rapid.Int64Range(0, 100_000).Draw(r, "ahead")
		})
		f := b.Open(t.Context(), info)
		draw := func() storage.Range {
			off := rapid.Int64Range(0, 99_999).Draw(r, "offset")
			return storage.Range{Offset: off, Bytes: rapid.Int64Range(0, min(30_000, 100_000-off)).Draw(r, "bytes")}
		}
		var wg sync.WaitGroup
		release := func() {}
		for range rapid.IntRange(0, 6).Draw(r, "announcements") {
			if rapid.Bool().Draw(r, "hold") {
				release()
				release = f.Pin(draw(), draw(), draw())
			} else {
				f.Prefetch(draw(), draw(), draw())
			}
			for range rapid.IntRange(0, 4).Draw(r, "reads") {
				want := draw()
				wg.Go(func() {
					got := make([]byte, want.Bytes)
					n, err := f.ReadAt(got, want.Offset)
					failed := err != nil && !errors.Is(err, io.EOF)
					if int64(n) != want.Bytes || failed || !bytes.Equal(got, content[want.Offset:want.End()]) {
						t.Errorf("%v: %d, %v; want the bytes of the range", want, n, err)
					}
				})
			}
		}
		wg.Wait()
		if err := f.Close(); err != nil || memory.now.Load() != 0 {
			r.Fatalf("%v, %d bytes held after Close", err, memory.now.Load())
		}
	})
}

// TestHeldRangesStay reads them in any order and more than once.
func TestHeldRangesStay(t *testing.T) {
	content := random(5<<20, 5)
	memory := newMeter(3 << 20)
	b, info := reading(t, content, memory, nil)
	f := b.Open(t.Context(), info)
	read := func(r storage.Range) {
		t.Helper()
		got := make([]byte, r.Bytes)
		if _, err := f.ReadAt(got, r.Offset); err != nil || !bytes.Equal(got, content[r.Offset:r.End()]) {
			t.Errorf("%v: %v, want the bytes of the range", r, err)
		}
	}
	first := []storage.Range{{Offset: 1 << 20, Bytes: 1 << 20}, {Offset: 100, Bytes: 1<<20 - 200}} // near each other
	second := []storage.Range{{Offset: 3 << 20, Bytes: 1 << 20}, {Offset: 4 << 20, Bytes: 1 << 19}}
	release := f.Pin(first...)
	next := f.Pin(second...) // no memory yet
	for range 2 {
		read(first[0])
		read(first[1])
	}
	if got := b.Counts().Get; got != 1 {
		t.Errorf("%d requests for two ranges side by side", got)
	}
	release()
	read(second[1])
	read(second[0])
	if got := b.Counts().Get; got != 2 {
		t.Errorf("%d requests; there was memory for the others when they were asked for", got)
	}
	next()
	if n := memory.now.Load(); n != 0 {
		t.Errorf("%d bytes held after their release", n)
	}
	release, next = f.Pin(first[0]), f.Pin(storage.Range{Offset: first[0].Offset + 100, Bytes: 10})
	release()
	read(storage.Range{Offset: first[0].Offset, Bytes: 200})
	next()
	if err := f.Close(); err != nil || b.Counts().Get != 3 || memory.now.Load() != 0 {
		t.Errorf("%v, %+v, %d bytes held after Close", err, b.Counts(), memory.now.Load())
	}
}

// TestHeldRangesAreFetchedInParts has memory for the first part of a held range when bytes after that part are read.
func TestHeldRangesAreFetchedInParts(t *testing.T) {
	content := random(1000, 6)
	memory := newMeter(250)
	b, info := reading(t, content, memory, func(c *storage.Config) {
		c.WholeBytes = 0
		c.GapBytes = 0
		c.RangeBytes = 100
	})
	f := b.Open(t.Context(), info)
	f.Prefetch(storage.Range{Offset: 500, Bytes: 100})
	if !memory.TryAcquire(150) {
		t.Fatal("no memory")
	}
	release := f.Pin(storage.Range{Offset: 0, Bytes: 300})
	memory.Release(150)
	for _, r := range []storage.Range{{Offset: 350, Bytes: 100}, {Offset: 0, Bytes: 400}, {Offset: 450, Bytes: 200}} {
		got := make([]byte, r.Bytes)
		if _, err := f.ReadAt(got, r.Offset); err != nil || !bytes.Equal(got, content[r.Offset:r.End()]) {
			t.Errorf("%v: %v, want the bytes of the range", r, err)
		}
	}
	release()
	if err := f.Close(); err != nil || memory.now.Load() != 0 {
		t.Errorf("%v, %d bytes held after Close", err, memory.now.Load())
	}
}

func TestReadingAheadKeepsItsLimit(t *testing.T) {
	content := random(10<<20, 4)
	memory := newMeter(1 << 30)
	b, info := reading(t, content, memory, func(c *storage.Config) { c.RangeBytes, c.FileAheadBytes = 100<<10, 350<<10 })
	f := b.Open(t.Context(), info)
	defer f.Close()
	f.Prefetch(storage.Range{Offset: 0, Bytes: info.Size})
	for off := int64(0); off < info.Size; off += 64 << 10 {
		got := make([]byte, min(64<<10, info.Size-off))
		if _, err := f.ReadAt(got, off); err != nil || !bytes.Equal(got, content[off:off+int64(len(got))]) {
			t.Fatalf("at %d: %v", off, err)
		}
	}
	if most := memory.most.Load(); most > 350<<10 || most < 300<<10 {
		t.Errorf("%d bytes were held at most, the limit is %d", most, 350<<10)
	}
	if got := b.Counts(); got.Get != 103 || got.BytesRead != info.Size { // ten MiB by 100 KiB
		t.Errorf("%+v, want 103 requests for %d bytes", got, info.Size)
	}
}

// answering answers reads after a while.
type answering struct {
	*memstore.Store
	latency time.Duration
}

func (a *answering) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	select {
	case <-ctx.Done():
		return nil, storage.Info{}, ctx.Err()
	case <-time.After(a.latency):
		return a.Store.Get(ctx, key, r, etag)
	}
}

// TestManyFilesHideLatency reads tiny files one after another, in the order of their names.
func TestManyFilesHideLatency(t *testing.T) {
	for _, c := range []struct {
		window int
		memory int64
		atMost time.Duration
	}{
		{0, 1 << 30, 1000 * 30 * time.Millisecond},     // one after another
		{127, 1 << 30, 30_000 / 25 * time.Millisecond}, // 25 times faster: the governor has to learn
		{127, 0, 1000 * 30 * time.Millisecond},         // without memory nothing is ahead, but all is read
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &answering{Store: &memstore.Store{}, latency: 30 * time.Millisecond}
			keys := numbered("in/part-%05d", 1000)
			fill(t, store.Store, keys, func(key string) []byte { return bytes.Repeat([]byte(key), 100) })
			memory := newMeter(c.memory)
			b, err := storage.New(storage.S3, "lake", store, storage.Default(), memory)
			if err != nil {
				t.Fatal(err)
			}
			infos, err := b.List(t.Context(), "in/")
			if err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			n := 0
			for f := range storetest.ReadAhead(t.Context(), b, infos, c.window) {
				got := make([]byte, f.Size())
				if _, err := f.ReadAt(got, 0); err != nil || !bytes.HasPrefix(got, []byte(keys[n])) {
					t.Fatalf("file %d: %v", n, err)
				}
				if err := f.Close(); err != nil {
					t.Fatal(err)
				}
				n++
			}
			if took := time.Since(start); n != 1000 || took > c.atMost || memory.now.Load() != 0 || b.Counts().Get != 1000 {
				t.Errorf("window %d: %d files took %v, %d bytes held, %+v", c.window, n, took, memory.now.Load(), b.Counts())
			}
		})
	}
}

func TestFailedReadIsNamedAndEndsTheFile(t *testing.T) {
	store := &memstore.Store{}
	fill(t, store, []string{"small", "larger"}, func(key string) []byte { return random(len(key)*1000, 1) })
	b := bucket(t, store, func(c *storage.Config) { c.WholeBytes = 5000; c.MaxTries = 1 })
	store.Faults = func(r memstore.Request) memstore.Fault {
		if r.Op == storage.OpGet {
			return memstore.Fault{Before: slowDown()}
		}
		return memstore.Fault{}
	}
	for _, key := range []string{"small", "larger"} {
		info, err := b.Stat(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		f := b.Open(t.Context(), info)
		f.Prefetch(storage.Range{Offset: 0, Bytes: 100})
		for range 2 {
			if _, err := f.ReadAt(make([]byte, 10), 0); !storage.IsKind(err, storage.Throttled) {
				t.Errorf("%s: got %v, want storage.Throttled", key, err)
			}
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheFirstAnswerIsTheVersionOfAnObjectWithoutETag(t *testing.T) {
	store := &memstore.Store{}
	fill(t, store, []string{"file"}, func(string) []byte { return random(1000, 1) })
	want, err := store.Head(t.Context(), "file")
	if err != nil {
		t.Fatal(err)
	}
	f := bucket(t, store, func(c *storage.Config) { c.WholeBytes = 0 }).Open(t.Context(),
		storage.Info{Key: "file", Size: 1000})
	defer f.Close()
	f.Prefetch(storage.Range{Bytes: 10})
	if got, ok := f.Answered(); !ok || got != want {
		t.Errorf("got %+v, %t; want %+v", got, ok, want)
	}
	fill(t, store, []string{"file"}, func(string) []byte { return random(1000, 2) })
	if _, err := f.ReadAt(make([]byte, 10), 500); !storage.IsKind(err, storage.Changed) {
		t.Errorf("got %v, want storage.Changed", err)
	}
}
