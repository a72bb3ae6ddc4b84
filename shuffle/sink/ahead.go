package sink

import (
	"errors"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// A piece has work for about four threads, and its text is written by one. So idle threads print the next pieces of a
// partition as a whole, and keep their blocks. These are the same blocks that the piece would get in its turn.

// threadsPerPiece is the number of threads for each piece that is printed in advance.
const threadsPerPiece = 3

// advance is the text of a piece that is printed before its turn.
type advance struct {
	task   *parallel.Task
	blocks []*textBlock
	held   int64 // of text.memory and of text.spare
}

// errNotAhead ends the printing of a piece that has to wait for its turn.
var errNotAhead = errors.New("sink: the piece cannot be printed in advance")

// AppendAll is Append for consecutive pieces. It prints several of them at a time if the files are text.
func (p *Partition) AppendAll(pieces []Piece) (err error) {
	a, begun := &p.asm, 0
	for i := range pieces {
		begun = max(begun, i+1)
		for err == nil && begun < len(pieces) && begun-i <= a.w.cfg.Threads/threadsPerPiece && a.printAhead(&pieces[begun]) {
			begun++
		}
		piece := pieces[i]
		if piece.ahead != nil && piece.ahead.task.Wait() != nil { // an error occurs again, after the rows before it
			piece.ahead.blocks = nil
		}
		if err == nil {
			err = p.Append(piece)
		} else {
			piece.release()
		}
		if piece.ahead != nil {
			a.w.records.text.release(piece.ahead)
		}
	}
	return err
}

// printAhead begins to print a piece, if there are a thread and memory for it.
func (a *assembler) printAhead(p *Piece) bool {
	r := a.w.records
	if r == nil || r.text == nil || p.Rows == 0 || len(p.Chunks) != len(a.w.leaves) || !a.crew.Idle() {
		return false
	}
	ahead, piece := new(advance), r.written(*p)
	if !r.text.reserveAhead(ahead, turnMemory) {
		return false
	}
	ahead.task = a.crew.Start(parallel.Ahead, func() error {
		s := a.newPrinting(piece)
		defer s.close()
		s.ahead, s.width = ahead, 1
		return s.printPiece()
	})
	p.ahead = ahead
	return true
}

// reserveAhead takes memory without waiting for it.
func (t *text) reserveAhead(ahead *advance, bytes int64) bool {
	if !t.spare.TryAcquire(bytes) {
		return false
	}
	if !t.memory.TryAcquire(bytes) {
		t.spare.Release(bytes)
		return false
	}
	ahead.held += bytes
	return true
}

func (t *text) release(ahead *advance) {
	ahead.blocks = nil
	t.memory.Release(ahead.held)
	t.spare.Release(ahead.held)
}

// keep stores a complete block until the turn of its piece.
func (s *printing) keep(b *textBlock) error {
	if b.declined || !s.reserveAhead(s.ahead, int64(b.Memory())) {
		return errNotAhead
	}
	s.ahead.blocks = append(s.ahead.blocks, b)
	return nil
}
