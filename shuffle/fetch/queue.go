package fetch

import "context"

// maxOpening streams of a server look up their pieces at the same time, and maxReading read them. More calls do not
// make a disk faster, and each takes a thread and a descriptor. Streams that have begun do not wait for new ones.
const (
	maxOpening = 8
	maxReading = 32
)

// queue admits a number of streams to the disk, in the order of their arrival. It has one element for each of them.
//
// Invariant: a stream never waits for its reader during its turn. A reduce task merges the streams of all holders, so
// two tasks could otherwise each have the turn at one holder that the other task waits for.
type queue chan struct{}

// turn is the place of one stream in a queue.
type turn struct {
	queue queue
	held  bool
}

// begin waits for the turn.
func (t *turn) begin(ctx context.Context) error {
	select {
	case t.queue <- struct{}{}:
		t.held = true
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end admits the next stream. It does nothing outside of a turn.
func (t *turn) end() {
	if t.held {
		t.held = false
		<-t.queue
	}
}
