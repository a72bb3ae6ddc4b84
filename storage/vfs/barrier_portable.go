//go:build portable || !(linux || darwin)

package vfs

// openBarrier returns the barrier of macOS, so that the tests with the tag portable run it. On other systems the fsync
// of each file makes it durable already.
func (o osFS) openBarrier(dir string) (Barrier, error) { return o.openDrive(dir) }
