package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Apply applies a fact. An error means that the fact contradicts the state: the caller, or the journal that it replays,
// is wrong. The state is unchanged then.
func (s *Scheduler) Apply(now time.Time, e Event) error { return e.apply(s, now) }

func (e ExecutorKnown) apply(s *Scheduler, _ time.Time) error {
	s.name(e.On)
	return nil
}

func (e ExecutorOpen) apply(s *Scheduler, _ time.Time) error {
	if x := s.executor(e.On); x != nil && x.open != e.Open {
		x.open = e.Open
		s.copyDirty = true
	}
	return nil
}

func (e ExecutorScratch) apply(s *Scheduler, _ time.Time) error {
	if x := s.executor(e.On); x != nil {
		s.copyDirty = s.copyDirty || x.lowScratch != e.Low
		// The sum is taken now, because x.bytes also changes between two reports.
		least := max(e.Free, e.Free+x.bytes+x.usedScratch)
		// Reduce attempts have filled an unknown part of their space, so the capacity stays if that can explain it.
		x.capacity = least + min(max(x.capacity-least, 0), x.collecting.bytes)
		if e.Size > 0 {
			x.capacity = min(x.capacity, e.Size)
		}
		if len(x.running) == 0 {
			x.idleCapacity = x.capacity
		}
		x.scratch, x.lowScratch = e.Free, e.Low
	}
	return nil
}

func (e ExecutorLeaving) apply(s *Scheduler, _ time.Time) error {
	if x := s.executor(e.On); x != nil && !x.leaving {
		x.leaving, s.copyDirty = true, true
		s.leavers++
	}
	return nil
}

func (e JobStarted) apply(s *Scheduler, _ time.Time) error {
	if s.byID[e.Job] != nil {
		return fmt.Errorf("job %s started twice", e.Job)
	}
	for i, sh := range e.Shapes {
		for _, n := range sh.Needs {
			if n < 0 || n >= i {
				return fmt.Errorf("job %s: stage %d needs stage %d", e.Job, i, n)
			}
		}
	}
	j := &job{id: e.Job, shapes: slices.Clone(e.Shapes), pool: e.Pool, limits: e.Limits,
		replicas: max(1, e.Replicas), demand: e.Demand, estimate: e.Scratch, collected: e.Collected,
		later: e.Later}
	if j.replicas > 1 {
		s.replicated++
	}
	s.enqueue(j)
	s.byID[e.Job] = j
	return nil
}

func (e StageStarted) apply(s *Scheduler, _ time.Time) error {
	j := s.byID[e.Stage.Job]
	if j == nil {
		return fmt.Errorf("stage %s started: no such job", e.Stage)
	}
	if e.Stage.Stage != len(j.stages) || e.Stage.Stage >= len(j.shapes) {
		return fmt.Errorf("stage %s started out of turn: %d of %d have", e.Stage, len(j.stages), len(j.shapes))
	}
	if e.Hosts != nil && len(e.Hosts) != len(e.Weights) {
		return fmt.Errorf("stage %s started with hosts of %d tasks, it has %d", e.Stage, len(e.Hosts), len(e.Weights))
	}
	shape := j.shapes[e.Stage.Stage]
	st := &stage{id: e.Stage, job: j, kind: shape.Kind, needs: shape.Needs, program: shape.Program,
		missing: len(e.Weights)}
	st.tasks = make([]task, len(e.Weights))
	st.pending = make([]int, len(e.Weights))
	for i, w := range e.Weights {
		st.tasks[i] = task{weight: w, committed: -1, last: -1}
		if e.Hosts != nil {
			st.tasks[i].hosts = e.Hosts[i]
		}
		if i < len(e.Collected) {
			st.tasks[i].collected = e.Collected[i]
			st.collected = max(st.collected, e.Collected[i])
		}
		st.pending[i] = i
		st.weight += w
	}
	slices.SortFunc(st.pending, st.before)
	j.stages = append(j.stages, st)
	s.copyDirty = true
	return nil
}

func (e ExecutorUp) apply(s *Scheduler, _ time.Time) error {
	if e.Threads < 1 || e.Slots < 1 || e.Memory < 0 {
		return fmt.Errorf("executor %s offers %d threads, %d slots and %d bytes of memory: want at least one of each, or 0 bytes",
			e.On, e.Threads, e.Slots, e.Memory)
	}
	x := s.ensure(e.On)
	if !x.up {
		s.eachOutputOf(x, func(st *stage, t *task) { st.countStanding(t, -1) })
		x.up = true
		s.eachOutputOf(x, func(st *stage, t *task) { st.countStanding(t, +1) })
	}
	if x.leaving {
		s.leavers--
	}
	x.open = true
	x.leaving = false
	x.host, x.node = e.Host, cmp.Or(e.Node, e.Host)
	x.threads = e.Threads
	x.slots, x.maxSlots = e.Slots, e.MaxSlots
	x.memory = e.Memory
	x.programs = e.Programs
	x.slotThreads = max(1, e.Threads/e.Slots)
	s.dropCopies(func(c copying) bool { return c.to == x })
	s.holdersChanged()
	return nil
}

// apply ends the executor's running attempts; its outputs stay with their other holders.
func (e ExecutorLost) apply(s *Scheduler, now time.Time) error {
	at, ok := s.search(e.On)
	if !ok {
		return nil
	}
	x := s.executors[at]
	if x.up {
		s.lastOffer = x.offer()
	}
	if e.Among > 0 {
		s.died(now, x, e.Among)
	}
	for _, r := range slices.Clone(x.running) {
		s.end(r, AttemptLost)
		r.st.requeue(r.task)
	}
	s.eachOutputOf(x, func(st *stage, t *task) { st.countStanding(t, -1) })
	x.lost = true
	s.eachOutputOf(x, func(st *stage, t *task) {
		if len(t.holders) > 1 {
			t.holders = slices.DeleteFunc(t.holders, func(h *executor) bool { return h == x })
		}
		st.countStanding(t, +1)
	})
	x.outputs, x.bytes = 0, 0
	if x.leaving {
		s.leavers--
	}
	s.executors = slices.Delete(s.executors, at, at+1)
	s.dropCopies(func(c copying) bool { return c.to == x || c.from == x })
	s.holdersChanged()
	return nil
}

func (e AttemptStarted) apply(s *Scheduler, now time.Time) error {
	st, t, err := s.task(e.Attempt.Task)
	if err != nil {
		return fmt.Errorf("attempt %s started: %w", e.Attempt, err)
	}
	if e.Attempt.Number != len(t.attempts) || e.Threads < 1 || e.Memory < 0 {
		return fmt.Errorf("attempt %s started with %d threads and %d bytes: the task has %d attempts", e.Attempt, e.Threads,
			e.Memory, len(t.attempts))
	}
	if t.committed >= 0 {
		return fmt.Errorf("attempt %s started: its task has a result, attempt %d", e.Attempt, t.committed)
	}
	if t.isRunning() {
		st.spares++
	}
	x := s.name(e.On)
	t.attempts = append(t.attempts, attempt{on: x, started: now, threads: e.Threads, memory: e.Memory, quota: e.Quota})
	t.waits, t.blocked = time.Time{}, time.Time{}
	t.deaths.Tried = t.deaths.OnTrial
	st.unqueue(e.Attempt.Task.Index)
	st.running++
	st.quotas += e.Quota
	st.job.gaveWay, st.job.shortage.waits = false, false
	st.lookSoon(now)
	x.running = append(x.running, ref{st, e.Attempt.Task.Index, e.Attempt.Number})
	st.takeResources(x, t, e.Threads, e.Memory, +1)
	return nil
}

// usesSlot reports whether the attempts of a stage use a slot with all its threads, and write to scratch. The others
// only merge map outputs into files.
func (st *stage) usesSlot() bool { return st.kind != model.TaskReduce || st.program.Any() }

func (st *stage) rewrites() bool { return st.job.shapes[st.id.Stage].Rewrites }

// takeResources reserves the resources of an attempt, or releases them.
func (st *stage) takeResources(x *executor, t *task, threads int, memory int64, sign int) {
	x.usedThreads += sign * threads
	x.usedMemory += int64(sign) * memory
	st.job.threads += sign * threads
	st.job.memory += int64(sign) * memory
	x.collecting.add(t, memory, sign)
	st.job.collecting.add(t, memory, sign)
	if st.usesSlot() {
		x.maps += sign
		x.usedScratch += int64(sign) * t.weight
	}
}

// end sets the final state of a running attempt and releases its resources. No other function does either.
func (s *Scheduler) end(r ref, to AttemptState) {
	a := r.attempt()
	if a.state != AttemptRunning {
		return
	}
	r.setHung(false)
	a.state = to
	st, t := r.st, &r.st.tasks[r.task]
	st.running--
	st.quotas -= a.quota
	if t.isRunning() {
		st.spares--
	}
	x := a.on
	x.running = slices.DeleteFunc(x.running, func(other ref) bool { return other == r })
	st.takeResources(x, t, a.threads, a.memory, -1)
}

func (e AttemptFailed) apply(s *Scheduler, now time.Time) error {
	st, t, err := s.task(e.Attempt.Task)
	if err != nil {
		return fmt.Errorf("attempt %s failed: %w", e.Attempt, err)
	}
	if n := e.Attempt.Number; n < 0 || n >= len(t.attempts) || t.attempts[n].state != AttemptRunning {
		return fmt.Errorf("attempt %s failed: it does not run", e.Attempt)
	}
	r := ref{st, e.Attempt.Task.Index, e.Attempt.Number}
	if e.OverQuota {
		s.exceededQuota(now, r)
		return nil
	}
	if e.Failure.Reason == model.ReasonExecutorLost {
		// The assignment or the report was lost with a stream, or the executor leaves and returned the attempt. This is not
		// a failure of the task.
		s.end(r, AttemptLost)
		st.requeue(r.task)
		return nil
	}
	a := r.attempt()
	s.end(r, AttemptBroken)
	st.failed++
	t.notBefore = now.Add(retryDelay(t.delays))
	t.delays++
	failedOn := a.on.on.Executor
	t.avoid = slices.DeleteFunc(t.avoid, func(x model.ExecutorID) bool { return x == failedOn })
	t.avoid = append(t.avoid, failedOn)
	if e.Failure.Reason.CountsTowardLimit() {
		t.failures++
	}
	if e.Failure.Reason == model.ReasonOutOfMemory {
		t.memory++
	}
	if e.Failure.Reason == model.ReasonDiskFull {
		s.noteFull(now, st, a.on, &e.Failure)
	}
	s.blameAttempt(now, failedOn, e.Failure.Reason)
	if e.Unreached != nil {
		s.noteUnreached(now, r, e.Unreached, e.Failure.Message)
	}
	j := st.job
	if j.doomed == nil && (!e.Failure.Reason.Retryable() || t.failures >= model.MaxTaskFailures) {
		j.doomed = &FailJob{Job: j.id, Task: e.Attempt.Task, Failures: t.failures, On: a.on.on, Failure: e.Failure}
	}
	st.requeue(r.task)
	return nil
}

func retryDelay(before int) time.Duration {
	return min(minRetryDelay<<min(before, 16), maxRetryDelay)
}

func (e JobParked) apply(s *Scheduler, _ time.Time) error {
	j := s.byID[e.Job]
	if j == nil || j.parked {
		return fmt.Errorf("job %s parked: it does not run", e.Job)
	}
	j.parked = true
	for _, st := range j.stages {
		for t := range st.tasks {
			s.revokeRunning(st, t, -1)
			st.requeue(t)
		}
	}
	return nil
}

func (e FilesLost) apply(s *Scheduler, _ time.Time) error {
	j := s.byID[e.Job]
	if j == nil || !j.parked {
		return fmt.Errorf("files of job %s lost: it is not parked", e.Job)
	}
	j.parked = false
	for _, st := range j.stages {
		if st.kind == model.TaskMap {
			continue
		}
		for i := range st.tasks {
			if st.tasks[i].committed >= 0 {
				s.discard(st, i)
			}
		}
		st.told = false
	}
	s.copyDirty = true
	return nil
}

func (e JobEnded) apply(s *Scheduler, now time.Time) error {
	j := s.byID[e.Job]
	if j == nil {
		return nil
	}
	for _, st := range j.stages {
		for t := range st.tasks {
			s.revokeRunning(st, t, -1)
			st.clearHolders(&st.tasks[t])
		}
	}
	s.noteEnded(now, j)
	if j.replicas > 1 {
		s.replicated--
	}
	s.jobs = slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j })
	delete(s.byID, e.Job)
	s.dropCopies(func(c copying) bool { return c.attempt.Task.Job == e.Job })
	maps.DeleteFunc(s.copyPauses, func(a model.AttemptID, _ copyPause) bool { return a.Task.Job == e.Job })
	return nil
}

// revokeRunning ends all running attempts of a task except one.
func (s *Scheduler) revokeRunning(st *stage, task, but int) {
	for n := range st.tasks[task].attempts {
		a := &st.tasks[task].attempts[n]
		if n == but || a.state != AttemptRunning {
			continue
		}
		s.end(ref{st, task, n}, AttemptRevoked)
		s.revokes = append(s.revokes, Revoke{Attempt: st.attemptID(task, n), On: a.on.on})
	}
}
