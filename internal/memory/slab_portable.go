//go:build portable || !linux

package memory

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	regionBytes = 16 * slabBytes
	readWrite   = unix.PROT_READ | unix.PROT_WRITE
	anonymous   = unix.MAP_ANON | unix.MAP_PRIVATE
)

// newRegion maps an address range outside the heap. If the system refuses, the region is allocated on the heap.
func newRegion() []byte {
	b, err := unix.Mmap(-1, 0, regionBytes, readWrite, anonymous)
	if err != nil {
		return make([]byte, regionBytes)
	}
	return b
}

// populate has no effect: the memory is allocated at the first access.
func populate([]byte) {}

// wholePages returns the part of a buffer's capacity that consists of whole pages.
func wholePages(buf []byte) []byte {
	page := uintptr(unix.Getpagesize())
	begin := uintptr(unsafe.Pointer(unsafe.SliceData(buf)))
	from := (begin+page-1)&^(page-1) - begin
	to := (begin+uintptr(cap(buf)))&^(page-1) - begin
	return buf[:cap(buf)][from:max(from, to)]
}

// discard releases the memory of whole pages by mapping new ones at their addresses. MADV_DONTNEED releases memory only
// on Linux.
func discard(pages []byte) {
	if len(pages) == 0 {
		return
	}
	// After an error the old pages keep their memory.
	_, _ = unix.MmapPtr(-1, 0, unsafe.Pointer(&pages[0]), uintptr(len(pages)), readWrite, anonymous|unix.MAP_FIXED)
}

// freeRegion unmaps a region. If it was allocated on the heap, munmap fails and the garbage collector releases it.
func freeRegion(b []byte) error {
	if err := unix.Munmap(b); err != nil && err != unix.EINVAL {
		return err
	}
	return nil
}
