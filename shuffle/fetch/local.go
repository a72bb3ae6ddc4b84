package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/store"
)

const (
	// A batch has one piece of any size, and further ones up to this limit and the holder's window. Passing it on takes
	// as long as reading 30 KiB.
	maxBatchPieces = 1024
	// abandonAfter is the time after which Close no longer waits for a disk.
	abandonAfter = 10 * time.Second
)

// local reads the sources of one holder whose files are on this host. A call of the file system cannot be interrupted,
// so a goroutine makes all of them, and the merge can stop waiting for a disk that does not answer. The goroutine reads
// only on request: the page cache reads ahead.
type local struct {
	part
	ctx     context.Context
	cancel  context.CancelFunc
	asks    chan struct{} // has room for one request of a batch
	answers chan batch
	asked   time.Time // of the request that has no answer yet; otherwise zero
	batch   batch     // the rest of the last answer
	opened  bool      // there was an answer

	merged   merged        // belongs to the goroutine until the last batch
	done     chan struct{} // closed when the goroutine has ended
	closeErr error
}

// batch is a number of consecutive pieces, and what follows them: the position of a piece, or an error.
type batch struct {
	pieces []fetched
	then   position
	err    error // io.EOF at the end
}

// fileError reports a source whose files cannot be read on this host, or differ. Its holder may be able to send it.
type fileError struct {
	source requested
	cause  error
}

func (e *fileError) Error() string { return e.cause.Error() }

func startLocal(ctx context.Context, p part) *local {
	ctx, cancel := context.WithCancel(ctx)
	l := &local{part: p, ctx: ctx, cancel: cancel, asks: make(chan struct{}, 1), answers: make(chan batch),
		done: make(chan struct{})}
	buffers := p.flight.buffers
	if buffers != nil {
		buffers.Begin() // a read that was abandoned still writes to its buffer when the disk answers
	}
	go func() {
		defer close(l.done)
		if buffers != nil {
			defer buffers.End()
		}
		defer parallel.Recover(&l.closeErr)
		l.serve()
		l.closeErr = l.merged.close()
	}()
	return l
}

func (l *local) peek(ctx context.Context, tick <-chan struct{}) (position, error) {
	if err := errors.Join(ctx.Err(), l.ctx.Err()); err != nil {
		return position{}, err
	}
	if !l.opened {
		if err := l.ask(ctx, tick); err != nil {
			return position{}, err
		}
	}
	if len(l.batch.pieces) > 0 {
		return l.batch.pieces[0].at, nil
	}
	return l.batch.then, l.batch.err
}

func (l *local) next(ctx context.Context, tick <-chan struct{}) (*fetched, error) {
	for len(l.batch.pieces) == 0 {
		if l.batch.err != nil {
			return nil, l.batch.err
		}
		if err := l.ask(ctx, tick); err != nil {
			return nil, err
		}
	}
	p := &l.batch.pieces[0]
	l.batch.pieces = l.batch.pieces[1:]
	return p, nil
}

// ask waits for the next batch.
func (l *local) ask(ctx context.Context, tick <-chan struct{}) error {
	if l.asked.IsZero() {
		l.asked = time.Now()
		l.watch.resume()
		l.asks <- struct{}{}
	}
	select {
	case l.batch = <-l.answers:
		l.asked = time.Time{}
		l.opened = true
		return nil
	case <-tick:
		return errTick
	case <-l.ctx.Done():
		return l.ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *local) complete() bool { return errors.Is(l.batch.err, io.EOF) }

func (l *local) totals() []sourceTotals { return l.merged.totals }

func (l *local) stop() {
	l.cancel()
	l.drop(l.batch)
	l.batch = batch{}
}

// wait waits for the goroutine of a stopped holder.
func (l *local) wait() error {
	limit := abandonAfter
	if !l.asked.IsZero() {
		limit -= time.Since(l.asked)
	}
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-l.done:
		return l.closeErr
	case <-t.C:
		return nil // the goroutine releases its files and buffers if the disk answers
	}
}

func (l *local) drop(b batch) {
	for i := range b.pieces {
		b.pieces[i].drop(l.flight.buffers)
	}
}

// serve answers requests until the last batch. The first answer has no pieces: the merge needs only a position.
func (l *local) serve() {
	for work := l.open; ; work = l.read {
		select {
		case <-l.asks:
		case <-l.ctx.Done():
			return
		}
		b := l.fill(work)
		l.watch.rest()
		select {
		case l.answers <- b:
		case <-l.ctx.Done():
			l.drop(b)
			return
		}
		if b.err != nil {
			return
		}
	}
}

// fill returns the batch that work makes, with the position after it.
func (l *local) fill(work func(*batch) error) (b batch) {
	defer parallel.Recover(&b.err)
	b.err = work(&b)
	if b.err != nil {
		return b
	}
	var c *cursor
	c, b.err = l.merged.peek()
	if b.err == nil {
		b.then = c.at()
	}
	return b
}

// open reads the indexes of all sources.
func (l *local) open(*batch) error {
	for _, src := range l.sources {
		err := l.withFiles(func() error {
			if l.want.totalsOnly {
				return l.merged.count(l.o.FS, *l.want.rg.Only, src)
			}
			return l.merged.add(l.o.FS, l.want.rg, src, l.want.start())
		})
		if l.ctx.Err() != nil || lacksFiles(err) {
			return errors.Join(err, l.ctx.Err())
		}
		if err != nil {
			return &fileError{source: src, cause: err}
		}
	}
	return nil
}

// read adds pieces to a batch.
func (l *local) read(b *batch) error {
	for bytes := int64(0); len(b.pieces) < maxBatchPieces && l.ctx.Err() == nil; {
		c, err := l.merged.peek()
		if err != nil {
			return err
		}
		bytes += c.entries[0].Length
		if len(b.pieces) > 0 && bytes > int64(l.window.bytes) {
			return nil
		}
		p, err := l.piece(c)
		if err != nil {
			return l.failure(p.at.source, err)
		}
		b.pieces = append(b.pieces, p)
	}
	return l.ctx.Err()
}

// piece reads the piece at a cursor and moves past it. After an error the result has only its position.
func (l *local) piece(c *cursor) (fetched, error) {
	at := c.at()
	e := c.entries[0]
	buf := l.flight.buffers.Get(int(e.Length))
	var data []byte
	read := func() (err error) {
		data, err = c.reader.Read(e, buf)
		return err
	}
	err := l.withFiles(read)
	lastResort := err != nil && l.o.Dial == nil && !lacksFiles(err)
	if lastResort || errors.Is(err, store.ErrCorrupt) {
		// Read again: the bytes can be wrong in memory and right on the disk.
		l.flight.refetches.Add(1)
		err = l.withFiles(read)
	}
	if err == nil {
		err = l.merged.pop()
	}
	if err != nil {
		l.flight.buffers.Put(buf)
		return fetched{at: at}, err
	}
	l.watch.fileBytes.Add(e.Length)
	return fetched{at: at, rows: e.Rows, size: int64(len(data)), data: data, crc: e.CRC}, nil
}

// withFiles calls op, and repeats it for Options.RetryFor while this process has too many open files.
func (l *local) withFiles(op func() error) error {
	var r retries
	for {
		err := op()
		if err == nil {
			l.watch.fileSteps.Add(1)
		}
		if !lacksFiles(err) {
			return err
		}
		if r.failed() >= l.o.RetryFor || l.ctx.Err() != nil {
			return tooManyFiles("this process", err)
		}
		l.watch.failed(err.Error(), true)
		r.pause(l.ctx, l.o.Backoff)
	}
}

// failure returns the error for a source whose piece could not be read.
func (l *local) failure(index int, err error) error {
	src := l.sources[slices.IndexFunc(l.sources, func(a requested) bool { return a.index == index })]
	switch {
	case lacksFiles(err):
		return fmt.Errorf("reading the output of %s: %w", src.Attempt, err)
	case errors.Is(err, store.ErrCorrupt):
		return failed(src, err)
	}
	return &fileError{source: src, cause: err}
}
