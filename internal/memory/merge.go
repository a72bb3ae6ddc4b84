package memory

import (
	"cmp"
	"slices"
	"unsafe"
)

// minSpan is the size from which adjacent free buffers are merged.
const minSpan = 64 << 10

// merge returns the memory of small free buffers to the system. A small buffer does not contain a whole page, so
// adjacent buffers are merged to a span, which can later be divided into buffers of any size. Buffers without enough
// free neighbours are not changed.
func (b *Buffers) merge() {
	var idle [][]byte
	for class := range numClasses {
		if classSize(class) < largeBuffer {
			idle = append(idle, b.free[class]...)
			b.free[class] = b.free[class][:0]
		}
	}
	slices.SortFunc(idle, func(x, y []byte) int { return cmp.Compare(address(x), address(y)) })
	for len(idle) > 0 {
		n := 1
		size := cap(idle[0])
		for n < len(idle) && address(idle[n]) == address(idle[0])+uintptr(size) && size+cap(idle[n]) <= slabBytes {
			size += cap(idle[n])
			n++
		}
		if size >= minSpan {
			span := unsafe.Slice(unsafe.SliceData(idle[0]), size)
			pages := wholePages(span)
			discard(pages)
			b.taken -= int64(len(pages))
			b.spans = append(b.spans, span)
		} else {
			for _, buf := range idle[:n] {
				class, _ := bufferClass(cap(buf))
				b.free[class] = append(b.free[class], buf)
			}
		}
		idle = idle[n:]
	}
	slices.SortFunc(b.spans, func(x, y []byte) int { return cmp.Compare(len(x), len(y)) })
}

func address(buf []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(buf))) }

// takeSpan returns the largest merged span, or nil if it is smaller than size.
func (b *Buffers) takeSpan(size int) []byte {
	last := len(b.spans) - 1
	if last < 0 || len(b.spans[last]) < size {
		return nil
	}
	span := b.spans[last]
	b.spans = b.spans[:last]
	return span
}
