package process

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/executor/runner"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/pending"
	"github.com/sluice-engine/sluice/storage/postpone"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/stores"
)

// Attempts describes how a process runs attempts.
type Attempts struct {
	Executor model.ExecutorID
	Memory   int64 // the limit of the process
	Scratch  *scratch.Space
	Indexes  *store.Cache // reads map outputs
	Stores   *stores.Set
	Parts    *storage.Buffers // of the uploads of all attempts
	// Cache is that of the only job of this process; nil on a cluster.
	Cache *readfs.Cache
	// Syncs, if set, postpones the syncs of staged files.
	Syncs *postpone.Syncs
	// Buffers hold the pages of all attempts. Unused ones are returned to the system after a failed attempt, and when no
	// attempt has begun or ended for the time Idle.
	Buffers *memory.Buffers
	Idle    time.Duration
	HostID  string          // of the host whose files this process can read by path
	Pool    *transport.Pool // connections to other executors; nil if there are none
	Fetches *fetch.Tracker  // executor.Config.Fetches
	Remote  bool            // blocks of this host are fetched over gRPC too
	// Source returns the rows of a job that does not read them from files (runner.Env.Source); nil for other jobs.
	Source   func(context.Context, *model.JobConf) (input.Source, error)
	DuckDB   *DuckDB
	Commands bool // attempts may run commands
	// Protected are the paths of an executor that no job may use; nil in a process that runs the job of its own user.
	// IsSecret reports whether a word is one of its tokens.
	Protected *model.Access
	IsSecret  func(string) bool
	Log       *slog.Logger
}

// guard returns what confines an attempt.
func (o Attempts) guard(a model.Assignment) *confine.Guard {
	if o.Protected == nil {
		return nil
	}
	access, _ := a.Access.Protecting(*o.Protected)
	return confine.New(access, o.IsSecret)
}

// Run returns the function with which an executor runs attempts.
func (o Attempts) Run() executor.RunFunc {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	giveBack := func() {
		if err := o.Buffers.Trim(); err != nil {
			o.Log.Warn("unused memory cannot be returned to the system", "error", err)
		}
	}
	trim := time.AfterFunc(o.Idle, giveBack)
	disk := o.Scratch.FS()
	if o.Syncs != nil {
		disk = o.Syncs.Owing(disk)
	}
	limit := runner.NewMemoryLimit(o.Memory-programBytes, AttemptMemory(o.Memory), o.Memory)
	return func(ctx context.Context, dir string, budget int64, a model.Assignment,
		progress func(model.Progress)) (_ model.AttemptResult, err error) {
		trim.Stop()
		o.Buffers.Begin()
		defer func() {
			o.Buffers.End()
			if err != nil {
				giveBack()
			}
			trim.Reset(o.Idle)
		}()
		var tally storage.Tally
		ctx = storage.WithEncryption(storage.WithTally(ctx, &tally), a.Conf.Encryption())
		var db *duckdb.Program
		if a.Program != nil && a.Program.SQL != "" {
			if db, err = o.DuckDB.Find(); err != nil {
				return model.AttemptResult{}, err
			}
		}
		guard := o.guard(a)
		local := pending.Of(ctx).FS(guard.AttemptFS(disk, dir), dir)
		input := inputOf(ctx, local, o.Stores, o.Cache, a)
		unsent := &partFiles{fs: local, space: o.Scratch, dir: filepath.Join(dir, a.Attempt.String()+".parts")}
		files, err := filesOf(ctx, input, o.Stores, a, o.Parts, unsent)
		if err != nil {
			return model.AttemptResult{}, errors.Join(err, input.Close())
		}
		blocks := fetch.Options{FS: o.Indexes, HostID: o.HostID, Remote: o.Remote}
		if o.Pool != nil {
			blocks.Dial, blocks.Forget = o.Pool.DialWindow, o.Pool.Forget
			blocks.Received = o.Pool.Received
			blocks.Tracker = o.Fetches
		}
		res, err := o.run(ctx, runner.Env{
			FS: files, ScratchDir: dir, MemoryBytes: budget, Buffers: o.Buffers, Executor: o.Executor, Host: host,
			Fetch: blocks, Progress: progress, Source: o.Source, DuckDB: db, AllowExec: o.Commands, MemoryLimit: limit,
			ScratchFree: func() int64 { return o.Scratch.Room(dir) },
			Confine:     guard.Command, Log: o.Log,
		}, a)
		if bucket, ok := files.(*remote.Files); ok && err == nil && res.Write != nil {
			res.Write.KeyNote = bucket.KeyNote()
		}
		err = errors.Join(err, input.Close(), unsent.close())
		use := tally.Counts().Use()
		if res.Map != nil {
			res.Map.Store = use
		}
		if res.Write != nil {
			res.Write.Store = use
			unsent.addTo(res.Write)
		}
		return res, err
	}
}

// run runs an attempt, and stops its program if that fills the scratch disk.
func (o Attempts) run(ctx context.Context, env runner.Env, a model.Assignment) (res model.AttemptResult, err error) {
	if a.Program == nil {
		return runner.Run(ctx, env, a)
	}
	err = o.Scratch.Supervise(ctx, filepath.Join(env.ScratchDir, a.Attempt.String()), func(ctx context.Context) (err error) {
		res, err = runner.Run(ctx, env, a)
		return err
	})
	if err != nil && a.Program.Tentative && model.AsFailure(err, model.ReasonIO).Reason == model.ReasonDiskFull {
		err = model.Outgrown(err)
	}
	return res, err
}
