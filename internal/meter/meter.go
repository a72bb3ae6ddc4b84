// Package meter observes and pauses a piece of work at its calls to files and stores. A context carries the meter, so
// the work needs no further argument, and the functions of this package do nothing for a context without one.
package meter

import (
	"context"
	"sync"
	"time"
)

// Activity is what a piece of work does at the moment.
type Activity int

// The activities.
const (
	Computes Activity = iota // it uses the processor, or would if it were not paused
	Waits                    // it spends its time in calls, which return
	Hangs                    // none of its calls returns
	Idle                     // it waits for something else, and holds no memory; see Idling
)

const (
	// waitsAfter is how long calls must be in progress without a gap until the work counts as waiting. For local files a
	// single call must take that long: on a busy machine some goroutine is always within a call.
	waitsAfter = 100 * time.Millisecond
	hangsAfter = time.Second
	// silentAfter is the time without any call after which the work hangs in a call that no meter observes.
	silentAfter = 10 * time.Second
	// callBytes is what each call counts in addition to its bytes, for the description of a file.
	callBytes = 1 << 10
)

// Meter belongs to one piece of work. Its methods may be called concurrently.
type Meter struct {
	mu        sync.Mutex // guards all fields; not held while a goroutine is paused
	read      int64
	local     map[*time.Time]bool // when each local call in progress began
	remote    int                 // number of requests in progress
	busySince time.Time           // since when remote is above 0
	last      time.Time           // when a call last began or ended
	gate      chan struct{}       // nil unless the work is paused; closed when it continues
	blocked   int                 // number of goroutines that wait for gate
	idle      bool
	pins      int
	abandoned bool
}

type key struct{}

// With returns a context whose calls a new meter observes.
func With(ctx context.Context) (context.Context, *Meter) {
	m := &Meter{local: map[*time.Time]bool{}, last: time.Now()}
	return context.WithValue(ctx, key{}, m), m
}

// Of returns the meter of a context, or nil.
func Of(ctx context.Context) *Meter {
	m, _ := ctx.Value(key{}).(*Meter)
	return m
}

// Local marks the beginning of a call to a file system that reads a number of bytes, and the result marks its end. Both
// block while the work is paused, unless ctx is cancelled.
func Local(ctx context.Context, bytes int64) (end func()) {
	m := Of(ctx)
	if m == nil {
		return func() {}
	}
	began := new(time.Time)
	return m.call(ctx, func() {
		m.read += bytes + callBytes
		*began = m.last
		m.local[began] = true
	}, func() { delete(m.local, began) })
}

// Remote is Local for a request to another machine.
func Remote(ctx context.Context, bytes int64) (end func()) {
	m := Of(ctx)
	if m == nil {
		return func() {}
	}
	return m.call(ctx, func() {
		m.read += bytes + callBytes
		if m.remote == 0 {
			m.busySince = m.last
		}
		m.remote++
	}, func() { m.remote-- })
}

// Idling marks the beginning of a time in which the work holds none of the data that it has read, and the result marks
// its end. The result blocks while the work is paused.
func Idling(ctx context.Context) (end func()) {
	m := Of(ctx)
	if m == nil {
		return func() {}
	}
	return m.call(ctx, func() { m.idle, m.read = true, 0 }, func() { m.idle = false })
}

// call runs begin now and end in the result, both with the lock.
func (m *Meter) call(ctx context.Context, begin, end func()) func() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pass(ctx)
	begin()
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		end()
		m.pass(ctx)
	}
}

// pass waits until the work is not paused. The caller holds the lock.
func (m *Meter) pass(ctx context.Context) {
	if gate := m.gate; gate != nil && m.pins == 0 && !m.idle {
		m.blocked++
		m.mu.Unlock()
		select {
		case <-gate:
		case <-ctx.Done():
		}
		m.mu.Lock()
		m.blocked--
	}
	m.last = time.Now()
}

// Pin marks the beginning of a section in which the work is neither paused nor abandoned, because it holds a claim that
// must be renewed and released. It returns an error if the work was abandoned.
func Pin(ctx context.Context) (unpin func(), err error) {
	m := Of(ctx)
	if m == nil {
		return func() {}, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pass(ctx)
	if m.abandoned {
		return nil, context.Canceled
	}
	m.pins++
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.pins--
	}, nil
}

// Abandon reports whether the caller may stop waiting for the work, whose context it has cancelled. Pin fails from then
// on.
func (m *Meter) Abandon() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.abandoned = m.pins == 0
	return m.abandoned
}

// SetPaused makes the goroutines of the work stop at their next call, or lets them continue.
func (m *Meter) SetPaused(paused bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case paused && m.gate == nil:
		m.gate = make(chan struct{})
	case !paused && m.gate != nil:
		close(m.gate)
		m.gate = nil
	}
}

// Sample returns what the work does now, and the bytes that it has read since it began or was idle.
func (m *Meter) Sample() (_ Activity, read int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	waits := m.remote > 0 && time.Since(m.busySince) >= waitsAfter
	for began := range m.local {
		waits = waits || time.Since(*began) >= waitsAfter
	}
	silence := time.Since(m.last)
	switch {
	case m.idle:
		return Idle, m.read
	case m.blocked > 0:
		return Computes, m.read
	case silence >= silentAfter, waits && silence >= hangsAfter:
		return Hangs, m.read
	case waits:
		return Waits, m.read
	}
	return Computes, m.read
}
