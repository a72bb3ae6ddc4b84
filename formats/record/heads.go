package record

import "sync"

// Heads keeps the state of a reader that has decompressed the beginning of a file, for the next reader of the same job.
// A nil value keeps nothing. It may be used concurrently.
type Heads struct {
	mu    sync.Mutex // guards the following fields
	room  int64      // bytes
	files map[string]keptHead
}

type keptHead struct {
	state         any
	size, modTime int64 // of the file
	bytes         int64
}

// HeadKeeper is a file system that the plan and the tasks of one job use.
type HeadKeeper interface{ Heads() *Heads }

// NewHeads returns Heads with a limit of bytes.
func NewHeads(bytes int64) *Heads { return &Heads{room: bytes, files: map[string]keptHead{}} }

// Reserve takes a number of bytes for a state that still grows, and reports whether they were free.
func (h *Heads) Reserve(bytes int64) bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if bytes > h.room {
		return false
	}
	h.room -= bytes
	return true
}

// Release returns reserved bytes.
func (h *Heads) Release(bytes int64) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.room += bytes
}

// Put keeps a state of some bytes, if they are free.
func (h *Heads) Put(src Source, state any, bytes int64) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.files[src.Name]; !known && bytes <= h.room {
		h.room -= bytes
		h.files[src.Name] = keptHead{state, src.Size, src.ModTime, bytes}
	}
}

// Take removes and returns the state for a file; nil if there is none, or if the file has changed.
func (h *Heads) Take(src Source) any {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	k := h.files[src.Name]
	delete(h.files, src.Name)
	h.room += k.bytes
	if k.size != src.Size || k.modTime != src.ModTime {
		return nil
	}
	return k.state
}
