package runner_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/executor/runner"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// attempt runs one of several attempts of the job's only task.
func (j *job) attempt(ctx context.Context, number int) (model.AttemptResult, error) {
	env := j.env
	env.FS = j.fs
	return runner.Run(ctx, env, model.Assignment{
		Attempt: model.AttemptID{Task: model.TaskID{Job: j.conf.Job}, Number: number},
		Spec:    model.TaskSpec{Kind: model.TaskDirect, Split: &j.splits[0]}, Conf: j.conf, Threads: j.threads,
	})
}

// listed returns the staged names in a manifest.
func listed(t *testing.T, manifest string) map[string]bool {
	t.Helper()
	f, err := os.Open(manifest)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	names := map[string]bool{}
	for lines := json.NewDecoder(f); ; {
		var s model.StagedFile
		err := lines.Decode(&s)
		if errors.Is(err, io.EOF) {
			return names
		}
		if err != nil {
			t.Fatal(err)
		}
		names[s.Staged] = true
	}
}

// TestInterruptedFusedTaskGoesOn interrupts attempts at any time, by cancelling them or by letting the process end. The
// next attempt uses the finished files, and the output has every row once.
func TestInterruptedFusedTaskGoesOn(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	rapid.Check(t, func(rt *rapid.T) {
		files := randomFiles(t, rt, randomSchema(rt))
		want := map[string]int{}
		for _, f := range files {
			countRows(t, f, nil, want)
		}
		j := newJob(t, files, len(files), rapid.SampledFrom(fusedPartitionings).Draw(rt, "partitioning"))
		j.conf.PieceRows = int64(rapid.IntRange(1, 40).Draw(rt, "pieceRows"))
		j.conf.RowGroupBytes = int64(rapid.IntRange(500, 5_000).Draw(rt, "rowGroup"))
		j.conf.TargetFileBytes = int64(rapid.IntRange(1000, 10_000).Draw(rt, "target"))
		j.env.MemoryBytes = int64(rapid.IntRange(1, 500_000).Draw(rt, "memory"))
		j.threads = rapid.IntRange(1, 8).Draw(rt, "threads")
		j.sortBy(t, rapid.SampledFrom([][]string{nil, nil, nil, {"id"}}).Draw(rt, "sort by"))
		j.fuse()

		attempts := rapid.IntRange(1, 3).Draw(rt, "interruptions")
		for n := range attempts {
			ctx, cancel := context.WithCancelCause(t.Context())
			if rapid.Bool().Draw(rt, "cancelled") {
				left := rapid.IntRange(1, 60).Draw(rt, "reports")
				j.env.Progress = func(model.Progress) {
					left--
					if left == 0 {
						cancel(errors.New("interrupted"))
					}
				}
			} else {
				j.fs = &vfs.FaultFS{FS: vfs.OS, FailAt: int64(rapid.IntRange(10, 600).Draw(rt, "operations")), Crash: true}
			}
			res, err := j.attempt(ctx, n)
			cancel(nil)
			j.fs = vfs.OS
			j.env.Progress = nil
			if err == nil { // the attempt had finished before
				j.writes = append(j.writes, *res.Write)
				break
			}
		}
		if len(j.writes) == 0 {
			res, err := j.attempt(t.Context(), attempts)
			if err != nil {
				rt.Fatal(err)
			}
			j.writes = append(j.writes, *res.Write)
		}
		for i := range j.writes {
			j.publish(t, &j.writes[i])
		}
		j.checkOutput(t, want)
	})
}

// TestFilesOfADeadAttemptAreUsed ends attempts at later and later steps, until one finishes. Attempts that end late
// leave files, which the next attempt uses.
func TestFilesOfADeadAttemptAreUsed(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	files, want := typesFiles(t, 17, 4, 200, 3)
	died, helped := 0, 0
	for step := int64(20); ; step += 40 {
		j := newJob(t, files, len(files), byValue)
		j.threads, j.env.MemoryBytes = 1, 100_000
		j.conf.PieceRows = 10
		j.conf.TargetFileBytes = 4_000
		j.conf.RowGroupBytes = 1_000
		j.fuse()
		j.fs = &vfs.FaultFS{FS: vfs.OS, FailAt: step, Crash: true}
		if _, err := j.attempt(t.Context(), 0); err == nil {
			break
		}
		died++
		j.fs = vfs.OS
		res, err := j.attempt(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		for name := range listed(t, res.Write.Manifest.Path) {
			if !strings.HasPrefix(filepath.Base(name), res.Write.Attempt.String()+"-") {
				helped++
				break
			}
		}
		j.writes = append(j.writes, *res.Write)
		j.publish(t, res.Write)
		j.checkOutput(t, want)
	}
	if helped < died/4 {
		t.Errorf("of %d interrupted attempts, %d left files that the next one used", died, helped)
	}
	t.Logf("of %d interrupted attempts, %d left files that the next one used", died, helped)
}

// With little memory most of 150 partitions share their pages. The key of shared pages has a number like a partition,
// and must not get the file that an earlier attempt has written for the partition with this number.
func TestSharedPagesTakeOverNoFile(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	files, want := typesFiles(t, 17, 2, 150, 3)
	for step := int64(20); ; step *= 2 {
		j := newJob(t, files, len(files), model.Partitioning{Kind: model.PartitionRoundRobin, N: 150})
		j.threads, j.env.MemoryBytes = 1, 8
		j.fuse()
		j.fs = &vfs.FaultFS{FS: vfs.OS, FailAt: step, Crash: true}
		if _, err := j.attempt(t.Context(), 0); err == nil {
			return
		}
		j.fs = vfs.OS
		res, err := j.attempt(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		j.writes = append(j.writes, *res.Write)
		j.publish(t, res.Write)
		j.checkOutput(t, want)
	}
}
