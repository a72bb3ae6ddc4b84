package storage

import (
	"context"
	"errors"
	"io"
	"sync"
)

// Buffers provides the memory for the parts of staged uploads, in pieces of a fixed size, so that a file of 20 kB does
// not need the memory of a whole part. Get blocks until a piece is available. It may be called concurrently.
//
// A part is sent when it is full, and its pieces are returned after it was sent.
type Buffers interface {
	Get(ctx context.Context) ([]byte, error)
	// Sending announces that this number of pieces will be returned without another call of Get.
	Sending(pieces int)
	Put(piece []byte)
}

// pieceBytes is the size of the pieces of NewBuffers.
const pieceBytes = 256 << 10

// UploadBytes returns the most memory that the upload of a file takes from NewBuffers.
func UploadBytes(fileBytes int64) int64 { return (fileBytes/pieceBytes + 1) * pieceBytes }

// NewBuffers returns Buffers of up to the given number of bytes. If they are used up, Get blocks while parts are being
// sent. If no part is being sent, all memory belongs to parts that are not full, and blocking could last forever: Get
// then exceeds the limit. This happens only if more uploads are open than the limit has parts for.
func NewBuffers(bytes int64) Buffers {
	return &buffers{limit: int(max(1, bytes/pieceBytes)), back: make(chan struct{})}
}

type buffers struct {
	limit int
	free  sync.Pool // of *[]byte

	mu      sync.Mutex    // guards the following fields
	out     int           // pieces in use
	sending int           // pieces in use that are being sent
	back    chan struct{} // closed and replaced when a piece is returned
}

func (b *buffers) Get(ctx context.Context) ([]byte, error) {
	for {
		b.mu.Lock()
		if b.out < b.limit || b.sending == 0 {
			b.out++
			b.mu.Unlock()
			break
		}
		back := b.back
		b.mu.Unlock()
		select {
		case <-back:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	if p, ok := b.free.Get().(*[]byte); ok {
		return *p, nil
	}
	return make([]byte, pieceBytes), nil
}

func (b *buffers) Sending(pieces int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sending += pieces
}

func (b *buffers) Put(piece []byte) {
	b.free.Put(&piece)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.out--
	b.sending--
	close(b.back)
	b.back = make(chan struct{})
}

// part is the content of one part, as a list of pieces. All but the last are full.
type part struct {
	pieces [][]byte
	fills  []int
	size   int64
	crc    uint32
}

// add copies as much of p as the last piece has room for, and returns that number of bytes.
func (t *part) add(p []byte) int {
	last := len(t.pieces) - 1
	if last < 0 {
		return 0
	}
	n := copy(t.pieces[last][t.fills[last]:], p)
	t.fills[last] += n
	t.size += int64(n)
	return n
}

// reader reads a part from its beginning. Every try of a request has its own reader.
type reader struct {
	part *part
	off  int64
}

func (r *reader) Read(p []byte) (int, error) {
	off := r.off
	for i, piece := range r.part.pieces {
		fill := int64(r.part.fills[i])
		if off < fill {
			n := copy(p, piece[off:fill])
			r.off += int64(n)
			return n, nil
		}
		off -= fill
	}
	return 0, io.EOF
}

// WriteTo writes the remaining bytes without an intermediate copy.
func (r *reader) WriteTo(w io.Writer) (int64, error) {
	start, off := r.off, r.off
	for i, piece := range r.part.pieces {
		fill := int64(r.part.fills[i])
		if off < fill {
			n, err := w.Write(piece[off:fill])
			r.off += int64(n)
			if err != nil {
				return r.off - start, err
			}
		}
		off = max(0, off-fill)
	}
	return r.off - start, nil
}

func (r *reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.off
	case io.SeekEnd:
		offset += r.part.size
	}
	if offset < 0 {
		return 0, errors.New("seeking before the beginning of a part")
	}
	r.off = offset
	return offset, nil
}
