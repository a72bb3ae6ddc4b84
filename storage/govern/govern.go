// Package govern limits the number of concurrent requests to what a store can handle.
//
// A Governor is a limit that adapts like a TCP window. It begins at Config.Start. Until the first overload it grows by
// one with every answer, later by one with as many answers as the limit. An overload (503, 429, a timeout) halves the
// limit, once for all requests that were in progress at the same time. Then no request begins for a randomized pause,
// which doubles with every further overload.
package govern

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Config has the bounds of a Governor.
type Config struct {
	// Start is the initial limit, Max the highest and Min the lowest one. If Start is too high, the first requests
	// overload the store; if Max is too low, latency limits the throughput.
	Start, Min, Max int
	// FirstPause is how long no request begins after an overload. It doubles up to MaxPause if overloads continue, and is
	// shortened by a random part of up to one half.
	FirstPause, MaxPause time.Duration
	// FollowsUse makes an overload halve the number of requests in progress, if that is below the limit. It is for
	// overloads that take long to show, where each round with an unused limit costs much.
	FollowsUse bool
}

// leastUse is the lowest use that FollowsUse assumes: one failure among few requests shows little about the store.
const leastUse = 16

// Validate returns an error that names an invalid field.
func (c Config) Validate() error {
	switch {
	case c.Min < 1 || c.Start < c.Min || c.Max < c.Start:
		return fmt.Errorf("govern: limits must be 1 <= Min (%d) <= Start (%d) <= Max (%d)", c.Min, c.Start, c.Max)
	case c.FirstPause <= 0 || c.MaxPause < c.FirstPause:
		return fmt.Errorf("govern: pauses must be 0 < FirstPause (%v) <= MaxPause (%v)", c.FirstPause, c.MaxPause)
	}
	return nil
}

// Outcome is the result of a request, as far as it affects the limit.
type Outcome uint8

// The outcomes.
const (
	Answered Outcome = iota // the store answered, with success or an error
	Overload                // the store reported an overload, or did not answer in time
	Broken                  // the request failed for another reason or was cancelled: the limit stays
)

// Ticket is the permission for one request.
type Ticket struct{ epoch uint64 }

// Governor is one adaptive limit. It may be used concurrently.
type Governor struct {
	cfg Config

	mu       sync.Mutex // guards the following fields; nothing waits while it is locked
	limit    float64
	slow     bool // an overload occurred: the limit grows slowly
	inFlight int
	peak     int // highest inFlight since the limit last changed
	epoch    uint64
	pause    time.Duration // the next pause
	until    time.Time     // no request begins before this time
	waking   bool          // a timer is set for the end of the pause
	waiters  []chan struct{}
	cuts     int64
}

// New makes a governor. The configuration must be valid.
func New(cfg Config) *Governor {
	return &Governor{cfg: cfg, limit: float64(cfg.Start), pause: cfg.FirstPause}
}

// Acquire waits until a request may begin. Tickets are given in the order of the calls. The error is that of ctx.
func (g *Governor) Acquire(ctx context.Context) (Ticket, error) { return g.acquire(ctx, false) }

// AcquireFirst is Acquire for a repeated request, which precedes the waiting ones. Otherwise the first request to a
// store that does not answer would fail only after all the others have used up their tries, one at a time.
func (g *Governor) AcquireFirst(ctx context.Context) (Ticket, error) { return g.acquire(ctx, true) }

func (g *Governor) acquire(ctx context.Context, first bool) (Ticket, error) {
	if err := ctx.Err(); err != nil {
		return Ticket{}, context.Cause(ctx)
	}
	g.mu.Lock()
	now := time.Now()
	if len(g.waiters) == 0 && g.room(now) {
		t := g.take()
		g.mu.Unlock()
		return t, nil
	}
	ready := make(chan struct{})
	if first {
		g.waiters = slices.Insert(g.waiters, 0, ready)
	} else {
		g.waiters = append(g.waiters, ready)
	}
	g.arm(now)
	g.mu.Unlock()
	select {
	case <-ready:
		g.mu.Lock()
		defer g.mu.Unlock()
		return Ticket{g.epoch}, nil
	case <-ctx.Done():
		g.leave(ready)
		return Ticket{}, context.Cause(ctx)
	}
}

// leave removes a waiting request, or returns its ticket if it was given at the same moment.
func (g *Governor) leave(ready chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.Index(g.waiters, ready); i >= 0 {
		g.waiters = slices.Delete(g.waiters, i, i+1)
		return
	}
	g.inFlight--
	g.wake(time.Now())
}

// room reports whether a request may begin now.
func (g *Governor) room(now time.Time) bool {
	return g.inFlight < int(g.limit) && !now.Before(g.until)
}

func (g *Governor) take() Ticket {
	g.inFlight++
	g.peak = max(g.peak, g.inFlight)
	return Ticket{g.epoch}
}

// wake gives tickets to waiting requests.
func (g *Governor) wake(now time.Time) {
	for len(g.waiters) > 0 && g.room(now) {
		close(g.waiters[0])
		g.waiters = g.waiters[1:]
		g.take()
	}
	g.arm(now)
}

// arm sets a timer for the end of a pause if a request is waiting. now must be the time at which room returned false:
// with a later time, the pause could have ended in between, and nothing would wake the waiting request.
func (g *Governor) arm(now time.Time) {
	left := g.until.Sub(now)
	if g.waking || len(g.waiters) == 0 || left <= 0 {
		return
	}
	g.waking = true
	time.AfterFunc(left, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.waking = false
		g.wake(time.Now())
	})
}

// Release returns a ticket with the outcome of its request. It must be called once for every ticket.
func (g *Governor) Release(t Ticket, o Outcome) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight--
	switch {
	case o == Answered:
		g.grow()
		if t.epoch == g.epoch {
			g.pause = g.cfg.FirstPause
		}
	case o == Overload && t.epoch == g.epoch:
		g.cut()
	}
	g.wake(time.Now())
}

// grow raises the limit, but only if it was reached: an unused limit shows nothing about the store.
func (g *Governor) grow() {
	if g.peak < int(g.limit) {
		return
	}
	step := 1.0
	if g.slow {
		step = 1 / g.limit
	}
	before := int(g.limit)
	g.limit = min(g.limit+step, float64(g.cfg.Max))
	if int(g.limit) != before {
		g.peak = g.inFlight
	}
}

func (g *Governor) cut() {
	g.slow = true
	g.epoch++
	g.cuts++
	if g.cfg.FollowsUse {
		g.limit = min(g.limit, float64(max(g.inFlight+1, leastUse)))
	}
	g.limit = max(g.limit/2, float64(g.cfg.Min))
	g.peak = g.inFlight
	g.hold(g.pause/2 + rand.N(g.pause/2+1))
	g.pause = min(2*g.pause, g.cfg.MaxPause)
}

// Pause lets no request begin for a time that the store has asked for.
func (g *Governor) Pause(d time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.hold(d)
}

// hold never shortens a pause.
func (g *Governor) hold(d time.Duration) {
	if end := time.Now().Add(d); end.After(g.until) {
		g.until = end
	}
}

// State is a snapshot of a governor.
type State struct {
	Limit    int   // allowed number of concurrent requests
	InFlight int   // current number of requests
	Waiting  int   // requests that wait for a ticket
	Cuts     int64 // how often the limit was halved
}

// State returns the current limit and requests.
func (g *Governor) State() State {
	g.mu.Lock()
	defer g.mu.Unlock()
	return State{Limit: int(g.limit), InFlight: g.inFlight, Waiting: len(g.waiters), Cuts: g.cuts}
}
