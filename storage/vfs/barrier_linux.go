//go:build !portable

package vfs

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/memory"
)

// barrier is a directory whose file system is synced as a whole. The kernel reports write-back errors that occurred
// since the directory was opened.
type barrier struct{ dir *os.File }

func (osFS) openBarrier(dir string) (Barrier, error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := tellsErrors(d); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, joinClose(d, err))
	}
	return barrier{d}, nil
}

// tellsErrors returns errors.ErrUnsupported unless syncfs waits until all data is on the disk and reports failed
// writes. Network file systems and those in user space may do neither.
func tellsErrors(d *os.File) error {
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(d.Fd()), &st); err != nil {
		return err
	}
	switch st.Type {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC:
	default:
		return errUnsupported
	}
	var u unix.Utsname
	if err := unix.Uname(&u); err != nil {
		return err
	}
	var major, minor int
	if _, err := fmt.Sscanf(unix.ByteSliceToString(u.Release[:]), "%d.%d", &major, &minor); err != nil {
		return errUnsupported
	}
	if major < 5 || (major == 5 && minor < 8) { // earlier versions of syncfs report no errors
		return errUnsupported
	}
	return nil
}

func (barrier) Add(string) error { return nil }

func (barrier) Whole() bool { return true }

func (b barrier) Sync() error {
	if err := unix.Syncfs(int(b.dir.Fd())); err != nil {
		return &os.PathError{Op: "syncfs", Path: b.dir.Name(), Err: err}
	}
	return nil
}

const (
	// From this number of files on the whole file system is synced, regardless of other writers.
	manySyncs = 1000
	// syncBytes is approximately what a disk writes during the sync of one more file.
	syncBytes = 1 << 20
)

func (b barrier) Faster(n int64) bool {
	if n < fewSyncs || n >= manySyncs {
		return n >= manySyncs
	}
	waiting, err := memory.Unwritten()
	return err == nil && waiting < n*syncBytes
}

func (b barrier) Close() error { return b.dir.Close() }
