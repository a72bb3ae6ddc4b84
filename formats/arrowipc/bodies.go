package arrowipc

import (
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// bodies allocates the bodies of record batches. It reuses the memory of batches that were released: the first write to
// new memory takes longer than everything else that is done to receive a batch. The memory is not zeroed.
type bodies struct {
	mem memory.Allocator

	mu   sync.Mutex // guards free; batches are released by other goroutines
	free [][]byte
}

// bodySpare makes new memory larger than a body by 1/bodySpare, because the sizes of later bodies differ a little.
const bodySpare = 16

// Allocate implements arrow's Allocator. If no free buffer has a suitable size, a free buffer is dropped, so that there
// are never more buffers than there were batches at the same time.
func (b *bodies) Allocate(size int) []byte {
	if f := b.take(size); f != nil {
		return f
	}
	return b.mem.Allocate(size + size/bodySpare)[:size]
}

func (b *bodies) take(size int) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := len(b.free) - 1
	if last < 0 {
		return nil
	}
	i := slices.IndexFunc(b.free, func(f []byte) bool { return size <= len(f) && size >= len(f)/2 })
	var found []byte
	if i >= 0 {
		found = b.free[i][:size]
	}
	b.free[max(i, 0)], b.free[last] = b.free[last], nil
	b.free = b.free[:last]
	return found
}

// Reallocate implements arrow's Allocator.
func (b *bodies) Reallocate(size int, old []byte) []byte {
	if size <= cap(old) {
		return old[:size]
	}
	out := b.Allocate(size)
	copy(out, old)
	b.Free(old)
	return out
}

// Free implements arrow's Allocator.
func (b *bodies) Free(old []byte) {
	if cap(old) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free = append(b.free, old[:cap(old)])
}
