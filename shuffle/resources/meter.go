package resources

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Activity is a part of a model.WorkTime.
type Activity int

// The activities of an attempt. It begins with Shuffling.
const (
	Shuffling Activity = iota
	Reading
	Writing
	Waiting
	Computing
	numActivities
)

// Meter divides the duration of an attempt among activities. A call reads the clock once, so operators call it for
// batches and pieces, not for rows. Its methods may be called concurrently, and do nothing on a nil Meter.
type Meter struct {
	threads int
	parts   [numActivities]atomic.Int64 // nanoseconds of single threads; see Part

	mu      sync.Mutex // guards what follows
	current Activity
	since   time.Time
	spent   [numActivities]time.Duration
}

// NewMeter returns the meter of an attempt that begins now.
func NewMeter(threads int) *Meter { return &Meter{threads: max(threads, 1), since: time.Now()} }

// Enter begins an activity of the whole attempt, and returns the one before it:
//
//	defer m.Enter(m.Enter(resources.Writing))
func (m *Meter) Enter(a Activity) (before Activity) {
	if m == nil {
		return a
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	before = m.current
	m.spent[before] += now.Sub(m.since)
	m.current, m.since = a, now
	return before
}

// Part records that one thread had another activity since a time, while the attempt was Shuffling. The time counts in
// proportion to the threads of the attempt:
//
//	defer m.Part(resources.Reading, time.Now())
func (m *Meter) Part(a Activity, since time.Time) {
	if m != nil {
		m.parts[a].Add(int64(time.Since(since)))
	}
}

// Work returns the times so far.
func (m *Meter) Work() model.WorkTime {
	if m == nil {
		return model.WorkTime{}
	}
	m.mu.Lock()
	spent := m.spent
	spent[m.current] += time.Since(m.since)
	m.mu.Unlock()
	for a := range spent {
		part := min(time.Duration(m.parts[a].Load())/time.Duration(m.threads), spent[Shuffling])
		spent[Shuffling] -= part
		spent[a] += part
	}
	seconds := func(a Activity) float64 { return float64(spent[a].Microseconds()) / 1e6 } // short in a journal
	return model.WorkTime{
		Reading: seconds(Reading), Shuffling: seconds(Shuffling), Writing: seconds(Writing), Waiting: seconds(Waiting),
		Computing: seconds(Computing),
	}
}
