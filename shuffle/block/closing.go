package block

import (
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// Closing is a chunk that gets no further rows. Another thread may still make its last pages.
type Closing struct {
	task  *parallel.Task // nil if the session has finished the chunk
	chunk Chunk
}

// Ended reports whether Wait returns at once.
func (c *Closing) Ended() bool { return c.task.Ended() }

// Wait returns the chunk. It can be called after the end of the session, and by several threads of its crew.
func (c *Closing) Wait() (Chunk, error) {
	err := c.task.Wait()
	return c.chunk, err
}

// minHandedBytes is the least size of an open page for which a chunk is worth a task.
const minHandedBytes = 4 << 10

// Hand finishes a chunk, applies Revise if revise is set, and leaves o empty. If an idle thread does that while the
// session continues, the result is a Closing; otherwise it is the chunk.
//
// A copy of the encoder does the work, whichever thread runs it. So later chunks do not depend on the threads.
func (s Session) Hand(o *Open, revise bool) (Chunk, *Closing, error) {
	return s.hand(o, revise, s.e.crew.Offer)
}

// HandLast is Hand for a caller that appends no more rows, and will wait for the chunk.
func (s Session) HandLast(o *Open, revise bool) (Chunk, *Closing, error) {
	return s.hand(o, revise, s.e.crew.Leave)
}

func (s Session) hand(o *Open, revise bool, offer func(func() error) *parallel.Task) (Chunk, *Closing, error) {
	e := s.e
	if isSmall := len(o.pages) == 0 && e.isBelow(o, minHandedBytes); isSmall || e.learnsFrom(o) {
		if err := e.close(o); err != nil {
			return Chunk{}, nil, err
		}
		if isSmall {
			c, err := e.complete(o, revise)
			return c, nil, err
		}
	}
	own, open := e.fork(o)
	c := new(Closing)
	do := func() (err error) {
		defer own.free()
		if err := own.join(); err != nil {
			return err
		}
		c.chunk, err = own.complete(open, revise)
		return err
	}
	c.task = offer(do)
	if c.task != nil {
		return Chunk{}, c, nil
	}
	err := do()
	return c.chunk, nil, err
}

// learnsFrom reports whether the open page of a chunk may decide how later pages are encoded.
func (e *Encoder) learnsFrom(o *Open) bool {
	if o.coded {
		return (e.compresses() && e.coded == untried) || e.doubts(o)
	}
	return e.compresses() && e.verdict == untried
}

// complete finishes a chunk and revises it.
func (e *Encoder) complete(o *Open, revise bool) (Chunk, error) {
	c, err := e.finish(o)
	if err == nil && revise {
		err = Session{e}.Revise(&c)
	}
	return c, err
}

// fork moves an open chunk to a new encoder with the same decisions. It shares the entries of the dictionary, which do
// not change when others are added.
func (e *Encoder) fork(o *Open) (*Encoder, *Open) {
	own, open := *e, *o
	own.batch, own.s = batch{}, nil
	own.crew, own.pending = nil, nil
	own.dict = nil
	own.tuning.next = math.MaxInt64 // no later page would gain by a sample
	if o.coded {
		own.dict = e.dict.view()
	}
	e.pending = slices.DeleteFunc(e.pending, func(l *later) bool {
		if l.o != o {
			return false
		}
		l.o = &open
		own.pending = append(own.pending, l)
		return true
	})
	e.uncoded(o)
	*o = Open{}
	return &own, &open
}
