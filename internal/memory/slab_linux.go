//go:build !portable

package memory

import "golang.org/x/sys/unix"

// populate allocates the memory of a slab, which will be used completely. One call takes a quarter less time than page
// faults. Before Linux 5.14 the call fails, and the memory is allocated at the first access.
func populate(slab []byte) { _ = unix.Madvise(slab, unix.MADV_POPULATE_WRITE) }

// discard releases the memory of whole pages. Their addresses remain usable; their content is zero then.
func discard(pages []byte) { _ = unix.Madvise(pages, unix.MADV_DONTNEED) }
