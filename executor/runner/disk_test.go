package runner_test

import "github.com/sluice-engine/sluice/storage/vfs"

// disk is the file system of these tests. It does not sync, because the tests with faults would do that thousands of
// times, and there is no power failure in them. A FaultFS above it can still let a sync fail.
var disk vfs.FS = volatile{vfs.OS}

type volatile struct{ vfs.FS }

type volatileFile struct{ vfs.File }

func (volatileFile) Sync() error { return nil }

func (volatile) SyncDir(string) error { return nil }

func (volatile) OpenBarrier(string) (vfs.Barrier, error) { return noBarrier{}, nil }

type noBarrier struct{}

func (noBarrier) Add(string) error    { return nil }
func (noBarrier) Whole() bool         { return true }
func (noBarrier) Sync() error         { return nil }
func (noBarrier) Faster(n int64) bool { return n > 20 }
func (noBarrier) Close() error        { return nil }

func (v volatile) Create(name string) (vfs.File, error) { return v.wrap(v.FS.Create(name)) }

func (v volatile) CreateNew(name string) (vfs.File, error) { return v.wrap(v.FS.CreateNew(name)) }

func (volatile) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return volatileFile{f}, nil
}
