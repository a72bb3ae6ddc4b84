//sluice:part e2e

package e2e

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage/s3test"
)

// zone is a landing zone on a disk, and its mart on a disk or in a bucket.
type zone struct {
	*testing.T
	landing, out string
	dir          string // that has the files of out
	temp         string
	layout       []string
	rows         int // in the landing zone; their ids are 0 to rows-1
}

var byKind = []string{"--partition-by", "kind"}

func newZone(t *testing.T, layout []string) *zone {
	root := t.TempDir()
	z := &zone{T: t, landing: root + "/landing", out: root + "/lake/mart", temp: t.TempDir(), layout: layout}
	z.dir = z.out
	return z
}

// inBucket moves the mart to a bucket whose objects are in a directory.
func (z *zone) inBucket(lake string) *zone {
	name := strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
			return r
		}
		return '-'
	}, z.out)
	z.out, z.dir = "s3://lake/"+name+"/mart", filepath.Join(lake, name, "mart")
	return z
}

func (z *zone) write(path string, first, rows int) {
	z.Helper()
	text := "id,kind\n"
	for id := first; id < first+rows; id++ {
		text += fmt.Sprintf("%d,k%d\n", id, id%2)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		z.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		z.Fatal(err)
	}
}

// arrive adds a file with four rows.
func (z *zone) arrive() *zone {
	z.write(fmt.Sprintf("%s/%d.csv", z.landing, z.rows), z.rows, 4)
	z.rows += 4
	return z
}

func (z *zone) job(flags ...string) []string {
	if !slices.Contains(flags, "--coordinator") {
		flags = append(flags, "--temp-dir", z.temp)
	}
	return slices.Concat([]string{"repartition", z.landing, "--out", z.out, "--new", "--settle", "0"}, z.layout, flags)
}

// filled runs two jobs, so that there is something to compact.
func (z *zone) filled() *zone {
	z.Helper()
	for range 2 {
		mustSluice(z, z.arrive().job()...)
	}
	return z
}

// hasRows checks that the mart has each of the first rows once, and no others.
func (z *zone) hasRows(rows int) {
	z.Helper()
	got := duckRows(z.T, fmt.Sprintf(
		"SELECT count(*) = %d AND count(DISTINCT id) = %d AND max(id) = %d, count(*) FROM '%s/**/*.parquet'", rows, rows,
		rows-1, z.dir))
	if len(got) != 1 || !strings.Contains(got[0], "true") {
		z.Fatalf("the mart does not have %d rows, each once: %q", rows, got)
	}
}

// versions returns the number of the version markers in the mart.
func (z *zone) versions() int {
	z.Helper()
	found, err := filepath.Glob(z.dir + "/_sluice/read-*")
	if err != nil {
		z.Fatal(err)
	}
	return len(found)
}

//sluice:part gate race
func TestLandingZone(t *testing.T) {
	t.Parallel()
	z := newZone(t, byKind).filled()
	r := mustSluice(t, z.job()...)
	if strings.Count(r.stdout+r.stderr, "\n") != 1 || !strings.Contains(r.stdout, "no new files") {
		t.Errorf("want one line for a job without new files\n%s", r)
	}
	if err := os.WriteFile(z.landing+"/bad.csv", []byte("id,kind\n100,k0\nx,k1\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	r = sluice(t, z.arrive().job()...)
	if r.code != 5 || !strings.Contains(r.stdout, "set aside     "+z.landing+"/bad.csv: line 3") {
		t.Errorf("the receipt does not name the file that is set aside\n%s", r)
	}
	z.hasRows(12)
	var status struct {
		Version, Rows int
		Runs          []struct{ Rows int }
		SetAside      []struct{ Path string } `json:"set_aside"`
		Compact       []struct{ Partition string }
	}
	mustSluice(t, "status", z.out, "-o", "json").decode(t, &status)
	if got := fmt.Sprint(status); got != "{3 12 [{4} {4} {4}] [{"+z.landing+"/bad.csv}] [{kind=k0} {kind=k1}]}" {
		t.Errorf("the status is %s", got)
	}
	mustSluice(t, z.job("--again", "--where", "kind = 'k1'")...)
	z.hasRows(12)
	for _, flags := range [][]string{{"--mode", "overwrite"}, {"--partition-by", "id"}, {"--no-fsync"}} {
		sluice(t, z.job(flags...)...).mustExit(t, 2)
	}
	// Polars reads every file of a directory that is not empty.
	err := fs.WalkDir(os.DirFS(z.dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasSuffix(path, ".parquet") {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Size() > 0 {
			t.Errorf("%s in the mart is neither data nor empty", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

//sluice:part e2e
func TestLandingZoneOnACluster(t *testing.T) {
	t.Parallel()
	z, cluster := newZone(t, byKind).filled().arrive(), smallCluster(t)
	z.write(z.landing+"/0.csv", 100, 4) // set aside
	for range 2 {
		sluice(t, z.job("--coordinator", cluster)...).mustExit(t, 5)
		z.hasRows(12)
	}
	if r := mustSluice(t, z.arrive().job("--coordinator", cluster, "--from-now")...); !strings.Contains(r.stdout,
		"2 files marked as read") {
		t.Errorf("want the number of the marked files\n%s", r)
	}
	mustSluice(t, z.job("--coordinator", cluster)...)
	z.hasRows(12)
}

// TestOtherCommandsOnAMart shows what each command does to the read list of a mart.
//
//sluice:part e2e
func TestOtherCommandsOnAMart(t *testing.T) {
	t.Parallel()
	lakeDir, _ := lake(t)
	for _, place := range []string{"disk", "flat", "bucket"} {
		t.Run(place, func(t *testing.T) {
			z := newZone(t, byKind)
			switch place {
			case "flat":
				z.layout = []string{"-n", "1"}
			case "bucket":
				z.inBucket(lakeDir)
			}
			run := func(args ...string) { mustSluice(t, args...) }
			write := func(mode, in string) {
				run(slices.Concat([]string{"repartition", in, "--out", z.out, "--mode", mode}, z.layout)...)
			}
			refused := func() {
				t.Helper()
				r := sluice(t, z.job()...)
				r.mustExit(t, 2)
				if !strings.Contains(r.stderr, "--from-now") {
					t.Fatalf("the message does not name --from-now\n%s", r)
				}
				mustSluice(t, z.job("--from-now")...)
			}
			goesOn := func() {
				t.Helper()
				mustSluice(t, z.arrive().job()...)
				z.hasRows(z.rows)
			}
			z.filled()
			run("gc", z.out, "--older-than", "0")
			run("compact", z.out)
			goesOn()
			more := t.TempDir()
			z.write(more+"/a.csv", z.rows, 4)
			z.rows += 4
			write("append", more)
			goesOn()
			z.write(z.landing+"/more.csv", 12, 4) // the overwrite reads a file that the list lacks
			write("overwrite", z.landing)
			refused()
			goesOn()
		})
	}
}

// firstKill is the number of a change between the claim of a job and its record.
var firstKill = map[string]int{"disk": 24, "bucket": 12}

// killedJob runs the job of a zone, and kills it before its change with some number.
type killedJob func(z *zone, at int)

func killOnDisk(t *testing.T) killedJob {
	killable := killableProgram(t)
	return func(z *zone, at int) {
		ctx, cancel := context.WithTimeout(z.Context(), commandDeadline)
		defer cancel()
		c := exec.CommandContext(ctx, killable, z.job()...)
		c.Env = append(environment(t), "SLUICE_CRASH_AT="+strconv.Itoa(at), "SLUICE_CRASH_UNDER="+filepath.Dir(z.out)+"/")
		if text, err := c.CombinedOutput(); err == nil || !strings.Contains(err.Error(), "killed") {
			z.Fatalf("the job was not killed at %d: %v\n%s", at, err, text)
		}
	}
}

func killInBucket(proxy *s3test.Proxy) killedJob {
	return func(z *zone, at int) {
		var p atomic.Pointer[process]
		proxy.Add(&s3test.Rule{Ops: changing, Skip: at, Times: 1, Action: s3test.Action{Reset: true, Do: func() {
			for p.Load() == nil {
				runtime.Gosched()
			}
			p.Load().kill()
			<-p.Load().ended
		}}})
		defer proxy.Clear()
		p.Store(start(z, commandDeadline, z.job()...))
		p.Load().wait().mustExit(z, -1)
	}
}

// TestRecoveryKeepsMarkerAndRowsTogether kills a job at each change around its commit point.
//
//sluice:part e2e
func TestRecoveryKeepsMarkerAndRowsTogether(t *testing.T) {
	t.Parallel()
	lakeDir, proxy := lake(t)
	for place, kill := range map[string]killedJob{"disk": killOnDisk(t), "bucket": killInBucket(proxy)} {
		t.Run(place, func(t *testing.T) {
			z := newZone(t, byKind)
			if place == "bucket" {
				z.inBucket(lakeDir)
			}
			z.filled().arrive()
			withdrawn := false // a marker that had its name
			for at, fate := firstKill[place], ""; fate != "finished"; at++ {
				kill(z, at)
				named := z.versions() == 2
				var left []struct{ Fate string }
				r := mustSluice(t, "gc", z.out, "--older-than", "0", "-o", "json")
				r.decode(t, &left)
				if len(left) > 0 {
					fate = left[0].Fate
				}
				var status struct{ Version int }
				mustSluice(t, "status", z.out, "-o", "json").decode(t, &status)
				if want := map[bool]int{false: 2, true: 3}[fate == "finished"]; status.Version != want {
					t.Fatalf("killed at %d and %s: the list has the version %d, want %d", at, fate, status.Version, want)
				}
				z.hasRows(4 * status.Version)
				withdrawn = withdrawn || (named && fate == "undone")
				if fate != "undone" {
					at += 3 // the record is not written yet, and at least four changes follow it before the commit point
				}
			}
			if !withdrawn {
				t.Error("no job was killed between the name of its marker and its commit point")
			}
			mustSluice(t, z.arrive().job()...)
			z.hasRows(z.rows)
		})
	}
}

// TestResumeOnAMart kills a job after it has named its files, and resumes it at once or after another job.
//
//sluice:part e2e
func TestResumeOnAMart(t *testing.T) {
	t.Parallel()
	kill := killOnDisk(t)
	z := newZone(t, byKind).filled()
	at := firstKill["disk"]
	for _, overtaken := range []bool{false, true} {
		for z.arrive(); ; at += 4 {
			z.temp = t.TempDir()
			kill(z, at)
			if z.versions() == 2 {
				break
			}
			mustSluice(t, "gc", z.out, "--older-than", "0")
		}
		at -= 4
		var left []struct{ Job string }
		mustSluice(t, "gc", z.out, "--dry-run", "-o", "json").decode(t, &left)
		resume := []string{"resume", left[0].Job, "--temp-dir", z.temp}
		z.temp = t.TempDir()
		if overtaken {
			mustSluice(t, z.job()...)
		}
		if r := sluice(t, resume...); !overtaken { // otherwise it succeeds only if it had committed
			r.mustExit(t, 0)
		}
		z.hasRows(z.rows)
		mustSluice(t, z.job()...)
		z.hasRows(z.rows)
	}
}

// filesOf returns the rows of an output with their directories.
func filesOf(t *testing.T, out string) []string {
	t.Helper()
	table := "read_parquet('" + out + "/**/*.parquet', hive_partitioning = true)"
	if found, err := filepath.Glob(out + "/*.csv"); err == nil && len(found) > 0 {
		table = "read_csv('" + out + "/*.csv', all_varchar = true)"
	}
	return duckRows(t, "SELECT * FROM "+table+" ORDER BY ALL")
}
