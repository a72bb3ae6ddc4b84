package write

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// TestTheNextRunDoesNotWaitForFullRowGroups blocks the first write to an output file, which the first run causes, until
// rows of the second run have been gathered.
func TestTheNextRunDoesNotWaitForFullRowGroups(t *testing.T) {
	const rows = 8_000
	c := landing(t, rows, 2, 3)
	c.RunRows, c.Conf.PieceRows = rows/2, 200
	c.Conf.StagingDir = t.TempDir()
	c.Conf.TargetFileBytes, c.Conf.RowGroupBytes = 64<<20, 100<<10
	c.MemoryBytes = 256 << 20
	secondRun := make(chan struct{})
	begun := sync.OnceFunc(func() { close(secondRun) })
	c.Progress = func(read, _ int64) {
		if read > rows/2 {
			begun()
		}
	}
	var blocked atomic.Bool
	c.FS = &vfs.FaultFS{FS: vfs.OS, FailAt: math.MaxInt64, Before: func(op, name string) {
		if op != "write" || !strings.HasPrefix(name, c.Conf.StagingDir) || blocked.Swap(true) {
			return
		}
		select {
		case <-secondRun:
		case <-time.After(time.Minute):
			t.Error("no rows are gathered while a row group is written")
		}
	}}
	out, err := fuseJob(t.Context(), c)
	if err != nil || out.Rows != rows || !blocked.Load() {
		t.Errorf("%d rows were written, %v; want %d", out.Rows, err, rows)
	}
}

func TestTheLargestPartitionIsFinishedFirst(t *testing.T) {
	c := landing(t, 4_000, 1, 30)
	c.Threads = 1
	c.MemoryBytes = 4 << 20 // the partitions are finished in several groups
	c.Conf.StagingDir = t.TempDir()
	c.Conf.TargetFileBytes, c.Conf.RowGroupBytes = 64<<20, 16<<20
	c.Conf.Spec.NoFsync = true
	out, err := fuseJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	first, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*-0.tmp"))
	if len(first) != 1 {
		t.Fatalf("first files: %v, want one", first)
	}
	if info, err := os.Stat(first[0]); err != nil || info.Size() != out.Hot[0].Bytes {
		t.Errorf("the first file is not that of the largest partition, %s: %v", out.Hot[0].Key, err)
	}
}

// The first write to the first file of a partition is blocked until another file of it gets bytes.
func TestManyThreadsWriteSeveralFilesOfAPartition(t *testing.T) {
	const rows = 8_000
	c := landing(t, rows, 4, 3)
	c.Conf.Partitioning = model.Partitioning{Kind: model.PartitionRoundRobin, N: 1}
	c.RunRows, c.Conf.PieceRows = rows/4, 500
	c.Conf.StagingDir = t.TempDir()
	c.Conf.TargetFileBytes, c.Conf.RowGroupBytes = 500<<10, 100<<10
	c.Threads, c.MemoryBytes = manyThreads, 256<<20
	other := make(chan struct{})
	begun := sync.OnceFunc(func() { close(other) })
	c.FS = &vfs.FaultFS{FS: vfs.OS, FailAt: math.MaxInt64, Before: func(op, name string) {
		switch {
		case op != "write":
		case strings.HasSuffix(name, "-1.tmp"):
			begun()
		case strings.HasSuffix(name, "-0.tmp"):
			select {
			case <-other:
			case <-time.After(time.Minute):
				t.Error("the second file waits for the first one")
				begun()
			}
		}
	}}
	if out, err := fuseJob(t.Context(), c); err != nil || out.Rows != rows || out.Files < 2 {
		t.Errorf("%d rows in %d files, %v; want %d in several", out.Rows, out.Files, err, rows)
	}
}
