package sim

import (
	"container/heap"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Options of a run.
type Options struct {
	Trace io.Writer // receives a line for each step; may be nil
	// Only lists the kinds of faults that may happen. If it is nil, the seed determines them.
	Only []Fault
	// Executors is the number of executors at the start. If it is 0, the seed determines it.
	Executors int
	// Changes makes all jobs change rows that can. Otherwise the seed selects some, unless Only is set.
	Changes bool
	// Upgrade begins with the processes of the last release, except for the leader, and replaces them one by one.
	Upgrade bool
	// BehindProxy returns what the code for stores makes of a proxy's 404, in a request that reads or removes a file.
	// If it is nil, that is an outage.
	BehindProxy func(removes bool) error
	// LetPanic states that a panic of the tested code ends the program, with its stack trace. Otherwise it is reported
	// as a violation.
	LetPanic bool
}

// Result is the result of a run.
type Result struct {
	Seed      uint64
	Violation error // the property that was violated; nil if there is none
	Faults    [numFaults]int
	Events    int           // number of simulated events
	Time      time.Duration // simulated time
	Jobs      int
	Succeeded int
	Changes   int // jobs that change rows
	// Attempts, MapsLost and Copies count journal entries: started attempts, lost map outputs, and copies of map
	// outputs.
	Attempts, MapsLost, Copies int
	// Followed counts the sources that running attempts have changed, Unread the attempts that failed to read one, and
	// Stopped the attempts that the coordinator has stopped because of a bad executor or to make room.
	Followed, Unread, Stopped int
	Kills                     int // executors that tasks have killed
	Collected                 int // reduce attempts that have needed scratch space
	GaveWay                   int // jobs that have released their map outputs
	Passes, Overflows         int // passes that have started, and that were given up
	Outlasted                 int // jobs in passes that have met an outage beyond the grace period, and may not fail
}

// Limits of a run. A run that exceeds them is regarded as endless.
const (
	maxEvents = 2_000_000
	// calmLimit is the time within which all jobs must end after the faults have stopped. It is longer than a sequence of
	// all leases, pauses and retries.
	calmLimit = 15 * time.Minute
)

// World is the state of a run.
type World struct {
	opt     Options
	rng     rng
	now     time.Duration
	seq     uint64
	queue   queue
	calm    bool // faults have stopped
	profile profile
	result  Result

	cluster   *cluster
	executors []*executor
	blocked   map[link]int // number of network partitions that block each direction
	jobs      []*simJob
	made      map[model.AttemptID]*made // of all attempts that finished
	check     *checker
	waveUntil time.Duration // see spotWave

	hadSmallDisks  bool // when the faults stopped
	rightEstimates bool // in a run with tight scratch

	// Faults of the shuffle; see fetch.go.
	numLasting            int
	firewall              bool
	resetUntil, slowUntil time.Duration
	brokenLinks           [][2]*executor // reader and holder

	storeBack time.Duration // when the last outage of the store ends; see access.go
}

// Run simulates one seed.
func Run(seed uint64, o Options) (r Result) {
	w := &World{opt: o, rng: rng{seed}, blocked: map[link]int{}, made: map[model.AttemptID]*made{}}
	w.result.Seed = seed
	defer func() {
		if p := recover(); p != nil {
			switch v, ok := p.(violation); {
			case ok:
				w.result.Violation = v
			case o.LetPanic:
				panic(p)
			default:
				w.result.Violation = fmt.Errorf("panic: %v", p)
			}
			w.tracef("VIOLATION %v", w.result.Violation)
		}
		r = w.result
		r.Time = w.now
	}()
	w.setUp()
	w.loop()
	return w.result
}

// violation reports a property that does not hold. fail panics with it, and Run recovers it.
type violation struct{ text string }

func (v violation) Error() string { return v.text }

// fail ends the run with a violation.
func (w *World) fail(format string, a ...any) {
	panic(violation{fmt.Sprintf("at %v: ", w.now) + fmt.Sprintf(format, a...)})
}

func (w *World) setUp() {
	w.profile = w.drawProfile()
	w.check = newChecker(w)
	w.cluster = newCluster(w)
	if !w.setUpCapacity() {
		for range w.numExecutors() {
			w.newExecutor()
		}
		for i := range w.numJobs() {
			w.newJob(i)
		}
	}
	w.addBackfill()
	w.scheduleFaults()
	w.gossip()
	w.check.watchBlame()
	w.after(w.profile.until, w.stopFaults)
}

// loop carries out the events in the order of their time, until all jobs have ended.
func (w *World) loop() {
	for {
		if len(w.queue) == 0 {
			w.fail("there are no more events, but these jobs have not ended: %s", w.check.unfinished())
		}
		w.result.Events++
		if w.result.Events > maxEvents {
			w.fail("more than %d events: the run is probably in an endless loop; jobs that have not ended: %s", maxEvents,
				w.check.unfinished())
		}
		e, _ := heap.Pop(&w.queue).(*event)
		w.now = e.at
		e.do()
		if w.calm && w.check.over() {
			break
		}
	}
}

// after schedules an event.
func (w *World) after(d time.Duration, do func()) {
	w.seq++
	heap.Push(&w.queue, &event{at: w.now + d, seq: w.seq, do: do})
}

// stopFaults begins the second phase. The network and all stopped processes work again, and there is at least one
// executor, except after the fault AllGone. Lasting faults of the shuffle continue: jobs must end in spite of them.
func (w *World) stopFaults() {
	w.calm = true
	w.tracef("faults stop")
	clear(w.blocked)
	w.slowUntil = w.now
	w.hadSmallDisks = w.smallDisks()
	gone := w.profile.enabled[AllGone] && w.result.Faults[ExecutorLeaves] == 0
	if gone {
		w.count(AllGone)
	}
	for _, x := range w.executors {
		switch {
		case gone:
			x.kill(false)
		case x.down && !x.vanished:
			x.startAgain()
		case x.pausedUntil > w.now:
			x.pausedUntil = w.now
		}
		x.slowUntil = w.now
		if !w.profile.keepsDisks() {
			x.capacity = max(x.capacity, plentyOfScratch)
		}
	}
	if !gone && !w.anyExecutor() && !w.profile.enabled[Autoscaler] {
		w.newExecutor()
	}
	limit := calmLimit
	switch {
	case w.profile.enabled[SmallScratch]: // two jobs can take turns, with many passes each
		limit *= 2
	case w.profile.enabled[CompetingPasses]: // and other jobs run between all of them
		limit *= 4
	case w.profile.enabled[NoDuckDB]: // one executor can be left with the slow queries of all jobs
		limit *= 2
	}
	w.check.deadline = w.now + limit
	w.after(limit, func() {
		w.fail("%v after the faults have stopped, these jobs have not ended: %s", limit, w.check.unfinished())
	})
}

// anyExecutor reports whether there is an executor that is not leaving and runs queries.
func (w *World) anyExecutor() bool {
	return slices.ContainsFunc(w.executors, func(x *executor) bool { return !x.down && !x.leaving && x.duckDB })
}

func (w *World) tracing() bool { return w.opt.Trace != nil }

// tracef writes a line to the trace. Callers whose arguments are costly to compute call tracing first.
func (w *World) tracef(format string, a ...any) {
	if w.opt.Trace == nil {
		return
	}
	if _, err := fmt.Fprintf(w.opt.Trace, "%12.6f ", w.now.Seconds()); err != nil {
		panic(err)
	}
	if _, err := fmt.Fprintf(w.opt.Trace, format+"\n", a...); err != nil {
		panic(err)
	}
}
