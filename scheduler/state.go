package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Scheduler is the state of all tasks and of the executors' resources. Create it with New. It must not be used by
// several goroutines at once.
type Scheduler struct {
	cfg       Config
	jobs      []*job // in the order in which they, or their current passes, have started
	byID      map[model.JobID]*job
	nextSeq   int
	executors []*executor // by incarnation, only those that are not lost
	blamed    []blame     // by executor
	recovered time.Time   // when the end of an outage was last noticed; see unreached.go
	deaths    []Death     // of the last minute, the newest last
	revokes   []Action    // returned by the next Decide

	// Volatile.
	copies     []copying // in the order they started
	copyPauses map[model.AttemptID]copyPause
	copyDirty  bool      // the input of copyOutputs may have changed
	leavers    int       // executors that leave
	replicated int       // jobs with more than one replica
	wake       time.Time // when Decide can have a new proposal without an event; zero for never
	lastOffer  offer     // of the executor that was lost last; see wanted.go
	room       room      // its slices are used again
	admission  admission // of the last round; see admit.go
	released   time.Time // when scratch space was last released for the oldest job; see giveway.go
	ended      time.Time // when a job with map outputs last ended
	endedBytes int64     // of that job
}

// New returns a scheduler without jobs and executors.
func New(c Config) *Scheduler {
	return &Scheduler{cfg: c.withDefaults(), byID: map[model.JobID]*job{}, copyPauses: map[model.AttemptID]copyPause{}}
}

// executor is an incarnation. A lost incarnation is kept while a task names it as the holder of its result, or an
// attempt as the place where it ran.
//
// Invariant: threads, memory, maps and scratch in use are the sums over its running attempts that do not hang. While it
// is up, usedThreads <= threads, usedMemory <= memory if that is known, and maps <= max(slots, maxSlots), unless a hang
// has ended.
type executor struct {
	on      model.Incarnation
	named   bool // a durable fact names it; otherwise it is known to this process only
	lost    bool
	running []ref // attempts, in the order they started
	// outputs and bytes count the map outputs that it holds and that are results.
	outputs int
	bytes   int64

	suspicion Suspicion // see unreached.go

	// Volatile, except the fields that follow from running attempts.
	up          bool // its resources are known: it registered with this coordinator process
	open        bool // it may get new attempts
	leaving     bool
	lowScratch  bool
	trouble     Trouble
	hangs       []model.AttemptID // see ExecutorHangs
	host        string
	node        string // never empty: the host if the node is not known
	threads     int
	slots       int
	maxSlots    int // 0: its attempts get all threads of a slot, or wait
	programs    Programs
	slotThreads int   // of one attempt that uses a slot
	memory      int64 // 0: unknown
	scratch     int64 // free bytes; 0: unknown
	usedThreads int
	usedMemory  int64
	usedScratch int64 // estimate of what running attempts will still write
	maps        int   // running attempts that use a slot
	collecting  collection

	capacity int64 // bytes of map outputs that it can hold, including those that it has
	// idleCapacity is the capacity when it last ran nothing. The files of running attempts make that figure vague.
	idleCapacity int64
	copiesSent   int // complete copies that it has served
}

// ref names an attempt in memory.
type ref struct {
	st     *stage
	task   int
	number int
}

func (r ref) attempt() *attempt { return &r.st.tasks[r.task].attempts[r.number] }

func (r ref) id() model.AttemptID { return r.st.attemptID(r.task, r.number) }

type job struct {
	id       model.JobID
	seq      int // ascends with its place in Scheduler.jobs
	shapes   []Shape
	pool     string
	limits   Limits
	replicas int
	demand   layout.Demand
	claim    claim    // volatile; see reserve.go
	stages   []*stage // those that started, by number
	doomed   *FailJob // a task failed for good
	parked   bool     // nothing of it runs
	doubts   Doubts   // see unreached.go

	estimate  int64 // of its map outputs, in bytes
	collected int64 // see JobStarted
	later     int64 // see JobStarted
	// Volatile; see admit.go and giveway.go.
	deferred  bool  // it may not write to scratch in this round
	gaveWay   bool  // it has started no attempt since it gave way
	gaveWayAt int64 // the expected size of its map outputs at that time
	shortage  shortage
	passBegan time.Time // see passes.go

	// Resources in use by its running attempts.
	threads    int
	memory     int64
	collecting collection
}

// stage counts what its tasks wait for, which avoids loops over pairs of map and reduce tasks.
//
// Invariant: missing is the number of tasks without a committed attempt; pending and held contain those of them without
// a running attempt. unheld and absent count results by the standing of their holders.
type stage struct {
	id      model.StageID
	job     *job
	kind    model.TaskKind
	needs   []int
	program Programs
	tasks   []task
	missing int
	unheld  int // results whose holders are all lost
	absent  int // results with a holder, of which none is up
	pending []int
	held    []int // tasks whose pause after a failure is not over, as far as is known: by its end, then index

	suspects []int // tasks that run alone, in the order of pending ones; see deaths.go

	// durations are the run times of the attempts that finished on the executor where they started, ascending.
	durations []time.Duration
	weight    int64 // of all tasks
	collected int64 // the most of one task
	// Sums over the results of a map stage: the weights of their tasks, and their bytes.
	read, written int64

	quotas int64 // of the running attempts that do not hang

	running int // attempts
	failed  int // attempts that failed, whatever the reason
	lost    int // outputs that were lost

	// Volatile.
	told      bool             // StageDone was returned
	lastLoss  time.Time        // of one of its outputs
	spread    spread           // of this round
	onHold    bool             // in this round only its suspects start
	spares    int              // running attempts beyond the first of their task
	quiet     time.Time        // no attempt is a straggler before it
	byHost    map[string]int64 // bytes of its outputs by holders' hosts; nil when they changed
	hosts     []string         // of byHost, those that hold much
	hostShare float64          // of all bytes, at the first of hosts
}

type task struct {
	weight    int64
	collected int64 // see StageStarted
	attempts  []attempt
	committed int         // number of the attempt that is the result, -1 for none
	last      int         // with a program: the attempt that was the last result, also if it is lost; -1 for none
	bytes     int64       // of the map output that is the result
	holders   []*executor // executors that have it; of lost ones only the last is kept
	failures  int         // counted ones
	delays    int         // failures of any kind after which it had to pause
	memory    int         // how often an attempt ran out of memory
	exceeded  int64       // the largest quota that was too small
	deaths    TaskDeaths
	notBefore time.Time
	avoid     []model.ExecutorID // executors on which it failed, the last one last
	witnesses []Witness          // see unreached.go
	hosts     []string           // near its input
	waits     time.Time          // since when it waits for a thread near its data; volatile
	blocked   time.Time          // since when no executor has room for it; volatile
}

// AttemptState is the state of an attempt: first running, then exactly one of the others:
//
//	running → finished | failed | lost | revoked
//	          finished | lost → revoked, in jobs with programs
//
// The task records which attempt is its result: the output of a lost attempt can be found again, and the output of a
// finished attempt can be lost.
type AttemptState uint8

// The states of an attempt.
const (
	AttemptRunning  AttemptState = iota
	AttemptFinished              // it was committed when it reported
	AttemptBroken                // it reported a failure
	AttemptLost                  // its executor was lost, or returned it
	// its result is not needed: another attempt finished first, the job ended, or what it read was replaced
	AttemptRevoked
)

var attemptStates = [...]string{"running", "finished", "failed", "lost", "revoked"}

func (s AttemptState) String() string { return attemptStates[s] }

type attempt struct {
	on      *executor
	started time.Time
	delayed time.Time // when it last waited for its turn; volatile; see AttemptsDelayed
	memory  int64
	quota   int64
	threads int
	state   AttemptState
	hung    bool // see hangs.go; volatile
}

func (t *task) isRunning() bool {
	return slices.ContainsFunc(t.attempts, func(a attempt) bool { return a.state == AttemptRunning })
}

// Attempt describes an attempt.
type Attempt struct {
	On        model.Incarnation // where it was started
	State     AttemptState
	Committed bool // it is the result of its task
	TaskDone  bool // its task has a result, this or another
}

// Attempt returns an attempt; ok is false if it was never started, or if its job ended.
func (s *Scheduler) Attempt(id model.AttemptID) (a Attempt, ok bool) {
	_, t, err := s.task(id.Task)
	if err != nil || id.Number < 0 || id.Number >= len(t.attempts) {
		return Attempt{}, false
	}
	at := &t.attempts[id.Number]
	return Attempt{On: at.on.on, State: at.state, Committed: t.committed == id.Number, TaskDone: t.committed >= 0}, true
}

// Counts are the numbers of a stage's tasks and attempts.
type Counts struct {
	Tasks   int `json:"tasks"`
	Done    int `json:"done"`
	Running int `json:"running"`
	Failed  int `json:"failed"`
	Lost    int `json:"lost"`
}

// Counts returns the numbers of a stage that has started.
func (s *Scheduler) Counts(id model.StageID) Counts {
	st, err := s.stage(id)
	if err != nil {
		return Counts{}
	}
	return Counts{Tasks: len(st.tasks), Done: len(st.tasks) - st.missing, Running: st.running, Failed: st.failed,
		Lost: st.lost}
}

// Retries returns the number of attempts beyond the first one of each task of a stage.
func (s *Scheduler) Retries(id model.StageID) int {
	st, err := s.stage(id)
	if err != nil {
		return 0
	}
	n := 0
	for i := range st.tasks {
		n += max(0, len(st.tasks[i].attempts)-1)
	}
	return n
}

// Running returns the running attempts of an incarnation, ordered by job, stage, task and number.
func (s *Scheduler) Running(on model.Incarnation) []model.AttemptID {
	x := s.executor(on)
	if x == nil {
		return nil
	}
	return lists.Of(slices.SortedFunc(slices.Values(x.running), compareRefs), ref.id)
}

func compareRefs(a, b ref) int {
	return cmp.Or(cmp.Compare(a.st.job.seq, b.st.job.seq), cmp.Compare(a.st.id.Stage, b.st.id.Stage),
		cmp.Compare(a.task, b.task), cmp.Compare(a.number, b.number))
}

// Load is the work of an incarnation and the outputs that it holds.
type Load struct {
	Threads  int // of running attempts
	Memory   int64
	Attempts int
	Outputs  int   // map outputs that are results
	Bytes    int64 // of them
}

// Load returns the load of an incarnation, an empty one if it is lost.
func (s *Scheduler) Load(on model.Incarnation) Load {
	x := s.executor(on)
	if x == nil {
		return Load{}
	}
	return Load{Threads: x.usedThreads, Memory: x.usedMemory, Attempts: len(x.running), Outputs: x.outputs, Bytes: x.bytes}
}

// Threads is the sum of the threads of all executors that may get attempts.
func (s *Scheduler) Threads() int {
	n := 0
	for _, x := range s.executors {
		if x.takes() {
			n += x.threads
		}
	}
	return n
}

// Slots is the sum of the slots of all executors that may get attempts with the given programs.
func (s *Scheduler) Slots(need Programs) int {
	n := 0
	for _, x := range s.executors {
		if x.takes() && x.programs.Covers(need) {
			n += x.slots
		}
	}
	return n
}

// takes reports whether the executor may get attempts.
func (x *executor) takes() bool { return x.up && x.open && !x.leaving }

// Deadline returns the earliest time after now at which Decide can have a new proposal without another event.
func (s *Scheduler) Deadline(now time.Time) (at time.Time, ok bool) {
	if s.wake.After(now) {
		at, ok = s.wake, true
	}
	for _, j := range s.jobs {
		for _, st := range j.stages {
			if len(st.held) == 0 {
				continue
			}
			if t := st.tasks[st.held[0]].notBefore; t.After(now) && (!ok || t.Before(at)) {
				at, ok = t, true
			}
		}
	}
	return at, ok
}

// wakeAt requests a Decide at a time.
func (s *Scheduler) wakeAt(at time.Time) {
	if s.wake.IsZero() || at.Before(s.wake) {
		s.wake = at
	}
}

func (st *stage) attemptID(task, number int) model.AttemptID {
	return model.AttemptID{Task: model.TaskID{Job: st.id.Job, Stage: st.id.Stage, Index: task}, Number: number}
}

func (s *Scheduler) stage(id model.StageID) (*stage, error) {
	j := s.byID[id.Job]
	if j == nil {
		return nil, fmt.Errorf("no job %s", id.Job)
	}
	if id.Stage < 0 || id.Stage >= len(j.stages) {
		return nil, fmt.Errorf("no stage %s", id)
	}
	return j.stages[id.Stage], nil
}

func (s *Scheduler) task(id model.TaskID) (*stage, *task, error) {
	st, err := s.stage(id.StageID())
	if err != nil {
		return nil, nil, err
	}
	if id.Index < 0 || id.Index >= len(st.tasks) {
		return nil, nil, fmt.Errorf("no task %s", id)
	}
	return st, &st.tasks[id.Index], nil
}

func compareIncarnation(a, b model.Incarnation) int {
	return cmp.Or(cmp.Compare(a.Executor, b.Executor), cmp.Compare(a.Number, b.Number))
}

func (s *Scheduler) search(on model.Incarnation) (int, bool) {
	return slices.BinarySearchFunc(s.executors, on, func(x *executor, on model.Incarnation) int {
		return compareIncarnation(x.on, on)
	})
}

// executor returns an incarnation that is not lost, or nil.
func (s *Scheduler) executor(on model.Incarnation) *executor {
	if i, ok := s.search(on); ok {
		return s.executors[i]
	}
	return nil
}

// ensure returns an incarnation that is not lost, and adds it if it is new.
func (s *Scheduler) ensure(on model.Incarnation) *executor {
	i, ok := s.search(on)
	if !ok {
		s.executors = slices.Insert(s.executors, i, &executor{on: on})
	}
	return s.executors[i]
}

// name is ensure for a durable fact.
func (s *Scheduler) name(on model.Incarnation) *executor {
	x := s.ensure(on)
	x.named = true
	return x
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
