package storage

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
)

// S3 accepts about 3,500 writes per second for a prefix, and each key of a bulk delete counts as one. Fewer concurrent
// requests do not help if a single one exceeds what other writers have left of that rate.
const (
	// deleteBatch is the most objects that stores delete with one request.
	deleteBatch = 1000
	// deletesAtOnce keeps the keys of the concurrent batches below the writes of one second.
	deletesAtOnce = 3
	// Rates in keys per second.
	firstDeleteRate = 3000
	leastDeleteRate = 50
	// pacedBatches is the number of batches per second at a limited rate.
	pacedBatches = 4
)

// deletePace limits the keys per second of one DeleteAll, from the first overload on. It may be used concurrently.
type deletePace struct {
	mu   sync.Mutex // guards the following fields; not held while waiting
	rate int        // 0: no limit
	next time.Time  // of the next batch
}

// batch waits for the turn of the next request, and returns the first keys for it.
func (p *deletePace) batch(ctx context.Context, keys []string) ([]string, error) {
	p.mu.Lock()
	if p.rate == 0 {
		p.mu.Unlock()
		return keys, nil
	}
	keys = keys[:min(len(keys), p.rate/pacedBatches)]
	pause := max(time.Until(p.next), 0)
	p.next = time.Now().Add(pause + time.Duration(len(keys))*time.Second/time.Duration(p.rate))
	p.mu.Unlock()
	return keys, clock.Sleep(ctx, pause)
}

// adapt halves the rate after an overload, and raises it slowly after a success.
func (p *deletePace) adapt(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil:
		p.rate = min(p.rate+p.rate/16, firstDeleteRate)
	case !IsKind(err, Throttled):
	case p.rate == 0:
		p.rate = firstDeleteRate
	default:
		p.rate = max(p.rate/2, leastDeleteRate)
	}
}
