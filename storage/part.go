package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"github.com/sluice-engine/sluice/model"
)

// Scratch keeps the bytes of parts for which Buffers have no room. It may be used concurrently.
type Scratch interface {
	// Keep copies some pieces, one after the other. After an error nothing is left of the copy.
	Keep(pieces [][]byte) (ScratchFile, error)
}

// ScratchFile has the bytes of one call of Keep. Close removes them.
type ScratchFile interface {
	io.ReaderAt
	io.Closer
}

// part is the content of one part: its first bytes may be in scratch, and the others are in pieces of memory. The
// writer of its file fills it, and then passes it on to be sent. Until then, the writer of any file may move it.
type part struct {
	bucket  *Bucket
	buffers *Buffers
	size    int64 // only the writer of the file changes it, and crc
	crc     uint32

	// mu guards the following fields until ended is set. It is held while the part moves, so that its writer waits.
	mu      sync.Mutex
	ended   bool
	scratch Scratch // nil if the part cannot move
	kept    []keptBytes
	pieces  [][]byte // all but the last are full
}

// keptBytes are the bytes of one move.
type keptBytes struct {
	ScratchFile
	size int64
}

// add copies as much of p as the last piece has room for, and returns that number of bytes. piece, if not nil, becomes
// the last piece before.
func (t *part) add(piece, p []byte) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	if piece != nil {
		t.pieces = append(t.pieces, piece)
		if t.scratch != nil {
			t.buffers.grown(t)
		}
	}
	if len(t.pieces) == 0 {
		return 0
	}
	last := &t.pieces[len(t.pieces)-1]
	p = p[:min(len(p), pieceBytes-len(*last))]
	*last = append(*last, p...)
	t.size += int64(len(p))
	t.crc = crc32.Update(t.crc, castagnoli, p)
	return len(p)
}

// moveToScratch releases the memory of the part, unless it has ended in the meantime. If the disk refuses its bytes, it
// stays in memory: an upload needs no disk.
func (t *part) moveToScratch() {
	t.mu.Lock()
	defer t.mu.Unlock()
	var freed [][]byte
	defer func() { t.buffers.moved(t, freed) }()
	if t.ended || t.scratch == nil || len(t.pieces) == 0 {
		return
	}
	kept, err := t.scratch.Keep(t.pieces)
	if err != nil {
		t.scratch = nil
		return
	}
	last := len(t.pieces) - 1
	t.kept = append(t.kept, keptBytes{kept, int64(last)*pieceBytes + int64(len(t.pieces[last]))})
	freed, t.pieces = t.pieces, nil
}

// end states that the part gets no further bytes. The caller must call release.
func (t *part) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	t.buffers.sending(t, len(t.pieces))
}

// release returns the memory and the scratch of a part that has ended.
func (t *part) release() (err error) {
	t.buffers.sent(t.bucket, t.pieces)
	for _, k := range t.kept {
		err = errors.Join(err, k.Close())
	}
	return err
}

// check reads a part that has ended, if some of it is in scratch. Not every store compares the checksum, and an error
// of the disk during a request would look like one of the network.
func (t *part) check() error {
	if len(t.kept) == 0 {
		return nil
	}
	sum := crc32.New(castagnoli)
	_, err := io.Copy(sum, t.reader())
	if err == nil && sum.Sum32() != t.crc {
		err = errors.New("its bytes have changed: check the disk of --temp-dir")
	}
	if err != nil {
		return model.AsFailure(fmt.Errorf("reading an unsent part from scratch: %w", err), model.ReasonIO)
	}
	return nil
}

// reader reads a part that has ended from its beginning. Every try of a request has its own reader.
func (t *part) reader() io.ReadSeeker { return io.NewSectionReader(t, 0, t.size) }

// ReadAt implements io.ReaderAt for a range within a part that has ended.
func (t *part) ReadAt(p []byte, off int64) (n int, _ error) {
	for _, k := range t.kept {
		if off < k.size && n < len(p) {
			want := int(min(int64(len(p)-n), k.size-off))
			if m, err := k.ReadAt(p[n:n+want], off); m < want {
				return n + m, err
			}
			n += want
		}
		off = max(off-k.size, 0)
	}
	for n < len(p) {
		m := copy(p[n:], t.pieces[off/pieceBytes][off%pieceBytes:])
		n += m
		off += int64(m)
	}
	return n, nil
}
