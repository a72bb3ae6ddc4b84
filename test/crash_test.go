//sluice:part gate

package e2e

import (
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/test/programs"
)

// crashStride is the distance between the crash points that an ordinary run tests; SLUICE_CRASHES=all tests every one.
const crashStride = 9

// TestKilledAtEveryChange kills jobs in every mode before each change of files in or next to their output, from the
// claim to the last deletion. After `sluice gc --older-than 0` or a second run of the job, DuckDB must find either the
// old or the new rows, and no other files may remain.
//
//sluice:part gate platforms
func TestKilledAtEveryChange(t *testing.T) {
	t.Parallel()
	killable := killableProgram(t)
	stride := crashStride
	if os.Getenv("SLUICE_CRASHES") == "all" {
		stride = 1
	}
	in := smallData(t, 1000, 60)
	for _, mode := range []string{"error", "append", "overwrite", "overwrite_partitions", "compact", "widen"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			for at := 0; ; at += stride {
				if !killedAt(t, killable, mode, in, at) {
					if at == 0 {
						t.Error("the job changed nothing")
					}
					return
				}
			}
		})
	}
}

// TestKilledWhileNamesAreReplaced does the same for an overwrite with {value}, whose new files have the names of old
// ones. A directory that stays prevents the exchange of the output. Before the cleanup, another job reads the old or
// the new rows, or names the command after which it does.
//
//sluice:part faults
func TestKilledWhileNamesAreReplaced(t *testing.T) {
	t.Parallel()
	killable, stride := killableProgram(t), 3
	if os.Getenv("SLUICE_CRASHES") == "all" {
		stride = 1
	}
	old, in := smallData(t, 0, 30), smallData(t, 1000, 60)
	before, after, advised := idsIn(t, old), idsIn(t, in), 0
	for _, other := range []string{"notes.txt", "more/notes.txt"} {
		for at, killed := 0, true; killed; at += stride {
			j := newJob(t)
			flags := []string{"--partition-by", "kind", "--file-name", "{value}", "--mode", "overwrite"}
			j.mustRepartition(t, old, flags...)
			kept := filepath.Join(j.out, other)
			if err := errors.Join(os.MkdirAll(filepath.Dir(kept), 0o777), os.WriteFile(kept, []byte("x"), 0o666)); err != nil {
				t.Fatal(err)
			}
			c := exec.CommandContext(t.Context(), killable, j.arguments(in, flags...)...)
			c.Env = append(environment(t), "SLUICE_CRASH_AT="+strconv.Itoa(at), "SLUICE_CRASH_UNDER="+filepath.Dir(j.out)+"/")
			text, err := c.CombinedOutput()
			if killed = err != nil; killed && !strings.Contains(err.Error(), "killed") {
				t.Fatalf("killed at %d: %v\n%s", at, err, text)
			}
			copied := t.TempDir()
			read := []string{"convert", filepath.Join(j.out, "*.parquet"), filepath.Join(copied, "all.parquet")}
			if r := sluice(t, read...); r.code != 0 {
				if !strings.Contains(r.stderr, "`sluice gc "+j.out+"`") {
					t.Fatalf("with %s, killed at %d: a reader ends with %+v", other, at, r)
				}
				advised++
				mustSluice(t, "gc", j.out)
				mustSluice(t, read...)
			}
			if got := idsIn(t, copied); got != after && (!killed || got != before) {
				t.Errorf("with %s, killed at %d: a reader gets %s, want %s or %s", other, at, got, before, after)
			}
			sluice(t, "gc", filepath.Dir(j.out), "--older-than", "0").mustExit(t, 0)
			if got := idsIn(t, j.out); got != after && (!killed || got != before) {
				t.Errorf("with %s, killed at %d: the output holds %s, want %s or %s", other, at, got, before, after)
			}
			if _, err := os.Stat(kept); err != nil {
				t.Errorf("killed at %d: %v", at, err)
			}
		}
	}
	if advised == 0 {
		t.Error("no job was killed between two of its renames")
	}
}

// killableProgram returns a program that kills itself at a change of the file system; see cmd/sluice/crashpoints.go.
// It is built once, with the portable files if the program under test has them.
func killableProgram(t *testing.T) string {
	t.Helper()
	killable, err := buildKillable()
	if err != nil {
		t.Fatal(err)
	}
	return killable
}

var buildKillable = sync.OnceValues(func() (string, error) {
	killable := filepath.Join(scratch, "sluice-killable")
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return "", err
	}
	tags := []string{"crashpoints"}
	for _, s := range info.Settings {
		if s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), "portable") {
			tags = append(tags, "portable")
		}
	}
	return killable, programs.Build("..", killable, tags...)
})

// killedAt runs a job that is killed at some change, then the recovery. It returns false if the job ended before that
// change.
func killedAt(t *testing.T, killable, mode, in string, at int) bool {
	t.Helper()
	j := newJob(t)
	if mode != "error" {
		for i := range 2 {
			j.mustRepartition(t, smallData(t, 100*i, 30), "--partition-by", "kind", "--mode", "append")
		}
	}
	args := j.arguments(in, "--partition-by", "kind", "--mode", mode, "--progress", "none")
	switch mode {
	case "compact":
		args = []string{"compact", j.out, "--temp-dir", j.temp, "--progress", "none"}
	case "widen":
		in = longIDs(t)
		args = j.arguments(in, "--partition-by", "kind", "--mode", "append", "--widen", "--progress", "none")
	}
	before := idsIn(t, j.out)
	ctx, cancel := context.WithTimeout(t.Context(), commandDeadline)
	defer cancel()
	c := exec.CommandContext(ctx, killable, args...)
	c.Env = append(environment(t), "SLUICE_CRASH_AT="+strconv.Itoa(at), "SLUICE_CRASH_UNDER="+filepath.Dir(j.out)+"/")
	text, err := c.CombinedOutput()
	killed := err != nil && strings.Contains(err.Error(), "killed")
	if err != nil && !killed {
		t.Fatalf("killed at %d: %v\n%s", at, err, text)
	}
	sluice(t, "gc", filepath.Dir(j.out), "--older-than", "0").mustExit(t, 0)
	// the process was killed after the job, while it wrote the receipt
	if err := os.RemoveAll(j.receipt + ".tmp"); err != nil {
		t.Fatal(err)
	}
	j.leftNothingBeside(t)
	for name := range tree(t, j.out) {
		if strings.Contains(name, "_sluice") {
			t.Errorf("killed at %d: remains in the output: %s", at, name)
		}
	}
	after := idsIn(t, j.out)
	again := map[string]string{"error": idsIn(t, in), "append": sum(before, idsIn(t, in)), "overwrite": idsIn(t, in),
		"compact":              before,
		"overwrite_partitions": idsIn(t, in), "widen": sum(before, idsIn(t, in))}[mode]
	undone := killed && after == before
	if after != again && !undone {
		t.Errorf("killed at %d: the output holds %s, want %s or %s", at, after, before, again)
	}
	return killed
}

// longIDs writes the columns of smallData with ids that need a wider type.
func longIDs(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(dir, "a.parquet"),
		"SELECT 5000000000 + i AS id, 'kind ' || i % 3 AS kind, 'word ' || i AS word FROM range(60) t(i)")
	return dir
}

// idsIn returns the number of rows that DuckDB finds and the sum of their ids, as "rows ids".
func idsIn(t *testing.T, dir string) string {
	t.Helper()
	if files, err := filepath.Glob(filepath.Join(dir, "*.parquet")); err != nil {
		t.Fatal(err)
	} else if deeper, err := filepath.Glob(filepath.Join(dir, "*", "*.parquet")); err != nil {
		t.Fatal(err)
	} else if len(files)+len(deeper) == 0 {
		return "0 0"
	}
	text, err := judge.Text(t.Context(),
		fmt.Sprintf("SELECT count(*) || ' ' || sum(id) FROM read_parquet('%s/**/*.parquet', hive_partitioning=false)", dir))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// sum adds two results of idsIn.
func sum(a, b string) string {
	var rows, ids, moreRows, moreIDs int
	for text, to := range map[string][2]*int{a: {&rows, &ids}, b: {&moreRows, &moreIDs}} {
		if _, err := fmt.Sscan(text, to[0], to[1]); err != nil {
			panic(err)
		}
	}
	return fmt.Sprint(rows+moreRows, " ", ids+moreIDs)
}

// changing are the requests that change a bucket.
var changing = []storage.Op{
	storage.OpPut, storage.OpCreateUpload, storage.OpUploadPart, storage.OpCompleteUpload, storage.OpAbortUpload,
	storage.OpDelete,
	storage.OpDeleteMany,
}

// TestKilledAtEveryChangeInABucket does the same as TestKilledAtEveryChange for an output in a bucket. In every second
// run, the store executes the last request of the killed process. Before the recovery as well, Sluice as a reader must
// find either the old or the new rows.
//
//sluice:part guards
func TestKilledAtEveryChangeInABucket(t *testing.T) {
	t.Parallel()
	stride := crashStride
	if os.Getenv("SLUICE_CRASHES") == "all" {
		stride = 1
	}
	in := smallData(t, 1000, 60)
	for _, mode := range []string{"error", "append", "overwrite", "overwrite_partitions", "compact", "widen"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			dir, proxy := lake(t)
			for at := 0; ; at += stride {
				name := fmt.Sprintf("%s-%d", mode, at)
				if !killedInBucketAt(t, proxy, mode, in, "s3://lake/"+name, filepath.Join(dir, name), at) {
					if at == 0 {
						t.Error("the job changed nothing")
					}
					return
				}
			}
		})
	}
}

// killedInBucketAt does the same as killedAt for a bucket. out is the URL of the output, and dir the directory that
// contains its objects.
func killedInBucketAt(t *testing.T, proxy *s3test.Proxy, mode, in, out, dir string, at int) bool {
	t.Helper()
	if mode != "error" {
		for i := range 2 {
			mustSluice(t, "repartition", smallData(t, 100*i, 30), "--partition-by", "kind", "--mode", "append", "--out", out)
		}
	}
	args := []string{"repartition", in, "--partition-by", "kind", "--mode", mode, "--out", out}
	switch mode {
	case "compact":
		args = []string{"compact", out}
	case "widen":
		in = longIDs(t)
		args = []string{"repartition", in, "--partition-by", "kind", "--mode", "append", "--widen", "--out", out}
	}
	args = append(args, "--temp-dir", t.TempDir())
	before := idsIn(t, dir)
	var p atomic.Pointer[process]
	kill := func() {
		for p.Load() == nil {
			runtime.Gosched()
		}
		p.Load().kill()
		<-p.Load().ended
	}
	action := s3test.Action{Do: kill, Reset: true}
	if at%2 == 1 {
		action = s3test.Action{Then: kill}
	}
	killing := proxy.Add(&s3test.Rule{Ops: changing, Skip: at, Times: 1, Action: action})
	defer proxy.Clear()
	p.Store(start(t, commandDeadline, args...))
	res := p.Load().wait()
	killed := killing.Fired() > 0
	if !killed {
		res.mustExit(t, 0)
	}
	again := map[string]string{"error": idsIn(t, in), "append": sum(before, idsIn(t, in)), "overwrite": idsIn(t, in),
		"compact":              before,
		"overwrite_partitions": idsIn(t, in), "widen": sum(before, idsIn(t, in))}[mode]
	if seen := rowsSeen(t, out); seen != rowsOf(before) && seen != rowsOf(again) {
		t.Errorf("killed at %d: a reader sees %d rows, want %d or %d", at, seen, rowsOf(before), rowsOf(again))
	}
	mustSluice(t, "gc", out, "--older-than", "0")
	for name := range tree(t, filepath.Dir(dir)) {
		isUploadedPart := strings.Contains(name, "multipart/") && !strings.HasSuffix(name, "/")
		if strings.Contains(name, "_sluice") || isUploadedPart {
			t.Errorf("killed at %d: remains in the bucket: %s", at, name)
		}
	}
	after := idsIn(t, dir)
	undone := killed && after == before
	if after != again && !undone {
		t.Errorf("killed at %d: the output holds %s, want %s or %s", at, after, before, again)
	}
	return killed
}

// rowsSeen returns the number of rows that Sluice finds in a bucket.
func rowsSeen(t *testing.T, out string) (rows int) {
	t.Helper()
	r := sluice(t, "plan", out, "-n", "1", "-o", "json")
	if r.code == 2 && strings.Contains(r.stderr, "holds no data files") {
		return 0
	}
	r.mustExit(t, 0)
	var p struct {
		Rows struct {
			Value int `json:"value"`
		} `json:"rows_in"`
	}
	r.decode(t, &p)
	return p.Rows.Value
}

// rowsOf returns the number of rows in a result of idsIn.
func rowsOf(text string) (rows int) {
	if _, err := fmt.Sscan(text, &rows); err != nil {
		panic(err)
	}
	return rows
}
