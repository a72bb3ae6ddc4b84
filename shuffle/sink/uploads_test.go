package sink

import (
	"fmt"
	"testing"
	"testing/synctest"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// farStore is an Uploader with places for a number of files.
type farStore struct {
	*farDisk
	room *semaphore.Weighted
}

func (s farStore) Reserve() (func(), bool) {
	return func() { s.room.Release(1) }, s.room.TryAcquire(1)
}

func TestUploadsAreLimitedByTheStoreOrByTheUser(t *testing.T) {
	const room, places = 10, 1 + model.DefaultWritersPerTask
	for writers, want := range map[int]int{0: room + places, 3: 3} {
		synctest.Test(t, func(t *testing.T) {
			conf := testConfig(t)
			conf.Threads = 1
			conf.Conf.Spec.WritersPerTask = writers
			d := &farDisk{FS: vfs.OS, together: make(chan struct{})}
			conf.FS = farStore{d, semaphore.NewWeighted(room)}
			w, err := New(conf)
			if err != nil {
				t.Fatal(err)
			}
			p := Piece{Piece: piece(t, conf.Schema, block.Options{Codec: page.Snappy}, 0, 3, 5)}
			go func() {
				synctest.Wait()
				if d.open != want {
					t.Errorf("%d files are open with the option %d, want %d", d.open, writers, want)
				}
				close(d.together)
			}()
			for i := range room + places + 3 {
				if err := w.Append(model.PartitionKey{Bucket: uint32(i), Path: fmt.Sprint("k=", i)}, p); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := w.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}
