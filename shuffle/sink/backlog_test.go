package sink

import (
	"errors"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const backlogPieces = 9

// backlogConfig has row groups of one piece with 80 KB, and three of them in a file.
func backlogConfig(t *testing.T, backlogBytes int64) Config {
	c := testConfig(t)
	c.Conf.RowGroupBytes, c.Conf.TargetFileBytes = 80<<10, 240<<10
	c.Conf.Spec.NoFsync, c.Conf.Spec.BloomFilter = true, []string{"n"}
	c.BacklogBytes = backlogBytes
	return c
}

// writeBehindAll writes a partition whose pieces are overwritten when they are released. It counts the others in held.
func writeBehindAll(t *testing.T, w *Writer, behind func(i int) bool, held *atomic.Int64) (model.WriteOutput, error) {
	p := w.Partition(keyOf(0))
	for i := range backlogPieces {
		b := piece(t, w.cfg.Schema, block.Options{Codec: page.Snappy, DictionaryBytes: -1}, i*1000, 1000, 70)
		held.Add(1)
		p.WriteBehind(behind(i))
		err := p.Append(Piece{Piece: b, Release: func() {
			clear(b.Chunks[1].Pages[0].Bytes)
			held.Add(-1)
		}})
		if err != nil {
			return model.WriteOutput{}, err
		}
	}
	if err := p.Close(); err != nil {
		return model.WriteOutput{}, err
	}
	return w.Close()
}

func newBacklogWriter(t *testing.T, c Config) *Writer {
	t.Helper()
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func always(int) bool { return true }

func TestABacklogDoesNotChangeTheFiles(t *testing.T) {
	files := func(limit int64, behind func(int) bool) map[string]string {
		var held atomic.Int64
		out, err := writeBehindAll(t, newBacklogWriter(t, backlogConfig(t, limit)), behind, &held)
		if err != nil || held.Load() != 0 || out.Files < 3 {
			t.Fatalf("%d files, %d pieces are not released, %v", out.Files, held.Load(), err)
		}
		all := map[string]string{}
		for _, f := range staged(t, out) {
			data, err := os.ReadFile(f.Staged)
			if err != nil {
				t.Fatal(err)
			}
			all[f.Final] = string(data)
		}
		return all
	}
	want := files(0, always)
	for _, limit := range []int64{1, 1 << 30} {
		sometimes := func(i int) bool { return i%2 == 0 }
		if !maps.Equal(files(limit, always), want) || !maps.Equal(files(limit, sometimes), want) {
			t.Errorf("a backlog of %d bytes gives other files", limit)
		}
	}
}

// While no write ends, row groups wait up to the limit, and each file that has one begins to write.
func TestTheBacklogOfAStalledDiskIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 450 << 10
		c := backlogConfig(t, limit)
		var stalled, held atomic.Int64
		resume := make(chan struct{})
		c.FS = &vfs.FaultFS{FS: vfs.OS, FailAt: math.MaxInt64, Before: func(op, name string) {
			if op == "write" && strings.HasSuffix(name, ".tmp") {
				stalled.Add(1)
				<-resume
			}
		}}
		w := newBacklogWriter(t, c)
		ended := make(chan error)
		go func() {
			_, err := writeBehindAll(t, w, always, &held)
			ended <- err
		}()
		synctest.Wait()
		if n := w.Backlog(); n > limit || n < limit/2 || stalled.Load() != 2 {
			t.Errorf("%d bytes wait for %d files, want nearly %d for 2", n, stalled.Load(), limit)
		}
		close(resume)
		if err := errors.Join(<-ended, w.Drain()); err != nil || w.Backlog() != 0 {
			t.Errorf("%d bytes wait at the end, %v", w.Backlog(), err)
		}
	})
}

func TestEveryErrorBehindABacklogIsReported(t *testing.T) {
	for at := int64(1); ; at++ {
		c := backlogConfig(t, 1<<30)
		faulty := &vfs.FaultFS{FS: vfs.OS, FailAt: at, Err: errLost}
		c.FS = faulty
		w := newBacklogWriter(t, c)
		var held atomic.Int64
		_, err := writeBehindAll(t, w, func(i int) bool { return i != 4 }, &held)
		if !faulty.Fired() {
			if err != nil || at < 10 {
				t.Errorf("after %d operations: %v", at, err)
			}
			return
		}
		if !errors.Is(err, errLost) {
			t.Errorf("operation %d has failed, and the writer returns %v", at, err)
		}
		err = w.Abort() // it fails too if the manifest could not be closed
		if left, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*")); len(left) > 0 || held.Load() != 0 {
			t.Errorf("operation %d: %v and %d pieces are left, %v", at, left, held.Load(), err)
		}
	}
}
