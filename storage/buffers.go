package storage

import (
	"context"
	"sync"
)

// pieceBytes is the size of the pieces of memory that parts consist of, so that a file of 20 kB does not need the
// memory of a whole part.
const pieceBytes = 256 << 10

// Buffers is the memory for the parts of uploads. It may be used concurrently.
//
// If it is used up, a writer waits for the parts that are being sent. That does not help while most of the memory is in
// parts that are not full: many files can be open, and each gets further bytes only with its next row group. Those
// parts then move to StageOptions.Scratch. If none can move and none is being sent, a writer would wait forever, and
// exceeds the limit instead.
type Buffers struct {
	limit int       // pieces
	free  sync.Pool // of *[]byte

	mu  sync.Mutex // guards the following fields; locked after that of a part, and not held during I/O
	out int        // pieces in use
	// leaving counts the pieces that are being sent, and sentTo those for each bucket.
	leaving int
	sentTo  map[*Bucket]int
	moving  int // parts that are being written to scratch
	// movable has the parts that are not full and can move, with the value of turn at which each last got a piece.
	movable map[*part]uint64
	turn    uint64
	back    chan struct{} // closed and replaced when pieces are returned
}

// NewBuffers returns Buffers of the given number of bytes.
func NewBuffers(bytes int64) *Buffers {
	return &Buffers{limit: int(max(1, bytes/pieceBytes)), sentTo: map[*Bucket]int{}, movable: map[*part]uint64{},
		back: make(chan struct{})}
}

// InUse returns the bytes that parts have in memory.
func (b *Buffers) InUse() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return int64(b.out) * pieceBytes
}

// PartBytes returns the part size for a file that is expected to have a size, and whose target size is another one.
// Parts grow with files above 256 MiB, because stores charge for each request. They stay small enough that a file has
// 32 of them, and that as many fit into memory: a connection carries less than 100 MB/s.
func (b *Buffers) PartBytes(expected, target int64) int64 {
	const (
		parts   = 32
		largest = 64 << 20 // a failed part is sent again as a whole
		unit    = 1 << 20
	)
	wanted := (min(expected/parts, largest) + unit - 1) / unit * unit
	affordable := int64(b.limit) * pieceBytes / parts / unit * unit
	return max(min(wanted, affordable), PartBytes(max(expected, target)))
}

// get returns a piece for a part of a file in a bucket. The error is that of ctx. A writer never waits only for other
// buckets, which may be slow or not answer at all.
func (b *Buffers) get(ctx context.Context, to *Bucket) ([]byte, error) {
	b.mu.Lock()
	for b.out >= b.limit {
		mayWait := b.sentTo[to] > 0 || b.moving > 0
		if waitingHelps := mayWait && 2*b.leaving >= b.limit; !waitingHelps && len(b.movable) > 0 {
			t := b.takeIdlest()
			b.mu.Unlock()
			t.moveToScratch()
			b.mu.Lock()
			continue
		}
		if !mayWait {
			break
		}
		back := b.back
		b.mu.Unlock()
		if err := to.awaitTransfers(ctx, back); err != nil {
			return nil, err
		}
		b.mu.Lock()
	}
	b.out++
	b.mu.Unlock()
	if p, ok := b.free.Get().(*[]byte); ok {
		return (*p)[:0], nil
	}
	return make([]byte, 0, pieceBytes), nil
}

// takeIdlest returns the movable part that has not grown for the longest time. The caller holds mu, and must call
// moveToScratch.
func (b *Buffers) takeIdlest() (idlest *part) {
	for t, turn := range b.movable {
		if idlest == nil || turn < b.movable[idlest] {
			idlest = t
		}
	}
	delete(b.movable, idlest)
	b.moving++
	return idlest
}

// change runs a change of the counts, and wakes the writers that wait.
func (b *Buffers) change(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
	close(b.back)
	b.back = make(chan struct{})
}

// grown records that a part which can move has got a piece.
func (b *Buffers) grown(t *part) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.turn++
	b.movable[t] = b.turn
}

// sending records that the pieces of a part will be returned without another call of get.
func (b *Buffers) sending(t *part, pieces int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.movable, t)
	b.leaving += pieces
	b.sentTo[t.bucket] += pieces
}

// sent takes back the pieces that sending has announced.
func (b *Buffers) sent(to *Bucket, pieces [][]byte) {
	b.recycle(pieces)
	b.change(func() {
		b.out -= len(pieces)
		b.leaving -= len(pieces)
		if b.sentTo[to] -= len(pieces); b.sentTo[to] == 0 {
			delete(b.sentTo, to)
		}
	})
}

// moved takes back the pieces that a part of takeIdlest has written to scratch, which may be none.
func (b *Buffers) moved(t *part, pieces [][]byte) {
	b.recycle(pieces)
	b.change(func() {
		delete(b.movable, t) // it may have grown since it was taken
		b.out -= len(pieces)
		b.moving--
	})
}

func (b *Buffers) recycle(pieces [][]byte) {
	for _, piece := range pieces {
		b.free.Put(&piece)
	}
}
