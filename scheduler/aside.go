package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// An executor on which attempts fail repeatedly (a failing disk, a wrong mount) is often free, because its attempts end
// early. It could use up the tries of one task after another. After minMarks failures within markWindow it is set
// aside: it gets no attempts until asidePause after the last failure. Each further failure doubles the pause, up to
// maxAside. A full disk sets an executor aside at once for a short time, because the next attempts there would fail
// too.
//
// This state follows from durable failures, so it is the same after a restart.
const (
	minMarks   = 4
	maxMarks   = 12
	markWindow = 10 * time.Minute
	asidePause = time.Minute
	maxAside   = 10 * time.Minute
	fullPause  = 5 * time.Second
	// fullRest is the part of fullPause that applies also if there is no other executor.
	fullRest = time.Second
	// maxBlamed limits the number of stored executors.
	maxBlamed = 1024
)

// blame contains the failures of an executor process, for all of its incarnations.
type blame struct {
	executor model.ExecutorID
	marks    []time.Time // of its failures, the newest last
	full     time.Time   // the last time at which its disk was full
}

// last returns the time of the newest failure of any kind.
func (b *blame) last() time.Time {
	t := b.full
	if n := len(b.marks); n > 0 && b.marks[n-1].After(t) {
		t = b.marks[n-1]
	}
	return t
}

// until returns the end of the pause, a time in the past if there is none.
func (b *blame) until() time.Time {
	var at time.Time
	if !b.full.IsZero() {
		at = b.full.Add(fullPause)
	}
	if n := len(b.marks); n > 0 {
		newest := b.marks[n-1]
		recent := lists.Count(b.marks, func(m time.Time) bool { return newest.Sub(m) < markWindow })
		if recent >= minMarks {
			if t := newest.Add(min(asidePause<<(recent-minMarks), maxAside)); t.After(at) {
				at = t
			}
		}
	}
	return at
}

// blameAttempt records a failed attempt for its executor if the executor can be the cause. Bad input, a map output on
// another executor, and too little memory (the next attempt gets more) are not counted.
func (s *Scheduler) blameAttempt(now time.Time, id model.ExecutorID, r model.Reason) {
	switch r {
	case model.ReasonIO, model.ReasonCorruption, model.ReasonInternal:
		s.blame(now, id)
	case model.ReasonDiskFull:
		s.blamedEntry(now, id).full = now
	}
}

// blame records a failure of the executor itself.
func (s *Scheduler) blame(now time.Time, id model.ExecutorID) {
	b := s.blamedEntry(now, id)
	b.marks = append(b.marks, now)
	b.marks = b.marks[max(0, len(b.marks)-maxMarks):]
}

// blamedEntry returns the entry of an executor, and removes expired entries.
func (s *Scheduler) blamedEntry(now time.Time, id model.ExecutorID) *blame {
	s.blamed = slices.DeleteFunc(s.blamed, func(b blame) bool {
		return b.executor != id && now.Sub(b.last()) > markWindow+maxAside
	})
	at, ok := slices.BinarySearchFunc(s.blamed, id, compareBlame)
	if ok {
		return &s.blamed[at]
	}
	if len(s.blamed) == maxBlamed {
		oldest := slices.MinFunc(s.blamed, func(a, b blame) int { return a.last().Compare(b.last()) }).executor
		s.blamed = slices.DeleteFunc(s.blamed, func(b blame) bool { return b.executor == oldest })
		at, _ = slices.BinarySearchFunc(s.blamed, id, compareBlame)
	}
	s.blamed = slices.Insert(s.blamed, at, blame{executor: id})
	return &s.blamed[at]
}

func compareBlame(b blame, id model.ExecutorID) int { return cmp.Compare(b.executor, id) }

// SetAside returns until when an executor is set aside; ok is false if it is not. Such an executor still gets attempts
// if there is no other one.
func (s *Scheduler) SetAside(now time.Time, id model.ExecutorID) (until time.Time, ok bool) {
	at, there := slices.BinarySearchFunc(s.blamed, id, compareBlame)
	if !there {
		return time.Time{}, false
	}
	until = s.blamed[at].until()
	return until, until.After(now)
}

// rested returns those of some executors that are set aside on which no attempt has just failed for a full disk.
// Without this rest every waiting task would fail there, as fast as it can be assigned.
func (s *Scheduler) rested(now time.Time, aside []*executor) []*executor {
	return slices.DeleteFunc(aside, func(x *executor) bool {
		at, there := slices.BinarySearchFunc(s.blamed, x.on.Executor, compareBlame)
		if !there {
			return false
		}
		until := s.blamed[at].full.Add(fullRest)
		if until.After(now) {
			s.wakeAt(until)
		}
		return until.After(now)
	})
}
