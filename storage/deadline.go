package storage

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/storage/pending"
)

// looksPerRequestTime is how often the progress of a try is examined within Config.RequestTime.
const looksPerRequestTime = 20

// allowance decides when a try has run out of time. Its limit assumes that the try has the line for itself. So a try
// that advances is charged only its share of the time: a second among ten requests counts as a tenth.
type allowance struct {
	elapsed, charged time.Duration
	silent           time.Duration // since its bytes last advanced, at most
	moved            int64
}

// pass adds a period during which a number of requests ran, and at whose end the try has moved some bytes in all. It
// reports whether the try has advanced.
func (a *allowance) pass(d time.Duration, requests int, moved int64) (advanced bool) {
	advanced = moved != a.moved
	if advanced {
		a.moved, a.silent = moved, 0
	}
	a.silent += d
	a.elapsed += d
	a.charged += d / time.Duration(max(requests, 1))
	return advanced
}

func (a *allowance) usedUp(limit, maxSilence time.Duration) bool {
	return a.charged >= limit || (a.elapsed >= limit && a.silent >= maxSilence)
}

// watch follows one try, from the time at which it begins to wait for its turn. It ends the try when its allowance is
// used up, and reports progress to the attempt, which would otherwise count as hung on a slow line.
type watch struct {
	b      *Bucket
	calls  *pending.Calls
	limit  func(moved int64) time.Duration
	expire func()

	mu       sync.Mutex // guards the following fields
	timer    *time.Timer
	moved    func() int64 // nil while the try waits for its turn
	advances int64        // Bucket.advances at the last look
	used     allowance
	stopped  bool
	lifted   bool
}

type watchKey struct{}

// LiftTimeLimit removes the time limit of the try with this context. It is for a Backend that has to fetch more than
// it was asked for, and ends a stalled transfer itself.
func LiftTimeLimit(ctx context.Context) {
	if w, ok := ctx.Value(watchKey{}).(*watch); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lifted = true
	}
}

func (c Config) lookPeriod() time.Duration {
	return max(c.RequestTime/looksPerRequestTime, time.Millisecond)
}

func (w *watch) period() time.Duration { return w.b.cfg.lookPeriod() }

func (w *watch) start() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.advances = w.b.advances.Load()
	w.timer = time.AfterFunc(w.period(), w.look)
}

// sending starts the time of the try.
func (w *watch) sending(moved func() int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.moved = moved
	w.timer.Reset(w.period())
}

func (w *watch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	w.timer.Stop()
}

func (w *watch) look() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped {
		return
	}
	w.timer.Reset(w.period())
	// Neither a long download nor the wait for a turn at a slow server means that the attempt hangs.
	if w.lifted || (w.moved == nil && w.b.cfg.FewTurns) {
		w.calls.Advance()
		return
	}
	if w.moved == nil {
		if n := w.b.advances.Load(); n != w.advances {
			w.advances = n
			w.calls.Advance()
		}
		return
	}
	// The first bytes of each try also reach a store that never answers.
	first := w.used.moved == 0
	advanced := w.used.pass(w.period(), w.b.cfg.Connections.Requests(), w.moved())
	if advanced && !first {
		w.b.advances.Add(1)
		w.calls.Advance()
	}
	if w.used.usedUp(w.limit(w.used.moved), w.b.cfg.RequestTime) {
		w.expire()
	}
}
