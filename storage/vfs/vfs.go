// Package vfs is the interface to the local file system. Everything that Sluice writes uses an FS, so that tests can
// make any single operation fail.
package vfs

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// File is an open file. Close reports the errors of buffered writes, so its error must be checked for a written file.
// ReadAt may be called concurrently.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.Seeker
	io.Closer
	// Sync makes the data durable. The name of the file is durable only after SyncDir of its directory. On macOS
	// package os uses F_FULLFSYNC for both, because fsync leaves the data in the cache of the drive.
	Sync() error
	Stat() (fs.FileInfo, error)
	Name() string
}

// FS has the operations of a file system that Sluice needs. Paths have the format of the operating system.
// Implementations may be used concurrently. Errors are those of package os, so errors.Is works with fs.ErrNotExist,
// fs.ErrExist and unix.ENOSPC.
type FS interface {
	Open(name string) (File, error)
	// Create creates or truncates a file, with mode 0666 before the umask.
	Create(name string) (File, error)
	// CreateNew creates a file. It fails with fs.ErrExist if the name exists.
	CreateNew(name string) (File, error)
	// CreatePrivate is CreateNew for a file that only its owner can access.
	CreatePrivate(name string) (File, error)
	// Rename replaces newname atomically. It is durable after SyncDir.
	Rename(oldname, newname string) error
	// Link gives a file a second name. It fails with fs.ErrExist if that name exists.
	Link(oldname, newname string) error
	// Exchange swaps two existing names atomically. The error is errors.ErrUnsupported if the system or the file system
	// does not support it.
	Exchange(a, b string) error
	Remove(name string) error
	RemoveAll(name string) error
	// MkdirAll syncs nothing, which suits temporary directories. The function MkdirAll is for all others.
	MkdirAll(name string) error
	// Mkdir fails with fs.ErrExist if the name exists.
	Mkdir(name string) error
	// MkdirPrivate is Mkdir for a directory that only its owner can access.
	MkdirPrivate(name string) error
	// CopyAccess copies the owner, group, mode, ACLs and extended attributes of from to a file or directory. It removes
	// permissions that one of the directories in above does not give. The error is fs.ErrPermission if this process may
	// not set one of them.
	CopyAccess(to, from string, above ...string) error
	// Access returns the access of a file, or of the target of a link.
	Access(name string) (Access, error)
	// SetAccess gives an access to a file of this process. If it may not set all of it, such as another owner, it
	// narrows the rest so that nobody gains a right. The error is fs.ErrPermission if it cannot even set the mode.
	SetAccess(name string, a Access) error
	// Inherited describes the attributes that new files in a directory inherit: group, ACL, security label. Directories
	// with equal descriptions give equal attributes.
	Inherited(dir string) (string, error)
	// Lock locks a file until the lock is closed or the process ends. The error is ErrLocked if this or another process
	// holds the lock, and errors.ErrUnsupported if the file system has no locks.
	Lock(name string) (io.Closer, error)
	// Touch sets the modification time of a file to now.
	Touch(name string) error
	Stat(name string) (fs.FileInfo, error)
	Lstat(name string) (fs.FileInfo, error)
	ReadDir(name string) ([]fs.DirEntry, error)
	// SyncDir makes the directory's entries durable, if the file system supports that.
	SyncDir(name string) error
	// OpenBarrier must be called before many files are written to the file system of a directory. The error is
	// errors.ErrUnsupported if a single sync is not reliable there; every file must then be synced separately.
	OpenBarrier(dir string) (Barrier, error)
}

// Barrier makes many small files and directories durable together. Its methods may be called concurrently.
type Barrier interface {
	// Add includes a file or a directory in the next Sync. It must be called after the last change, and before a written
	// file is closed. By itself it makes nothing durable.
	Add(name string) error
	// Sync makes the data of the added files durable, and the entries of the added directories. It reports writes that
	// failed in the background.
	Sync() error
	// Whole reports whether Sync also writes and waits for everything else in the file system, added or not.
	Whole() bool
	// Faster reports whether Sync is currently faster than one call for each of n files or directories.
	Faster(n int64) bool
	Close() error
}

// fewSyncs is the number of files below which no barrier is faster. Files that are synced separately can be used by an
// attempt that continues after a crash.
const fewSyncs = 32

// SyncDirs makes the entries of several directories in the file system of root durable, and writes no other data. each
// must call syncDir for every directory, which it may do concurrently. The errors of syncDir are those of FS.SyncDir.
func SyncDirs(fsys FS, root string, each func(syncDir func(name string) error) error) (err error) {
	b, err := fsys.OpenBarrier(root)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
		return each(fsys.SyncDir)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	if b.Whole() {
		return each(fsys.SyncDir)
	}
	if err := each(b.Add); err != nil {
		return err
	}
	return b.Sync()
}

// WriteBytes is the recommended size of a write that combines many small pieces. Smaller writes cost more in system
// calls than the copying. For larger ones Linux searches for larger areas of free memory, which can take longer than
// the time saved.
const WriteBytes = 64 << 10

// WriteBack asks the system to start writing a part of a file to its disk, and does not wait. A later Sync then takes
// less time. It has an effect only on files of the operating system, and reports whether f is one.
func WriteBack(f File, off, n int64) (isLocal bool) {
	hint(f, func(fd int) error {
		isLocal = true
		return writeBack(fd, off, n)
	})
	return isLocal
}

// Uncache asks the system to remove the first n bytes of a file from the page cache, as far as they are on the disk. It
// has no effect on files that are not those of the operating system.
func Uncache(f File, n int64) {
	if n > 0 {
		hint(f, func(fd int) error { return uncache(fd, n) })
	}
}

// Discard asks the system to release the disk space of the first n bytes of a file, which must not be read again. The
// size of the file does not change. It has an effect only on Linux, in file systems with sparse files.
func Discard(f File, n int64) {
	hint(f, func(fd int) error { return discard(fd, n) })
}

// hint makes a system call whose effect no reader depends on, so that its error does not matter.
func hint(f File, call func(fd int) error) {
	file, ok := f.(syscall.Conn)
	if !ok {
		return
	}
	if conn, err := file.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { _ = call(int(fd)) })
	}
}

// Prefetcher is an FS with remote files, which it can prefetch.
type Prefetcher interface {
	// Prefetch announces the Parquet files that will be opened, as Announcer does. It ends the announcement of its
	// previous call.
	Prefetch(names []string)
}

// Prefetch announces files to an FS if it is a Prefetcher.
func Prefetch(fsys FS, names []string) {
	if e, ok := fsys.(Prefetcher); ok {
		e.Prefetch(names)
	}
}

// Range is a part of a file.
type Range struct{ Offset, Bytes int64 }

// Remote is a remote File, which can prefetch data in the background.
type Remote interface {
	// Pin keeps ranges in memory until release is called. They may be read in any order and more than once.
	Pin(ranges []Range) (release func())
	// Follow prefetches a range in parts while it is read from its beginning to its end.
	Follow(r Range)
}

// WriteFile writes a new file durably: write, then sync the file and its directory at the same time. It fails with
// fs.ErrExist if the name exists. After an error no incomplete file remains.
func WriteFile(fsys FS, name string, data []byte) error {
	return writeNew(fsys, name, data, fsys.CreateNew)
}

// WritePrivate is WriteFile for a file that only its owner can access.
func WritePrivate(fsys FS, name string, data []byte) error {
	return writeNew(fsys, name, data, fsys.CreatePrivate)
}

func writeNew(fsys FS, name string, data []byte, create func(string) (File, error)) error {
	f, err := create(name)
	if err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		return joinRemove(fsys, name, errors.Join(err, f.Close()))
	}
	var ofFile error
	err = parallel.All(func() error {
		ofFile = syncAndClose(f)
		return ofFile
	}, func() error { return fsys.SyncDir(filepath.Dir(name)) })
	if ofFile != nil {
		return joinRemove(fsys, name, ofFile)
	}
	return err
}

func syncAndClose(f File) error {
	err := f.Sync()
	return cmp.Or(err, f.Close())
}

// WriteTemporary writes and syncs a new file that will be renamed or linked, so that its own name need not be durable.
// It fails with fs.ErrExist if the name exists. After an error no incomplete file remains.
func WriteTemporary(fsys FS, name string, data []byte) error {
	return writeNew(withoutSyncDir{fsys}, name, data, fsys.CreateNew)
}

type withoutSyncDir struct{ FS }

func (withoutSyncDir) SyncDir(string) error { return nil }

// ReplaceFile writes data to name.tmp and renames that file to name, durably.
func ReplaceFile(fsys FS, name string, data []byte) error {
	tmp := name + ".tmp"
	if err := fsys.Remove(tmp); err != nil && !os.IsNotExist(err) {
		return err
	}
	if err := WriteTemporary(fsys, tmp, data); err != nil {
		return err
	}
	if err := fsys.Rename(tmp, name); err != nil {
		return joinRemove(fsys, tmp, err)
	}
	return fsys.SyncDir(filepath.Dir(name))
}

// ReadFile reads a whole file of at most limit bytes.
func ReadFile(fsys FS, name string, limit int64) (data []byte, err error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	st, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if st.Size() > limit {
		return nil, &fs.PathError{Op: "read", Path: name, Err: errTooLarge}
	}
	data = make([]byte, st.Size())
	if _, err := io.ReadFull(f, data); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return data, nil
}
