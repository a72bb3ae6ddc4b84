package publish

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// memoryDir returns a temporary directory in memory, if the system has one: these tests create thousands of small files
// and sync each of them.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "sluice-publish-") //nolint:usetesting // t.TempDir is on disk
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// crashCase is a publication, and the two outputs that may exist after a crash.
type crashCase struct {
	mode          model.Mode
	seeded        bool
	before, after string
}

var crashCases = []crashCase{
	{model.ModeError, false, "", newTree},
	{model.ModeIgnore, false, "", newTree},
	{model.ModeAppend, false, "", newTree},
	{model.ModeOverwrite, true, oldTree, newTree},
	{model.ModeAppend, true, oldTree,
		"_SUCCESS=\ndeep/x=1/y.parquet=older\ntype=a/old.parquet=old\ntype=a/part-0.parquet=aaaa\ntype=b/part-0.parquet=bb\ntype=b/part-1.parquet=b"},
	{model.ModeOverwritePartitions, true, oldTree,
		"_SUCCESS=\ndeep/x=1/y.parquet=older\ntype=a/part-0.parquet=aaaa\ntype=b/part-0.parquet=bb\ntype=b/part-1.parquet=b"},
	{model.ModeCompact, true, oldTree,
		"_SUCCESS=\ndeep/x=1/y.parquet=older\ntype=a/part-0.parquet=aaaa\ntype=b/part-0.parquet=bb\ntype=b/part-1.parquet=b"},
}

// TestCrashAtEveryAction stops a publication at every file system call, from the claim to the last deletion, in every
// mode and layout. The next job there, or gc, must restore the old output or complete the new one, with no other files.
// After a crash that led to the new output, later crashes must never lead to the old one.
func TestCrashAtEveryAction(t *testing.T) { crashAtEveryAction(t, vfs.OS) }

// TestCrashAtEveryActionOnMacOS has the calls with which macOS makes many directories durable.
func TestCrashAtEveryActionOnMacOS(t *testing.T) {
	testpart.Only(t, "guards")
	crashAtEveryAction(t, vfs.SimulatedMac(nil))
}

func crashAtEveryAction(t *testing.T, fsys vfs.FS) {
	for _, c := range crashCases {
		for _, inside := range []bool{false, true} {
			name := string(c.mode)
			if c.seeded {
				name += " seeded"
			}
			if inside {
				name += " inside"
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				dir := memoryDir(t)
				committed := false
				for failAt := int64(0); ; failAt++ {
					got, fired := crashAt(t, fsys, dir, c, inside, failAt)
					if got != c.before && got != c.after {
						t.Fatalf("crash at %d: old and new files together, or other files:\n%s", failAt, got)
					}
					if committed && got != c.after {
						t.Fatalf("crash at %d: went back to the old data after the commit point", failAt)
					}
					committed = got == c.after
					if !fired {
						break
					}
				}
				if !committed {
					t.Error("no crash led to the new output")
				}
			})
		}
	}
}

// crashAt publishes, stops at one call, runs the next job or gc, and returns the tree after it.
func crashAt(t *testing.T, fsys vfs.FS, dir string, c crashCase, inside bool, failAt int64) (got string, fired bool) {
	parent := filepath.Join(dir, "lake")
	out := filepath.Join(parent, "mart")
	if err := os.Mkdir(parent, 0o777); err != nil {
		t.Fatal(err)
	}
	if c.seeded {
		seed(t, out)
	}
	crash := &vfs.FaultFS{FS: fsys, FailAt: failAt, Crash: true}
	w := &world{t: t, fs: crash, out: out, job: "j1", inside: inside}
	err := w.prepare(c.mode)
	if err == nil {
		if c.mode == model.ModeCompact { // a compaction replaces the files that it has read
			w.args.Replacement.Files = w.args.Replacement.Files[1:]
		}
		err = w.publish()
	}
	otherError := err != nil && !errors.Is(err, vfs.ErrInjected)
	if (err != nil) != crash.Fired() || otherError {
		t.Fatalf("crash at %d: fired=%v, but the job returned %v", failAt, crash.Fired(), err)
	}
	if w.claim != nil {
		_ = w.claim.Close() // releases the lock, as the end of the process does
	}
	if got := seen(t, out); got != dataOf(c.before) && got != dataOf(c.after) {
		t.Fatalf("crash at %d: a reader sees old and new files together:\n%s", failAt, got)
	}
	withoutWaiting(t, func(t *testing.T) {
		if failAt%2 == 0 {
			if _, err := Collect(t.Context(), vfs.OS, parent, Sweep{Job: "gc"}); err != nil {
				t.Fatalf("crash at %d: gc: %v", failAt, err)
			}
			return
		}
		next, p, err := Prepare(t.Context(), vfs.OS, Order{Job: "j2", Out: out, Mode: model.ModeAppend})
		if err == nil {
			err = next.Abandon(p.StagingDir)
		}
		if err != nil {
			t.Fatalf("crash at %d: the next job: %v", failAt, err)
		}
	})
	got = strings.ReplaceAll(tree(t, parent), "mart/", "")
	if err := os.RemoveAll(parent); err != nil {
		t.Fatal(err)
	}
	return got, crash.Fired()
}

// TestAJobIsResumedAfterACrashInItsPreparation has a second preparation, which finds the files of the first one.
func TestAJobIsResumedAfterACrashInItsPreparation(t *testing.T) {
	for _, c := range crashCases {
		if c.mode == model.ModeCompact {
			continue // it is prepared like an append
		}
		t.Run(string(c.mode), func(t *testing.T) {
			t.Parallel()
			dir := memoryDir(t)
			for failAt := int64(0); resumeAfterCrash(t, dir, c, failAt); failAt++ {
			}
		})
	}
}

// resumeAfterCrash stops a preparation at one call and runs the job again. It reports whether that call exists.
func resumeAfterCrash(t *testing.T, dir string, c crashCase, failAt int64) bool {
	parent := filepath.Join(dir, strconv.FormatInt(failAt, 10))
	w := &world{t: t, fs: vfs.OS, out: filepath.Join(parent, "mart"), job: "j1"}
	if err := os.Mkdir(parent, 0o777); err != nil {
		t.Fatal(err)
	}
	if c.seeded {
		seed(t, w.out)
	}
	crash := &vfs.FaultFS{FS: vfs.OS, FailAt: failAt, Crash: true}
	first, _, err := Prepare(t.Context(), crash, Order{Job: w.job, Token: "token", Out: w.out, Mode: c.mode})
	if err == nil {
		_ = first.Close() // releases the lock, as the end of the process does
	}
	withoutWaiting(t, func(t *testing.T) {
		if err = w.prepare(c.mode); err == nil {
			err = w.publish()
		}
		if err != nil {
			t.Fatalf("crash at %d: the resumed job: %v", failAt, err)
		}
	})
	if got := strings.ReplaceAll(tree(t, parent), "mart/", ""); got != c.after {
		t.Fatalf("crash at %d: got:\n%s\nwant:\n%s", failAt, got, c.after)
	}
	return crash.Fired()
}

// seen returns the files that Sluice reads there, one per line.
func seen(t *testing.T, out string) string {
	t.Helper()
	found, err := Settled(vfs.OS, []string{out}, func() ([]parquet.Found, error) {
		return parquet.List(context.Background(), vfs.OS, []string{out})
	})
	if err != nil && model.AsFailure(err, "").Reason != model.ReasonUser { // there are no files
		t.Fatal(err)
	}
	var lines []string
	for _, f := range found {
		lines = append(lines, f.RelPath)
	}
	return strings.Join(lines, "\n")
}

// dataOf returns the names of the data files in a tree.
func dataOf(tree string) string {
	var lines []string
	for line := range strings.Lines(tree) {
		if name, _, _ := strings.Cut(line, "="); name != "_SUCCESS" {
			lines = append(lines, line[:strings.LastIndex(line, "=")])
		}
	}
	return strings.Join(lines, "\n")
}

func TestCollectKeepsFilesOfRunningAndRecentJobs(t *testing.T) {
	parent := t.TempDir()
	out := filepath.Join(parent, "mart")
	seed(t, out)
	w := &world{t: t, fs: vfs.OS, out: out, job: "j1"}
	if err := w.prepare(model.ModeAppend); err != nil {
		t.Fatal(err)
	}
	before := tree(t, parent)
	fate := func(s Sweep) Fate {
		t.Helper()
		s.Job = "gc"
		left, err := Collect(context.Background(), vfs.OS, parent, s)
		if err != nil || len(left) != 1 || left[0].Job != "j1" || left[0].Out != out || left[0].Files != 4 {
			t.Fatalf("got %+v, %v; want 4 files of job j1 for %s", left, err, out)
		}
		return left[0].Fate
	}
	if f := fate(Sweep{}); f != FateAlive {
		t.Errorf("a running job: %s", f)
	}
	if err := w.claim.Close(); err != nil {
		t.Fatal(err)
	}
	if f := fate(Sweep{OlderThan: 1 << 60}); f != FateKept {
		t.Errorf("a job that died a moment ago: %s", f)
	}
	if f := fate(Sweep{DryRun: true}); f != FateRemoved {
		t.Errorf("a dry run: %s", f)
	}
	if got := tree(t, parent); got != before {
		t.Fatalf("something was changed:\n%s", got)
	}
	if f := fate(Sweep{}); f != FateRemoved {
		t.Errorf("at last: %s", f)
	}
	if got := tree(t, out); got != oldTree {
		t.Errorf("got:\n%s\nwant:\n%s", got, oldTree)
	}
}
