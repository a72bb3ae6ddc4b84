package write

import (
	"context"
	"io"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// feed loads row groups and divides them into batches, in a goroutine of its own, while earlier runs are gathered. The
// batches form a list, and depend neither on the threads nor on how far the feed is ahead.
type feed struct {
	m      *mapper
	queue  queue  // only the goroutine uses it, until stop
	tail   *batch // the last batch of the list; only the goroutine uses it
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu       sync.Mutex // guards the following fields
	asked    sync.Cond  // signals that request has changed
	answered sync.Cond  // signals a new batch, and the end of a request
	request  request
	pending  bool   // the goroutine has not seen request
	busy     bool   // it works on a request
	after    []byte // the watermark after tail, unless it is busy
	err      error  // io.EOF after the last batch
}

// request is what the mapper wants from the feed.
type request struct {
	// upTo limits the sum of all batches. Those up to the number need are made in any case.
	upTo     load
	need     int
	released []*rowGroup
	stop     bool
}

// load is the size of some batches.
type load struct {
	rows   int64
	memory int64 // estimated memory of the rows, with their order and sort keys
	held   int64 // memory of the row groups that begin in the batches
}

func (l load) plus(o load) load { return load{l.rows + o.rows, l.memory + o.memory, l.held + o.held} }

// startFeed begins the list after head.
func startFeed(ctx context.Context, m *mapper, head *batch) *feed {
	f := &feed{m: m, tail: head, queue: queue{source: m.Source, meter: m.Meter}}
	f.asked.L, f.answered.L = &f.mu, &f.mu
	ctx, f.cancel = context.WithCancel(ctx)
	f.done.Go(func() { f.run(ctx) })
	return f
}

// ask changes the request.
func (f *feed) ask(change func(r *request)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.request)
	f.pending = true
	f.asked.Signal()
}

// allow lets the feed continue until the batches after b have a size.
func (f *feed) allow(b *batch, more load) { f.ask(func(r *request) { r.upTo = b.sum.plus(more) }) }

// release releases row groups of which every row was gathered.
func (f *feed) release(groups []*rowGroup) {
	f.ask(func(r *request) { r.released = append(r.released, groups...) })
}

// next waits for the batch after b. The error is io.EOF if there is none. Without a batch and an error, the source
// needs a release first. least is a lower bound of the sort keys of the rows after b; nil if there are none.
func (f *feed) next(b *batch) (next *batch, least []byte, err error) {
	if b.next.Load() == nil {
		f.ask(func(r *request) { r.need = b.number + 1 })
		f.m.crew.Lend(func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			for b.next.Load() == nil && (f.pending || f.busy) {
				f.answered.Wait()
			}
			least, err = f.after, f.err
		})
	}
	if next := b.next.Load(); next != nil {
		return next, known(next.group.Least), nil
	}
	return nil, least, err
}

// stop ends the goroutine.
func (f *feed) stop() {
	f.ask(func(r *request) { r.stop = true })
	f.cancel()
	f.m.crew.Lend(f.done.Wait)
}

func (f *feed) run(ctx context.Context) {
	var err error
	for {
		r := f.await(err)
		ended := err != nil || r.stop
		failure := parallel.Call(func() error {
			for _, g := range r.released {
				g.release()
			}
			if ended {
				return nil
			}
			return f.advance(ctx, &r)
		})
		if failure != nil {
			err = failure
		}
		if r.stop {
			return
		}
	}
}

// await ends a request with its error, and returns the next one.
func (f *feed) await(err error) request {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.after, f.err = f.queue.watermark(), err
	f.busy = false
	f.answered.Signal()
	for !f.pending {
		f.asked.Wait()
	}
	f.pending, f.busy = false, true
	r := f.request
	f.request.released = nil
	return r
}

// advance makes the batches of a request.
func (f *feed) advance(ctx context.Context, r *request) error {
	q := &f.queue
	for !q.atEnd() {
		sum := f.tail.sum
		rows, bytes := r.upTo.rows-sum.rows, r.upTo.held-sum.held
		hasRoom := rows > 0 && (bytes > 0 || q.inRowGroup())
		if f.tail.number >= r.need && (!hasRoom || sum.memory >= r.upTo.memory) {
			if hasRoom && bytes > 0 && q.background { // these row groups are still compressed
				return q.fill(ctx, rows, bytes)
			}
			return nil
		}
		if q.current() == nil {
			loaded, err := q.load(ctx, max(rows, 1), bytes)
			if err != nil || (!loaded && !q.ended) {
				return err
			}
			continue
		}
		b, err := f.m.nextBatch(q, f.tail)
		if err != nil {
			return err
		}
		f.append(b)
	}
	return io.EOF
}

// append adds a batch to the list.
func (f *feed) append(b *batch) {
	f.m.keys.add(f.tail, b)
	f.tail = b
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answered.Signal()
}
