package sink

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// lazyDisk loses files that are not synced. It only records syncs, and does not sync the real files.
type lazyDisk struct {
	vfs.FS
	barrierErr, syncErr error
	busy                bool // other processes write much to the disk

	mu       sync.Mutex
	volatile map[string]bool // staged files that are not synced; the value reports whether they are closed
	singly   int
	syncs    int // of the barrier
}

func (d *lazyDisk) CreateNew(name string) (vfs.File, error) {
	f, err := d.FS.CreateNew(name)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.volatile[name] = false
	return &lazyFile{f, d}, nil
}

func (d *lazyDisk) OpenBarrier(string) (vfs.Barrier, error) {
	if d.barrierErr != nil {
		return nil, d.barrierErr
	}
	return lazyBarrier{d}, nil
}

type lazyFile struct {
	vfs.File
	d *lazyDisk
}

func (f *lazyFile) Sync() error {
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	delete(f.d.volatile, f.Name())
	f.d.singly++
	return nil
}

func (f *lazyFile) Close() error {
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	if _, there := f.d.volatile[f.Name()]; there {
		f.d.volatile[f.Name()] = true
	}
	return f.File.Close()
}

// lazyBarrier reports a failed write once, as the kernel does.
type lazyBarrier struct{ d *lazyDisk }

func (b lazyBarrier) Sync() error {
	b.d.mu.Lock()
	defer b.d.mu.Unlock()
	for name, closed := range b.d.volatile {
		if closed || strings.HasSuffix(name, ".manifest.tmp") {
			delete(b.d.volatile, name)
		}
	}
	b.d.syncs++
	err := b.d.syncErr
	b.d.syncErr = nil
	return err
}

func (b lazyBarrier) Add(string) error { return nil }

func (b lazyBarrier) Whole() bool { return true }

func (b lazyBarrier) Faster(int64) bool { return !b.d.busy }

func (b lazyBarrier) Close() error { return nil }

func TestManySmallFilesAreMadeDurableTogether(t *testing.T) {
	broken := errors.New("the disk is gone")
	const files = 200
	for _, c := range []struct {
		name                string
		barrierErr, syncErr error
		noFsync, busy       bool
		width               int // of the texts
		syncs               int
		singly              int
		want                error
	}{
		{name: "together", syncs: 1, singly: 1}, // the manifest
		{name: "much, of which some before the end", width: earlyBytes / 400, syncs: 2, singly: 1},
		{name: "much, and an early write failed", width: earlyBytes / 400, syncErr: broken, want: broken},
		{name: "each, as others write much", busy: true, singly: files + 1},
		{name: "a file system that cannot", barrierErr: fmt.Errorf("nfs: %w", errors.ErrUnsupported), singly: files + 1},
		{name: "without fsync", noFsync: true, singly: 1},
		{name: "a write that failed", syncErr: broken, want: broken},
		{name: "no barrier", barrierErr: broken, want: broken},
	} {
		t.Run(c.name, func(t *testing.T) {
			conf := testConfig(t)
			conf.Threads = 2
			conf.Conf.Spec.NoFsync = c.noFsync
			d := &lazyDisk{FS: vfs.OS, barrierErr: c.barrierErr, syncErr: c.syncErr, busy: c.busy, volatile: map[string]bool{}}
			conf.FS = d
			w, err := New(conf)
			if err != nil {
				t.Fatal(err)
			}
			p := Piece{Piece: piece(t, conf.Schema, block.Options{Codec: page.Snappy}, 0, 3, max(c.width, 5))}
			for i := 0; err == nil && i < files; i++ {
				err = w.Append(model.PartitionKey{Bucket: uint32(i), Path: fmt.Sprint("k=", i)}, p)
			}
			var out model.WriteOutput
			if err == nil {
				out, err = w.Close()
			}
			if !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if err != nil {
				if err := w.Abort(); err != nil {
					t.Fatal(err)
				}
				if left, err := filepath.Glob(filepath.Join(conf.Conf.StagingDir, "*")); err != nil || len(left) > 0 {
					t.Errorf("%d files left, %v", len(left), err)
				}
				return
			}
			if (c.noFsync && len(d.volatile) != files) || (!c.noFsync && len(d.volatile) > 0) || d.singly != c.singly {
				t.Errorf("%d files are not durable, %d were synced by themselves, want %d", len(d.volatile), d.singly, c.singly)
			}
			if d.syncs != c.syncs {
				t.Errorf("all files were synced %d times, want %d", d.syncs, c.syncs)
			}
			if n := len(staged(t, out)); n != files || out.Files != files || out.Rows != 3*files {
				t.Errorf("%d files in the manifest, reported %d with %d rows", n, out.Files, out.Rows)
			}
		})
	}
}

// TestOnMacOSTheDriveIsFlushedOnce requires that each small file reaches the drive after its last write, and that the
// cache of the drive is flushed after that and before the manifest is synced.
func TestOnMacOSTheDriveIsFlushedOnce(t *testing.T) {
	const files = 100
	broken := errors.New("the disk is gone")
	for _, failing := range []vfs.Call{"", vfs.CallSyncToDrive, vfs.CallFlushDrive} {
		var mu sync.Mutex
		last := map[string]string{} // operation of each staged file
		flushes, singly := 0, 0
		record := func(op, name string) {
			mu.Lock()
			defer mu.Unlock()
			switch {
			case op == string(vfs.CallFlushDrive):
				flushes++
				for name := range last {
					last[name] = strings.Replace(last[name], string(vfs.CallSyncToDrive), "sync", 1)
				}
			case op == "sync" && strings.HasSuffix(name, ".manifest.tmp"):
				for name, op := range last {
					if op != "sync" {
						t.Errorf("the manifest is synced before %s, whose last operation is %q", name, op)
					}
				}
			case strings.HasSuffix(name, ".manifest.tmp"):
			case op == "sync":
				singly++
				last[name] = op
			case op == "write", op == string(vfs.CallSyncToDrive):
				last[name] = op
			}
		}
		conf := testConfig(t)
		conf.Threads = 2
		conf.FS = &vfs.FaultFS{FailAt: math.MaxInt64, Before: record,
			FS: vfs.SimulatedMac(func(call vfs.Call, names ...string) error {
				if call == failing {
					return broken
				}
				record(string(call), names[0])
				return nil
			})}
		w, err := New(conf)
		if err != nil {
			t.Fatal(err)
		}
		p := Piece{Piece: piece(t, conf.Schema, block.Options{Codec: page.Snappy}, 0, 3, 5)}
		for i := 0; err == nil && i < files; i++ {
			err = w.Append(model.PartitionKey{Bucket: uint32(i), Path: fmt.Sprint("k=", i)}, p)
		}
		if err == nil {
			_, err = w.Close()
		}
		if failing == "" && (err != nil || len(last) != files || flushes != 1 || singly >= files/3) {
			t.Errorf("%v, %d files, %d flushes and %d files synced separately; want %d files and one flush for most of them",
				err, len(last), flushes, singly, files)
		}
		if failing != "" && !errors.Is(err, broken) {
			t.Errorf("the %s fails: got %v, want its error", failing, err)
		}
		if err := w.Abort(); err != nil {
			t.Fatal(err)
		}
	}
}

// farDisk delays files until a number of them is being written at the same time.
type farDisk struct {
	vfs.FS
	writers int

	mu       sync.Mutex
	open     int
	most     int
	together chan struct{} // closed when writers files are being written
}

func (d *farDisk) CreateNew(name string) (vfs.File, error) {
	f, err := d.FS.CreateNew(name)
	if err != nil || strings.HasSuffix(name, ".manifest.tmp") {
		return f, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open++
	d.most = max(d.most, d.open)
	if d.open == d.writers && d.most == d.writers {
		select {
		case <-d.together:
		default:
			close(d.together)
		}
	}
	return &farFile{f, d}, nil
}

type farFile struct {
	vfs.File
	d *farDisk
}

func (f *farFile) Sync() error {
	<-f.d.together
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	f.d.open--
	return nil
}

// TestWritersPerTask checks that as many files are written at the same time as configured, and never more, with any
// number of threads.
func TestWritersPerTask(t *testing.T) {
	const files = 30
	for _, writers := range []int{1, 2, 8} {
		for _, way := range []string{"in order", "as they are made"} {
			t.Run(fmt.Sprintf("%d %s", writers, way), func(t *testing.T) {
				conf := testConfig(t)
				conf.Threads = 4
				conf.Conf.Spec.WritersPerTask = writers
				d := &farDisk{FS: vfs.OS, writers: writers, together: make(chan struct{})}
				conf.FS = d
				w, err := New(conf)
				if err != nil {
					t.Fatal(err)
				}
				p := Piece{Piece: piece(t, conf.Schema, block.Options{Codec: page.Snappy}, 0, 3, 5)}
				for i := range files {
					key := model.PartitionKey{Bucket: uint32(i), Path: fmt.Sprint("k=", i)}
					if way == "in order" {
						err = w.Append(key, p)
					} else {
						part := w.Partition(key)
						err = errors.Join(part.Append(p), part.Close())
					}
					if err != nil {
						t.Fatal(err)
					}
				}
				out, err := w.Close()
				if err != nil {
					t.Fatal(err)
				}
				if d.most != writers || out.Files != files {
					t.Errorf("%d of %d files were written at the same time, want %d", d.most, out.Files, writers)
				}
			})
		}
	}
}
