package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Snapshot is the durable state as plain data, which the caller stores as JSON in its own snapshot. Fields may be
// added, but never renamed or given another meaning.
type Snapshot struct {
	// Executors are all executors; other fields refer to them by index.
	Executors []ExecutorSnapshot `json:"executors,omitempty"`
	Jobs      []JobSnapshot      `json:"jobs,omitempty"`
	Blamed    []BlameSnapshot    `json:"blamed,omitempty"`
	Recovered time.Time          `json:"recovered,omitzero"`
	Deaths    []Death            `json:"deaths,omitempty"`
}

// ExecutorSnapshot is an incarnation.
type ExecutorSnapshot struct {
	ID     model.ExecutorID `json:"id"`
	Number uint64           `json:"n"`
	Lost   bool             `json:"lost,omitempty"`

	Suspicion Suspicion `json:"suspicion,omitzero"`
}

// JobSnapshot is a job.
type JobSnapshot struct {
	JobStarted
	Stages []StageSnapshot `json:"stages,omitempty"`
	Doomed *FailJob        `json:"doomed,omitempty"`
	Parked bool            `json:"parked,omitempty"`
	Doubts Doubts          `json:"doubts,omitzero"`
}

// StageSnapshot is a stage that has started.
type StageSnapshot struct {
	Tasks     []TaskSnapshot  `json:"tasks"`
	Durations []time.Duration `json:"durations,omitempty"`
	Failed    int             `json:"failed,omitempty"`
	Lost      int             `json:"lost,omitempty"`
}

// TaskSnapshot is a task. Result is the number of the attempt that is its result, counted from 1; 0 for none. Last is
// the last result of a task with a program, in the same form.
type TaskSnapshot struct {
	Weight    int64              `json:"w,omitempty"`
	Collected int64              `json:"collected,omitempty"`
	Attempts  []AttemptSnapshot  `json:"a,omitempty"`
	Result    int                `json:"r,omitempty"`
	Last      int                `json:"l,omitempty"`
	Bytes     int64              `json:"b,omitempty"`
	Holders   []int              `json:"h,omitempty"`
	Failures  int                `json:"f,omitempty"`
	Delays    int                `json:"d,omitempty"`
	Memory    int                `json:"m,omitempty"`
	Exceeded  int64              `json:"exceeded,omitempty"`
	NotBefore time.Time          `json:"t,omitzero"`
	Avoid     []model.ExecutorID `json:"x,omitempty"`
	Hosts     []string           `json:"p,omitempty"`
	Witnesses []Witness          `json:"witnesses,omitempty"`
	Deaths    TaskDeaths         `json:"deaths,omitzero"`
}

// AttemptSnapshot is an attempt.
type AttemptSnapshot struct {
	On      int          `json:"o"`
	Started time.Time    `json:"t"`
	Memory  int64        `json:"m,omitempty"`
	Threads int          `json:"n"`
	Quota   int64        `json:"q,omitempty"`
	State   AttemptState `json:"s,omitempty"`
}

// BlameSnapshot contains the failures of an executor.
type BlameSnapshot struct {
	Executor model.ExecutorID `json:"executor"`
	Marks    []time.Time      `json:"marks,omitempty"`
	Full     time.Time        `json:"full,omitzero"`
}

// Snapshot returns the durable state. It shares no mutable data with the scheduler.
func (s *Scheduler) Snapshot() Snapshot {
	out := Snapshot{Recovered: s.recovered, Deaths: slices.Clone(s.deaths)}
	index := map[*executor]int{}
	of := func(x *executor) int {
		i, ok := index[x]
		if !ok {
			i = len(out.Executors)
			index[x] = i
			out.Executors = append(out.Executors, ExecutorSnapshot{ID: x.on.Executor, Number: x.on.Number, Lost: x.lost,
				Suspicion: x.suspicion.clone()})
		}
		return i
	}
	for _, x := range s.executors {
		if x.named {
			of(x)
		}
	}
	for _, j := range s.jobs {
		started := JobStarted{Job: j.id, Shapes: j.shapes, Pool: j.pool, Limits: j.limits, Replicas: j.replicas,
			Demand: j.demand, Scratch: j.estimate, Collected: j.collected, Later: j.later}
		js := JobSnapshot{JobStarted: started, Doomed: j.doomed, Parked: j.parked, Doubts: j.doubts.clone()}
		for _, st := range j.stages {
			js.Stages = append(js.Stages, st.snapshot(of))
		}
		out.Jobs = append(out.Jobs, js)
	}
	for _, b := range s.blamed {
		out.Blamed = append(out.Blamed, BlameSnapshot{Executor: b.executor, Marks: slices.Clone(b.marks), Full: b.full})
	}
	return out
}

func (st *stage) snapshot(of func(*executor) int) StageSnapshot {
	out := StageSnapshot{Tasks: make([]TaskSnapshot, len(st.tasks)), Durations: slices.Clone(st.durations),
		Failed: st.failed, Lost: st.lost}
	for i := range st.tasks {
		t := &st.tasks[i]
		ts := TaskSnapshot{Weight: t.weight, Result: t.committed + 1, Last: t.last + 1, Bytes: t.bytes, Failures: t.failures,
			Delays: t.delays, Collected: t.collected, Exceeded: t.exceeded,
			Memory: t.memory, NotBefore: t.notBefore, Avoid: slices.Clone(t.avoid), Hosts: t.hosts}
		ts.Witnesses = slices.Clone(t.witnesses)
		ts.Deaths = t.deaths.clone()
		for _, h := range t.holders {
			ts.Holders = append(ts.Holders, of(h))
		}
		for _, a := range t.attempts {
			ts.Attempts = append(ts.Attempts,
				AttemptSnapshot{On: of(a.on), Started: a.started, Memory: a.memory, Threads: a.threads, State: a.state,
					Quota: a.quota})
		}
		out.Tasks[i] = ts
	}
	return out
}

// Restore returns a scheduler with the state of a snapshot. An inconsistent snapshot is an error.
func Restore(c Config, in Snapshot) (*Scheduler, error) {
	r := restorer{s: New(c)}
	r.s.recovered = in.Recovered
	r.s.deaths = slices.Clone(in.Deaths)
	for _, e := range in.Executors {
		x := &executor{on: model.Incarnation{Executor: e.ID, Number: e.Number}, lost: e.Lost}
		if !e.Lost {
			if r.s.executor(x.on) != nil {
				return nil, fmt.Errorf("scheduler snapshot: executor %s twice", x.on)
			}
			x = r.s.name(x.on)
		}
		x.suspicion = e.Suspicion.clone()
		r.executors = append(r.executors, x)
	}
	for _, js := range in.Jobs {
		if err := r.job(js); err != nil {
			return nil, fmt.Errorf("scheduler snapshot: job %s: %w", js.Job, err)
		}
	}
	for _, b := range in.Blamed {
		r.s.blamed = append(r.s.blamed, blame{executor: b.Executor, marks: slices.Clone(b.Marks), full: b.Full})
	}
	if !slices.IsSortedFunc(r.s.blamed, func(a, b blame) int { return compareBlame(a, b.executor) }) {
		return nil, fmt.Errorf("scheduler snapshot: failures of executors are not in order")
	}
	return r.s, nil
}

type restorer struct {
	s         *Scheduler
	executors []*executor
}

func (r *restorer) executor(i int) (*executor, error) {
	if i < 0 || i >= len(r.executors) {
		return nil, fmt.Errorf("executor %d of %d", i, len(r.executors))
	}
	return r.executors[i], nil
}

func (r *restorer) job(js JobSnapshot) error {
	if err := r.s.Apply(time.Time{}, js.JobStarted); err != nil {
		return err
	}
	j := r.s.byID[js.Job]
	j.doomed, j.parked = js.Doomed, js.Parked
	j.doubts = js.Doubts.clone()
	for n, ss := range js.Stages {
		weights := lists.Of(ss.Tasks, func(t TaskSnapshot) int64 { return t.Weight })
		started := StageStarted{Stage: model.StageID{Job: j.id, Stage: n}, Weights: weights,
			Collected: lists.Of(ss.Tasks, func(t TaskSnapshot) int64 { return t.Collected })}
		if err := r.s.Apply(time.Time{}, started); err != nil {
			return err
		}
		st := j.stages[n]
		st.durations = slices.Clone(ss.Durations)
		st.failed = ss.Failed
		st.lost = ss.Lost
		st.pending = nil
		for i, ts := range ss.Tasks {
			if err := r.task(st, i, ts); err != nil {
				return fmt.Errorf("task %d of stage %d: %w", i, n, err)
			}
		}
		slices.SortFunc(st.pending, st.before)
		slices.SortFunc(st.suspects, st.before)
		slices.SortFunc(st.held, st.sooner)
	}
	return nil
}

func (r *restorer) task(st *stage, i int, ts TaskSnapshot) error {
	t := &st.tasks[i]
	t.committed = ts.Result - 1
	t.bytes = ts.Bytes
	t.failures = ts.Failures
	t.delays = ts.Delays
	t.memory = ts.Memory
	t.exceeded = ts.Exceeded
	t.last = ts.Last - 1
	t.notBefore = ts.NotBefore
	t.avoid = slices.Clone(ts.Avoid)
	t.hosts = ts.Hosts
	t.witnesses = slices.Clone(ts.Witnesses)
	if err := st.restoreDeaths(i, ts); err != nil {
		return err
	}
	if t.committed < -1 || t.committed >= len(ts.Attempts) {
		return fmt.Errorf("result %d of %d attempts", t.committed, len(ts.Attempts))
	}
	if t.last < -1 || t.last >= len(ts.Attempts) {
		return fmt.Errorf("last result %d of %d attempts", t.last, len(ts.Attempts))
	}
	for n, a := range ts.Attempts {
		x, err := r.executor(a.On)
		if err != nil {
			return err
		}
		cannotRun := x.lost || a.Threads < 1 || t.committed >= 0
		if int(a.State) >= len(attemptStates) || (a.State == AttemptRunning && cannotRun) {
			return fmt.Errorf("attempt %d on %s is %d", n, x.on, a.State)
		}
		if a.State == AttemptRunning {
			if t.isRunning() {
				st.spares++
			}
			st.running++
			st.quotas += a.Quota
			x.running = append(x.running, ref{st, i, n})
			st.takeResources(x, t, a.Threads, a.Memory, +1)
		}
		t.attempts = append(t.attempts,
			attempt{on: x, started: a.Started, memory: a.Memory, threads: a.Threads, state: a.State, quota: a.Quota})
	}
	if t.committed < 0 {
		if !t.isRunning() {
			if t.notBefore.IsZero() {
				st.pending = append(st.pending, i)
			} else {
				st.held = append(st.held, i)
			}
		}
		return nil
	}
	st.missing--
	for _, h := range ts.Holders {
		x, err := r.executor(h)
		if err != nil {
			return err
		}
		t.holders = append(t.holders, x)
		if !x.lost {
			x.outputs++
			x.bytes += t.bytes
		}
	}
	st.countStanding(t, +1)
	return nil
}

func (st *stage) restoreDeaths(i int, ts TaskSnapshot) error {
	n := len(ts.Attempts)
	unknown := slices.ContainsFunc(ts.Deaths.Strikes, func(k Strike) bool { return k.Attempt < 0 || k.Attempt >= n })
	if unknown || ts.Deaths.Count > n {
		return fmt.Errorf("its deaths are not those of its %d attempts", n)
	}
	t := &st.tasks[i]
	t.deaths = ts.Deaths.clone()
	if t.suspect() {
		st.suspects = append(st.suspects, i)
	}
	return nil
}
