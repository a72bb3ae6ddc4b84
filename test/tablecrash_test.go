//sluice:part guards

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// tableJob is a job on a new testTable, and the arguments of wantTable after it.
type tableJob struct {
	mode  string
	ids   string
	files int
}

var tableJobs = []tableJob{{"compact", firstIDs, 3}, {"append", "63 2073", 12}, {"overwrite", "3 303", 3}}

// arguments returns the command of the job. rows are the ids from 100 to 102.
func (j tableJob) arguments(table testTable, rows string) []string {
	switch j.mode {
	case "compact":
		return on(table, "compact", table.name())
	case "append":
		return on(table, "repartition", rows, "--out", table.name(), "--mode", "append", "--key", "monday")
	}
	return on(table, "repartition", rows, "--out", table.name(), "--mode", j.mode)
}

// recover runs gc after a killed job. The table must then have its old rows or its new ones, and a repetition of the
// job must succeed.
func (j tableJob) recover(t *testing.T, table testTable, old, job []string) {
	t.Helper()
	mustSluice(t, on(table, "gc", table.name(), "--older-than", "0")...)
	if slices.Equal(table.live(), old) {
		table.checkFiles()
	} else {
		wantTable(t, table, j.ids, j.files)
	}
	mustSluice(t, job...)
	wantTable(t, table, j.ids, j.files)
}

// atCrashPoints runs subtests for the numbers of changes, until one reports that its job has ended before the change.
// first varies the numbers that an ordinary run tests.
func atCrashPoints(t *testing.T, first int, killed func(t *testing.T, at int) bool) {
	stride := 2*crashStride - 1 // odd, because the parity selects the fault in a bucket
	if os.Getenv("SLUICE_CRASHES") == "all" {
		first, stride = 0, 1
	}
	for at, more := first, true; more; at += stride {
		more = false
		t.Run(strconv.Itoa(at), func(t *testing.T) { more = killed(t, at) })
		if at == first && !more {
			t.Errorf("the job ended before change %d, want it killed", at)
		}
	}
}

// killAt runs a job that is killed before a change of the files below a directory. It reports whether the job has made
// so many changes.
func killAt(t *testing.T, under string, at int, job ...string) bool {
	t.Helper()
	setenv(t, "SLUICE_CRASH_AT", strconv.Itoa(at)) // the program under test ignores it
	setenv(t, "SLUICE_CRASH_UNDER", under)
	r := startProgram(t, killableProgram(t), commandDeadline, job...).wait()
	if r.code != -1 {
		r.mustExit(t, 0)
	}
	return r.code == -1
}

// TestKilledAtEveryChangeOfATable is TestKilledAtEveryChange for tables.
func TestKilledAtEveryChangeOfATable(t *testing.T) {
	t.Parallel()
	rows := tableRows(t, 100, 103)
	forEachFormat(t, func(t *testing.T, create func(*testing.T) testTable) {
		for i, j := range tableJobs {
			t.Run(j.mode, func(t *testing.T) {
				t.Parallel()
				atCrashPoints(t, 6*i, func(t *testing.T, at int) bool {
					table := create(t)
					old, job := table.live(), append(j.arguments(table, rows), "--temp-dir", t.TempDir())
					killed := killAt(t, table.dir(), at, job...)
					j.recover(t, table, old, job)
					return killed
				})
			})
		}
	})
}

// TestKilledWhileATableIsCreated requires that a plain reader finds no rows before the commit, and that gc leaves a
// complete table, or no file.
func TestKilledWhileATableIsCreated(t *testing.T) {
	t.Parallel()
	rows := tableRows(t, 0, 60)
	atCrashPoints(t, 5, func(t *testing.T, at int) bool {
		lake := t.TempDir()
		table := &deltaDir{t: t, root: lake + "/events"}
		job := []string{"repartition", rows, "--partition-by", "part", "--format", "delta", "--out", table.root, "--mode",
			"ignore", "--temp-dir", t.TempDir()}
		killed := killAt(t, lake, at, job...)
		wantNoPlainRows(t, table)
		mustSluice(t, "gc", lake, "--older-than", "0")
		mustSluice(t, job...)
		wantTable(t, table, firstIDs, 3)
		return killed
	})
}

// wantNoPlainRows requires that DuckDB reads no rows from the files of a Delta table that has no version.
func wantNoPlainRows(t *testing.T, table *deltaDir) {
	t.Helper()
	if len(table.commits()) > 0 {
		return
	}
	for _, pattern := range []string{"/**/*.parquet", "/*/*.parquet"} {
		if rows, err := judge.Text(t.Context(), "SELECT count(*)::VARCHAR FROM '"+table.root+pattern+"'"); err == nil {
			t.Errorf("%s has %s rows, want an error", pattern, rows)
		}
	}
	files, _ := filepath.Glob(table.root + "/part=*/part-*.parquet") // the pattern is valid
	for _, file := range files {
		partition := filepath.Dir(file)
		if rows, err := judge.Text(t.Context(), "SELECT count(*)::VARCHAR FROM '"+partition+"/*.parquet'"); err == nil {
			t.Errorf("%s has %s rows, want an error", partition, rows)
		}
	}
	if len(files) > 0 && table.url == "" {
		code := 4
		if _, err := os.Stat(table.root + "/_delta_log"); err == nil {
			code = 2 // the log is empty, so the table does not exist
		}
		sluice(t, "compact", table.root).mustExit(t, code)
		sluice(t, "repartition", table.root, "--no-shuffle", "--on-bad-file", "skip", "--out", t.TempDir()).mustExit(t, code)
	}
}

// TestKilledCreationIsRepeatedWithoutGC kills the job when one of its three files has its name.
func TestKilledCreationIsRepeatedWithoutGC(t *testing.T) {
	t.Parallel()
	dir, proxy := lake(t)
	table := &deltaDir{t: t, root: dir + "/events", url: "s3://lake/events"}
	job := []string{"repartition", tableRows(t, 0, 60), "--partition-by", "part", "--format", "delta", "--out", table.url,
		"--assume-safe-writers", "--temp-dir", t.TempDir()}
	k := newKiller()
	completes := []storage.Op{storage.OpCompleteUpload}
	proxy.Add(&s3test.Rule{Ops: completes, Key: "part=p2", Action: s3test.Action{Then: k.kill}})
	proxy.Add(&s3test.Rule{Ops: completes, Action: s3test.Action{Hang: true}})
	k.run(t, job...).mustExit(t, -1)
	proxy.Clear()
	wantNoPlainRows(t, table)
	mustSluice(t, job...)
	mustSluice(t, "gc", table.url)
	wantTable(t, table, firstIDs, 3)
}

// killer kills a process from the handler of a request, which can arrive before start has returned.
type killer struct {
	started chan struct{}
	p       *process
}

func newKiller() *killer { return &killer{started: make(chan struct{})} }

func (k *killer) run(t *testing.T, args ...string) result {
	k.p = start(t, commandDeadline, args...)
	close(k.started)
	return k.p.wait()
}

func (k *killer) kill() {
	<-k.started
	k.p.kill()
	<-k.p.ended
}

// TestKilledAtEveryChangeOfATableInABucket is TestKilledAtEveryChangeInABucket for a table.
func TestKilledAtEveryChangeOfATableInABucket(t *testing.T) {
	t.Parallel()
	dir, proxy := lake(t)
	rows, j := tableRows(t, 100, 103), tableJobs[1]
	atCrashPoints(t, 1, func(t *testing.T, at int) bool {
		table := newDelta(t, fmt.Sprint(dir, "/events-", at))
		table.url = fmt.Sprint("s3://lake/events-", at)
		old, job := table.live(), append(j.arguments(table, rows), "--assume-safe-writers", "--temp-dir", t.TempDir())
		k := newKiller()
		action := s3test.Action{Do: k.kill, Reset: true}
		if at%2 == 1 {
			action = s3test.Action{Then: k.kill}
		}
		killing := proxy.Add(&s3test.Rule{Ops: changing, Skip: at, Times: 1, Action: action})
		k.run(t, job...)
		proxy.Clear()
		j.recover(t, table, old, job)
		for name := range tree(t, dir) {
			if strings.Contains(name, "multipart/") && !strings.HasSuffix(name, "/") {
				t.Errorf("the bucket has %s, want no part of an upload", name)
			}
		}
		return killing.Fired() > 0
	})
}

// TestCommitOfAKilledJobArrivesLate delivers the commit before or after gc or resume. The rows are in the table once.
func TestCommitOfAKilledJobArrivesLate(t *testing.T) {
	t.Parallel()
	rows := tableRows(t, 100, 103)
	for _, name := range []string{"early gc", "late gc", "early resume", "late resume"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			table := newIceberg(t)
			k, temp := newKiller(), t.TempDir()
			held := make(chan func() icebergtest.Answer, 1)
			table.catalog.OnCommits(func(execute func() icebergtest.Answer) icebergtest.Answer {
				k.kill()
				held <- execute
				return icebergtest.Refusal(504, "no answer")
			})
			k.run(t, on(table, "repartition", rows, "--out", table.name(), "--mode", "append", "--temp-dir", temp)...).
				mustExit(t, -1)
			deliver := sync.OnceValue(<-held)
			if strings.HasPrefix(name, "early") {
				deliver()
			}
			if strings.HasSuffix(name, "gc") {
				mustSluice(t, on(table, "gc", "db.events")...)
			} else {
				records := fmt.Sprint(tree(t, table.Dir+"/_sluice"))
				id := regexp.MustCompile(`\d{8}-\d{6}-[0-9a-f]{8}`).FindString(records)
				mustSluice(t, "resume", id, "--temp-dir", temp)
			}
			deliver()
			wantTable(t, table, "63 2073", 12)
		})
	}
}
