package coordinator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Log is the journal. journal.Journal and journal.Term implement it. Append, Replay and Close are called by one
// goroutine at a time.
type Log interface {
	// Append returns when the entries are durable, in order. After an error some of them may be durable.
	Append(entries ...[]byte) error
	// Replay passes the content of the journal to the callbacks: the snapshot of a Machine, if there is one, to
	// restore, then each entry after it to fn.
	Replay(restore func(snapshot io.WriterTo) error, fn func(index uint64, entry []byte) error) error
	// Lost is closed when another server may write to the journal. The coordinator must then stop all its work.
	Lost() <-chan struct{}
	// Verify returns nil if no other server could write to the journal at the time of the call. Any goroutine may call
	// it.
	Verify() error
	Close() error
}

// ErrLost is Run's error if another server has become the leader and owns the journal now.
var ErrLost = errors.New("another server leads the cluster")

// Work plans and publishes jobs. Its methods do I/O, so they run outside the event loop. They are called concurrently,
// but only one at a time for each job.
type Work interface {
	// Plan lists the input, reads the footers, claims the output and plans the tasks. slots is the number of map tasks
	// that can run at the same time, and memory the least that one of them gets; 0 if there is no executor yet. After an
	// error the output is not claimed, or Release gives it up. ctx has a meter (package meter), which the plan must pin
	// before it claims anything.
	Plan(ctx context.Context, job core.PlanJob, slots int, memory int64) (layout.Job, error)
	// Waiting returns why the plan of a job waits for another job, or "".
	Waiting(job model.JobID) string
	// Publish carries out one step. The last one, commit.Cleanup, releases the claim.
	Publish(ctx context.Context, step commit.Step, args commit.StepArgs) (commit.StepResult, error)
	// Adopt takes the claim of a job again after a restart of the coordinator. If it fails, Publish tries again before
	// its first step.
	Adopt(ctx context.Context, conf model.JobConf) error
	// Release gives up the claim of a job that has ended without its cleanup, so that the next job or gc continues its
	// publication. It returns when that is done, or ctx has ended.
	Release(ctx context.Context, job model.JobID) error
	// Close releases the claims without removing them. The next coordinator takes them again with Adopt.
	Close() error
}

// Guard has the limits for the paths of jobs. Its methods are called concurrently.
type Guard interface {
	// Protect adds the paths of an executor that no job may use. It may do I/O.
	Protect(model.Access)
	// Access returns the current limits at once. The caller does not change them.
	Access() model.Access
}

// Config of a coordinator.
type Config struct {
	Core core.Config
	Log  Log
	Work Work
	// Older returns the addresses of the other coordinators that are known to have an older release, in order. It may
	// be nil.
	Older func() []string
	// LacksKey reports whether the output of an append with a key is known not to have this key, or may lack one of its
	// partitions; for the mode error, whether the output is known to be empty. Any goroutine may call it.
	// nil means that it is never known.
	LacksKey func(context.Context, model.JobSpec) bool
	// Observe is called with each action of the core after its entries are durable, by the goroutine of the event loop;
	// nil means not at all. It must return quickly.
	Observe func(time.Time, core.Action)
	// History, if set, gets a record of each ended job.
	History History
	// Ended, if set, is called with each job that ends while this coordinator leads, under the rules of Observe.
	Ended func(model.JobStatus)
	// Guard, if set, gets the protected paths of executors, and has the limits that they receive.
	Guard Guard
	// Now returns the current time. If it is nil, time.Now is used.
	Now    func() time.Time
	Logger *slog.Logger
}

// inboxSize is the capacity of the event queue. Senders block when it is full.
const inboxSize = 1024

// maxBatch limits the events whose journal entries are made durable together.
const maxBatch = 256

// maxAppendBytes is the size at which encoded entries are appended before further ones are encoded. Those of one plan
// can have hundreds of megabytes.
const maxAppendBytes = 8 << 20

// ErrStopped is returned for calls after the coordinator's event loop has ended.
var ErrStopped = errors.New("the coordinator has stopped")

// Coordinator runs jobs. Its methods may be called from any goroutine while Run runs.
type Coordinator struct {
	c     Config
	core  *core.Core // owned by Run's goroutine
	inbox chan request
	// recovered are the actions that core.Recovered returned. Run carries them out first.
	recovered []core.Action
	plans     map[model.JobID]planning // owned by Run's goroutine
	measurer  measurer
	chores    map[model.JobID]*chore // owned by Run's goroutine
	adopted   chan struct{}          // see awaitAdoption
	// inspections has a channel for the answer to each core.AskInspection. Run's goroutine owns it.
	inspections    map[uint64]chan<- core.InspectionEnded
	lastInspection atomic.Uint64

	records *recorder // nil without a history

	stopped  chan struct{} // closed when the event loop has ended
	work     context.Context
	stopWork context.CancelFunc
	workers  sync.WaitGroup

	mu       sync.Mutex // guards the maps; never held during I/O
	sessions map[uint64]*session
	next     uint64
	watchers map[model.JobID]map[chan struct{}]bool
}

// request is an event for the core, a function that reads the core, or both. All functions are called by the goroutine
// of the event loop.
type request struct {
	event    core.Event
	read     func(*core.Core)  // called after the event was handled
	onAction func(core.Action) // called with every action that the event caused
	done     chan struct{}     // closed when the event's entries are durable
}

// New creates a coordinator with the state that the journal describes. Run must be called once.
func New(c Config) (*Coordinator, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	if err := c.Core.Validate(); err != nil {
		return nil, err
	}
	if c.Older != nil {
		c.Core.Older.Addrs = c.Older()
	}
	c.Work = isolatedWork{c.Work, c.Logger}
	co := &Coordinator{
		plans: map[model.JobID]planning{}, inspections: map[uint64]chan<- core.InspectionEnded{},
		chores: map[model.JobID]*chore{}, adopted: make(chan struct{}),
		c: c, inbox: make(chan request, inboxSize), stopped: make(chan struct{}),
		sessions: map[uint64]*session{}, watchers: map[model.JobID]map[chan struct{}]bool{},
	}
	co.work, co.stopWork = context.WithCancel(context.Background())
	m := NewMachine(c.Core)
	n := 0
	restore := func(snapshot io.WriterTo) (err error) {
		n++
		im, ok := snapshot.(*machineImage)
		if !ok {
			return errMachine
		}
		m.core, err = im.core.Core(c.Core)
		return err
	}
	apply := func(_ uint64, b []byte) error {
		n++
		return m.Apply(b)
	}
	if err := c.Log.Replay(restore, apply); err != nil {
		co.stopWork()
		return nil, err
	}
	co.core = m.core
	if c.History != nil {
		co.records = newRecorder(c.History, c.Logger, co.wake)
		co.records.inherit(co.core, c.Now())
	}
	if n > 0 {
		co.recovered = co.core.Recovered(c.Now())
		c.Logger.Info("journal replayed", "jobs", len(co.core.Jobs()))
	}
	return co, nil
}

// Run handles events until ctx is cancelled, another server owns the journal (ErrLost), or the journal fails. When it
// returns, all goroutines of the coordinator have ended and the journal is closed.
func (co *Coordinator) Run(ctx context.Context) error {
	co.work = clock.Like(co.work, ctx)
	if co.records != nil {
		co.workers.Go(func() { co.records.run(co.work) })
	}
	if co.c.Older != nil {
		co.workers.Go(co.watchOlder)
	}
	co.adopt()
	err := co.loop(ctx)
	close(co.stopped)
	co.stopWork()
	co.closeSessions()
	co.workers.Wait()
	return errors.Join(err, co.c.Work.Close(), co.c.Log.Close())
}

func (co *Coordinator) loop(ctx context.Context) error {
	if err := co.perform(co.recovered); err != nil {
		return co.ended(err)
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var first request
		select {
		case <-ctx.Done():
			co.resign()
			return ctx.Err()
		case <-co.c.Log.Lost():
			return ErrLost
		case first = <-co.inbox:
		case <-timer.C:
			first = request{event: core.Tick{}}
		case <-co.nextMeasurement():
			first = request{event: co.measurePlans()}
			if first.event == nil {
				continue
			}
		}
		if err := co.batch(first, maxBatch); err != nil {
			return co.ended(err)
		}
		co.arm(timer)
	}
}

// ended returns the error of the event loop after entries could not be made durable.
func (co *Coordinator) ended(err error) error {
	select {
	case <-co.c.Log.Lost():
		return ErrLost
	default:
	}
	if errors.Is(err, journal.ErrNotLeading) {
		return ErrLost
	}
	return fmt.Errorf("the coordinator stops because it cannot write its journal: %w", err)
}

// arm sets the timer to the core's next deadline.
func (co *Coordinator) arm(t *time.Timer) {
	at, ok := co.core.NextDeadline()
	if !ok {
		t.Stop()
		return
	}
	t.Reset(max(at.Sub(co.c.Now()), time.Millisecond))
}

// batch handles a request and up to more requests that are queued after it, makes their entries durable together, and
// then carries out the other actions.
func (co *Coordinator) batch(first request, more int) error {
	var actions []core.Action
	var done []chan struct{}
	for r, n := first, 0; ; n++ {
		if r.event != nil {
			led := co.core.Handle(co.c.Now(), r.event)
			actions = append(actions, led...)
			if r.onAction != nil {
				for _, a := range led {
					r.onAction(a)
				}
			}
		}
		if r.read != nil {
			r.read(co.core)
		}
		if r.done != nil {
			done = append(done, r.done)
		}
		if n == more {
			break
		}
		select {
		case r = <-co.inbox:
			continue
		default:
		}
		break
	}
	if err := co.perform(actions); err != nil {
		return err // the callers that wait return ErrStopped when the loop ends
	}
	for _, d := range done {
		close(d)
	}
	return nil
}

// appendEntries makes the entries among some actions durable.
func (co *Coordinator) appendEntries(actions []core.Action) error {
	var entries [][]byte
	bytes := 0
	for _, a := range actions {
		ap, ok := a.(core.Append)
		if !ok {
			continue
		}
		if bytes >= maxAppendBytes {
			if err := co.c.Log.Append(entries...); err != nil {
				return err
			}
			entries, bytes = nil, 0
		}
		parts, err := core.Encode(ap.Entry)
		if err != nil {
			return err
		}
		for _, p := range parts {
			entries, bytes = append(entries, p), bytes+len(p)
		}
	}
	return co.c.Log.Append(entries...)
}

// perform makes the entries among the actions durable, then carries out the other actions in order.
func (co *Coordinator) perform(actions []core.Action) error {
	if err := co.appendEntries(actions); err != nil {
		return err
	}
	co.reportEnded(actions)
	for _, a := range actions {
		if co.c.Observe != nil {
			co.c.Observe(co.c.Now(), a)
		}
		switch a := a.(type) {
		case core.PlanJob:
			co.plan(a)
		case core.StopPlan:
			if p, ok := co.plans[a.Job]; ok {
				p.stop()
			}
		case core.PausePlan:
			if p, ok := co.plans[a.Job]; ok {
				p.meter.SetPaused(a.Paused)
			}
		case core.PublishStep:
			co.publish(a)
		case core.InspectionEnded:
			co.inspections[a.ID] <- a
			delete(co.inspections, a.ID)
		case core.Send:
			co.send(a)
		case core.JobChanged:
			co.wake(a.Job)
		}
	}
	return nil
}

// reportEnded passes on the jobs that ended with some actions. A job that continued another one is left out: its
// changes are those of the first job.
func (co *Coordinator) reportEnded(actions []core.Action) {
	var ended []model.JobID
	for _, a := range actions {
		if ap, ok := a.(core.Append); ok && ap.Entry.JobEnded != nil {
			ended = append(ended, ap.Entry.JobEnded.Job)
		}
	}
	for _, id := range ended {
		co.release(id)
		isChanged := func(a core.Action) bool { c, ok := a.(core.JobChanged); return ok && c.Job == id }
		st, ok := co.core.Job(id)
		if !ok || !st.State.Terminal() || !slices.ContainsFunc(actions, isChanged) {
			continue
		}
		if co.records != nil {
			co.records.ended(st)
		}
		if co.c.Ended != nil {
			co.c.Ended(st)
		}
	}
}

// enqueue queues an event without waiting until it is handled. If the event loop has ended, the event is dropped, as in
// a crash.
func (co *Coordinator) enqueue(e core.Event) { co.enqueueThen(e, nil) }

// enqueueThen is enqueue with a function that the goroutine of the event loop calls after the event was handled.
func (co *Coordinator) enqueueThen(e core.Event, then func(*core.Core)) {
	select {
	case co.inbox <- request{event: e, read: then}:
	case <-co.stopped:
	}
}

// call queues a request and waits until its entries are durable.
func (co *Coordinator) call(ctx context.Context, r request) error {
	done := make(chan struct{})
	r.done = done
	select {
	case co.inbox <- r:
	case <-co.stopped:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-done:
		return nil
	case <-co.stopped:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Suspect reports that gossip regards an executor as failed.
func (co *Coordinator) Suspect(e model.ExecutorID) { co.enqueue(core.Suspected{Executor: e}) }

// Expect reports whether more executors will come.
func (co *Coordinator) Expect(l core.Launchers) { co.enqueue(l) }
