package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Executor runs attempts for a coordinator.
type Executor struct {
	c  Config
	fs vfs.FS // the file system of the scratch directories
	// fetches has the locations of map outputs that the coordinator sent, and the waits of the attempts.
	fetches *fetch.Tracker

	mu sync.Mutex // guards what follows; never held during I/O
	// incarnation is 0 until the first registration.
	incarnation uint64
	running     map[model.AttemptID]*attempt
	inspections map[*inspection]bool // of the current session
	// hangs are the calls for which attempts wait, also abandoned ones; see hang.go.
	hangs    map[model.AttemptID]string
	panicked string // see message.Register.Panic
	// outputs are the finished map outputs on the scratch disks: those of own attempts, copies, and those that were
	// adopted from executors that died.
	outputs map[model.AttemptID]held
	copies  map[model.AttemptID]context.CancelFunc // cancel the copies in progress
	adopted map[string]bool                        // run directories of executors that died
	// reports are the results of the finished attempts of all running jobs. They are all sent again at the start of
	// every session, because a report may have been lost. The coordinator ignores duplicates.
	reports map[model.AttemptID]message.ToCoordinator
	// forgotten are the jobs that have ended, and order lists them from the oldest on. Nothing of these jobs is kept,
	// started or reported.
	forgotten map[model.JobID]bool
	order     []model.JobID
	// unsent are the reports and answers that wait to be sent. Their number is limited by the number of finished
	// attempts and requested copies.
	unsent    []message.ToCoordinator
	connected bool            // a session is registered
	leave     *leaving        // nil until Leave is called
	scratch   message.Scratch // as last measured

	measuring atomic.Bool // a goroutine reads the free space of the disks

	wake     chan struct{} // capacity 1: wakes the sender when unsent grows
	left     chan struct{} // closed when Run has to return because the executor leaves
	leftOnce sync.Once
	copying  chan struct{} // a semaphore: one element for each copy in progress
	reducing chan struct{} // a semaphore: one element for each reduce attempt that has begun
	attempts sync.WaitGroup
}

type attempt struct {
	cancel    context.CancelFunc
	began     time.Time
	kind      model.TaskKind
	rows      int64 // rows that it has to process; 0 if that is not known
	progress  model.Progress
	requests  storage.Tally
	queued    bool // it waits for its turn; see Config.MaxReducing
	revoked   bool // its result is not reported
	givenBack bool // it was stopped, or not started, because the executor leaves
}

// New returns an executor; Run starts it.
func New(c Config) (*Executor, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return &Executor{
		c:         c,
		fs:        c.Scratch.FS(),
		fetches:   cmp.Or(c.Fetches, new(fetch.Tracker)),
		running:   map[model.AttemptID]*attempt{},
		hangs:     map[model.AttemptID]string{},
		outputs:   map[model.AttemptID]held{},
		copies:    map[model.AttemptID]context.CancelFunc{},
		adopted:   map[string]bool{},
		reports:   map[model.AttemptID]message.ToCoordinator{},
		forgotten: map[model.JobID]bool{},
		wake:      make(chan struct{}, 1),
		left:      make(chan struct{}),
		reducing:  make(chan struct{}, cmp.Or(c.MaxReducing, math.MaxInt32)),
		copying:   make(chan struct{}, maxParallelCopies),

		inspections: map[*inspection]bool{},
	}, nil
}

// Segments returns the files of an attempt's map output. The block server calls it.
func (e *Executor) Segments(a model.AttemptID) ([]model.Segment, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	out, ok := e.outputs[a]
	return out.segments, ok
}

// Run keeps a session with the coordinator until ctx is cancelled or the executor has left (see Leave). Then it cancels
// all attempts and waits for them, except those that hang. It returns the error of ctx, nil if the executor has left,
// or a *model.Failure if another executor has its id.
func (e *Executor) Run(ctx context.Context) error {
	work, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		select {
		case <-e.left:
			stop()
		case <-work.Done():
		}
	})
	err := e.keepSession(work)
	stop()
	watching.Wait()
	e.endRun() // ends the goroutine that Leave started
	e.stopAll()
	e.attempts.Wait()
	if ctx.Err() == nil && !errors.Is(err, errDuplicate) {
		return nil
	}
	return err
}

// endRun ends Run.
func (e *Executor) endRun() { e.leftOnce.Do(func() { close(e.left) }) }

func (e *Executor) keepSession(ctx context.Context) error {
	failures := 0
	var reported string // the last error that was logged, at reportedAt
	var reportedAt time.Time
	for {
		var registered bool
		err := parallel.Call(func() (err error) {
			registered, err = e.session(ctx)
			return err
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if errors.Is(err, errDuplicate) {
			return err
		}
		e.notePanic(err)
		if registered {
			failures = 0
		}
		if text := fmt.Sprint(err); registered || text != reported || time.Since(reportedAt) >= repeatErrorAfter {
			e.c.Log.Warn("no session with the coordinator", "error", err)
			reported, reportedAt = text, time.Now()
		}
		delay := reconnectDelays[min(failures, len(reconnectDelays)-1)]
		failures++
		delay = delay/2 + rand.N(delay)
		if clock.Sleep(ctx, delay) != nil {
			return ctx.Err()
		}
	}
}

// enqueue queues a message that is sent in this session only, unlike those in reports.
func (e *Executor) enqueue(ev message.ToCoordinator) {
	e.mu.Lock()
	e.unsent = append(e.unsent, ev)
	e.mu.Unlock()
	e.wakeSender()
}

func (e *Executor) wakeSender() {
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// jobDir is the directory of a job in a run directory.
func jobDir(run string, job model.JobID) string { return filepath.Join(run, string(job)) }

// attemptDir is the directory of an attempt in a run directory.
func attemptDir(run string, id model.AttemptID) string {
	return filepath.Join(jobDir(run, id.Task.Job), id.String())
}

// errLeaving is reported for attempts that an executor stops because it leaves.
var errLeaving = errors.New("the executor leaves")

// errDuplicate is the cause of the failure of an executor whose id another one has.
var errDuplicate = errors.New("the coordinator refuses this executor")
