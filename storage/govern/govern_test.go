package govern

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var config = Config{Start: 4, Min: 1, Max: 32, FirstPause: 100 * time.Millisecond, MaxPause: 2 * time.Second}

// store answers as many requests at a time as it can and complains of the rest.
type store struct {
	mu       sync.Mutex
	inFlight int
	capacity int
	answered int
	refused  int
}

func (s *store) request(latency time.Duration) Outcome {
	s.mu.Lock()
	s.inFlight++
	over := s.inFlight > s.capacity
	s.mu.Unlock()
	<-time.After(latency) // of the bubble's clock
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inFlight--
	if over {
		s.refused++
		return Overload
	}
	s.answered++
	return Answered
}

func TestLimitFindsWhatTheStoreCanAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(Config{Start: 4, Min: 1, Max: 128, FirstPause: config.FirstPause, MaxPause: config.MaxPause})
		s := &store{capacity: 48}
		var wg sync.WaitGroup
		ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
		defer cancel()
		for range 128 {
			wg.Go(func() {
				for {
					ticket, err := g.Acquire(ctx)
					if err != nil {
						return
					}
					g.Release(ticket, s.request(30*time.Millisecond))
				}
			})
		}
		wg.Wait()
		if got := g.State(); got.InFlight != 0 || got.Waiting != 0 || got.Cuts == 0 {
			t.Errorf("at the end: %+v", got)
		}
		// An ideal client has 48 under way all the time: 96,000 answers.
		if s.answered < 60_000 {
			t.Errorf("%d answers in a minute; the store could give 96,000", s.answered)
		}
		if s.refused*20 > s.answered {
			t.Errorf("%d of %d requests were refused: the limit does not learn", s.refused, s.answered+s.refused)
		}
	})
}

func TestComplaintsOfOneMomentCutOnce(t *testing.T) {
	g := New(config)
	var tickets []Ticket
	for range config.Start {
		ticket, err := g.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		tickets = append(tickets, ticket)
	}
	for _, ticket := range tickets {
		g.Release(ticket, Overload)
	}
	if got := g.State(); got.Limit != 2 || got.Cuts != 1 {
		t.Errorf("four complaints together: %+v, want the limit halved once", got)
	}
}

func TestNothingBeginsDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(config)
		pause := config.FirstPause
		for range 8 {
			ticket, err := g.Acquire(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			g.Release(ticket, Overload)
			before := time.Now()
			if ticket, err = g.Acquire(t.Context()); err != nil {
				t.Fatal(err)
			}
			if waited := time.Since(before); waited < pause/2 || waited > pause {
				t.Errorf("waited %v, want between %v and %v", waited, pause/2, pause)
			}
			g.Release(ticket, Broken)
			pause = min(2*pause, config.MaxPause)
		}
		if got := g.State(); got.Limit != config.Min {
			t.Errorf("after complaints without an answer the limit is %d, want %d", got.Limit, config.Min)
		}
	})
}

func TestAnIdleLimitDoesNotGrow(t *testing.T) {
	g := New(config)
	for range 1000 {
		ticket, err := g.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		g.Release(ticket, Answered)
	}
	if got := g.State().Limit; got != config.Start {
		t.Errorf("one request at a time raised the limit to %d", got)
	}
}

// TestWaitersThatLeaveLoseNoRoom cancels waiters at random moments; at the end all room is back.
func TestWaitersThatLeaveLoseNoRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(Config{Start: 2, Min: 1, Max: 2, FirstPause: time.Millisecond, MaxPause: time.Millisecond})
		rng := rand.New(rand.NewPCG(1, 2))
		var wg sync.WaitGroup
		for range 500 {
			patience, work := time.Duration(rng.IntN(40))*time.Millisecond, time.Duration(rng.IntN(5))*time.Millisecond
			outcome := Outcome(rng.IntN(3))
			wg.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				defer cancel()
				ticket, err := g.Acquire(ctx)
				if err != nil {
					if !errors.Is(err, context.DeadlineExceeded) {
						t.Error(err)
					}
					return
				}
				<-time.After(work) // of the bubble's clock
				g.Release(ticket, outcome)
			})
		}
		wg.Wait()
		if got := g.State(); got.InFlight != 0 || got.Waiting != 0 {
			t.Fatalf("at the end: %+v", got)
		}
	})
}

// TestNobodyIsForgotten has pauses that end at any moment, on the real clock: whoever waits is woken.
func TestNobodyIsForgotten(t *testing.T) {
	g := New(Config{Start: 2, Min: 1, Max: 4, FirstPause: time.Microsecond, MaxPause: 20 * time.Microsecond})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	for i := range 4 {
		rng := rand.New(rand.NewPCG(uint64(i), 0))
		wg.Go(func() {
			for range 1000 {
				ticket, err := g.Acquire(ctx)
				if err != nil {
					t.Errorf("%v: %+v, want a ticket", err, g.State())
					return
				}
				g.Release(ticket, Outcome(rng.IntN(2)))
			}
		})
	}
	wg.Wait()
}
