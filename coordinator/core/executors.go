package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// executor is the state of an executor process. Only the number of its newest incarnation, and whether that incarnation
// is lost, are durable. The executor reports the rest when it registers.
//
//	alive, session != 0          connected
//	alive, session == 0          the stream is broken; lost at brokenUntil
//	alive, suspect               gossip does not reach it: it gets no new tasks, and is lost if it does not answer
//	!alive                       lost; a registration creates the next incarnation
type executor struct {
	id     model.ExecutorID
	number uint64
	alive  bool

	session     uint64 // is kept after the loss until the stream ends, to refuse its messages
	registered  bool   // it has registered since this process started
	suspect     bool
	askedAt     time.Time // when it was asked for a heartbeat because it is suspect
	leaving     bool
	released    bool // MayLeave was sent
	leaseUntil  time.Time
	brokenUntil time.Time
	lastHeard   time.Time
	addr        string
	hostID      string
	node        string
	threads     int
	slots       int
	memory      int64
	programs    scheduler.Programs
	version     int // see message.Register
	scratch     message.Scratch
	disk        message.Disk          // as last reported before it began to leave
	share       int64                 // its part of scratch.Free if others offer the same bytes; else 0
	stalled     uint64                // the last incarnation that was lost because its scratch disk did not answer
	why         string                // the reason of its loss; "" while it is alive
	sentChanges map[model.StageID]int // number of changes of a stage's sources that were sent on this session
	resumed     bool                  // it had running attempts when this session began

	joined   time.Time            // when this process made its incarnation; see diedAmong
	broke    time.Time            // when its stream last broke
	lastLoss string               // the reason of its last loss, also if it has registered again
	hangs    []message.Hang       // of its last heartbeat
	rivals   map[string]time.Time // by host and address: when they first registered; see rivals.go

	// Evidence from the reports of readers; see links.go.
	numHeartbeats int       // number of its heartbeats
	served        time.Time // when another executor last received a byte from it
	silenceEnded  time.Time // when such a byte last ended a silence
	sent          int64     // bytes that other executors have received from it
	trouble       trouble
}

func (x *executor) incarnation() model.Incarnation {
	return model.Incarnation{Executor: x.id, Number: x.number}
}

// findOrAddExecutor returns an executor, and adds it if it is new. Core.executorList is kept sorted by id, because no
// action may depend on the order of a map.
func (c *Core) findOrAddExecutor(id model.ExecutorID) *executor {
	x := c.executors[id]
	if x == nil {
		x = &executor{id: id}
		c.executors[id] = x
		at, _ := slices.BinarySearchFunc(c.executorList, id, compareExecutor)
		c.executorList = slices.Insert(c.executorList, at, x)
	}
	return x
}

func compareExecutor(x *executor, id model.ExecutorID) int { return cmp.Compare(x.id, id) }

// unanswered reports whether the core asked a suspect executor for a heartbeat and got none in time.
func (x *executor) unanswered(now time.Time, grace time.Duration) bool {
	return x.suspect && x.session != 0 && !now.Before(x.askedAt.Add(grace))
}

// liveExecutor returns the executor if the incarnation is its newest one and is not lost.
func (c *Core) liveExecutor(on model.Incarnation) *executor {
	x := c.executors[on.Executor]
	if x != nil && planted.Is(planted.ZombieAccepted) {
		return x
	}
	if x == nil || !x.alive || x.number != on.Number {
		return nil
	}
	return x
}

// recordIncarnation records an incarnation that an entry names as alive, if it is newer than the executor's current
// one.
func (c *Core) recordIncarnation(on model.Incarnation) {
	if x := c.findOrAddExecutor(on.Executor); on.Number > x.number {
		x.number, x.alive = on.Number, true
		x.why = ""
	}
}

// send sends a message to an incarnation if it has a session.
func (c *Core) send(to model.Incarnation, m message.ToExecutor) {
	if x := c.executors[to.Executor]; x != nil && x.number == to.Number && x.session != 0 {
		c.emit(Send{Session: x.session, Message: m})
	}
}

func (c *Core) register(session uint64, e message.Register) {
	if e.Threads < 1 || e.Slots < 1 {
		c.emit(Send{Session: session, Message: message.Refused{
			Why: fmt.Sprintf("it offers %d threads and %d slots: want at least one of each", e.Threads, e.Slots)}})
		return
	}
	x := c.findOrAddExecutor(e.Executor)
	if c.refuseRival(x, session, e) {
		return
	}
	if x.session != 0 && x.session != session {
		c.emit(Send{Session: x.session, Message: message.Refused{Why: "the executor registered on another stream"}})
		x.session = 0
	}
	on := x.incarnation()
	if !x.alive || x.number != e.Previous {
		if x.alive {
			x.session = 0
			why := "the executor registered again"
			if e.Panic != "" {
				why = panicked(e.Panic)
			}
			c.lose(x, why)
		}
		on.Number = max(x.number, e.Previous) + 1
	}
	c.append(Entry{ExecutorRegistered: &ExecutorRegistered{Incarnation: on}})
	x = c.executors[e.Executor] // c.lose may have removed it
	if on.Number != e.Previous {
		x.joined = c.now
	}
	c.connect(x, session, e)
	c.emit(Send{Session: x.session,
		Message: message.Registered{Incarnation: x.incarnation(), Lease: c.cfg.Lease}})
	forgotten := map[model.JobID]bool{}
	c.compareRunning(x, e.Running, forgotten)
	for _, h := range e.Held {
		c.offerOutput(x, h, false, forgotten)
	}
}

// connect stores the data of a registration.
func (c *Core) connect(x *executor, session uint64, e message.Register) {
	x.session = session
	x.registered = true
	x.suspect = false
	x.released = false
	x.rivals = nil
	x.sentChanges = nil
	x.version = e.Version
	x.resumed = len(e.Running) > 0
	if x.addr != e.Addr {
		x.trouble = trouble{}
	}
	x.addr = e.Addr
	x.hostID = e.HostID
	x.node = e.Node
	x.threads = e.Threads
	x.slots = e.Slots
	x.memory = e.Memory
	x.programs = scheduler.Programs{SQL: e.DuckDB != "", Commands: e.Commands}
	x.lastHeard, x.leaseUntil = c.now, c.now.Add(c.cfg.Lease)
	c.applyVolatile(scheduler.ExecutorUp{
		On: x.incarnation(), Host: x.hostID, Node: x.node, Threads: x.threads, Slots: x.slots, Memory: x.memory,
		Programs: x.programs, MaxSlots: e.MaxSlots,
	})
	c.applyVolatile(scheduler.ExecutorTrouble{On: x.incarnation(), Trouble: x.trouble.kind})
	x.leaving = e.Leaving
	c.updateScratch(x, e.Scratch)
	if x.leaving || x.hasOtherRelease() { // the scheduler then gives it neither tasks nor copies, and never waits for it
		c.applyVolatile(scheduler.ExecutorLeaving{On: x.incarnation()})
	}
	c.addressesChanged()
}

// applyVolatile applies a volatile fact, which has no journal entry. The scheduler cannot refuse it: executors are
// checked when they register.
func (c *Core) applyVolatile(e scheduler.Event) {
	if err := c.sched.Apply(c.now, e); err != nil {
		panic(fmt.Sprintf("core: a fact of its own making was refused: %v", err))
	}
}

// compareRunning compares the attempts that a registering executor runs with those in the journal. Attempts that it
// does not run were lost with a stream; attempts that it should not run are revoked.
func (c *Core) compareRunning(x *executor, running []model.AttemptID, forgotten map[model.JobID]bool) {
	for _, id := range c.sched.Running(x.incarnation()) {
		if !slices.Contains(running, id) {
			c.append(Entry{AttemptFailed: &AttemptFailure{Attempt: id, Failure: model.Failure{
				Reason:  model.ReasonExecutorLost,
				Message: fmt.Sprintf("executor %s registered without it", x.id),
			}}})
		}
	}
	for _, id := range running {
		a, ok := c.sched.Attempt(id)
		if !ok || a.State != scheduler.AttemptRunning || a.On != x.incarnation() {
			c.discard(x, id, forgotten)
		}
	}
}

// discard notifies an executor that the result of an attempt is not needed. forgotten contains the jobs for which
// ForgetJob was already sent, so that it is sent only once.
func (c *Core) discard(x *executor, id model.AttemptID, forgotten map[model.JobID]bool) {
	job := id.Task.Job
	if j := c.jobs[job]; j != nil && !j.State.Terminal() && j.Stopping == nil {
		c.send(x.incarnation(), message.Revoke{Attempt: id, Remove: c.isGarbage(j, x, id)})
		return
	}
	if !forgotten[job] {
		forgotten[job] = true
		c.send(x.incarnation(), message.ForgetJob{Job: job})
	}
}

// offerOutput accepts a map output on an executor's disk if the output is missing or if this is another copy of it. An
// output belongs to its attempt, not to an incarnation: every executor that has it may serve it. fresh states that the
// output was copied and verified just now.
func (c *Core) offerOutput(x *executor, h message.HeldOutput, fresh bool, forgotten map[model.JobID]bool) {
	id := h.Attempt
	j := c.jobs[id.Task.Job]
	if j == nil || !j.live() {
		if j == nil || j.State.Terminal() || j.Stopping != nil {
			c.discard(x, id, forgotten)
		}
		return
	}
	a, ok := c.sched.Attempt(id)
	if !ok || j.shapes[id.Task.Stage].Kind != model.TaskMap || x.hasOtherRelease() {
		c.discard(x, id, forgotten)
		return
	}
	known := j.Stages[id.Task.Stage].result(id)
	switch {
	case known == nil && a.On.Executor == x.id &&
		(a.State == scheduler.AttemptRunning || a.State == scheduler.AttemptLost):
		return // not reported yet; the report can still arrive
	case known == nil, a.TaskDone && !a.Committed, !known.matchesCopy(x.id, h.Segments, fresh):
		c.discard(x, id, forgotten)
	case x.trouble.kind == scheduler.CannotServe && !fresh:
		return // it is being replaced; readers can still use the files
	case !a.Committed:
		out := known.Output
		out.Segments = h.Segments
		c.append(Entry{MapCommitted: &MapCommitted{On: x.incarnation(), Output: out}})
	case !slices.Contains(c.sched.Holders(id), x.incarnation()):
		c.append(Entry{OutputHeld: &OutputHeld{Attempt: id, On: x.incarnation(), Segments: h.Segments}})
	}
}

// sameSegments compares the fields that do not depend on the location of the files.
func sameSegments(a, b []model.Segment) bool {
	return slices.EqualFunc(a, b, func(a, b model.Segment) bool {
		return a.DataBytes == b.DataBytes && a.IndexBytes == b.IndexBytes && a.IndexCRC == b.IndexCRC
	})
}

// lose ends an incarnation. Every discovery of a lost executor calls it.
func (c *Core) lose(x *executor, why string) {
	on := x.incarnation()
	c.append(Entry{ExecutorLost: &ExecutorLost{Incarnation: on, Why: why, Among: c.diedAmong(x),
		Evicted: c.evictionOf(x)}})
	c.send(on, message.Refused{Why: why})
}

func (e StreamBroken) handle(c *Core) {
	x := c.executors[e.Incarnation.Executor]
	if x == nil || x.session == 0 || x.session != e.Session {
		return
	}
	x.session = 0
	if !x.alive {
		return
	}
	x.broke = c.now
	if e.Panic != "" {
		c.lose(x, panicked(e.Panic))
		return
	}
	if x.leaving {
		c.lose(x, "it left")
		return
	}
	x.brokenUntil = c.now.Add(c.cfg.ReconnectGrace)
	c.updateAvailability(x)
}

func (c *Core) heartbeat(session uint64, e message.Heartbeat) {
	x := c.liveExecutor(e.Incarnation)
	if x == nil || x.session != session {
		c.emit(Send{Session: session,
			Message: message.Refused{Why: fmt.Sprintf("incarnation %s is lost: register again", e.Incarnation)}})
		return
	}
	c.noteFetching(x, e.Fetching, c.now.Sub(x.lastHeard))
	x.lastHeard, x.leaseUntil = c.now, c.now.Add(c.cfg.Lease)
	if e.Stalled != "" {
		c.loseStalled(x, e.Stalled)
		return
	}
	c.updateScratch(x, e.Scratch)
	c.noteDelays(e)
	c.noteHangs(x, e.Hangs)
	if x.suspect {
		x.suspect = false
		c.updateAvailability(x)
	}
	for _, p := range e.Progress {
		j := c.jobs[p.Attempt.Task.Job]
		if a, ok := c.sched.Attempt(p.Attempt); j == nil || !ok || a.On != e.Incarnation ||
			a.State != scheduler.AttemptRunning {
			continue
		}
		if j.progress == nil {
			j.progress = map[model.AttemptID]model.Progress{}
		}
		j.progress[p.Attempt] = p
		c.markChanged(j)
	}
	c.endTrouble(x)
	for _, j := range c.active {
		if j.live() {
			c.judge(j)
		}
	}
}

// handle processes a report from gossip. The core asks a suspect executor only once; after its answer the executor
// counts as alive until gossip suspects it again.
func (e Suspected) handle(c *Core) {
	x := c.executors[e.Executor]
	if x == nil || !x.alive || x.suspect {
		return
	}
	x.suspect, x.askedAt = true, c.now
	c.updateAvailability(x)
	c.send(x.incarnation(), message.Ping{})
}

func (c *Core) leaving(e message.Leaving) {
	if x := c.liveExecutor(e.Incarnation); x != nil && !x.leaving {
		x.leaving = true
		c.applyVolatile(scheduler.ExecutorLeaving{On: x.incarnation()})
		c.addressesChanged() // readers use other holders, if there are any
	}
}

// releaseLeavers sends MayLeave to the leaving executors that are not needed any more.
func (c *Core) releaseLeavers() {
	for _, x := range c.executorList {
		if x.alive && x.leaving && !x.released && x.session != 0 && c.sched.MayLeave(x.incarnation()) {
			x.released = true
			c.send(x.incarnation(), message.MayLeave{})
		}
	}
}

// updateAvailability reports to the scheduler whether the executor may get attempts.
func (c *Core) updateAvailability(x *executor) {
	c.applyVolatile(scheduler.ExecutorOpen{On: x.incarnation(), Open: x.session != 0 && !x.suspect})
}

// copyOutput asks an executor for a copy of an output.
func (c *Core) copyOutput(p scheduler.Copy) {
	r := c.jobs[p.Attempt.Task.Job].Stages[p.Attempt.Task.Stage].result(p.Attempt)
	from := c.executors[p.From.Executor]
	c.applyVolatile(scheduler.CopyStarted(p))
	c.send(p.To, message.CopyOutput{Source: model.MapSource{
		Attempt: p.Attempt, Holder: p.From, Addr: from.addr, HostID: from.hostID, Segments: r.segmentsAt(p.From.Executor),
	}})
}

// outputCopied records a copy. The last leader may have asked for it.
func (c *Core) outputCopied(e message.OutputCopied) {
	if x := c.reporter(e.Incarnation); x != nil {
		c.offerOutput(x, e.Output, true, map[model.JobID]bool{})
	}
}

func (c *Core) copyFailed(e message.CopyFailed) {
	if x := c.reporter(e.Incarnation); x != nil {
		c.applyVolatile(scheduler.CopyFailed{Attempt: e.Attempt, To: e.Incarnation})
	}
}

// watchExecutors fails jobs that waited too long for an executor, for one that runs their programs, or for an
// upgrade.
func (c *Core) watchExecutors() {
	c.noExecutorSince = c.whenLastExecutorLost()
	for _, j := range slices.Clone(c.active) {
		lack, lacks := c.lacksPrograms(j)
		c.watchUpgrade(j, lack, lacks)
		switch {
		case !lacks || !j.live() || j.upgrade.why != "":
			j.noProgramsSince = time.Time{}
		case j.noProgramsSince.IsZero():
			j.noProgramsSince = c.now
		}
		at, waits := c.noExecutorDeadline(j)
		if !waits || c.now.Before(at) {
			continue
		}
		if c.launchersEnded() {
			c.stop(j, model.JobFailed, model.Failf(model.ReasonNoExecutors, "%s", c.launchers.Ended))
			continue
		}
		if c.noExecutorSince.IsZero() {
			c.stop(j, model.JobFailed,
				model.Failf(model.ReasonNoExecutors, "for %v %s, and submit again", c.cfg.NoExecutorGrace, noProgramsText(lack)))
			continue
		}
		waited := c.noExecutorPatience(j)
		if f := cmp.Or(c.stalledFailure(waited), j.evictedFailure(waited)); f != nil {
			c.stop(j, model.JobFailed, f)
			continue
		}
		c.stop(j, model.JobFailed, model.Failf(model.ReasonNoExecutors,
			"no executor for %v%s: start some with `sluice executor --coordinator ...` and the cluster's --token-file, "+
				"or read the log of one that runs, and submit again",
			waited, c.suspectNote(j)))
	}
}

// whenLastExecutorLost returns since when no executor is alive; zero while one is.
func (c *Core) whenLastExecutorLost() time.Time {
	for _, x := range c.executorList {
		if x.alive {
			return time.Time{}
		}
	}
	if c.noExecutorSince.IsZero() {
		return c.now
	}
	return c.noExecutorSince
}

// noExecutorDeadline returns when a job fails because there is no executor for it.
func (c *Core) noExecutorDeadline(j *job) (time.Time, bool) {
	if c.launchers != nil && c.launchers.Queued {
		return time.Time{}, false
	}
	since := c.noExecutorSince
	if since.IsZero() {
		since = j.noProgramsSince
	}
	if since.IsZero() {
		return time.Time{}, false
	}
	needed, ok := c.needsExecutorSince(j)
	if !ok {
		return time.Time{}, false
	}
	if needed.After(since) {
		since = needed
	}
	return since.Add(c.noExecutorPatience(j)), true
}

// noExecutorPatience returns how long a job waits for an executor. Only the loss of all executors of a cluster is an
// outage: one process does not wait for its own disks, and an executor that lacks a program was set up that way. Of the
// work of a job, only its files outlast that loss.
func (c *Core) noExecutorPatience(j *job) time.Duration {
	if c.launchersEnded() {
		return 0
	}
	if c.cfg.OneProcess || c.noExecutorSince.IsZero() || len(j.manifests()) == 0 {
		return c.cfg.NoExecutorGrace
	}
	return c.patience(j, c.noExecutorSince)
}

// showLost is how long a lost executor is listed.
const showLost = 10 * time.Minute

// Executors returns the executors by id: first those that are alive, then those that were lost recently.
func (c *Core) Executors() []model.ExecutorStatus {
	out := make([]model.ExecutorStatus, 0, len(c.executorList))
	list := slices.DeleteFunc(slices.Clone(c.executorList), func(x *executor) bool {
		return !x.alive && c.now.Sub(x.lastHeard) > showLost
	})
	slices.SortStableFunc(list, func(a, b *executor) int { return lists.TrueFirst(a.alive, b.alive) })
	for _, x := range list {
		load := c.sched.Load(x.incarnation())
		s := model.ExecutorStatus{
			Executor: x.id, Incarnation: x.number, State: c.stateOf(x), Addr: x.addr, HostID: x.hostID,
			Threads: x.threads, Slots: x.slots, Memory: x.memory, LastHeard: x.lastHeard,
			Running: load.Attempts, Outputs: load.Outputs,
			ScratchFree: x.scratch.Free, ScratchSize: x.scratch.Size, ScratchShare: x.share, Why: x.why,
		}
		if x.alive {
			s.Why = cmp.Or(c.whyTroubled(x), x.whyHung(), x.whyIdle())
		}
		out = append(out, s)
	}
	return out
}

// StateDiskFull is the state of a connected executor without scratch space.
const StateDiskFull = "disk full"

func (c *Core) stateOf(x *executor) string {
	_, aside := c.sched.SetAside(c.now, x.id)
	_, avoided := c.whyAvoided(x)
	switch {
	case !x.alive:
		return "lost"
	case x.session == 0:
		return "disconnected"
	case x.leaving:
		return "leaving"
	case x.suspect:
		return "suspect"
	case aside, avoided, x.trouble.kind != scheduler.NoTrouble:
		return "set aside"
	case x.scratch.Low:
		return StateDiskFull
	}
	return model.ExecutorAlive
}
