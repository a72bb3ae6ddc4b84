package storage_test

import (
	"bytes"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestPartsGrowWithTheFileIfMemoryAllows(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, c := range []struct{ memory, expected, target, want int64 }{
		{2 * gib, 0, 512 * mib, 8 * mib},
		{2 * gib, 256 * mib, 512 * mib, 8 * mib},
		{2 * gib, 512 * mib, 512 * mib, 16 * mib},
		{128 * mib, 512 * mib, 512 * mib, 8 * mib},
		{1 * gib, 40 * gib, 40 * gib, 32 * mib},
		{64 * gib, 40 * gib, 40 * gib, 64 * mib},
		// Neither a lack of memory nor a low estimate may cost more parts than a store allows.
		{32 * mib, 0, 100 * gib, storage.PartBytes(100 * gib)},
		{32 * mib, 100 * gib, 512 * mib, storage.PartBytes(100 * gib)},
	} {
		if got := storage.NewBuffers(c.memory).PartBytes(c.expected, c.target); got != c.want {
			t.Errorf("%+v: parts of %d bytes", c, got)
		}
	}
}

// disk is a storage.Scratch in memory.
type disk struct {
	full, damages bool
	held, written atomic.Int64
}

type onDisk struct {
	*bytes.Reader
	disk *disk
}

func (d *disk) Keep(pieces [][]byte) (storage.ScratchFile, error) {
	if d.full {
		return nil, syscall.ENOSPC
	}
	all := bytes.Join(pieces, nil)
	if d.damages {
		all[0]++
	}
	d.held.Add(int64(len(all)))
	d.written.Add(int64(len(all)))
	return onDisk{bytes.NewReader(all), d}, nil
}

func (k onDisk) Close() error {
	k.disk.held.Add(-k.Size())
	return nil
}

// writeInTurns writes the same bytes to each upload, in steps that fill no whole number of pieces. It returns the
// most memory that was in use after a step.
func writeInTurns(t *testing.T, uploads []*storage.Upload, buffers *storage.Buffers, content []byte) (most int64) {
	const step = 700_001
	for at := 0; at < len(content); at += step {
		for _, up := range uploads {
			if _, err := up.Write(content[at:min(at+step, len(content))]); err != nil {
				t.Error(err)
			}
			most = max(most, buffers.InUse())
		}
	}
	return most
}

func stageAll(t *testing.T, b *storage.Bucket, n int, opt storage.StageOptions) (uploads []*storage.Upload) {
	for _, key := range numbered("out/%d", n) {
		up, err := b.Stage(t.Context(), key, opt)
		if err != nil {
			t.Fatal(err)
		}
		uploads = append(uploads, up)
	}
	return uploads
}

func TestOpenPartsWaitInScratch(t *testing.T) {
	const limit = 6 << 20
	content := random(6<<20, 1)
	for name, c := range map[string]struct {
		store *memstore.Store
		full  bool
	}{"S3": {&memstore.Store{}, false}, "Google": {memstore.Google(), false}, "Azure": {memstore.Azure(), false},
		"full disk": {&memstore.Store{}, true}} {
		b, buffers, scratch := bucket(t, c.store, nil), storage.NewBuffers(limit), &disk{full: c.full}
		uploads := stageAll(t, b, 6, storage.StageOptions{PartBytes: partBytes, Buffers: buffers, Scratch: scratch})
		var writers sync.WaitGroup
		for _, own := range [][]*storage.Upload{uploads[:3], uploads[3:]} {
			writers.Go(func() {
				// A writer exceeds the limit by a piece if the other one has just been given the last.
				if most := writeInTurns(t, own, buffers, content); (most > limit+1<<20) != c.full {
					t.Errorf("%s: %d bytes were in memory", name, most)
				}
			})
		}
		writers.Wait()
		for _, up := range uploads {
			staged, err := up.Seal()
			if err == nil {
				_, err = b.Complete(t.Context(), staged)
			}
			got, _, readErr := b.Get(t.Context(), staged.Key)
			if err := errors.Join(err, readErr); err != nil || !bytes.Equal(got, content) {
				t.Errorf("%s: %s has other bytes, %v", name, staged.Key, err)
			}
		}
		if buffers.InUse() != 0 || scratch.held.Load() != 0 {
			t.Errorf("%s: %d bytes are left in memory, and %d in scratch", name, buffers.InUse(), scratch.held.Load())
		}
	}
}

func TestDamagedScratchIsNotUploaded(t *testing.T) {
	buffers, scratch := storage.NewBuffers(1<<20), &disk{damages: true}
	uploads := stageAll(t, bucket(t, memstore.Azure(), nil), 2,
		storage.StageOptions{PartBytes: partBytes, Buffers: buffers, Scratch: scratch})
	writeInTurns(t, uploads, buffers, random(2<<20, 1))
	if _, err := uploads[0].Seal(); err == nil || !strings.Contains(err.Error(), "--temp-dir") {
		t.Errorf("the error is %v", err)
	}
	err := errors.Join(uploads[0].Discard(t.Context()), uploads[1].Discard(t.Context()))
	if err != nil || scratch.held.Load() != 0 {
		t.Errorf("%d bytes are left in scratch, %v", scratch.held.Load(), err)
	}
}

// TestMemoryLimitsThePartsOnTheirWay writes one file to a store that does not answer, and then one to another bucket.
func TestMemoryLimitsThePartsOnTheirWay(t *testing.T) {
	for _, c := range []struct{ room, parallel, want int }{{8, 96, 8}, {8, 6, 6}} {
		synctest.Test(t, func(t *testing.T) {
			cfg := storage.Default()
			cfg.UploadParallel = c.parallel
			b, err := storage.New(storage.S3, "lake", &stuck{&memstore.Store{}, make(chan struct{})}, cfg, nil)
			if err != nil {
				t.Fatal(err)
			}
			scratch := &disk{}
			opt := storage.StageOptions{PartBytes: partBytes, Buffers: storage.NewBuffers(int64(c.room) * partBytes),
				Scratch: scratch}
			up := stageAll(t, b, 1, opt)[0]
			var writer sync.WaitGroup
			writer.Go(func() { _, _ = up.Write(make([]byte, 9*partBytes)) }) // it fails after its tries
			synctest.Wait()
			if sent := b.Counts().UploadPart; sent != int64(c.want) || scratch.written.Load() > 0 {
				t.Errorf("%+v: %d parts are on their way, and %d bytes went to scratch", c, sent, scratch.written.Load())
			}

			other := stageAll(t, bucket(t, &memstore.Store{}, nil), 1, opt)[0]
			_, err = other.Write(make([]byte, 1<<20))
			if _, sealErr := other.Seal(); errors.Join(err, sealErr) != nil || b.Counts().Retries > 0 {
				t.Errorf("the other bucket has waited for %d repetitions: %v, %v", b.Counts().Retries, err, sealErr)
			}
			writer.Wait()
			if err := up.Discard(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
