package vfs

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// drive is the Barrier of macOS. There fsync moves data only as far as the cache of the drive. F_FULLFSYNC also flushes
// this cache, which takes many times as long. According to fcntl(2), all data that was passed to fsync before on the
// same device is durable when it returns. So Add calls fsync, and Sync calls F_FULLFSYNC once.
type drive struct {
	fs   osFS
	dir  *os.File
	info fs.FileInfo // of dir
}

func (o osFS) openDrive(dir string) (Barrier, error) {
	d, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) { // the directory may be writable nevertheless
		return nil, &fs.PathError{Op: "flush the drive of", Path: dir, Err: errUnsupported}
	}
	if err != nil {
		return nil, err
	}
	info, err := d.Stat()
	if err != nil {
		return nil, joinClose(d, err)
	}
	return drive{fs: o, dir: d, info: info}, nil
}

func (b drive) Add(name string) (err error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrPermission) {
		if info, serr := os.Stat(name); serr == nil && info.IsDir() {
			return nil // as in SyncDir
		}
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if sameDevice(info, b.info) {
		err = b.syncToDrive(f)
	} else {
		err = b.flush(f) // Sync does not reach this device
	}
	if info.IsDir() {
		return ofDirSync(err)
	}
	return err
}

func sameDevice(a, b fs.FileInfo) bool {
	x, knowsA := a.Sys().(*syscall.Stat_t)
	y, knowsB := b.Sys().(*syscall.Stat_t)
	return knowsA && knowsB && x.Dev == y.Dev
}

// syncToDrive calls fsync itself, because package os replaces it by F_FULLFSYNC on macOS.
func (b drive) syncToDrive(f *os.File) error {
	if err := b.fs.ask(CallSyncToDrive, f.Name()); err != nil {
		return err
	}
	for {
		switch err := unix.Fsync(int(f.Fd())); {
		case err == nil:
			return nil
		case !errors.Is(err, unix.EINTR):
			return &fs.PathError{Op: "fsync", Path: f.Name(), Err: err}
		}
	}
}

func (b drive) flush(f *os.File) error {
	if err := b.fs.ask(CallFlushDrive, f.Name()); err != nil {
		return err
	}
	return f.Sync()
}

func (b drive) Sync() error { return ofDirSync(b.flush(b.dir)) }

func (drive) Whole() bool { return false }

func (drive) Faster(n int64) bool { return n >= fewSyncs }

func (b drive) Close() error { return b.dir.Close() }
