package fetch

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/memory"
)

// flight limits the bytes that a stream's remote holders keep in memory.
//
// A piece for which there is no memory waits. If the holder has no other one, it announces the position of the piece,
// which is all that the merge needs until the piece is the next one. Then the merge admits the piece. So the limit is
// exceeded by one piece at most, for any number of holders.
type flight struct {
	refetches atomic.Int64
	buffers   *memory.Buffers // of pieces

	mu   sync.Mutex // guards the rest, and every share
	cond *sync.Cond // signalled when used or a share decreases, or a context ends
	used int64
	max  int64
}

// share is one holder's part of a flight.
type share struct {
	pieces int
	// waiting has the position of the holder's next piece while that waits for memory and was announced.
	waiting             chan position
	announced, admitted bool
}

func newShare() share { return share{waiting: make(chan position, 1)} }

// withdraw ends the announcement of a piece. The mutex of the flight must be held.
func (s *share) withdraw() {
	select {
	case <-s.waiting:
	default:
	}
	s.announced = false
	s.admitted = false
}

func newFlight(limit int64, buffers *memory.Buffers) *flight {
	f := &flight{max: limit, buffers: buffers}
	f.cond = sync.NewCond(&f.mu)
	return f
}

// setLimit changes the limit. Pieces that exceed it stay.
func (f *flight) setLimit(limit int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.max = limit
	f.cond.Broadcast()
}

// reserve waits until the n bytes of a piece may be held, or ctx ends.
func (f *flight) reserve(ctx context.Context, s *share, at position, n int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.used+n > f.max {
		if err := f.wait(ctx, s, at, n); err != nil {
			return err
		}
	}
	s.pieces++
	f.used += n
	return nil
}

// wait must be called with mu held; it holds mu when it returns.
func (f *flight) wait(ctx context.Context, s *share, at position, n int64) error {
	stop := context.AfterFunc(ctx, func() {
		f.mu.Lock() // otherwise the signal could come between the waiter's check and its wait
		defer f.mu.Unlock()
		f.cond.Broadcast()
	})
	defer stop()
	defer s.withdraw()
	for f.used+n > f.max && !s.admitted {
		if err := ctx.Err(); err != nil {
			return err
		}
		if s.pieces == 0 && !s.announced {
			s.announced = true
			s.waiting <- at // has room: the earlier announcement was withdrawn
		}
		f.cond.Wait()
	}
	return nil
}

// admit lets the piece that a holder has announced exceed the limit. It does nothing if there is none.
func (f *flight) admit(s *share) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.announced {
		s.admitted = true
		f.cond.Broadcast()
	}
}

// release returns n reserved bytes.
func (f *flight) release(s *share, n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s.pieces--
	f.used -= n
	f.cond.Broadcast()
}
