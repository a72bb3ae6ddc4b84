package publish

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const manyDirs = 100

// syncs counts the calls that make names durable.
type syncs struct {
	vfs.FS
	unsupported bool

	mu   sync.Mutex
	dirs map[string]bool
	all  int
}

func (s *syncs) SyncDir(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dirs[name] = true
	return nil
}

func (s *syncs) OpenBarrier(string) (vfs.Barrier, error) {
	if s.unsupported {
		return nil, errors.ErrUnsupported
	}
	return barrier{s}, nil
}

type barrier struct{ s *syncs }

func (b barrier) Add(string) error    { return nil }
func (b barrier) Whole() bool         { return true }
func (b barrier) Sync() error         { b.s.all++; return nil }
func (b barrier) Faster(n int64) bool { return n > manyDirs }
func (b barrier) Close() error        { return nil }

func TestNamesAreMadeDurable(t *testing.T) {
	for _, c := range []struct {
		partitions  int
		unsupported bool
		forget      bool
		dirs, all   int
	}{
		{partitions: 3, dirs: 1 + 1 + 3}, // the root, a=1, and below it
		{partitions: manyDirs + 1, all: 1},
		{partitions: manyDirs + 1, unsupported: true, dirs: 1 + 1 + manyDirs + 1},
		{partitions: manyDirs + 1, forget: true, dirs: 1 + 1 + manyDirs + 1},
	} {
		s := &syncs{unsupported: c.unsupported, dirs: map[string]bool{}}
		n, err := newNames(s, "/out", c.forget)
		if err != nil {
			t.Fatal(err)
		}
		for i := range c.partitions {
			for file := range 2 {
				n.add(filepath.Join("/out/a=1", fmt.Sprint("b=", i), fmt.Sprint(file)))
			}
		}
		if err := errors.Join(n.sync(), n.close()); err != nil {
			t.Fatal(err)
		}
		if len(s.dirs) != c.dirs || s.all != c.all {
			t.Errorf("%d partitions, unsupported %v, forget %v: %d directories synced and %d times all, want %d and %d",
				c.partitions, c.unsupported, c.forget, len(s.dirs), s.all, c.dirs, c.all)
		}
	}
}

// TestOnMacOSNamesAreDurableBeforeTheCommit follows each directory that gets a new file: from the rename, to the drive,
// and out of its cache. The number of flushes must not grow with the directories.
func TestOnMacOSNamesAreDurableBeforeTheCommit(t *testing.T) {
	for _, noFsync := range []bool{false, true} {
		few, many := flushesOfPublish(t, 2, noFsync), flushesOfPublish(t, manyDirs, noFsync)
		if few != many {
			t.Errorf("without fsync %v: %d flushes for 2 directories and %d for %d, want as many", noFsync, few, many, manyDirs)
		}
	}
}

// flushesOfPublish publishes a file in each of some directories, and returns how often the drive was flushed.
func flushesOfPublish(t *testing.T, partitions int, noFsync bool) (flushes int) {
	w := &world{t: t, out: filepath.Join(memoryDir(t), "mart"), job: "j1", files: map[string]string{}}
	for i := range partitions {
		w.files[fmt.Sprintf("a=1/b=%d/part-0.parquet", i)] = "x"
	}
	var mu sync.Mutex
	state := map[string]vfs.Call{} // the last call that concerns a directory with new names
	committed := func() bool {
		_, err := os.Stat(placesOf(vfs.OS, w.args.Conf).commit())
		return err == nil
	}
	w.fs = vfs.SimulatedMac(func(call vfs.Call, names ...string) error {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case call == vfs.CallRename && strings.HasSuffix(names[1], ".parquet"):
			dir := filepath.Dir(names[1])
			state[dir], state[filepath.Dir(dir)] = call, call
		case call == vfs.CallSyncToDrive && state[names[0]] == vfs.CallRename:
			state[names[0]] = call
		case call == vfs.CallFlushDrive, call == vfs.CallSyncDir:
			flushes++
			for dir := range state {
				if state[dir] == vfs.CallSyncToDrive && !committed() {
					state[dir] = vfs.CallFlushDrive
				}
			}
		}
		return nil
	})
	if err := w.prepare(model.ModeError); err != nil {
		t.Fatal(err)
	}
	w.args.ExpectedRows, w.args.Conf.Spec.NoFsync = int64(partitions), noFsync
	if err := w.publish(); err != nil {
		t.Fatal(err)
	}
	if len(state) != partitions+1 {
		t.Errorf("%d directories got new names, want %d", len(state), partitions+1)
	}
	for dir, last := range state {
		if last != vfs.CallFlushDrive {
			t.Errorf("%s is not durable at the commit: its last call is %q", dir, last)
		}
	}
	return flushes
}
