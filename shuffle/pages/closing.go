package pages

import (
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/shuffle/block"
)

// The last pages of a chunk, its dictionary and its revision can take as long as gathering all of its rows. Idle
// threads do that while the leaf gets further rows. Until Collect or Settle, such a chunk has only its number of rows.

// closing is a chunk that another thread finishes.
type closing struct {
	*block.Closing
	id     uint32
	number int   // among all chunks that the partition has had
	memory int64 // of the open chunk
}

// cut closes the open chunk of a partition, with Hand or HandLast of a session.
func (l *Leaf) cut(hand func(*block.Open, bool) (block.Chunk, *block.Closing, error), p *leafPart) error {
	rows, memory := p.open.Rows(), openMemory(&p.open)
	c, handed, err := hand(&p.open, l.revises)
	if err != nil {
		return err
	}
	if handed != nil {
		c.Rows = rows
		l.closing = append(l.closing, closing{Closing: handed, id: p.id, number: p.dropped + len(p.chunks), memory: memory})
		l.closed += memory
	}
	l.add(p, c)
	return nil
}

// collect stores the chunks that other threads have finished. With wait it waits for all.
func (l *Leaf) collect(wait bool) (first error) {
	l.closing = slices.DeleteFunc(l.closing, func(c closing) bool {
		if !wait && !c.Ended() {
			return false
		}
		chunk, err := c.Wait()
		first = cmp.Or(first, err)
		p := &l.parts[c.id]
		place := &p.chunks[c.number-p.dropped]
		grown := chunkMemory(&chunk) - chunkMemory(place) - c.memory
		l.closed, l.held = l.closed+grown, l.held+grown
		*place = chunk
		return true
	})
	return first
}

// Collect stores the chunks that other threads have finished since they were gathered.
func (s *Store) Collect() (err error) {
	for _, l := range s.leaves {
		err = cmp.Or(err, l.collect(false))
	}
	return err
}

// Settle waits for all pages and chunks that other threads make, also after a failure. It must be called after
// gathering, before pieces are measured, loaded or moved to files.
func (s *Store) Settle() (err error) {
	for _, l := range s.leaves {
		hadPages := l.enc.PendingBytes() > 0
		err = cmp.Or(err, l.enc.Join(), l.collect(true))
		if hadPages {
			l.measure()
		}
	}
	return err
}

// Promise returns a function that waits for a closed piece and returns it, as Load does. The function does not use the
// store, so rows can be gathered meanwhile. No page of the piece may be in a file.
func (p Partition) Promise(piece int) func() (*block.Piece, error) {
	b := new(block.Piece)
	err := p.s.assemble(p.id, piece, b)
	missing := map[int]*block.Closing{}
	for leaf, l := range p.s.leaves {
		for _, c := range l.closing {
			if c.id == p.id && c.number == l.parts[p.id].dropped+piece {
				missing[leaf] = c.Closing
			}
		}
	}
	return func() (*block.Piece, error) {
		for leaf, c := range missing {
			if err == nil {
				b.Chunks[leaf], err = c.Wait()
			}
		}
		return b, err
	}
}
