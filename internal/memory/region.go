package memory

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// regionBytes is the size of the address ranges that are mapped at a time. While one thread maps memory, other threads
// that map memory must wait.
const regionBytes = 16 * slabBytes

// newRegion maps an address range outside the heap. It takes no memory before it is used. If the system refuses, the
// region is allocated on the heap, so that a lack of memory causes the same error in all cases.
func newRegion() []byte {
	b, err := unix.Mmap(-1, 0, regionBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return make([]byte, regionBytes)
	}
	return b
}

// wholePages returns the part of a buffer's capacity that consists of whole pages.
func wholePages(buf []byte) []byte {
	page := uintptr(unix.Getpagesize())
	begin := uintptr(unsafe.Pointer(unsafe.SliceData(buf)))
	from := (begin+page-1)&^(page-1) - begin
	to := (begin+uintptr(cap(buf)))&^(page-1) - begin
	return buf[:cap(buf)][from:max(from, to)]
}

// freeRegion unmaps a region. If it was allocated on the heap, munmap fails and the garbage collector releases it.
func freeRegion(b []byte) error {
	if err := unix.Munmap(b); err != nil && err != unix.EINVAL {
		return err
	}
	return nil
}
