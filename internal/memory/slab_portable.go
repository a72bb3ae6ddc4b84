//go:build portable || !linux

package memory

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// populate has no effect: the memory is allocated at the first access.
func populate([]byte) {}

// discard releases the memory of whole pages by mapping new ones at their addresses. MADV_DONTNEED releases memory only
// on Linux.
func discard(pages []byte) {
	if len(pages) == 0 {
		return
	}
	// After an error the old pages keep their memory.
	_, _ = unix.MmapPtr(-1, 0, unsafe.Pointer(&pages[0]), uintptr(len(pages)), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_ANON|unix.MAP_PRIVATE|unix.MAP_FIXED)
}
