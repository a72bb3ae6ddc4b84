package block

import (
	"cmp"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// Session is a use of an Encoder. Encoder.Encode begins and ends a session.
// Everything that gathers rows or makes pages is a method of Session, Rows or Collector, so it cannot be
// called outside of a session.
type Session struct{ e *Encoder }

// Encode calls do with a session. Idle goroutines of crew, which may be nil, make pages in the meantime. When Encode
// returns, also with an error, all pages of the open chunks are complete, and the encoder refers to none of the rows
// that it was given.
func (e *Encoder) Encode(crew *parallel.Crew, do func(s Session) error) (err error) {
	e.share(crew)
	defer func() {
		if jerr := e.join(); err == nil {
			err = jerr
		}
		e.share(nil)
		e.free()
	}()
	return do(Session{e})
}

// Continue is Encode, except that other threads may still make pages when it returns. Until Join or Encode, the open
// chunks must keep their addresses, and can only get further rows.
func (e *Encoder) Continue(crew *parallel.Crew, do func(s Session) error) error {
	e.share(crew)
	defer e.free()
	return cmp.Or(do(Session{e}), e.takePages(false))
}

// Join waits for the pages that Continue has left to other threads.
func (e *Encoder) Join() error { return e.join() }

// PendingBytes is the memory of these pages.
func (e *Encoder) PendingBytes() (n int64) {
	for _, l := range e.pending {
		n += int64(l.raw)
	}
	return n
}

// Rows is what a session copies from: a batch of the leaf, or collected rows. It is valid until the session gets other
// rows.
type Rows struct {
	e      *Encoder
	number uint32 // of the batch, see Encoder.batches
}

// errOldRows reports wrong use of this package.
var errOldRows = errors.New("rows were used after the encoder got other ones")

// Rows prepares for copying rows of v, which must be indexed. v must not change while the result is used.
func (s Session) Rows(v *vector.Vector) (Rows, error) {
	err := s.e.load(v)
	return Rows{s.e, s.e.batches}, err
}

// Collected prepares for copying collected rows.
func (s Session) Collected(c *Collected) Rows {
	s.e.loadCollected(c)
	return Rows{s.e, s.e.batches}
}

// Append copies rows to an open chunk. The indices must be in ascending order, except for collected rows.
func (r Rows) Append(o *Open, rows []uint32) error {
	if r.number != r.e.batches {
		return errOldRows
	}
	return r.e.appendRows(o, rows)
}

// All returns the indices of all rows. They must not be changed.
func (r Rows) All() []uint32 { return everything(r.e.batch.v.Rows) }

// AppendAll copies all rows to an open chunk.
func (r Rows) AppendAll(o *Open) error {
	if r.number != r.e.batches {
		return errOldRows
	}
	return r.e.appendAll(o)
}

// Announce prefetches the end of an open chunk, to which a number of rows will be appended soon. It is useful a few
// chunks before Append.
func (r Rows) Announce(o *Open, rows int) { r.e.announce(o, rows) }

// Collector adds rows to a Collected.
type Collector struct{ c *Collected }

// Collect empties c and returns a Collector for it. rows is the expected number of rows: memory for all of them is
// reserved at once, up to a limit.
func (s Session) Collect(c *Collected, rows int) Collector {
	s.e.startCollecting(c, rows)
	return Collector{c}
}

// CollectChunks replaces the rows of c by those of finished chunks of the leaf, which it decodes with d. c may refer to
// their pages. Its rows can only be appended to open chunks, not added to another Collected.
func (s Session) CollectChunks(c *Collected, d *page.Decoder, chunks []*Chunk) error {
	return s.e.collectChunks(c, d, chunks)
}

// AddAll adds all rows.
func (c Collector) AddAll(r Rows) error {
	if r.number != r.e.batches {
		return errOldRows
	}
	return r.e.collect(c.c)
}

// Add adds rows, given by their indices in any order.
func (c Collector) Add(r Rows, rows []uint32) error {
	if r.number != r.e.batches {
		return errOldRows
	}
	return r.e.collectRows(c.c, rows)
}

// AppendVerbatim adds the data pages of a chunk to an open one without decoding them. The bytes are shared with c. It
// does nothing and returns false if the pages have codes, or another codec than the open chunk.
func (s Session) AppendVerbatim(o *Open, c *Chunk) (bool, error) {
	if !s.e.takesVerbatim(o, c) {
		return false, nil
	}
	return true, s.e.appendVerbatim(o, c)
}

// Close makes pages of all rows of the chunk. The chunk stays open.
func (s Session) Close(o *Open) error { return s.e.close(o) }

// CloseFrom makes a page of the rows that are in no page yet, if they take at least a number of bytes in PLAIN form.
// Rows that are codes stay open: they would get a dictionary too early.
func (s Session) CloseFrom(o *Open, bytes int) error { return s.e.closeFrom(o, bytes) }

// Finish closes the chunk and leaves o empty. A chunk without rows has no pages.
func (s Session) Finish(o *Open) (Chunk, error) { return s.e.finish(o) }

// Revise is the function Revise with the options of the encoder. It leaves out chunks with pages in a file, and small
// ones, which the sink encodes again.
func (s Session) Revise(c *Chunk) error {
	isSmall := s.e.o.SmallBytes > 0 && c.isTooSmallToRevise()
	if isSmall || slices.ContainsFunc(c.Pages, func(p Page) bool { return p.Away > 0 }) {
		return nil
	}
	return Revise(s.e.leaf, s.e.o, c)
}

// Reset discards the only open chunk, and everything that the encoder has learned about the leaf.
func (e *Encoder) Reset(o *Open) {
	e.discard(o)
	e.reset()
}

// EncodeChunk makes a chunk of all rows of v, which must be indexed.
func EncodeChunk(leaf *schema.Column, o Options, crew *parallel.Crew, v *vector.Vector) (c Chunk, err error) {
	var open Open
	err = NewEncoder(leaf, o).Encode(crew, func(s Session) error {
		rows, err := s.Rows(v)
		if err != nil {
			return err
		}
		if err := rows.AppendAll(&open); err != nil {
			return err
		}
		c, err = s.Finish(&open)
		return err
	})
	return c, err
}
