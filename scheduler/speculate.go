package scheduler

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A straggler is a running attempt of an almost finished stage that has taken much longer than the median of the
// finished ones, in proportion to its size. It gets a second attempt on another executor if no other task needs the
// threads. The first attempt that finishes commits, the other one is revoked.

// AttemptsDelayed reports attempts of an incarnation that wait for their turn: some in the executor itself, and the
// readers of some jobs at a busy holder. This time does not make them stragglers. With thousands of attempts at a time
// the last ones in a queue take several times the median, and a second attempt would only join the same queue.
// Volatile.
type AttemptsDelayed struct {
	On       model.Incarnation
	Attempts []model.AttemptID
	Readers  []model.JobID
}

func (e AttemptsDelayed) apply(s *Scheduler, now time.Time) error {
	x := s.executor(e.On)
	if x == nil {
		return nil
	}
	queued := lists.Set(e.Attempts)
	for _, r := range x.running {
		if queued[r.id()] || (len(r.st.needs) > 0 && slices.Contains(e.Readers, r.st.job.id)) {
			r.attempt().delayed = now
		}
	}
	return nil
}

// began returns the time from which the run time of a straggler counts.
func (a *attempt) began() time.Time {
	if a.delayed.After(a.started) {
		return a.delayed
	}
	return a.started
}

// took records the run time of a finished attempt.
func (st *stage) took(d time.Duration) {
	at, _ := slices.BinarySearch(st.durations, d)
	st.durations = slices.Insert(st.durations, at, d)
}

// lookSoon schedules a search for stragglers after a change. The search reads every task of the stage, so it does not
// follow each change.
func (st *stage) lookSoon(now time.Time) {
	if soon := now.Add(lookPause); st.quiet.After(soon) {
		st.quiet = soon
	}
}

const lookPause = 250 * time.Millisecond

// maxSpares limits the second attempts of a stage at a time: if more than a tenth of a stage seems slow, the cause is
// not a single executor.
func (st *stage) maxSpares() int { return max(1, len(st.tasks)/10) }

// nextSpare returns the job's next second attempt; ok is false when it needs none now.
func (s *Scheduler) nextSpare(now time.Time, r *room, t *turn) (l Launch, ok bool) {
	for ; t.stage < len(t.j.stages); t.stage, t.at, t.passed = t.stage+1, 0, 0 {
		st := t.j.stages[t.stage]
		done := len(st.tasks) - st.missing
		if st.running == 0 || len(st.durations) == 0 || done*100 < s.cfg.SpeculationPercent*len(st.tasks) ||
			st.spares+t.passed >= st.maxSpares() || !st.ready() || st.onHold {
			continue
		}
		if st.quiet.After(now) {
			s.wakeAt(st.quiet)
			continue
		}
		if l, ok := s.spareOf(now, r, t, st); ok {
			t.passed++
			return l, true
		}
	}
	return Launch{}, false
}

// spareOf selects a straggler of a stage for which a second attempt can start.
func (s *Scheduler) spareOf(now time.Time, r *room, t *turn, st *stage) (l Launch, ok bool) {
	var next time.Time // when the next attempt becomes a straggler
	stragglers := false
	for ; t.at < len(st.tasks); t.at++ {
		tk := &st.tasks[t.at]
		// A second attempt must not be the cause of a failed job: tasks close to the limit of failures get none.
		if tk.committed >= 0 || tk.failures > model.MaxTaskFailures-3 || tk.notBefore.After(now) || tk.suspect() {
			continue
		}
		a := tk.onlyAttempt()
		if a == nil {
			continue
		}
		if due := a.began().Add(s.patience(st, tk)); due.After(now) {
			if next.IsZero() || due.Before(next) {
				next = due
			}
			continue
		}
		stragglers = true
		if t.atLimit() || s.lacksQuota(t, st, tk) {
			break
		}
		if p := r.pick(t, st, tk, nil, a.on.on.Executor); p.x != nil && p.rank < 0 && t.allows(p.memory) {
			l = r.take(st, t.at, p)
			t.at++
			return l, true
		}
	}
	if !next.IsZero() {
		s.wakeAt(next)
		if !stragglers {
			st.quiet = next
		}
	}
	return Launch{}, false
}

// onlyAttempt returns the running attempt of a task if there is exactly one.
func (t *task) onlyAttempt() *attempt {
	var only *attempt
	for i := range t.attempts {
		if t.attempts[i].state != AttemptRunning {
			continue
		}
		if only != nil {
			return nil
		}
		only = &t.attempts[i]
	}
	return only
}

// patience is the run time after which an attempt of a task is a straggler. It is proportional to the size of the task.
func (s *Scheduler) patience(st *stage, tk *task) time.Duration {
	median := st.durations[len(st.durations)/2]
	limit := float64(s.cfg.SpeculationFactor) * float64(median)
	if mean := float64(st.weight) / float64(len(st.tasks)); float64(tk.weight) > mean && mean > 0 {
		limit *= float64(tk.weight) / mean
	}
	return max(s.cfg.SpeculationMin, time.Duration(min(limit, float64(maxPatience))))
}

// maxPatience prevents an overflow of the Duration above.
const maxPatience = 1000 * time.Hour
