//go:build !portable

package vfs

import "io/fs"

// openBarrier supports only the file systems of Apple's disks. A server or a driver in user space may apply F_FULLFSYNC
// to nothing but the file that it is called for.
func (o osFS) openBarrier(dir string) (Barrier, error) {
	if mediumOf(dir) != LocalDisk {
		return nil, &fs.PathError{Op: "flush the drive of", Path: dir, Err: errUnsupported}
	}
	return o.openDrive(dir)
}
