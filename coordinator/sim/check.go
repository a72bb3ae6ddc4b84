package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// checker verifies the properties of a cluster, from journal entries, messages and files. Its messages begin with the
// number of the violated property:
//
//  1. The output contains exactly the expected rows. Before the commit readers see the old data, after it the new data.
//  2. At most one attempt of a task is committed. Reduce attempts read the outputs that are committed when they start.
//  3. No attempt starts on a lost incarnation, and no result of a lost incarnation is accepted.
//  4. Running attempts never have more threads, slots and memory than the executor offers. At the end all are free.
//  5. States only move forward, and every attempt ends once.
//  6. Jobs fail if and only if a task has failed too often, or with an error that a retry cannot fix.
//  7. Tasks run again only if their output was lost. An output is lost only if no executor can serve it, or
//     readers wait for its holder.
//  8. A replay of the journal, or a snapshot, gives the same state as before.
//  9. After a job has ended, its map outputs and staged files are removed.
//  10. Without faults, or with lasting faults of the shuffle, every job ends if there is an executor. If there is none,
//     it fails after the grace period.
//  11. While one job or one executor is bad, every other job succeeds; see isolation.go.
//  12. No file is skipped that another executor can read, no executor is blamed for an outage of the store, and at most
//     one end of a broken link is set aside; see check_access.go.
//  13. A task that was running at two deaths runs alone, and one that kills executors fails its job; see deaths.go.
//  14. Plans kill no coordinator together, and one that waits holds up no other. A plan that kills runs alone after two
//     deaths, and fails its job, and no other, after four. An orderly stop is no death.
//  15. After its timeout a job starts no attempt. It fails neither before its timeout nor after its commit.
//  16. No older process gets a new plan, neither as a task nor as an entry; see upgrade.go.
//  17. An outage of the store ends a plan or a publication only after the grace period, and after a quarter of the
//     job's age. When the store is back, the output of an ended job has only its old files or only its new ones; see
//     outages.go.
//
// capacity.go, autoscaler.go, scratch.go, passes.go and turns.go have the checks from 20 on, which concern the use of
// resources.
type checker struct {
	w   *World
	now time.Time // of the last entry

	jobs        map[model.JobID]*jobState
	attempts    map[model.AttemptID]*attemptState
	committed   map[model.TaskID]model.AttemptID // the current result of each task
	last        map[model.TaskID]model.AttemptID // the last result of each task, also if it was lost
	ever        map[model.AttemptID]bool         // map outputs that are or were the result of their task
	written     map[model.TaskID]bool            // committed reduce and direct tasks
	holders     map[model.AttemptID][]model.Incarnation
	lost        map[model.Incarnation]time.Time
	known       map[model.Incarnation]*session                 // incarnations that were sent to executors
	joined      map[model.Incarnation]bool                     // incarnations with an entry in the log
	failedReads map[model.AttemptID]map[model.Incarnation]bool // where failed attempts could not read a map output
	waitedFor   map[model.Incarnation]bool                     // holders that readers found slow or silent
	cancelled   map[model.JobID]bool
	deaths      map[model.TaskID]int // at which each task was running
	excused     map[model.TaskID]int // those of them that have come before witnessed
	witnessed   time.Time            // the end of the last wave that looks like one of spot machines
	unreadable  map[heldBy]bool      // copies that were dropped or lost because they could not be read
	fresh       map[heldBy]bool      // copies that executors have made since then
	compared    comparisons
	line        []model.JobID // in the order in which they were planned, or have started their last pass

	sources  map[*stream]map[model.StageID]*message.SourceTable
	lastDump string        // state of the last coordinator, if all its entries became durable
	jumped   time.Duration // when a clock last jumped
	deadline time.Duration
	calmedAt time.Duration // when all jobs had ended
}

// jobState is the state of a job according to the log.
type jobState struct {
	rank      int // rank of its state
	submitted time.Time
	turn      turn
	planned   *core.JobPlanned
	stages    []core.StageStarted
	stopping  *core.JobStopping
	ended     *core.JobEnded
	endedAt   time.Duration
	failures  map[model.TaskID]int // number of failures that count toward the limit
	diskFull  []time.Time          // failures because of a full disk since the last task was committed
	mustFail  string               // the task failure that must end the job; "" if there is none
	committed bool                 // whether it has passed its commit point
	gaveUp    bool                 // whether its publish could neither be finished nor undone
	cleaned   bool                 // whether the step Cleanup is done
}

// attemptState is the state of an attempt according to the log.
type attemptState struct {
	on      model.Incarnation
	threads int
	memory  int64
	quota   int64
	mapping bool
	reads   map[int][]model.AttemptID // the map outputs that it reads, by stage and task
	ended   string                    // "" while it runs
	hung    bool                      // its executor has reported that it hangs
}

// heldBy is a map output on an executor's disk.
type heldBy struct {
	id model.AttemptID
	at model.ExecutorID
}

// session is the session of an incarnation.
type session struct {
	heard  time.Duration // when the last heartbeat arrived
	steady time.Duration // since when all heartbeats have arrived in time
	stream *stream
}

func newChecker(w *World) *checker {
	return &checker{
		w: w, jobs: map[model.JobID]*jobState{}, attempts: map[model.AttemptID]*attemptState{},
		committed: map[model.TaskID]model.AttemptID{}, last: map[model.TaskID]model.AttemptID{},
		ever: map[model.AttemptID]bool{}, written: map[model.TaskID]bool{},
		holders: map[model.AttemptID][]model.Incarnation{}, lost: map[model.Incarnation]time.Time{},
		deaths:      map[model.TaskID]int{},
		excused:     map[model.TaskID]int{},
		known:       map[model.Incarnation]*session{},
		failedReads: map[model.AttemptID]map[model.Incarnation]bool{}, cancelled: map[model.JobID]bool{},
		joined: map[model.Incarnation]bool{}, waitedFor: map[model.Incarnation]bool{},
		unreadable: map[heldBy]bool{}, fresh: map[heldBy]bool{},
		sources: map[*stream]map[model.StageID]*message.SourceTable{}, jumped: -time.Hour,
		compared: newComparisons(),
	}
}

func (c *checker) fail(number int, format string, a ...any) {
	c.w.fail("check %d: %s", number, fmt.Sprintf(format, a...))
}

// entry checks a durable entry before the replica applies it.
func (c *checker) entry(e *core.Entry) {
	if e.Now.Before(c.now) {
		c.fail(5, "the time of the entries goes back from %v to %v", c.now, e.Now)
	}
	c.now = e.Now
	c.planEntry(e)
	switch {
	case e.AttemptStarted != nil:
		c.attemptStarted(e.AttemptStarted)
	case e.AttemptFailed != nil:
		c.attemptFailed(e.AttemptFailed)
	case e.MapCommitted != nil:
		c.mapCommitted(e.MapCommitted)
	case e.TaskCommitted != nil:
		c.taskCommitted(e.TaskCommitted)
	case e.OutputHeld != nil:
		c.outputHeld(e.OutputHeld)
	case e.OutputDropped != nil:
		c.outputDropped(e.OutputDropped)
	case e.OutputsLost != nil:
		c.outputsLost(e.OutputsLost)
	case e.ExecutorRegistered != nil:
		c.registered(e.ExecutorRegistered.Incarnation)
	case e.ExecutorLost != nil:
		c.executorLost(e.ExecutorLost)
	default:
		c.jobEntry(e)
	}
}

func (c *checker) attemptStarted(a *core.AttemptStarted) {
	if _, gone := c.lost[a.On]; gone {
		c.fail(3, "attempt %s starts on %s, which is lost", a.Attempt, a.On)
	}
	j := c.job(a.Attempt.Task.Job)
	switch {
	case c.attempts[a.Attempt] != nil:
		c.fail(5, "attempt %s starts twice", a.Attempt)
	case j.stopping != nil || j.ended != nil || j.committed:
		c.fail(5, "attempt %s starts after the last stage of its job", a.Attempt)
	case j.mustFail != "":
		c.fail(6, "attempt %s starts, but its job must end: %s", a.Attempt, j.mustFail)
	}
	if now, done := c.committed[a.Attempt.Task]; done {
		c.fail(7, "attempt %s starts, but attempt %s is already the task's result", a.Attempt, now)
	}
	others := 0
	for n := range a.Attempt.Number {
		if o := c.attempts[model.AttemptID{Task: a.Attempt.Task, Number: n}]; o != nil && o.ended == "" {
			if !o.hung {
				others++
			}
			if o.on.Executor == a.On.Executor {
				c.fail(7, "attempt %s starts on the executor that runs attempt %d of the same task", a.Attempt, n)
			}
		}
	}
	if others > 1 {
		c.fail(7, "attempt %s starts while %d attempts of the same task run", a.Attempt, others)
	}
	kind := j.stages[a.Attempt.Task.Stage].Kind
	if !c.joined[a.On] {
		c.fail(3, "attempt %s starts on %s, which never registered", a.Attempt, a.On)
	}
	c.inCurrentPass(a)
	c.attempts[a.Attempt] = &attemptState{on: a.On, threads: a.Threads, memory: a.Memory, quota: a.Quota,
		mapping: kind != model.TaskReduce || c.w.jobOf(a.Attempt.Task.Job).runsProgram(a.Attempt.Task.Stage),
		reads:   c.inputs(a.Attempt)}
	c.w.result.Attempts++
	c.admitted(a.Attempt.Task.Job)
	c.runsAlone(a.Attempt)
	c.resources(a.On)
	c.narrowAttempt(a)
	c.jobLimit(a.Attempt.Task.Job)
}

// inputs returns the map outputs that an attempt reads: the results of the stages before it when it starts.
func (c *checker) inputs(id model.AttemptID) map[int][]model.AttemptID {
	j := c.job(id.Task.Job)
	reads := map[int][]model.AttemptID{}
	for _, n := range c.w.jobOf(id.Task.Job).needs(id.Task.Stage) {
		for i := range j.stages[n].Tasks {
			task := model.TaskID{Job: id.Task.Job, Stage: n, Index: i}
			now, ok := c.committed[task]
			if !ok {
				c.fail(2, "attempt %s starts, but task %s, whose output it reads, has no result", id, task)
			}
			reads[n] = append(reads[n], now)
		}
	}
	return reads
}

// resources checks that the running attempts of an incarnation do not use more than it offers.
func (c *checker) resources(on model.Incarnation) {
	o := c.w.executor(on.Executor)
	var threads, maps int
	var memory int64
	for _, a := range c.attempts {
		if a.on == on && a.ended == "" && !a.hung {
			threads += a.threads
			memory += a.memory
			if a.mapping {
				maps++
			}
		}
	}
	overMemory := o.memory > 0 && memory > o.memory
	if threads > o.threads || maps > max(o.slots, o.maxSlots) || overMemory {
		c.fail(4, "%s offers %d threads, %d slots and %d bytes, but its attempts use %d, %d and %d", on, o.threads, o.slots,
			o.memory, threads, maps, memory)
	}
}

func (c *checker) jobLimit(id model.JobID) {
	limit := c.w.jobOf(id).spec.MaxThreads
	threads := 0
	for a, b := range c.attempts {
		if a.Task.Job == id && b.ended == "" && !b.hung {
			threads += b.threads
		}
	}
	if limit > 0 && threads > limit {
		c.fail(4, "job %s uses %d threads, but its limit is %d", id, threads, limit)
	}
}

// end records the end of an attempt.
func (c *checker) end(id model.AttemptID, how string) {
	a := c.attempts[id]
	if a == nil {
		c.fail(5, "attempt %s is %s, but never started", id, how)
		return
	}
	if a.ended != "" {
		c.fail(5, "attempt %s is %s, but was already %s", id, how, a.ended)
	}
	a.ended = how
}

func (c *checker) attemptFailed(f *core.AttemptFailure) {
	c.end(f.Attempt, "failed")
	j := c.job(f.Attempt.Task.Job)
	if f.Failure.Reason.CountsTowardLimit() {
		j.failures[f.Attempt.Task]++
	}
	if f.Failure.Reason == model.ReasonDiskFull {
		j.diskFull = append(j.diskFull, c.now)
	}
	switch n := j.failures[f.Attempt.Task]; {
	case !f.Failure.Reason.Retryable():
		j.mustFail = fmt.Sprintf("%s failed: %s", f.Attempt, f.Failure.Reason)
	case n >= model.MaxTaskFailures:
		j.mustFail = fmt.Sprintf("task %s failed %d times", f.Attempt.Task, n)
	}
	if f.Unreached != nil {
		c.unreached(f)
	}
	if f.Failure.Reason == model.ReasonKilled {
		c.w.result.Stopped++
	}
	if ff := f.Failure.Fetch; ff != nil {
		c.w.result.Unread++
		if c.failedReads[ff.Attempt] == nil {
			c.failedReads[ff.Attempt] = map[model.Incarnation]bool{}
		}
		c.failedReads[ff.Attempt][ff.Holder] = true
	}
}

// commit records an attempt as the result of its task.
func (c *checker) commit(id model.AttemptID, on model.Incarnation) {
	c.job(id.Task.Job).diskFull = nil
	if _, gone := c.lost[on]; gone {
		c.fail(3, "the result of attempt %s is accepted from %s, which is lost", id, on)
	}
	if now, done := c.committed[id.Task]; done {
		c.fail(2, "attempt %s is committed, but attempt %s is already the task's result", id, now)
	}
	a := c.attempts[id]
	if a == nil {
		c.fail(5, "attempt %s is committed, but never started", id)
		return
	}
	if c.job(id.Task.Job).stopping != nil {
		c.fail(5, "attempt %s is committed, but its job is stopping", id)
	}
	c.replaced(id)
	for _, outputs := range a.reads {
		for _, src := range outputs {
			if now := c.last[src.Task]; now != src && c.w.jobOf(id.Task.Job).runsProgram(src.Task.Stage) {
				c.fail(2, "attempt %s is committed, but attempt %s, which it read, was replaced by %s", id, src, now)
			}
		}
	}
	c.committed[id.Task], c.last[id.Task] = id, id
	for n := 0; ; n++ {
		other := model.AttemptID{Task: id.Task, Number: n}
		b := c.attempts[other]
		if b == nil {
			return
		}
		if b.ended == "" {
			c.end(other, map[bool]string{true: "finished", false: "revoked"}[other == id])
		}
	}
}

func (c *checker) mapCommitted(m *core.MapCommitted) {
	id := m.Output.Attempt
	c.commit(id, m.On)
	c.reached(id, m.Output.BadFiles)
	c.checkHolder(id, m.On)
	c.ever[id] = true
	c.holders[id] = []model.Incarnation{m.On}
	c.endUnwanted(id.Task.StageID())
}

// checkHolder checks that the coordinator does not accept a map output again from an executor where it could not be
// read, unless the executor has made a new copy.
func (c *checker) checkHolder(id model.AttemptID, on model.Incarnation) {
	if h := (heldBy{id, on.Executor}); c.unreadable[h] && !c.fresh[h] {
		c.fail(7, "the map output of attempt %s is accepted from %s, where it could not be read", id, on)
	}
}

// markUnreadable records that a copy of a map output was dropped because it could not be read.
func (c *checker) markUnreadable(id model.AttemptID, on model.Incarnation) {
	h := heldBy{id, on.Executor}
	c.unreadable[h] = true
	delete(c.fresh, h)
}

func (c *checker) taskCommitted(t *core.TaskCommitted) {
	id := t.Output.Attempt
	if c.written[id.Task] {
		c.fail(2, "task %s, which writes files, is committed twice", id.Task)
	}
	if a := c.attempts[id]; a != nil && (a.on != t.On || a.ended != "") {
		c.fail(3, "attempt %s was assigned to %s, but its result is accepted from %s (%s)", id, a.on, t.On, a.ended)
	}
	c.commit(id, t.On)
	c.reached(id, t.Output.BadFiles)
	c.written[id.Task] = true
	j := c.w.jobOf(id.Task.Job)
	if j.rewrites(id.Task.Stage) || !c.each(id.Task.StageID(), func(task model.TaskID) bool { return c.written[task] }) {
		return
	}
	for n := range id.Task.Stage { // map tasks that run again because of a lost output are not needed any more
		c.endStage(model.StageID{Job: id.Task.Job, Stage: n})
	}
}

// endAll records the end of all running attempts of a job.
func (c *checker) endAll(job model.JobID, how string) {
	for _, id := range sortedAttempts(c.attempts) {
		if id.Task.Job == job && c.attempts[id].ended == "" {
			c.end(id, how)
		}
	}
}

func (c *checker) outputHeld(h *core.OutputHeld) {
	if _, gone := c.lost[h.On]; gone {
		c.fail(3, "the map output of attempt %s is recorded on %s, which is lost", h.Attempt, h.On)
	}
	if c.committed[h.Attempt.Task] != h.Attempt {
		c.fail(2, "the map output of attempt %s is recorded on %s, but it is not the result of its task", h.Attempt, h.On)
	}
	c.checkHolder(h.Attempt, h.On)
	c.w.result.Copies++
	c.holders[h.Attempt] = append(c.holders[h.Attempt], h.On)
	c.copied(h.Attempt)
}

// living returns the executors that hold a map output and are not lost.
func (c *checker) living(id model.AttemptID) []model.Incarnation {
	return slices.DeleteFunc(slices.Clone(c.holders[id]), func(on model.Incarnation) bool {
		_, gone := c.lost[on]
		return gone
	})
}

func (c *checker) outputDropped(d *core.OutputDropped) {
	switch {
	case c.committed[d.Attempt.Task] != d.Attempt:
		c.fail(7, "a copy of the map output of attempt %s is dropped, but it is not the result of its task", d.Attempt)
	case !d.Released && !c.failedReads[d.Attempt][d.On] && !c.waitedFor[d.On]:
		c.fail(7, "the map output of attempt %s is dropped on %s, but no attempt failed to read it there", d.Attempt, d.On)
	case len(c.living(d.Attempt)) < 2:
		c.fail(7, "the last copy of the map output of attempt %s is dropped", d.Attempt)
	}
	c.markUnreadable(d.Attempt, d.On)
	c.holders[d.Attempt] = slices.DeleteFunc(c.holders[d.Attempt], func(on model.Incarnation) bool { return on == d.On })
}

func (c *checker) outputsLost(l *core.OutputsLost) {
	if l.Released {
		c.gaveWay(l)
	}
	for _, id := range l.Attempts {
		if c.committed[id.Task] != id {
			c.fail(7, "the map output of attempt %s is lost, but it was not the result of its task", id)
		}
		living := c.living(id)
		switch {
		case l.Released:
		case l.Bad && len(living) == 1 && c.failedReads[id][living[0]]:
		case !l.Bad && len(living) == 0:
		case !l.Bad && len(living) == 1 && c.waitedFor[living[0]]:
		default:
			c.fail(7, "the map output of attempt %s is recorded as lost (bad=%v), but %v hold it: %s", id, l.Bad, living, l.Why)
		}
		if l.Bad {
			c.markUnreadable(id, living[0])
		}
		c.w.result.MapsLost++
		delete(c.committed, id.Task)
		delete(c.holders, id)
	}
}

func (c *checker) registered(on model.Incarnation) {
	if _, gone := c.lost[on]; gone {
		c.fail(3, "%s registers, but is lost", on)
	}
	for other := range c.joined {
		_, gone := c.lost[other]
		olderAndAlive := other.Number < on.Number && !gone
		if other.Executor == on.Executor && (other.Number > on.Number || olderAndAlive) {
			c.fail(5, "%s registers, but %s is newer or not lost", on, other)
		}
	}
	c.joined[on] = true
}

func (c *checker) executorLost(l *core.ExecutorLost) {
	on := l.Incarnation
	if _, gone := c.lost[on]; gone {
		c.fail(5, "%s is lost twice", on)
	}
	c.lost[on] = c.now
	c.died(l)
	if o := c.known[on]; o != nil {
		c.checkLoss(on, o, l.Why)
	}
	for _, id := range sortedAttempts(c.attempts) {
		if a := c.attempts[id]; a.on == on && a.ended == "" {
			c.end(id, "lost")
		}
	}
}

// checkLoss checks that an executor is not declared lost while its session works and its heartbeats arrive in time.
func (c *checker) checkLoss(on model.Incarnation, o *session, why string) {
	w := c.w
	s := o.stream
	x := s.x
	well := x.stream == s && x.proc == s.proc && !x.down && !x.leaving && x.pausedUntil <= w.now && !s.up.cut &&
		!s.down.cut && !s.endedC &&
		w.now-o.heard < 2*time.Second && w.now-o.steady > 5*time.Second && w.now-c.jumped > time.Minute
	if well {
		c.fail(7, "%s is declared lost, but it works, and its last heartbeat arrived %v ago: %s", on, w.now-o.heard, why)
	}
}

func (c *checker) clockJumped() { c.jumped = c.w.now }

func (c *checker) job(id model.JobID) *jobState {
	j := c.jobs[id]
	if j == nil {
		c.fail(5, "job %s was never submitted", id)
	}
	return j
}
