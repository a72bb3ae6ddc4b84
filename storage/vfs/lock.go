package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// ErrLocked is the error of FS.Lock for a file that is already locked.
var ErrLocked = errors.New("the file is locked")

// Lock opens the file for writing, because NFS requires that for an exclusive lock. A read-only file and a directory
// can still be locked if the file system is local.
func (o osFS) Lock(name string) (io.Closer, error) {
	call := CallLock
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.EROFS) || errors.Is(err, unix.EISDIR) {
		call = CallLockReadOnly
		f, err = os.Open(name)
	}
	if err != nil {
		return nil, err
	}
	if err = o.ask(call, name); err == nil {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	switch {
	case err == nil:
		return f, nil
	case errors.Is(err, unix.EWOULDBLOCK):
		err = ErrLocked
	case unsupported(err) || errors.Is(err, unix.EBADF) || errors.Is(err, unix.ENOLCK):
		err = errUnsupported
	}
	return nil, errors.Join(&fs.PathError{Op: "lock", Path: name, Err: err}, f.Close())
}
