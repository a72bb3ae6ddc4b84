package publish

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// compaction replaces old.parquet by new.parquet in one directory of an output.
type compaction struct {
	*world
	rel, dir string
}

func (c *compaction) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *compaction) write(names ...string) {
	for _, name := range names {
		c.must(os.WriteFile(filepath.Join(c.dir, name), []byte("x"), 0o666))
	}
}

func newCompaction(t *testing.T, fsys vfs.FS, rel string, others ...string) *compaction {
	out := filepath.Join(memoryDir(t), "mart")
	c := &compaction{rel: rel, dir: filepath.Join(out, rel), world: &world{t: t, fs: fsys, out: out, job: "j1",
		files: map[string]string{filepath.Join(rel, "new.parquet"): "1234567"}}}
	c.must(os.MkdirAll(c.dir, 0o777))
	c.write(append(others, "old.parquet")...)
	return c
}

// begin claims the output for a job that is submitted when the files have an age.
func (c *compaction) begin(compactAfter string, age time.Duration) error {
	err := c.prepare(model.ModeCompact)
	c.args.Conf.Spec = model.JobSpec{Mode: model.ModeCompact, CompactAfter: compactAfter}
	c.args.Submitted = time.Now().Add(age)
	c.args.Replacement.Files = slices.DeleteFunc(c.args.Replacement.Files,
		func(f layout.OldFile) bool { return filepath.Base(f.Path) != "old.parquet" })
	return err
}

// names returns all files in and next to the output, relative to the compacted directory.
func (c *compaction) names() string {
	all := strings.ReplaceAll(tree(c.t, filepath.Dir(c.out)), filepath.Join("mart", c.rel)+"/", "")
	return strings.NewReplacer("=x", "", "=1234567", "", "\n", " ").Replace(all)
}

var compactedDirs = []string{".", "day=1"}

func TestACompactionExchangesNoDirectoryOfAnotherWriter(t *testing.T) {
	needExchange(t)
	for _, tc := range []struct {
		name, compactAfter string
		age                time.Duration
		others             string
		exchanged          bool
	}{
		{"keep, quiet", "1h", 2 * time.Hour, ".a.parquet.crc _SUCCESS a.parquet", true},
		{"keep, quiet without a mark", "1h", 2 * time.Hour, "", true},
		{"keep, a recent file", "0s", 50 * time.Minute, "_SUCCESS", false},
		{"keep, a temporary file", "1h", 2 * time.Hour, "a.parquet.tmp", false},
		{"keep, a lock", "1h", 2 * time.Hour, ".lock", false},
		{"compact, files from before the job", "", time.Minute, ".lock _SUCCESS", true},
		{"compact, a file during the job", "", -time.Minute, "a.parquet", false},
	} {
		for _, rel := range compactedDirs {
			c := newCompaction(t, vfs.OS, rel, strings.Fields(tc.others)...)
			// The files look like copies of rsync, which keeps their times.
			c.must(os.Chtimes(filepath.Join(c.dir, "old.parquet"), time.Time{}, time.Unix(1, 0)))
			before := inode(t, c.dir)
			c.must(c.begin(tc.compactAfter, tc.age))
			c.must(c.publish())
			if got := inode(t, c.dir) != before; got != tc.exchanged {
				t.Errorf("%s in %s: exchanged is %v, want %v", tc.name, rel, got, tc.exchanged)
			}
			if got, want := c.names(), strings.TrimSpace(tc.others+" new.parquet"); got != want {
				t.Errorf("%s in %s: got %s, want %s", tc.name, rel, got, want)
			}
		}
	}
}

func TestASuccessFileThatArrivesDuringTheExchangeStays(t *testing.T) {
	needExchange(t)
	for _, rel := range compactedDirs {
		c := newCompaction(t, nil, rel)
		c.fs = vfs.Simulated(func(call vfs.Call, names ...string) error {
			if call == vfs.CallExchange && names[1] == c.dir {
				return os.WriteFile(filepath.Join(c.dir, successFile), []byte("x"), 0o666)
			}
			return nil
		})
		c.must(c.begin("", time.Minute))
		c.must(c.publish())
		if got := c.names(); got != "_SUCCESS new.parquet" {
			t.Errorf("%s: got %s, want the mark and the new file", rel, got)
		}
	}
}

// TestCrashOfACompactionNextToAWriter stops a compaction at every call. Another program renames a file and removes
// _SUCCESS: before the job, just after its commit point, or after the crash.
func TestCrashOfACompactionNextToAWriter(t *testing.T) {
	testpart.Only(t, "slow")
	for _, rel := range compactedDirs {
		for _, when := range []commit.Step{commit.Record, commit.Finish, "recovery"} {
			t.Run(fmt.Sprintf("%s before %s", rel, when), func(t *testing.T) {
				t.Parallel()
				committed := false
				for failAt, fired := int64(0), true; fired; failAt++ {
					crash := &vfs.FaultFS{FS: vfs.OS, FailAt: failAt, Crash: true}
					got := crashNextToAWriter(newCompaction(t, crash, rel, "a.parquet", successFile), when)
					undone := got == "b.parquet old.parquet" && !committed
					committed, fired = got == "b.parquet new.parquet", crash.Fired()
					if !committed && (!undone || !fired) {
						t.Fatalf("crash at %d: got %s", failAt, got)
					}
				}
			})
		}
	}
}

func crashNextToAWriter(c *compaction, when commit.Step) (names string) {
	var used uint64 // the directory in which the writer has worked
	write := func() {
		if used == 0 {
			used = inode(c.t, c.dir)
			c.must(os.Rename(filepath.Join(c.dir, "a.parquet"), filepath.Join(c.dir, "b.parquet")))
			c.must(os.Remove(filepath.Join(c.dir, successFile)))
		}
	}
	age := 2 * time.Hour
	if when == commit.Record {
		age = 0
	}
	err := c.begin("1h", age)
	for _, step := range allSteps {
		if step == when {
			write()
		}
		if err == nil {
			_, err = (&Publisher{FS: c.fs, CountRows: rowsOf}).Do(c.t.Context(), step, c.args)
		}
	}
	if !errors.Is(err, vfs.ErrInjected) {
		c.must(err)
	}
	if c.claim != nil {
		_ = c.claim.Close() // releases the lock, as the end of the process does
	}
	write()
	if got := seen(c.t, c.out); strings.Contains(got, "old") == strings.Contains(got, "new") {
		c.t.Fatalf("Sluice reads %q, want either the old or the new file", got)
	}
	withoutWaiting(c.t, func(t *testing.T) {
		if _, err := Collect(t.Context(), vfs.OS, filepath.Dir(c.out), Sweep{Job: "gc"}); err != nil {
			t.Fatal(err)
		}
	})
	if inode(c.t, c.dir) != used {
		c.t.Fatal("the directory was exchanged after the writer had begun")
	}
	return c.names()
}

func TestACompactionListsADirectoryThatKeepsChanging(t *testing.T) {
	dir, changes := t.TempDir(), int64(0)
	list := func() ([]parquet.Found, error) {
		changes++
		return []parquet.Found{{Path: dir + "/a.parquet"}}, os.Chtimes(dir, time.Time{}, time.Unix(changes, 0))
	}
	if found, err := SettledNextToWriters(vfs.OS, []string{dir}, list); err != nil || len(found) != 1 {
		t.Errorf("got %v and %v, want the file", found, err)
	}
}
