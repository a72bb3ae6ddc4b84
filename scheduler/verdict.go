package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A comparison (see unreached.go) ends with the success of its task, or with a verdict. The verdict depends on the
// executors that are left and on the caller's patience, which are volatile. So the caller asks for it after each
// failure, and records the consequence itself.

// maxRefusals ends a comparison in which executors skip other files each time.
const maxRefusals = 3 * maxWitnesses

// Verdict states that a task does not reach an input or its output on any executor.
type Verdict struct {
	Tried   []model.ExecutorID // ascending
	Witness Witness            // the failure that describes the cause best
	Outage  time.Duration      // how long the job has got no answer
}

// Verdict returns the verdict about a task whose attempt has just failed; ok is false if the task is tried again.
// patience is how long an outage is waited for, and grace how long an executor that cannot try the task now.
func (s *Scheduler) Verdict(now time.Time, id model.TaskID, patience, grace time.Duration) (v Verdict, ok bool) {
	st, t, err := s.task(id)
	if err != nil || len(t.witnesses) == 0 || t.works() {
		return Verdict{}, false
	}
	v = Verdict{Tried: t.tried(), Witness: st.bestWitness(t)}
	times, late := 0, 0
	for _, w := range t.witnesses {
		times += w.Times
		late += w.NumLate
	}
	if t.metOutage() {
		// The other tasks of the job are evidence, too. Otherwise each task would have to wait for several time limits.
		since, others := s.Outage(id.Job)
		others = append(others, t.hungOn()...) // they get no answer either
		v.Tried = slices.Compact(slices.Sorted(slices.Values(append(v.Tried, others...))))
		v.Outage = now.Sub(since)
		expired := v.Outage >= patience && !s.seemsToWork(now, st)
		// A task that reads for long before it first needs the store is late in each attempt of a single outage.
		if waited := now.Sub(t.witnesses[0].First); !expired && late >= model.MaxTaskFailures && waited >= patience {
			v.Outage, expired = waited, true
		}
		return v, expired && s.compared(now, st, t, v.Tried, grace)
	}
	canSkip := func(w Witness) bool {
		x := s.executor(w.On)
		return x != nil && !x.leaving && t.confirmed(w.On.Executor, w.Skipped)
	}
	switch {
	case times < maxRefusals && slices.ContainsFunc(t.witnesses, canSkip):
		return v, false
	case times < model.MaxTaskFailures && v.Witness.Reason.Retryable():
		return v, false // such a failure has its tries also on a single executor
	}
	return v, s.compared(now, st, t, v.Tried, grace)
}

func (t *task) tried() []model.ExecutorID {
	return slices.Sorted(slices.Values(lists.Of(t.witnesses, func(w Witness) model.ExecutorID { return w.On.Executor })))
}

// compared reports whether enough executors were tried. An executor without a session counts as untried, because it
// returns or is lost within seconds. An executor with a full disk can stay so, and is waited for only for grace.
func (s *Scheduler) compared(now time.Time, st *stage, t *task, tried []model.ExecutorID, grace time.Duration) bool {
	if len(tried) >= maxWitnesses || planted.Is(planted.FirstAnswerDecides) {
		return true
	}
	waited := len(t.witnesses) > 0 && now.Sub(t.witnesses[0].First) >= grace
	return !slices.ContainsFunc(s.executors, func(x *executor) bool {
		switch {
		case x.leaving || slices.Contains(tried, x.on.Executor):
			return false
		case !x.up:
			return true
		}
		return x.programs.Covers(st.program) && (x.canRun(st) || !waited)
	})
}

// seemsToWork reports whether an attempt of a stage has run much longer than those that got no answer. Its executor
// probably reaches the store, so the job waits for its result.
func (s *Scheduler) seemsToWork(now time.Time, st *stage) bool {
	longest := time.Second
	for _, d := range st.job.doubts.Of {
		if d.unanswered() {
			longest = max(longest, d.Took)
		}
	}
	return slices.ContainsFunc(s.executors, func(x *executor) bool {
		return slices.ContainsFunc(x.running, func(r ref) bool {
			return r.st == st && !r.attempt().hung && now.Sub(r.attempt().started) > 2*longest
		})
	})
}

// bestWitness selects the failure that a job reports. Executors can fail for different reasons: a file is missing, and
// one executor also lacks credentials. The reason determines whether another job continues, so that of a bad executor
// must not win.
func (st *stage) bestWitness(t *task) Witness {
	atFault := func(w Witness) bool {
		d := st.job.doubts.about(w.On)
		return d != nil && d.Fault.Times > 0
	}
	agreeing := func(w Witness) int {
		return lists.Count(t.witnesses, func(o Witness) bool { return o.Reason == w.Reason })
	}
	return slices.MinFunc(t.witnesses, func(a, b Witness) int {
		return cmp.Or(lists.TrueFirst(a.Outage, b.Outage), lists.TrueFirst(!atFault(a), !atFault(b)),
			cmp.Compare(agreeing(b), agreeing(a)), b.Last.Compare(a.Last))
	})
}

// MaySkip reports whether a running attempt may become the result of its task although it has skipped files that it did
// not reach. That requires that there is no other executor, or that the comparison has ended and confirms each file.
func (s *Scheduler) MaySkip(now time.Time, id model.AttemptID, skipped []string, grace time.Duration) bool {
	st, t, err := s.task(id.Task)
	a, ok := s.Attempt(id)
	if err != nil || !ok {
		return false
	}
	on, tried := a.On.Executor, t.tried()
	if planted.Is(planted.SkippedUnconfirmed) {
		return true
	}
	if len(tried) == 0 {
		return s.compared(now, st, t, []model.ExecutorID{on}, grace)
	}
	// The attempt must be a repetition. So its executor is a witness, and the others are not found at fault.
	return t.witness(on) != nil && t.confirmed(on, skipped) && s.compared(now, st, t, tried, grace)
}

// confirmed reports whether other executors have skipped files, too, and none of them has read one of the files that an
// executor has skipped. An attempt that has failed as a whole shows nothing about a single file.
func (t *task) confirmed(on model.ExecutorID, skipped []string) bool {
	others := 0
	for _, w := range t.witnesses {
		if w.On.Executor == on || len(w.Skipped) == 0 {
			continue
		}
		others++
		if slices.ContainsFunc(skipped, func(path string) bool { return !slices.Contains(w.Skipped, path) }) {
			return false
		}
	}
	return len(skipped) > 0 && others > 0
}
