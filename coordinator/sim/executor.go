package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// plentyOfScratch is a scratch size that is never used up.
const plentyOfScratch = 1 << 50

// executor is a model of package executor. Its attempts take simulated time and process row numbers instead of data. A
// restarted process keeps only its id.
type executor struct {
	w    *World
	node node
	id   model.ExecutorID
	host string
	proc int // number of the current process

	down        bool // no process runs
	vanished    bool // the machine is lost and no process starts again
	pausedUntil time.Duration
	postponed   []func() // what it does after its pause
	slowUntil   time.Duration
	leaving     bool
	silentFor   int  // seconds since gossip last reached it
	isOld       bool // it has not been replaced yet; see upgrade.go

	copied []model.AttemptID // copies that are not reported yet

	// Faults of the shuffle; see fetch.go.
	diskHangs, sendsSlowly, wrongAddress, cutOff bool
	busyUntil                                    time.Duration

	lacks access // see access.go

	mountHangs bool           // see hangs.go
	hangs      []message.Hang // for heartbeats

	threads, slots   int
	maxSlots         int // see message.Register
	memory, capacity int64
	duckDB           bool  // whether it runs queries
	used             int64 // scratch bytes that outputs and attempts use

	incarnation uint64
	stream      *stream
	registered  bool
	failures    int // failed attempts to connect since the last session
	running     map[model.AttemptID]*attempt
	outputs     map[model.AttemptID]*output
	reports     map[model.AttemptID]message.ToCoordinator
	forgotten   map[model.JobID]bool
	copying     map[model.AttemptID]bool
	sources     message.SourceTable
	fetching    []message.Fetching // for the next heartbeat
}

// output is a map output on an executor's disk.
type output struct {
	id    model.AttemptID
	bytes int64
	bad   bool // whether one of its blocks is damaged
}

func (w *World) newExecutor() *executor {
	x := &executor{w: w, node: node(len(w.executors)), id: model.ExecutorID(fmt.Sprint("x", len(w.executors)))}
	x.host = fmt.Sprint("h", w.rng.intn(4))
	x.threads = w.rng.between(1, 4)
	x.slots = w.rng.between(1, x.threads)
	if w.rng.chance(750) {
		x.memory = int64(x.threads) * threadBytes // other executors report no memory
	}
	x.duckDB = !w.hit(NoDuckDB, 300)
	x.maxSlots = []int{x.slots, x.threads, x.threads}[w.rng.intn(3)]
	x.capacity = plentyOfScratch
	if !w.calm && w.profile.enabled[DiskFull] && w.rng.chance(500) {
		x.capacity = int64(w.rng.between(4, 60)) * rowBytes
	}
	w.executors = append(w.executors, x)
	x.planUpgrade()
	x.start()
	return x
}

// smallDisks reports whether the scratch space of some executor is limited, or was until the faults stopped. The
// coordinator learns of the larger disks only with the next heartbeats.
func (w *World) smallDisks() bool {
	return w.hadSmallDisks ||
		slices.ContainsFunc(w.executors, func(x *executor) bool { return x.capacity < plentyOfScratch })
}

// executor returns the executor with an id.
func (w *World) executor(id model.ExecutorID) *executor {
	for _, x := range w.executors {
		if x.id == id {
			return x
		}
	}
	w.fail("there is no executor %s", id)
	return nil
}

// start starts a new process with an empty disk.
func (x *executor) start() {
	x.proc++
	x.down = false
	x.leaving = false
	x.incarnation = 0
	x.stream = nil
	x.registered = false
	x.failures = 0
	x.used = 0
	x.running, x.outputs = map[model.AttemptID]*attempt{}, map[model.AttemptID]*output{}
	x.reports, x.forgotten = map[model.AttemptID]message.ToCoordinator{}, map[model.JobID]bool{}
	x.copying = map[model.AttemptID]bool{}
	x.sources = message.SourceTable{}
	x.fetching = nil
	x.hangs = nil
	x.pausedUntil, x.postponed = 0, nil
	x.w.tracef("executor %s starts, process %d", x.id, x.proc)
	x.later(x.w.rng.span(0, time.Second), x.connect)
	x.later(time.Second, x.beat)
}

func (x *executor) startAgain() {
	if x.down && !x.vanished && x.w.result.Faults[AllGone] == 0 {
		x.start()
	}
}

// later calls do after a delay if this process still runs then. A paused process calls it when it continues.
func (x *executor) later(d time.Duration, do func()) {
	proc := x.proc
	x.w.after(d, func() {
		if x.proc == proc && !x.down {
			x.act(do)
		}
	})
}

// act calls do now, or when a paused process continues.
func (x *executor) act(do func()) {
	if x.pausedUntil > x.w.now {
		x.postponed = append(x.postponed, do)
		x.later(x.pausedUntil-x.w.now, func() {})
		return
	}
	// A pause can end early, and later messages must not overtake those that have waited.
	for proc := x.proc; len(x.postponed) > 0 && !x.down; {
		first := x.postponed[0]
		x.postponed = x.postponed[1:]
		if first(); x.proc != proc {
			return
		}
	}
	do()
}

// connect opens a session with a coordinator.
func (x *executor) connect() {
	if x.stream != nil {
		return
	}
	c := x.w.serving()
	if c == nil || !x.w.reachable(x.node, coordinators) || !x.w.reachable(coordinators, x.node) {
		x.reconnect()
		return
	}
	x.stream = x.w.openStream(x, c)
	x.registered = false
	r := message.Register{
		Executor: x.id, Previous: x.incarnation, Addr: x.addr(), HostID: x.host, Threads: x.threads, Slots: x.slots,
		Memory: x.memory, Scratch: x.scratch(), Leaving: x.leaving, MaxSlots: x.maxSlots, Version: x.version(),
	}
	if x.duckDB {
		r.DuckDB = "v1.5.0"
	}
	r.Running = append(sortedAttempts(x.running), sortedAttempts(x.reports)...)
	for _, id := range sortedAttempts(x.outputs) {
		r.Held = append(r.Held, message.HeldOutput{Attempt: id, Segments: x.segments(id)})
	}
	slices.SortFunc(r.Running, compareAttempts)
	x.stream.sendUp(r)
}

func (x *executor) addr() string { return fmt.Sprintf("%s:%d", x.id, x.proc) }

func sortedAttempts[V any](m map[model.AttemptID]V) []model.AttemptID {
	return slices.SortedFunc(maps.Keys(m), compareAttempts)
}

func (x *executor) segments(id model.AttemptID) []model.Segment {
	return x.w.mapOutput(id).Segments
}

func (x *executor) scratch() message.Scratch {
	free := max(0, x.capacity-x.used)
	return message.Scratch{Free: max(free, 1), Low: free < 2*rowBytes, Size: x.capacity}
}

// reconnect calls connect after a delay, which grows with the number of failures.
func (x *executor) reconnect() {
	delays := []time.Duration{50 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond, time.Second,
		2 * time.Second}
	d := delays[min(x.failures, len(delays)-1)]
	x.failures++
	x.later(d/2+x.w.rng.span(0, d), x.connect)
}

func (x *executor) sessionEnded(s *stream) {
	s.endedX = true
	if x.stream == s {
		x.stream, x.registered = nil, false
		x.reconnect()
	}
}

// beat sends a heartbeat every second.
func (x *executor) beat() {
	x.later(time.Second, x.beat)
	x.heartbeat()
}

func (x *executor) heartbeat() {
	if x.registered {
		x.stream.sendUp(message.Heartbeat{Incarnation: x.self(), Scratch: x.scratch(), Fetching: x.takeFetching(),
			Hangs: slices.Clone(x.hangs)})
	}
}

func (x *executor) self() model.Incarnation {
	return model.Incarnation{Executor: x.id, Number: x.incarnation}
}

// handle processes a message from the coordinator.
func (x *executor) handle(s *stream, m message.ToExecutor) {
	if x.stream != s {
		return
	}
	switch m := m.(type) {
	case message.Registered:
		x.setIncarnation(m)
	case message.Refused:
		x.incarnation = 0
		s.endedX = true
		s.up.cut, s.down.cut = true, true
		x.w.after(x.w.rng.span(0, 100*time.Millisecond), s.endAtCoordinator)
		x.stream, x.registered = nil, false
		x.reconnect()
	case message.Sources:
		if err := x.sources.Take(m); err != nil {
			x.w.fail("executor %s: %v", x.id, err)
		}
		x.checkFiles(m)
	case message.Assign:
		x.startAttempt(m)
	case message.Revoke:
		x.revoke(m.Attempt)
		if o := x.outputs[m.Attempt]; o != nil && m.Remove {
			x.used -= o.bytes
			delete(x.outputs, m.Attempt)
		}
	case message.ForgetJob:
		x.forget(m.Job)
	case message.CopyOutput:
		x.copy(m.Source)
	case message.Ping:
		x.heartbeat()
	case message.MayLeave:
		x.leave()
	}
}

// setIncarnation stores the incarnation that the coordinator assigned. If it is a new one, the old one was lost:
// running attempts are stopped, and map outputs are kept. All reports are sent again.
func (x *executor) setIncarnation(m message.Registered) {
	fresh := x.incarnation != 0 && x.incarnation != m.Incarnation.Number
	x.incarnation = m.Incarnation.Number
	x.registered = true
	x.failures = 0
	if fresh {
		for _, id := range sortedAttempts(x.running) {
			x.drop(id)
		}
		clear(x.reports)
	}
	for _, id := range sortedAttempts(x.reports) {
		x.report(x.reports[id])
	}
	x.reportCopies()
}

// report sends a report with the current incarnation.
func (x *executor) report(m message.ToCoordinator) {
	if !x.registered {
		return
	}
	m = message.From(x.self(), m)
	x.stream.sendUp(m)
	if x.w.hit(RepeatedReport, 30) {
		x.stream.sendUp(m)
	}
}

// drop stops an attempt and releases its scratch space.
func (x *executor) drop(id model.AttemptID) {
	if a := x.running[id]; a != nil {
		x.used -= a.scratch
		delete(x.running, id)
	}
}

func (x *executor) revoke(id model.AttemptID) {
	x.drop(id)
	delete(x.reports, id) // its staged files are removed with the staging directory of the job
}

func (x *executor) forget(job model.JobID) {
	x.forgotten[job] = true
	x.sources.Forget(job)
	for _, id := range sortedAttempts(x.running) {
		if id.Task.Job == job {
			x.drop(id)
		}
	}
	for _, id := range sortedAttempts(x.outputs) {
		if id.Task.Job == job {
			x.used -= x.outputs[id].bytes
			delete(x.outputs, id)
		}
	}
	maps.DeleteFunc(x.reports, func(id model.AttemptID, _ message.ToCoordinator) bool { return id.Task.Job == job })
}

// kill ends a process without a shutdown, and its disk is lost. If quiet is set, the coordinator does not notice that
// the stream has ended.
func (x *executor) kill(quiet bool) {
	if x.down {
		return
	}
	x.down = true
	x.proc++
	x.w.tracef("executor %s is killed", x.id)
	if s := x.stream; s != nil {
		s.endedX = true
		s.up.cut, s.down.cut = true, true
		if !quiet {
			x.w.after(x.w.rng.span(0, 200*time.Millisecond), s.endAtCoordinator)
		}
		x.stream = nil
	}
	x.running = nil
	x.outputs = nil
	x.reports = nil
}

// leave ends a process after a shutdown: the coordinator receives all its messages, then the end of the stream.
func (x *executor) leave() {
	if s := x.stream; s != nil {
		s.endedX = true
		s.down.cut = true
		s.left = true
		s.up.send(s.endAtCoordinator)
		x.stream = nil
	}
	x.down = true
	x.proc++
	x.w.tracef("executor %s has left", x.id)
	x.running = nil
	x.outputs = nil
	x.reports = nil
	if x.w.calm || x.w.rng.chance(500) {
		x.w.after(x.w.rng.span(time.Second, 10*time.Second), x.startAgain)
	}
}

// Faults of executors that happen at random times.

// atRandom returns a fault of a random executor, which is possible only while the process of that executor runs.
func (w *World) atRandom(fault func(*executor) bool) func() bool {
	return func() bool {
		x := w.executors[w.rng.intn(len(w.executors))]
		return !x.down && fault(x)
	}
}

func (x *executor) crash() bool {
	x.kill(x.w.hit(HalfOpenStream, 100))
	x.w.after(x.w.rng.span(50*time.Millisecond, 20*time.Second), x.startAgain)
	return true
}

func (x *executor) vanish() bool {
	x.vanished = true
	x.kill(true)
	return true
}

func (x *executor) pause() bool {
	if x.pausedUntil > x.w.now {
		return false
	}
	x.pausedUntil = x.w.now + x.w.rng.span(500*time.Millisecond, 40*time.Second)
	return true
}

func (x *executor) slow() bool {
	x.slowUntil = x.w.now + x.w.rng.span(time.Second, 60*time.Second)
	return true
}

func (w *World) joinExecutor() bool {
	if len(w.executors) >= 8 {
		return false
	}
	w.newExecutor()
	return true
}

// leaveTimeout is the time that an executor which leaves has until its process ends. Meanwhile others copy its map
// outputs.
const leaveTimeout = 8 * time.Second

func (x *executor) shutDown() bool {
	if x.leaving {
		return false
	}
	x.act(func() {
		x.leaving = true
		if x.registered {
			x.stream.sendUp(message.Leaving{Incarnation: x.self()})
		}
		// Attempts that will not end in time are stopped.
		for _, id := range sortedAttempts(x.running) {
			if x.running[id].ends > x.w.now+leaveTimeout/2 {
				x.giveBack(id)
			}
		}
		x.later(leaveTimeout, x.leave)
	})
	return true
}

func (x *executor) giveBack(id model.AttemptID) {
	x.drop(id)
	e := message.AttemptFailed{Attempt: id,
		Failure: model.Failure{Reason: model.ReasonExecutorLost, Message: "the executor leaves"}}
	x.reports[id] = e
	x.report(e)
}

func (w *World) damageBlock() bool {
	var all []*output
	for _, x := range w.executors {
		if x.down {
			continue
		}
		for _, id := range sortedAttempts(x.outputs) {
			if !x.outputs[id].bad {
				all = append(all, x.outputs[id])
			}
		}
	}
	if len(all) == 0 {
		return false
	}
	all[w.rng.intn(len(all))].bad = true
	return true
}
