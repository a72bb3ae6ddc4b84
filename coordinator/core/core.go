package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// Core is the coordinator's state. Its durable part changes only in Apply, during normal operation and during a replay,
// so a replay of the journal gives the same state. Sessions, leases and progress are volatile and start empty.
//
// A Core must not be used by several goroutines at once. After New or Restore, call Apply for every later entry of the
// journal, then Recovered once, then Handle.
type Core struct {
	cfg Config
	now time.Time // never goes back
	// skew is added to the shell's clock. The last entry of a journal can be later than that clock, if the clock was set
	// back or the journal was written on another machine.
	skew time.Duration

	version int // of the newest entry, or of the snapshot

	jobs    map[model.JobID]*job
	jobList []*job // all stored jobs, in the order in which they were submitted
	active  []*job // the jobs that have not ended, in the same order
	late    []*job // ended jobs that may have a late step; see settle.go
	// endedBytes is the approximate memory of ended jobs.
	endedBytes int
	sched      *scheduler.Scheduler

	schedules []*schedule            // in the order they were submitted
	successes map[string]LastSuccess // by name; see named.go

	executors        map[model.ExecutorID]*executor
	executorList     []*executor        // the values of executors, sorted by id
	lost             []model.ExecutorID // in the order they were lost, each once
	noExecutorSince  time.Time          // since when no executor is alive; zero while one is
	scratchFullSince time.Time          // since when scratch is full everywhere and a job waits for it; see watchScratch
	hung             []hungTask         // see watchHangs

	inspections []*inspection // in the order in which they were asked for

	tickets   uint64 // the last one that a plan has received; see plans.go
	heap      int64  // of the last PlansMeasured
	resigned  bool
	older     []string   // the last OlderCoordinators
	launchers *Launchers // the last one; nil on a standing cluster

	footprint footprint // see memory.go

	actions      []Action        // the actions that the current call of Handle or Recovered returns
	changed      []*job          // jobs whose watchers are notified at the end of that call
	forgetAt     time.Time       // when the next ended job is removed; zero if that must be computed
	partialEntry incompleteEntry // see parts.go
}

// New returns a core without jobs and executors.
func New(c Config) *Core {
	c = c.withDefaults()
	return &Core{
		cfg:       c,
		version:   oldestVersion,
		older:     c.Older.Addrs,
		jobs:      map[model.JobID]*job{},
		successes: map[string]LastSuccess{},
		sched:     scheduler.New(c.Scheduler),
		executors: map[model.ExecutorID]*executor{},
	}
}

// Handle processes an event and returns the resulting actions in order; see Action. An event without new information,
// or from a lost incarnation, results in no action or in a Refused message. It is never an error.
func (c *Core) Handle(now time.Time, e Event) []Action {
	c.advanceTo(now)
	e.handle(c)
	return c.collectActions()
}

func (e Received) handle(c *Core) {
	switch m := e.Message.(type) {
	case message.Register:
		c.register(e.Session, m)
	case message.Heartbeat:
		c.heartbeat(e.Session, m)
	case message.Leaving:
		c.leaving(m)
	case message.MapFinished:
		c.mapFinished(m)
	case message.WriteFinished:
		c.writeFinished(m)
	case message.AttemptFailed:
		c.attemptFailed(m)
	case message.OutputCopied:
		c.outputCopied(m)
	case message.CopyFailed:
		c.copyFailed(m)
	case message.Inspected:
		c.inspected(e.Session, m)
	}
}

// Recovered continues after the last entry of a journal was applied: jobs whose plan was not finished, or is of an
// older release, are planned again, publishes continue with their next step, and every executor in the journal has a
// full lease to register again.
func (c *Core) Recovered(now time.Time) []Action {
	for _, j := range c.changed { // there are no watchers yet
		j.changed = false
	}
	c.changed = c.changed[:0]
	c.inheritState()
	c.skew = max(0, c.now.Sub(now))
	c.now = now.Add(c.skew).UTC()
	for _, x := range c.executorList {
		if x.alive {
			x.leaseUntil = c.now.Add(c.cfg.Lease)
			x.brokenUntil = x.leaseUntil
		}
	}
	for _, j := range c.active {
		switch {
		case j.State == model.JobPlanning && j.Stopping == nil:
			c.recoverPlan(j)
		case j.needsNewPlan():
			c.stopForNewPlan(j)
			c.restartPublish(j)
		case j.State == model.JobRunning && j.Stopping == nil:
			if len(j.Stages) == 0 {
				c.advance(j)
			}
		default:
			c.restartPublish(j)
		}
	}
	c.findLateSteps()
	return c.collectActions()
}

// maxLate is how late a Tick may be. A later Tick means that this process did not run for a while (a suspended laptop,
// a stopped container, a machine that swaps), or that its clock jumped.
const maxLate = time.Second

// advanceTo sets the time. After a period in which this process did not run, all leases and grace periods start again:
// the process could not receive the heartbeats of that period.
func (c *Core) advanceTo(now time.Time) {
	now = now.Add(c.skew).UTC()
	if !now.After(c.now) {
		return
	}
	due, waits := time.Time{}, false
	if now.Sub(c.now) > maxLate {
		due, waits = c.deadline()
	}
	c.now = now
	if !waits || now.Sub(due) <= maxLate {
		return
	}
	for _, x := range c.executorList {
		if x.alive {
			x.leaseUntil = now.Add(c.cfg.Lease)
			x.brokenUntil = x.leaseUntil
			x.askedAt = now
		}
	}
	if !c.noExecutorSince.IsZero() {
		c.noExecutorSince = now
	}
	for _, j := range c.active {
		if !j.noProgramsSince.IsZero() {
			j.noProgramsSince = now
		}
		if !j.outage.since.IsZero() {
			j.outage.since = now
		}
		j.fetches.lastProgress = now
	}
	c.scratchFullSince = time.Time{}
	c.hung = nil
}

// collectActions carries out the scheduler's proposals until there are none, then the publish steps that are due, and
// returns all actions.
func (c *Core) collectActions() []Action {
	c.watchTimeouts()
	c.watchExecutors()
	c.watchScratch()
	c.watchMemory()
	c.watchEvictions()
	c.watchHangs()
	for {
		proposals := c.sched.Decide(c.now)
		if len(proposals) == 0 && !c.stopBlockingReader() && !c.watchOverflows() {
			break
		}
		for _, p := range proposals {
			c.runProposal(p)
		}
	}
	if len(c.hung) > 0 {
		c.watchHangs() // some have got another attempt
	}
	c.noteScratchFull()
	c.markDeferred()
	c.pushSources()
	c.releaseLeavers()
	for _, j := range slices.Clone(c.active) { // an ended job is removed from it
		c.runPubAction(j)
	}
	c.decidePlans()
	c.decideInspections()
	slices.SortFunc(c.changed, func(a, b *job) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, j := range c.changed {
		j.changed = false
		c.emit(JobChanged{Job: j.ID})
	}
	c.changed = c.changed[:0]
	out := c.actions
	c.actions = nil
	return out
}

// Quiet discards pending notifications and proposals. A replica that only applies entries calls it, because they would
// otherwise accumulate.
func (c *Core) Quiet() {
	for _, j := range c.changed {
		j.changed = false
	}
	c.changed = nil
	c.sched.Quiet()
}

// markChanged records that the job changed, so that its watchers are notified.
func (c *Core) markChanged(j *job) {
	j = c.firstOfChain(j)
	if !j.changed {
		j.changed = true
		c.changed = append(c.changed, j)
	}
}

// runProposal carries out a proposal of the scheduler.
func (c *Core) runProposal(p scheduler.Action) {
	switch p := p.(type) {
	case scheduler.Launch:
		c.launch(p)
	case scheduler.Revoke:
		c.send(p.On, message.Revoke{Attempt: p.Attempt})
	case scheduler.Copy:
		c.copyOutput(p)
	case scheduler.GiveWay:
		c.giveWay(p)
	case scheduler.LoseOutputs:
		c.loseWithExecutors(p)
	case scheduler.StageDone:
		if j := c.jobs[p.Stage.Job]; j != nil {
			c.advance(j)
		}
	case scheduler.FailJob:
		c.failJob(p)
	case scheduler.FailSuspect:
		c.failSuspect(p.Suspect)
	}
}

func (c *Core) emit(a Action) { c.actions = append(c.actions, a) }

// append applies an entry and asks the shell to make it durable.
//
// The core creates the entry itself, so it must apply. If it does not, the process must stop: a journal with that entry
// could not be replayed. After a restart the shell replays the valid entries.
func (c *Core) append(e Entry) {
	e.Version = c.versionOf(&e)
	e.Now = c.now
	if err := c.Apply(e); err != nil {
		panic(fmt.Sprintf("core: an entry of its own making does not apply: %v", err))
	}
	c.noteGrowth(&e)
	if e.JobEnded != nil {
		c.findLateSteps()
	}
	c.emit(Append{Entry: e})
}

// handle processes expired leases, grace periods and pauses.
func (Tick) handle(c *Core) {
	for _, x := range slices.Clone(c.executorList) { // losing an executor can remove an older one from the list
		switch {
		case !x.alive, planted.Is(planted.LeaseNeverExpires):
		case x.session == 0 && !c.now.Before(x.brokenUntil):
			c.lose(x, "its stream broke and it opened no new one in time")
		case !c.now.Before(x.leaseUntil):
			c.lose(x, fmt.Sprintf("no heartbeat arrived for %v", c.cfg.Lease))
		case x.unanswered(c.now, c.cfg.SuspectGrace):
			c.lose(x, "gossip suspects it and it does not answer on its stream")
		}
	}
	for _, j := range c.active {
		c.retryPlan(j)
		c.retryPublish(j)
	}
	c.beginLateSteps()
	c.advanceSchedules()
	c.forgetOld()
}

// NextDeadline returns when the next Tick is needed; ok is false if none is. The time can be in the past if the Tick is
// late.
func (c *Core) NextDeadline() (at time.Time, ok bool) {
	at, ok = c.deadline()
	return at.Add(-c.skew), ok
}

// deadline is NextDeadline in the core's own time.
func (c *Core) deadline() (at time.Time, ok bool) {
	at, ok = c.sched.Deadline(c.now)
	sooner := func(t time.Time) {
		if !ok || t.Before(at) {
			at, ok = t, true
		}
	}
	for _, x := range c.executorList {
		switch {
		case !x.alive:
		case x.session == 0 && x.brokenUntil.Before(x.leaseUntil):
			sooner(x.brokenUntil)
		default:
			sooner(x.leaseUntil)
			if x.suspect && x.session != 0 {
				sooner(x.askedAt.Add(c.cfg.SuspectGrace))
			}
		}
	}
	for _, j := range c.active {
		if t, waits := j.Pub.Deadline(); waits {
			sooner(t)
		}
		if t, waits := j.planDeadline(); waits {
			sooner(t)
		}
		if t, waits := c.timeoutOf(j); waits {
			sooner(t)
		}
		if t, waits := j.upgrade.deadline(); waits {
			sooner(t)
		}
		if t, waits := c.noExecutorDeadline(j); waits {
			sooner(t)
		}
	}
	for _, j := range c.late {
		if t, waits := c.lateDeadline(j); waits {
			sooner(t)
		}
	}
	for _, s := range c.schedules {
		if t, waits := s.deadline(c.now); waits {
			sooner(t)
		}
	}
	if t, waits := c.fullDeadline(); waits {
		sooner(t)
	}
	if t, waits := c.hangDeadline(); waits {
		sooner(t)
	}
	if t, waits := c.nextForgotten(); waits {
		sooner(t)
	}
	return at, ok
}

// Job returns the status of a job or a schedule. Unlike the results of Jobs, it contains the plan, the slowest tasks
// and the largest partitions.
func (c *Core) Job(id model.JobID) (model.JobStatus, bool) {
	if s := c.schedule(id); s != nil {
		return c.scheduleStatus(s), true
	}
	j := c.jobs[id]
	if j == nil {
		return model.JobStatus{}, false
	}
	s := c.status(j)
	c.showProfile(j.workingJob(), &s)
	return s, true
}

// Jobs returns the status of all stored jobs, in the order in which they were submitted.
func (c *Core) Jobs() []model.JobStatus {
	out := make([]model.JobStatus, 0, len(c.jobList))
	for _, j := range c.jobList {
		if c.jobs[j.Continues] == nil && !j.mayBeSkipped() {
			out = append(out, c.status(j))
		}
	}
	return out
}

// Conf returns the configuration of a job's tasks; ok is false before the job is planned.
func (c *Core) Conf(id model.JobID) (model.JobConf, bool) {
	j := c.jobs[id]
	if j == nil || j.workingJob().Conf.StagingDir == "" {
		return model.JobConf{}, false
	}
	return j.workingJob().Conf, true
}
