package sim

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// cluster is the state that all coordinators share: the journal, called log here, and a replica of the core that only
// applies the entries.
type cluster struct {
	w           *World
	cfg         core.Config
	log         [][]byte // entries after the snapshot
	snapshot    []byte   // nil for none
	length      int      // number of all entries, including those in the snapshot
	replica     *core.Core
	leader      *coordinator // nil if there is none
	stale       *coordinator // a former leader that has not noticed the change; nil if there is none
	nextSession uint64
	nextProcess int
}

// coordinator is a coordinator process. As package coordinator does, it makes the entries of the core durable before it
// carries out the other actions.
type coordinator struct {
	w       *World
	id      int
	core    *core.Core
	alive   bool
	deposed bool          // another coordinator leads, so this one cannot make entries durable
	skew    time.Duration // difference between its clock and the simulated time

	inbox    []core.Event
	busy     bool // whether pending entries are being made durable
	pending  [][]byte
	sessions map[uint64]*stream
	ticks    int // number of the current timer; older ones are ignored
	claims   map[*simJob]int

	plans     []*simPlan
	stepping  bool               // whether stepPlans is scheduled
	measured  core.PlansMeasured // the last one
	idleSteps int                // for how long plans have been in line while none has computed
	resigned  bool
}

var epoch = time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)

func newCluster(w *World) *cluster {
	cl := &cluster{w: w, cfg: core.Config{PlanMemory: planMemory, Memory: planMemory / 3 * 8}}
	if !w.profile.enabled[RepeatedSubmit] && w.rng.chance(300) {
		cl.cfg.KeepJobs = 40 * time.Second
	}
	cl.planUpgrade()
	cl.replica = core.New(cl.cfg)
	cl.start()
	cl.watch()
	return cl
}

// start starts a coordinator process with the state from the log, and makes it the leader.
func (cl *cluster) start() {
	w := cl.w
	cl.nextProcess++
	c := &coordinator{w: w, id: cl.nextProcess, alive: true, sessions: map[uint64]*stream{}, claims: map[*simJob]int{},
		skew: w.rng.span(0, 100*time.Millisecond)}
	c.core = cl.replay()
	w.check.recovered(dump(c.core))
	cl.leader = c
	w.tracef("coordinator %d leads, %d entries", c.id, cl.length)
	for _, j := range w.jobs {
		c.take(j) // a new leader takes over the claims of all jobs
	}
	c.handled(c.core.Recovered(c.clock()))
}

// watch simulates a user who lists all jobs and executors every few seconds.
func (cl *cluster) watch() {
	cl.w.after(5*time.Second, cl.watch)
	if cl.leader == nil {
		return
	}
	for _, j := range cl.leader.core.Jobs() {
		if j.State.Terminal() && j.Receipt == nil {
			cl.w.fail("job %s has ended as %s without a receipt", j.Job, j.State)
		}
	}
	cl.leader.core.Executors()
}

// take claims the output of a job. A coordinator that held the claim before stops before its next publish step.
func (c *coordinator) take(j *simJob) {
	j.dir.claim++
	c.claims[j] = j.dir.claim
}

// replay returns a core with the state from the snapshot and the entries after it.
func (cl *cluster) replay() *core.Core {
	c := core.New(cl.cfg)
	if cl.snapshot != nil {
		var err error
		if c, err = core.Restore(cl.cfg, cl.snapshot); err != nil {
			cl.w.fail("cannot restore a snapshot: %v", err)
		}
	}
	for _, b := range cl.log {
		if err := c.Apply(decode(cl.w, b)); err != nil {
			cl.w.fail("cannot replay an entry: %v", err)
		}
	}
	return c
}

func decode(w *World, b []byte) core.Entry {
	var e core.Entry
	if err := json.Unmarshal(b, &e); err != nil {
		w.fail("cannot decode an entry: %v", err)
	}
	return e
}

// append makes entries durable.
func (cl *cluster) append(entries [][]byte) {
	for _, b := range entries {
		e := decode(cl.w, b)
		cl.log = append(cl.log, b)
		cl.length++
		if cl.w.tracing() {
			cl.w.tracef("log %d %s", cl.length, b)
		}
		cl.w.check.entry(&e)
		if err := cl.replica.Apply(e); err != nil {
			cl.w.fail("the replica cannot apply an entry: %v", err)
		}
	}
}

// takeSnapshot replaces the log by a snapshot.
func (w *World) takeSnapshot() bool {
	cl := w.cluster
	b, err := cl.replica.Snapshot()
	if err != nil {
		w.fail("cannot take a snapshot: %v", err)
	}
	w.tracef("snapshot of %d entries, %d bytes", cl.length, len(b))
	cl.snapshot = b
	cl.log = nil
	return true
}

func dump(c *core.Core) string {
	var b strings.Builder
	if err := c.Dump(&b); err != nil {
		panic(err)
	}
	return b.String()
}

func (c *coordinator) clock() time.Time { return epoch.Add(c.w.now + c.skew) }

// receive queues an event and handles the queued events.
func (c *coordinator) receive(e core.Event) {
	if !c.alive || c.resigned {
		return
	}
	c.inbox = append(c.inbox, e)
	c.pump()
}

// pump handles queued events in batches. The entries of a batch become durable together.
func (c *coordinator) pump() {
	for c.alive && !c.busy && len(c.inbox) > 0 {
		var actions []core.Action
		for n := c.w.rng.between(1, 8); n > 0 && len(c.inbox) > 0; n-- {
			e := c.byAnyClient(c.inbox[0])
			c.inbox = c.inbox[1:]
			if c.w.tracing() {
				c.w.tracef("coordinator %d handles %s", c.id, describe(e))
			}
			actions = append(actions, c.core.Handle(c.clock(), e)...)
		}
		c.handled(actions)
	}
}

// handled makes the entries among the actions durable, then carries out the other actions.
func (c *coordinator) handled(actions []core.Action) {
	c.pending = nil
	for _, a := range actions {
		if ap, ok := a.(core.Append); ok {
			b, err := json.Marshal(ap.Entry)
			if err != nil {
				c.w.fail("cannot encode an entry: %v", err)
			}
			if len(b) > core.MaxEntryBytes {
				c.w.fail("an entry has %d bytes, which is above the limit: %s", len(b), ap.Entry.Kind())
			}
			c.pending = append(c.pending, b)
		}
	}
	if len(c.pending) == 0 {
		c.perform(actions)
		c.arm()
		return
	}
	c.busy = true
	c.w.after(c.w.rng.span(time.Millisecond, 20*time.Millisecond), func() {
		if !c.alive || c.deposed {
			return
		}
		c.w.cluster.append(c.pending)
		c.pending, c.busy = nil, false
		c.perform(actions)
		c.arm()
		c.pump()
	})
}

// arm sets the timer to the core's next deadline.
func (c *coordinator) arm() {
	c.ticks++
	generation := c.ticks
	at, ok := c.core.NextDeadline()
	if !ok {
		return
	}
	delay := max(at.Sub(c.clock()), time.Millisecond) + c.w.rng.span(0, time.Millisecond)
	c.w.after(delay, func() {
		if c.alive && c.ticks == generation {
			c.receive(core.Tick{})
		}
	})
}

func (c *coordinator) perform(actions []core.Action) {
	for _, a := range actions {
		switch a := a.(type) {
		case core.Send:
			c.send(a)
		case core.PlanJob:
			c.beginPlan(a)
		case core.PausePlan:
			c.changePlan(a.Job, func(p *simPlan) { p.paused = a.Paused })
		case core.StopPlan:
			c.changePlan(a.Job, func(p *simPlan) { p.stopped = true })
		case core.PublishStep:
			c.w.publishStep(c, a)
		case core.Submitted:
			c.w.submitted(a)
		case core.SubmitRefused:
			if !isRival(a.Asked) {
				c.w.fail("submission %s is refused: %v", a.Asked, a.Failure)
			}
		case core.CancelAnswer:
			c.w.tracef("cancel %s: accepted=%v %s", a.Job, a.Accepted, a.Why)
		}
	}
}

func (c *coordinator) send(a core.Send) {
	s := c.sessions[a.Session]
	if s == nil {
		return
	}
	if r, ok := a.Message.(message.Registered); ok {
		s.on = r.Incarnation
	}
	if c.w.tracing() {
		c.w.tracef("coordinator %d to session %d of %s: %s", c.id, s.id, s.x.id, describe(a.Message))
	}
	c.w.check.sent(c, s, a.Message)
	s.sendDown(a.Message)
}

// stop ends a coordinator process.
func (c *coordinator) stop() {
	if !c.alive {
		return
	}
	c.alive = false
	if c.w.cluster.leader == c {
		c.w.cluster.leader = nil
	}
	for _, x := range c.w.executors {
		if s := x.stream; s != nil && s.c == c {
			s.up.cut = true
			s.down.cut = true
			s.endedC = true
			s.noticeAtExecutor(c.w.hit(HalfOpenStream, 50))
		}
	}
}

// settle chooses at random how many of the pending entries become durable when a coordinator crashes or is deposed.
func (c *coordinator) settle() {
	n := len(c.pending)
	if n > 0 {
		n = c.w.rng.between(0, n)
	}
	all := n == len(c.pending)
	c.w.cluster.append(c.pending[:n])
	c.pending = nil
	c.w.check.leaderDied()
	if all {
		// All entries became durable, so the next coordinator must start with the same state.
		c.w.check.left(dump(c.core))
	}
}

func (w *World) crashCoordinator() bool {
	if w.cluster.leader == nil || !w.check.mayLoseLeader() {
		return false
	}
	w.killLeader()
	return true
}

func (w *World) killLeader() {
	c := w.cluster.leader
	w.tracef("coordinator %d is killed", c.id)
	c.settle()
	c.stop()
	w.after(w.rng.span(50*time.Millisecond, 4*time.Second), w.cluster.start)
}

// changeLeader makes another coordinator the leader. The old one continues for a short time. It cannot make entries
// durable any more, but still receives messages, and sends those that need no entry.
func (w *World) changeLeader() bool {
	c := w.cluster.leader
	if c == nil || w.cluster.stale != nil || !w.check.mayLoseLeader() {
		return false
	}
	w.tracef("coordinator %d is deposed and has not noticed it", c.id)
	c.settle()
	c.deposed = true
	w.cluster.leader, w.cluster.stale = nil, c
	w.after(w.rng.span(100*time.Millisecond, 2*time.Second), w.cluster.start)
	w.after(w.rng.span(200*time.Millisecond, 2500*time.Millisecond), func() {
		c.stop()
		w.cluster.stale = nil
	})
	return true
}

func (w *World) jumpClock() bool {
	c := w.cluster.leader
	if c == nil {
		return false
	}
	d := w.rng.span(100*time.Millisecond, 90*time.Second)
	w.tracef("the clock of coordinator %d jumps forward by %v", c.id, d)
	c.skew += d
	w.check.clockJumped()
	c.arm()
	return true
}

// serving returns the coordinator that an executor connects to, which may be a deposed one. It returns nil if there is
// none.
func (w *World) serving() *coordinator {
	cl := w.cluster
	if cl.stale != nil && (cl.leader == nil || w.rng.chance(300)) {
		return cl.stale
	}
	return cl.leader
}

// suspectFalsely makes gossip report a working executor as failed.
func (w *World) suspectFalsely() bool {
	if w.cluster.leader == nil {
		return false
	}
	w.cluster.leader.receive(core.Suspected{Executor: w.executors[w.rng.intn(len(w.executors))].id})
	return true
}

// gossip reports executors to the leader that could not be reached for a few seconds.
func (w *World) gossip() {
	w.after(time.Second, w.gossip)
	c := w.cluster.leader
	if c == nil {
		return
	}
	for _, x := range w.executors {
		silent := x.down || x.pausedUntil > w.now || !w.reachable(x.node, coordinators) || !w.reachable(coordinators, x.node)
		switch {
		case !silent:
			x.silentFor = 0
		case x.silentFor == 3:
			c.receive(core.Suspected{Executor: x.id})
			x.silentFor++
		default:
			x.silentFor++
		}
	}
}

// describe returns the text of an event or message for the trace.
func describe(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return strings.TrimPrefix(typeName(v), "core.") + string(b)
}

func compareAttempts(a, b model.AttemptID) int { return strings.Compare(a.String(), b.String()) }
