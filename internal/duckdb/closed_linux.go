//go:build !portable

package duckdb

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Closed reports whether it is certain that no process has the file open for writing. It is false for a file that
// does not exist, and on a file system without leases, such as NFS. A file that is still empty may not be open yet.
//
// The kernel grants a read lease only for such a file, and a write that is in progress keeps its file open. So the
// answer does not depend on the version of DuckDB, on its settings, or on the order of its writes.
func Closed(path string) bool {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	_, err = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_RDLCK)
	if err == nil {
		// Closing fd is not enough, because a child process that is being started has a copy of it.
		_, err = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_UNLCK)
	}
	return errors.Join(err, unix.Close(fd)) == nil
}
