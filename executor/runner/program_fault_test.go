package runner_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/storage/vfs"

	"github.com/sluice-engine/sluice/executor/runner"
	"github.com/sluice-engine/sluice/model"
)

// programmed returns a job whose tasks run a program on a split of which a part is filtered out, so that it is copied.
func programmed(t *testing.T, p model.Program) (*job, func(context.Context) (model.AttemptResult, error)) {
	t.Helper()
	q := newQueried(t)
	events := q.file("events.parquet", "SELECT range AS id, 'text ' || range AS text FROM range(5000)")
	j := newJob(t, []string{events}, 1, model.Partitioning{Kind: model.PartitionNone})
	schema := j.conf.InputSchema
	j.conf.InputSchema, j.conf.Where = q.schema(events), "id > 100"
	p.Reads = []model.ProgramTable{{Name: "events", Schema: schema}}
	return j, func(ctx context.Context) (model.AttemptResult, error) {
		env := j.env
		env.FS = j.fs
		env.Fetch.FS = j.fs
		env.DuckDB = q.duckdb
		env.AllowExec = true
		env.Buffers = new(memory.Buffers)
		spec := model.TaskSpec{Task: model.TaskID{Job: j.conf.Job}, Kind: model.TaskDirect, Split: &j.splits[0]}
		res, err := runner.Run(ctx, env,
			model.Assignment{Attempt: model.AttemptID{Task: spec.Task}, Spec: spec, Conf: j.conf, Threads: 2, Program: &p})
		if n := env.Buffers.InUse(); err == nil && n != 0 {
			err = fmt.Errorf("%d bytes of buffers were not released", n)
		}
		return res, errors.Join(err, env.Buffers.Close())
	}
}

func TestFaultsOfPrograms(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	for name, p := range map[string]model.Program{"query": {SQL: "FROM events"}, "command": {Command: "cat"}} {
		t.Run(name, func(t *testing.T) {
			j, run := programmed(t, p)
			j.sweep(t, unix.ENOSPC, 0, func() (model.AttemptResult, error) { return run(t.Context()) })
		})
	}
}

// The program waits until its attempt is cancelled.
func TestCancelledProgram(t *testing.T) {
	started := filepath.Join(t.TempDir(), "started")
	if err := unix.Mkfifo(started, 0o600); err != nil {
		t.Fatal(err)
	}
	j, run := programmed(t, model.Program{Command: "echo >> " + started + "; sleep 1000 & wait"})
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		fd, err := unix.Open(started, unix.O_RDONLY, 0) // returns when the command opens the file, too
		if err == nil {
			_ = unix.Close(fd)
		}
		cancel()
	}()
	_, err := run(ctx)
	wantReason(t, err, model.ReasonKilled, "cancelled")
	if left := j.leftover(t); len(left) > 0 {
		t.Errorf("left %v", left)
	}
}

// The query returns its rows in another order after an interruption, so the files of the first attempt cannot be used.
func TestInterruptedQueryBeginsAgain(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	q := newQueried(t)
	events := q.file("events.parquet", "SELECT range AS id, 'text ' || range AS text FROM range(5000)")
	interrupted := 0
	for step := int64(20); ; step += 5 {
		j := newJob(t, []string{events}, 1, model.Partitioning{Kind: model.PartitionNone})
		j.conf.PieceRows = 100
		j.conf.TargetFileBytes = 4_000
		j.conf.RowGroupBytes = 1_000
		j.fuse()
		run := func(number int, order string) (model.AttemptResult, error) {
			env := j.env
			env.FS = j.fs
			env.DuckDB = q.duckdb
			task := model.TaskID{Job: j.conf.Job}
			return runner.Run(t.Context(), env, model.Assignment{
				Attempt: model.AttemptID{Task: task, Number: number}, Conf: j.conf, Threads: 1,
				Spec: model.TaskSpec{Task: task, Kind: model.TaskDirect, Split: &j.splits[0]},
				Program: &model.Program{SQL: "FROM events ORDER BY id " + order,
					Reads: []model.ProgramTable{{Name: "events", Schema: j.conf.InputSchema}}},
			})
		}
		j.fs = &vfs.FaultFS{FS: vfs.OS, FailAt: step, Crash: true}
		if _, err := run(0, "ASC"); err == nil {
			break
		}
		interrupted++
		j.fs = vfs.OS
		res, err := run(1, "DESC")
		if err != nil {
			t.Fatal(err)
		}
		if got := q.rows(output(t, res.Write),
			"SELECT count(*) AS n, count(DISTINCT id) AS ids FROM t"); strings.TrimSpace(got) != `[{"n":5000,"ids":5000}]` {
			t.Fatalf("interrupted at step %d: %s", step, got)
		}
	}
	if interrupted < 10 {
		t.Errorf("interrupted only %d times: the steps are too large", interrupted)
	}
}
