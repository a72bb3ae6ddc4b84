package storage_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

const partBytes = 5 << 20

func TestPartBytes(t *testing.T) {
	for _, c := range []struct{ target, want int64 }{
		{0, 8 << 20}, {1 << 20, 8 << 20}, {512 << 20, 8 << 20}, {50 << 30, 8 << 20}, {100 << 30, 14_913_081},
		{1 << 62, 763_549_742},
	} {
		got := storage.PartBytes(c.target)
		tooManyParts := c.target < 1<<42 && 5*c.target/4 > 9_000*got
		if got != c.want || tooManyParts {
			t.Errorf("target %d: parts of %d bytes, want %d", c.target, got, c.want)
		}
	}
}

// TestManyWritersShareFewBuffers stages files in parallel with no more memory than promised.
func TestManyWritersShareFewBuffers(t *testing.T) {
	const writers = 6
	store := &memstore.Store{}
	b := bucket(t, store, nil)
	buffers := storage.NewBuffers(writers * partBytes)
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			content := random(12<<20, byte(w))
			up, err := b.Stage(t.Context(), numbered("out/%d", writers)[w],
				storage.StageOptions{PartBytes: partBytes, Buffers: buffers})
			if err != nil {
				t.Error(err)
				return
			}
			for at := 0; at < len(content); at += 1 << 20 {
				if _, err := up.Write(content[at:min(at+1<<20, len(content))]); err != nil {
					t.Error(err)
				}
				if used := buffers.InUse(); used > writers*partBytes {
					t.Errorf("%d bytes of buffers are in use", used)
				}
			}
			staged, err := up.Seal()
			if err != nil {
				t.Error(err)
				return
			}
			if _, err := b.Complete(t.Context(), staged); err != nil {
				t.Error(err)
			}
			if got, _, err := b.Get(t.Context(), staged.Key); err != nil || !bytes.Equal(got, content) {
				t.Errorf("writer %d: other bytes, %v", w, err)
			}
		})
	}
	wg.Wait()
	if buffers.InUse() != 0 {
		t.Errorf("%d bytes of buffers are out", buffers.InUse())
	}
	if written := b.Counts().BytesWritten; written != writers*12<<20 {
		t.Errorf("%d bytes written", written)
	}
}

func TestSmallFilesTakeLittleMemory(t *testing.T) {
	b := bucket(t, &memstore.Store{}, nil)
	buffers := storage.NewBuffers(8 << 20)
	var open []*storage.Upload
	for _, key := range numbered("out/%d", 32) { // 32 parts would be 160 MiB
		up, err := b.Stage(t.Context(), key, storage.StageOptions{PartBytes: partBytes, Buffers: buffers})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := up.Write(random(20_000, 1)); err != nil {
			t.Fatal(err)
		}
		open = append(open, up)
	}
	for _, up := range open {
		if _, err := up.Seal(); err != nil {
			t.Fatal(err)
		}
	}
	if buffers.InUse() != 0 {
		t.Errorf("%d bytes of buffers are out", buffers.InUse())
	}
}

// TestEveryFaultOfStaging fails each request in turn for good: the error surfaces, no buffer stays out,
// and Discard leaves no upload behind that the caller could know of.
func TestEveryFaultOfStaging(t *testing.T) {
	content := random(11<<20, 1)
	for _, parallel := range []int{1, 4} {
		for at := 0; ; at++ {
			fired := false
			store := &memstore.Store{}
			store.Faults = func(r memstore.Request) memstore.Fault {
				if r.N == at {
					fired = true
					return memstore.Fault{Before: &storage.Error{Kind: storage.Denied, Status: 403, Code: "AccessDenied"}}
				}
				return memstore.Fault{}
			}
			b := bucket(t, store, func(c *storage.Config) { c.UploadParallel = parallel })
			buffers := storage.NewBuffers(16 << 20)
			up, err := b.Stage(t.Context(), "out/file", storage.StageOptions{PartBytes: partBytes, Buffers: buffers})
			if err != nil {
				t.Fatal(err)
			}
			_, werr := up.Write(content)
			_, serr := up.Seal()
			err = errors.Join(werr, serr)
			if !fired {
				if err != nil {
					t.Fatal(err)
				}
				break
			}
			var f *model.Failure
			if !storage.IsKind(err, storage.Denied) || !errors.As(err, &f) ||
				!strings.Contains(err.Error(), "s3://lake/out/file") {
				t.Fatalf("request %d failed, and staging says %v", at, err)
			}
			if err := up.Discard(t.Context()); err != nil {
				t.Fatal(err)
			}
			if left, err := b.ListUploads(t.Context(), ""); err != nil || len(left) != 0 || buffers.InUse() != 0 {
				t.Fatalf("request %d failed: left %v, %v, %d bytes of buffers", at, left, err, buffers.InUse())
			}
		}
	}
}

func TestDiscardDoesNotWaitForASlowStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		block := make(chan struct{})
		store := &memstore.Store{}
		b, err := storage.New(storage.S3, "lake", &stuck{store, block}, storage.Default(), nil)
		if err != nil {
			t.Fatal(err)
		}
		buffers := storage.NewBuffers(32 << 20)
		up, err := b.Stage(t.Context(), "out/file", storage.StageOptions{PartBytes: partBytes, Buffers: buffers})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := up.Write(make([]byte, 11<<20)); err != nil {
			t.Fatal(err)
		}
		if err := up.Discard(t.Context()); err != nil || buffers.InUse() != 0 {
			t.Errorf("%v, %d bytes of buffers are out", err, buffers.InUse())
		}
	})
}

// stuck never answers a part.
type stuck struct {
	*memstore.Store
	block chan struct{}
}

func (s *stuck) UploadPart(ctx context.Context, _, _ string, _ int, _ io.ReadSeeker, _ int64,
	_ uint32) (string, error) {
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case <-s.block:
		return "", nil
	}
}

// FuzzStaged decodes handles that come from outside: what Validate lets pass adds up.
func FuzzStaged(f *testing.F) {
	seed, err := json.Marshal(storage.Staged{Key: "k", UploadID: "u", Token: "t", Bytes: 11, PartBytes: 5,
		Parts: make([]storage.Part, 3)})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Add([]byte(`{"key":"k","upload_id":"u","token":"t","bytes":9223372036854775807,"part_bytes":9223372036854775807,"parts":[{},{}]}`))
	store := &memstore.Store{}
	b, err := storage.New(storage.S3, "lake", store, storage.Default(), nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var s storage.Staged
		if json.Unmarshal(text, &s) != nil {
			return
		}
		_ = s.ETag()
		if s.Validate() == nil && (s.Bytes > int64(len(s.Parts))*s.PartBytes || s.Bytes < 0) {
			t.Errorf("%s is valid", text)
		}
		if state, _, err := b.Inspect(t.Context(), s); err == nil && state != storage.Missing {
			t.Errorf("%s is %v", text, state)
		}
	})
}
