// Package embedded runs one job in this process, without a cluster.
//
// It is internal to Sluice. Programs use package client.
package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/stores"
)

// MinMemory is the least Options.Memory that users can choose. With less, jobs spill many small files.
const MinMemory = 128 << 20

// Options of a job that runs in one process.
type Options struct {
	// TempDirs are the directories for scratch data. The first one also contains the journal. Empty:
	// process.DefaultTempDir.
	TempDirs []string
	Threads  int   // at least 1; fewer are used if Memory is small
	Slots    int   // map tasks at a time; 0: as many as suit the job. A fused job with a shuffle uses one
	Memory   int64 // bytes that the process may use
	// TempLimit is the most bytes in each of TempDirs; 0: the free space of its disk.
	TempLimit int64
	// TempReserve remains free on the disks of TempDirs.
	TempReserve scratch.Reserve
	// Execution is how the job runs; empty means fused.
	Execution model.Execution
	Logger    *slog.Logger
	// DuckDB is the path of the program that runs queries; empty means the one in PATH.
	DuckDB string
	// JobFile is the source of the job, or nil. Resume returns an error if the file has changed.
	JobFile *JobFile
	// Source, if set, returns the rows of the job's only attempt. The files of the input provide the schema for the plan.
	Source func(context.Context, *model.JobConf) (input.Source, error)
	// Compaction is what a work.DryRun has returned for the same job, so that its plan does not read the footers again;
	// may be nil.
	Compaction *compact.Selection
	// NoResume cancels an interrupted job although some of its tasks are finished.
	NoResume bool
	// ToResult states that the output is a Result. Such a job has no journal, and cannot be resumed.
	ToResult bool
	// Metrics, if set, count what the job does.
	Metrics *monitor.Metrics
	// oldFile is what a job with SingleFile replaces.
	oldFile replace.File
	// file is what that job writes.
	file plan.File
	// Files, when set, is called with the files of the new output before they are committed; again if that step is
	// repeated.
	Files func([]model.FileReceipt)

	// attemptMemory replaces the memory that an attempt may use, so that tests spill small data; 0 changes nothing.
	attemptMemory int64
	// beforeAttempt, if set, lets a test act between two tasks.
	beforeAttempt func(*model.Assignment)
	// Stores replaces the object stores in tests. The job closes them.
	Stores *stores.Set
}

// journalFile is the journal of a job that runs in one process, in the first of its run directories.
const journalFile = "journal.db"

// Run runs one job in this process, with the coordinator and the executor of a cluster, a session of two
// channels, and a journal on disk. It calls watch, which may be nil, with every state of the job.
//
// Cancelling ctx interrupts the job. If tasks are finished the job is suspended: the error is *Suspended, and Resume
// continues it. A job that is publishing runs to its end. Any other job is cancelled, which is its returned state. A
// job that has ended leaves no files in the temporary directories or next to the output.
//
// If a scratch disk does not answer for stallLimit, Run returns an error, and the job stops as if it were killed.
func Run(ctx context.Context, o Options, spec model.JobSpec,
	watch func(model.JobStatus)) (st model.JobStatus, err error) {
	if spec.IsSchedule() {
		return st, model.Failf(model.ReasonUser, "the options every and compact are for jobs that read files")
	}
	if spec.SingleFile {
		return runToFile(ctx, o, spec, watch)
	}
	e, err := o.open()
	if err != nil {
		return st, err
	}
	e.space.SetLimit(int64(spec.MaxScratch))
	o.Execution = cmp.Or(o.Execution, model.ExecutionFused)
	if o.Execution == model.ExecutionFused && !spec.NoShuffle {
		e.o.Slots = 1
	}
	if len(spec.Stages) > 0 {
		e.o.Slots, e.machine = e.o.programSlots(), layout.Machine{}
		defer e.startDuckDB()()
	}
	submit := func(ctx context.Context, co *coordinator.Coordinator) (model.JobID, error) {
		id, err := co.Submit(process.WithOrigin(ctx, false), spec, "")
		if err != nil || o.ToResult {
			return id, err
		}
		return id, e.markNew(id)
	}
	return e.supervise(ctx, watch, func(watch func(model.JobStatus)) (model.JobStatus, error) {
		return e.run(ctx, o.Execution, watch, submit, true)
	})
}

// programMemory is the memory for each program that runs at the same time as others.
const programMemory = 1 << 30

// startDuckDB starts one DuckDB for the plan and one for the first task, if the memory has room while they wait.
func (e *embedded) startDuckDB() (stop func()) {
	db, err := e.duckdb.Find() // the plan reports the error
	if err != nil || e.o.Memory < programMemory {
		return func() {}
	}
	return db.StartEarly(2, filepath.Join(e.space.Dirs()[0], "duckdb"))
}

// programSlots is how many tasks of a job with programs run at the same time. Each has phases with little work, in
// which the others use the processor.
func (o *Options) programSlots() int {
	return int(min(max(o.Memory/programMemory, 1), int64(max(o.Threads, 1))))
}

// Suspended is the error of a job that was interrupted and that Resume can continue.
type Suspended struct{ Job model.JobID }

func (s *Suspended) Error() string {
	return fmt.Sprintf("interrupted: `sluice resume %s` continues the job", s.Job)
}

// Unwrap returns context.Canceled, because a signal or the caller interrupted the job.
func (s *Suspended) Unwrap() error { return context.Canceled }

// embedded is the process of one job.
type embedded struct {
	o       Options
	duckdb  *process.DuckDB
	space   *scratch.Space
	stores  *stores.Set
	cache   *readfs.Cache
	adopted []string // run directories of the job from before it was resumed
	rows    []string // run directories with the rows that a writer or standard input delivered
	results resultSpace
	draft   draft // zero for a job that is resumed
	// machine is zero unless several tasks may divide the only slot.
	machine layout.Machine
	// fewerThreads is a note if the memory has no room for all threads.
	fewerThreads string
	// alive has the values of the caller's context, and is cancelled when supervise abandons the job.
	alive context.Context
}

// WriterScratch is the kind of run directories in which a program collects the rows of a job. They are kept as long as
// the job can be resumed.
const WriterScratch = "writer"

func (o Options) open() (*embedded, error) {
	space, memory, err := process.OpenScratch(o.TempDirs, o.TempLimit, o.TempReserve, 0, "run", o.Memory, o.Logger)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "%w", err)
	}
	space.Sweep()
	process.TuneCollector(memory)
	o.Memory = memory
	e := &embedded{o: o, duckdb: &process.DuckDB{Path: o.DuckDB}, space: space,
		stores: cmp.Or(o.Stores, process.OpenTaskStores(memory, o.Threads)), cache: process.NewCache(memory)}
	e.results.tempDirs, e.results.log = o.TempDirs, o.Logger
	e.o.Threads, e.fewerThreads = process.Threads(o.Threads, memory)
	e.o.Slots = min(o.Slots, e.o.Threads)
	m := process.Machine(o.Threads, memory)
	if o.Slots == 0 && o.Source == nil && !o.ToResult && m.Tasks(layout.LeastTaskMemory) > 1 {
		e.machine = m
	}
	if o.Compaction != nil {
		e.cache = o.Compaction.Cache
	}
	if o.Metrics != nil {
		count := o.Metrics.Throttled()
		e.stores.CountThrottled(count)
		if o.Compaction != nil { // its files were examined with other stores
			count(o.Compaction.Store.Throttled)
		}
	}
	return e, nil
}

// close removes the scratch data of the job, unless keep has released it.
func (e *embedded) close() error {
	e.o.Logger.Debug("scratch space is released", "peak_bytes", e.space.Peak())
	return errors.Join(e.stores.Close(), e.space.Close(), e.results.close())
}

// keep releases the scratch data without removing it, for a process that resumes the job.
func (e *embedded) keep() error {
	return errors.Join(e.space.Leave(slices.Concat(e.space.Dirs(), e.adopted, e.rows)...), e.results.keep())
}

// run replays the journal, and runs the job that begin returns until it has ended or is suspended.
func (e *embedded) run(ctx context.Context, execution model.Execution, watch func(model.JobStatus),
	begin beginFunc, isNew bool) (st model.JobStatus, err error) {
	log, fsys, err := e.durability(isNew)
	if err != nil {
		return st, err
	}
	files := work.New(work.Config{
		Site: plan.Site{FS: fsys, Stores: e.stores, Threads: e.o.Threads, Execution: execution, DuckDB: e.duckdb.Find,
			Memory: e.o.Memory, Warn: func(text string) { e.o.Logger.Warn(text) }, Cache: e.cache,
			FewerThreads: e.fewerThreads, OldFile: e.o.oldFile, File: e.o.file,
			Machine: e.machine, ReadsOnce: e.o.Source != nil},
		Published: e.o.Files, Compaction: e.o.Compaction, Scratch: e.space, ResultSpace: e.results.dir,
	})
	conf := coordinator.Config{Log: log, Work: files, Logger: e.o.Logger, Core: core.Config{OneProcess: true}}
	if e.o.Metrics != nil {
		conf.Observe = e.o.Metrics.Jobs().Observe
	}
	co, err := coordinator.New(conf)
	if err != nil {
		return st, errors.Join(err, log.Close())
	}
	st, err = e.runJob(ctx, co, watch, begin)
	var s *Suspended
	abandoned := e.alive.Err() != nil && err != nil
	if errors.As(err, &s) || abandoned {
		return st, errors.Join(err, e.endDraft(s), e.keep())
	}
	return st, errors.Join(err, e.endDraft(nil))
}

// beginFunc submits a job, or returns the id of the job in the journal.
type beginFunc func(context.Context, *coordinator.Coordinator) (model.JobID, error)

// backend is a coordinator with the method that otherwise belongs to the listening process.
type backend struct {
	*coordinator.Coordinator
	discovery transport.Discovery
}

// Discover implements transport.SessionBackend.
func (b backend) Discover(context.Context) (transport.Discovery, error) { return b.discovery, nil }

// runJob runs coordinator and executor until the job has ended or is suspended.
func (e *embedded) runJob(ctx context.Context, co *coordinator.Coordinator, watch func(model.JobStatus),
	begin beginFunc) (st model.JobStatus, err error) {
	all, stop := context.WithCancel(e.alive)
	var wg sync.WaitGroup
	var coErr, exErr error
	wg.Go(func() { coErr = co.Run(all) })
	buffers := process.LimitedBuffers(e.o.Threads, e.o.Memory)
	pipe := transport.NewPipe(backend{Coordinator: co, discovery: transport.Discovery{Version: version.Version}})
	defer func() {
		stop()
		err = errors.Join(err, pipe.Close())
		if !awaitEnd(&wg, &st) {
			return // an attempt may still use the buffers
		}
		for _, e := range []error{coErr, exErr} {
			if e != nil && !errors.Is(e, context.Canceled) {
				err = errors.Join(err, e)
			}
		}
		err = errors.Join(err, buffers.Close())
	}()
	ex, err := e.newExecutor(pipe, buffers)
	if err != nil {
		return st, err
	}
	exCtx, stopExecutor := context.WithCancel(all)
	defer stopExecutor()
	wg.Go(func() { exErr = ex.Run(exCtx) })
	if err := co.AwaitExecutor(all); err != nil {
		return st, err
	}
	id, err := begin(all, co)
	if err != nil {
		return st, err
	}
	return e.watch(ctx, all, co, id, ex, watch)
}

func (e *embedded) newExecutor(pipe *transport.Pipe, buffers *memory.Buffers) (*executor.Executor, error) {
	hostID, err := transport.HostID()
	if err != nil {
		return nil, err
	}
	const idle = 10 * time.Millisecond // the next attempt begins at once, and publishing needs no buffers
	indexes := process.NewIndexes(e.space, e.o.Memory)
	run := process.Attempts{
		Executor: "embedded", Scratch: e.space, Stores: e.stores, Buffers: buffers, Idle: idle, HostID: hostID,
		Indexes: indexes, Source: e.o.Source, DuckDB: e.duckdb, Commands: true, Log: e.o.Logger, Cache: e.cache,
		Parts: process.NewPartBuffers(e.o.Memory), Memory: e.o.Memory, Syncs: e.draft.syncs,
	}.Run()
	if e.o.Metrics != nil {
		run = e.o.Metrics.Attempts(run)
	}
	ex, err := executor.New(executor.Config{
		ID: "embedded", Scratch: e.space, Indexes: indexes, HostID: hostID, Addr: "embedded",
		Threads: e.o.Threads, Slots: max(e.o.Slots, 1), Memory: process.AttemptMemory(e.o.Memory), Log: e.o.Logger,
		Open: func(ctx context.Context) (executor.Session, error) { return pipe.OpenSession(ctx) },
		Run: func(ctx context.Context, dir string, budget int64, a model.Assignment,
			progress func(model.Progress)) (model.AttemptResult, error) {
			if e.o.beforeAttempt != nil {
				e.o.beforeAttempt(&a)
			}
			res, err := run(ctx, dir, cmp.Or(e.o.attemptMemory, budget), a, progress)
			return res, withoutOutageOfDisks(err)
		},
		// The plan of a job with queries needs DuckDB, so it is known to exist before the first attempt.
		DuckDB: duckdb.Tested, Commands: true, MaxReducing: process.MaxReducing(e.o.Memory),
		MaxSlots: e.machine.Threads,
	})
	if err == nil {
		ex.Adopt(e.adopted)
	}
	return ex, err
}

// withoutOutageOfDisks keeps the error of a file from counting as an outage. One process waits only for stores: its own
// disk is more likely damaged than away.
func withoutOutageOfDisks(err error) error {
	isOwn := func(string) bool { return true }
	if model.UnreachedBy(err, nil) == model.UnreachedOutage && model.UnreachedBy(err, isOwn) == "" {
		return model.Unreached("").Mark(err)
	}
	return err
}

// watch waits for the job. Cancelling ctx asks the job to stop; cancelling all stops coordinator and executor.
func (e *embedded) watch(ctx, all context.Context, co *coordinator.Coordinator, id model.JobID, ex *executor.Executor,
	watch func(model.JobStatus)) (st model.JobStatus, err error) {
	watching, suspend := context.WithCancelCause(all)
	defer suspend(nil)
	interrupted := context.AfterFunc(ctx, func() {
		now, err := co.Job(all, id)
		switch {
		case err != nil || now.State == model.JobPublishing:
			return
		case e.o.NoResume, e.o.ToResult:
		// a resumed fused task keeps its finished files
		case hasFinished(now), now.State == model.JobRunning && ex.FilesWritten() > 0:
			suspend(&Suspended{Job: id})
			return
		}
		if err := co.Cancel(all, id, "interrupted"); err != nil {
			e.o.Logger.Warn("the job cannot be cancelled", "error", err)
		}
	})
	defer interrupted()
	err = co.Watch(watching, id, func(s model.JobStatus) error {
		st = s
		if watch != nil {
			watch(s)
		}
		return nil
	})
	if s := new(Suspended); err != nil && errors.As(context.Cause(watching), &s) {
		return st, s
	}
	return st, err
}

// hasFinished reports whether a task is finished, which a resumed job does not repeat.
func hasFinished(st model.JobStatus) bool {
	return st.State == model.JobRunning &&
		slices.ContainsFunc(st.Stages, func(s model.StageStatus) bool { return s.Done > 0 })
}
