package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
)

// requested is one source with its index.
type requested struct {
	index int
	model.MapSource
	rows    *rowRange // of a slice; otherwise nil
	noFiles bool      // the host ids are equal, but the files cannot be read or differ
}

// holder is a sorted stream of the pieces of one route. peek and next return errTick if tick fires while they wait.
type holder interface {
	// peek returns the position of the next piece, which may not be in memory yet. It returns io.EOF after every source
	// of the holder has stated its end. After a piece was found, next must be called before the next peek.
	peek(ctx context.Context, tick <-chan struct{}) (position, error)
	// next returns the piece that peek has found.
	next(ctx context.Context, tick <-chan struct{}) (*fetched, error)
	// complete reports that all remaining pieces are in memory.
	complete() bool
	// totals returns what the sources have stated. It may be called after io.EOF.
	totals() []sourceTotals
	// stop releases the pieces in memory. It does not wait for a disk.
	stop()
}

// part is the part of a stream that one holder provides.
type part struct {
	o       *Options
	sources []requested // ascending by index
	want    expected
	window  window
	flight  *flight
	watch   *watch
}

// fetched is a verified piece in memory.
type fetched struct {
	at   position
	rows int64
	size int64
	data []byte
	crc  uint32 // store.Checksum of data
	// Of a remote piece: the account of its bytes.
	flight *flight
	share  *share
}

// leave removes the piece from the account.
func (p *fetched) leave() {
	if p.flight != nil {
		p.flight.release(p.share, p.size)
	}
}

// drop releases a piece that was not returned.
func (p *fetched) drop(b *memory.Buffers) {
	p.leave()
	b.Put(p.data)
}

// stream merges holders.
type stream struct {
	o      Options
	ctx    context.Context
	cancel context.CancelFunc
	flight *flight
	ticks  chan struct{} // gets an element from timer; a select on the channel of a ticker takes longer
	timer  *time.Timer
	rows   int64

	sources []requested // with their current locations
	needed  []int       // the sources that may have pieces
	want    expected    // the range, and the last piece that was returned
	got     []totals    // of the returned pieces, by source
	version int         // Tracker.changes when the locations were last compared
	moved   time.Time   // when a location last changed

	holders []*merging
	stopped []*local // Close waits for them
	err     error    // returned by every later call
	closed  bool

	counters model.FetchCounters // without Refetches, which are counted in flight
}

// merging is a holder with the position of its next piece.
type merging struct {
	holder
	route   route
	window  window
	sources []requested
	watch   *watch
	at      position
	found   bool // at is set
	ended   bool // there is no next piece
}

func newStream(ctx context.Context, o Options, rg model.ReduceRange, sources []model.MapSource) *stream {
	ctx, cancel := context.WithCancel(ctx)
	s := &stream{o: o, ctx: ctx, cancel: cancel, flight: newFlight(o.MaxBytesInFlight, o.Buffers),
		ticks: make(chan struct{}, 1), sources: make([]requested, len(sources)),
		want: expected{rg: rg, maxPiece: o.MaxPieceBytes}}
	s.timer = time.AfterFunc(tick, func() { s.ticks <- struct{}{} }) // it is reset only after the element was taken
	for i, src := range sources {
		s.sources[i] = requested{index: i, MapSource: src}
		// An empty output has no files. The files of an output on another host are not known, so it may be empty or not.
		if len(src.Segments) > 0 || src.HostID != o.HostID {
			s.needed = append(s.needed, i)
		}
	}
	return s
}

// begin requests all sources from their beginning: their pieces, or only their totals.
func (s *stream) begin(totalsOnly bool) error {
	s.stopAll()
	s.want.totalsOnly = totalsOnly
	s.got = make([]totals, len(s.sources))
	s.version = 0
	return s.connect(s.needed, nil)
}

func (s *stream) Next(ctx context.Context) (Item, error) {
	if s.err != nil {
		return Item{}, s.err
	}
	p, err := s.merge(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return Item{}, ctx.Err() // later calls may succeed
		}
		s.err = err
		return Item{}, err
	}
	s.want.last = p.at
	s.want.count++
	s.got[p.at.source].add(p.rows, p.size)
	if p.flight != nil {
		s.counters.RemoteBytes += p.size
	} else {
		s.counters.LocalBytes += p.size
	}
	p.leave()
	return Item{Key: p.at.key, Source: p.at.source, Segment: p.at.segment, Seq: p.at.seq, Rows: p.rows, Data: p.data,
		Checksum: p.crc}, nil
}

// merge returns the next piece, or io.EOF.
func (s *stream) merge(ctx context.Context) (*fetched, error) {
	for {
		h, err := s.least(ctx)
		if h == nil {
			return nil, io.EOF
		}
		if err == nil {
			var p *fetched
			if p, err = h.next(ctx, s.ticks); err == nil {
				h.found = false
				return p, nil
			}
		}
		if errors.Is(err, io.EOF) { // only least ends a stream
			err = failed(s.awaited(h), fmt.Errorf("%w: %s was announced and not sent", errBad, h.at))
		}
		if err := s.handle(h, err); err != nil {
			return nil, err
		}
	}
}

// least returns the holder of the next piece, or a holder and its error. It returns nil if all holders have ended.
func (s *stream) least(ctx context.Context) (least *merging, err error) {
	for _, h := range s.holders {
		if !h.found && !h.ended {
			h.at, err = h.peek(ctx, s.ticks)
			h.found = err == nil
			if errors.Is(err, io.EOF) {
				err = s.end(h)
			}
			if err != nil {
				return h, err
			}
		}
		if h.found && (least == nil || h.at.compare(least.at) < 0) {
			least = h
		}
	}
	return least, nil
}

// end compares the totals of a holder's sources with the pieces that were returned from all their locations.
func (s *stream) end(h *merging) error {
	for _, t := range h.totals() {
		if s.want.totalsOnly {
			s.got[t.source] = t.totals
		}
		if got := s.got[t.source]; got != t.totals {
			return failed(s.sources[t.source], fmt.Errorf("%w: the source states %+v, received %+v", errBad, t.totals, got))
		}
	}
	h.ended = true
	return nil
}

func (s *stream) Rows() int64 { return s.rows }

func (s *stream) Counters() model.FetchCounters {
	c := s.counters
	c.Refetches = s.flight.refetches.Load()
	return c
}

func (s *stream) stop(h *merging) {
	h.stop()
	if l, ok := h.holder.(*local); ok {
		s.stopped = append(s.stopped, l)
	}
}

func (s *stream) stopAll() {
	for _, h := range s.holders {
		s.stop(h)
		h.watch.end()
	}
	s.holders = nil
}

func (s *stream) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	s.cancel()
	s.timer.Stop()
	s.stopAll()
	var errs []error
	for _, h := range s.stopped {
		errs = append(errs, h.wait())
	}
	if s.err == nil {
		s.err = fs.ErrClosed
	}
	return errors.Join(errs...)
}
