//sluice:part gate

package e2e

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// smallData writes n rows with the columns id, kind (three values) and word, beginning with the given id.
func smallData(t *testing.T, from, n int) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(dir, "a.parquet"),
		fmt.Sprintf("SELECT i::INTEGER AS id, 'kind ' || i %% 3 AS kind, 'word ' || i AS word FROM range(%d, %d) t(i)", from,
			from+n))
	return dir
}

func TestOutputThatHoldsDataIsAConflict(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	j.mustRepartition(t, smallData(t, 0, 100), "--partition-by", "kind")
	before := contents(t, j.out)

	r := j.repartition(t, smallData(t, 1000, 100), "--partition-by", "kind", "--progress", "none")
	r.mustExit(t, 4)
	oneClearLine(t, r, j.out)
	if !maps.Equal(before, contents(t, j.out)) {
		t.Error("the output has changed")
	}
	j.leftNothing(t)
}

func TestOverwriteReplacesAllOldFiles(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	first := j.mustRepartition(t, smallData(t, 0, 100), "--partition-by", "word")
	// Files of other programs are data as well. Files next to the output must not be changed.
	writeParquet(t, filepath.Join(j.out, "kind=other", "foreign.parquet"), "SELECT 1 AS id")
	before := tree(t, j.out)

	in := smallData(t, 1000, 300)
	r := j.mustRepartition(t, in, "--partition-by", "kind", "--mode", "overwrite")
	exactlySameRows(t, in, j.out, "kind")
	if files := dataFiles(t, j.out, 1); len(files) != 3 {
		t.Errorf("want three files, got %v", files)
	}
	for name := range tree(t, j.out) {
		if _, old := before[name]; old && name != "_SUCCESS" {
			t.Errorf("%s belongs to the old output", name)
		}
	}
	if want := first.FilesOut + 1; r.FilesRemoved != want {
		t.Errorf("the receipt counts %d removed files, want %d", r.FilesRemoved, want)
	}
	if r.RowsOut != 300 {
		t.Errorf("%d rows out, want 300", r.RowsOut)
	}
}

func TestOverwriteCreatesAMissingOutput(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	in := smallData(t, 0, 100)
	j.mustRepartition(t, in, "--partition-by", "kind", "--mode", "overwrite")
	exactlySameRows(t, in, j.out, "kind")
}

func TestOverwriteThatFailsLeavesTheOldOutput(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	j.mustRepartition(t, smallData(t, 0, 100), "--partition-by", "kind")
	before := contents(t, j.out)

	in := smallData(t, 1000, 100)
	path := filepath.Join(in, "a.parquet")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(in, "b.parquet"), text[:len(text)/2], 0o666); err != nil {
		t.Fatal(err)
	}
	r := j.repartition(t, in, "--partition-by", "kind", "--mode", "overwrite", "--progress", "none")
	r.mustExit(t, 1)
	oneClearLine(t, r, "b.parquet")
	if !maps.Equal(before, contents(t, j.out)) {
		t.Error("the output has changed")
	}
	j.leftNothing(t)
}

func TestOnlyOverwriteWritesToItsInput(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	j.mustRepartition(t, smallData(t, 0, 1000), "--by", "id", "-n", "7")
	before := contents(t, j.out)
	for in, flags := range map[string][]string{
		j.out:                             {"--mode", "append"},
		j.out + "/":                       {"--mode", "error"},
		filepath.Join(j.out, "*.parquet"): {"--mode", "overwrite"},
	} {
		r := j.repartition(t, in, append(flags, "--by", "word", "-n", "3", "--progress", "none")...)
		r.mustExit(t, 2)
		oneClearLine(t, r, j.out, "--out")
	}
	if !maps.Equal(before, contents(t, j.out)) {
		t.Error("the output has changed")
	}
	j.leftNothing(t)
}

func TestOverwriteInPlace(t *testing.T) {
	t.Parallel()
	for _, execution := range executions {
		j := newJob(t)
		in := smallData(t, 0, 1000)
		j.mustRepartition(t, in, "--by", "id", "-n", "7")
		r := j.mustRepartition(t, j.out, "--partition-by", "kind", "--mode", "overwrite", "--execution", execution)
		exactlySameRows(t, in, j.out, "kind")
		if files := dataFiles(t, j.out, 1); len(files) != 3 || r.FilesRemoved != 7 {
			t.Errorf("want 3 files instead of 7, got %v instead of %d", files, r.FilesRemoved)
		}
	}
}

func TestAppendKeepsExistingFiles(t *testing.T) {
	t.Parallel()
	for _, execution := range executions {
		j := newJob(t)
		first, second := smallData(t, 0, 100), smallData(t, 1000, 300)
		j.mustRepartition(t, first, "--partition-by", "kind", "--mode", "append")
		before := contents(t, j.out)
		j.mustRepartition(t, second, "--partition-by", "kind", "--mode", "append", "--execution", execution)
		after := contents(t, j.out)
		for name, text := range before {
			if after[name] != text {
				t.Errorf("%s has changed", name)
			}
		}
		exactlySameRows(t, together(t, first, second), j.out, "kind")
	}
}

func TestOverwritePartitionsLeavesOthers(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	first := smallData(t, 0, 300)
	j.mustRepartition(t, first, "--partition-by", "kind", "--mode", "overwrite_partitions")
	before := contents(t, j.out)
	second := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(second, "a.parquet"),
		"SELECT i::INTEGER AS id, CASE WHEN i % 2 = 0 THEN 'kind 1' ELSE 'kind 3' END AS kind, 'new ' || i AS word FROM range(100) t(i)")
	r := j.mustRepartition(t, second, "--partition-by", "kind", "--mode", "overwrite_partitions")
	if r.FilesRemoved != 1 {
		t.Errorf("%d files were replaced, want the one of kind 1", r.FilesRemoved)
	}
	after := contents(t, j.out)
	for name, text := range before {
		if gone := strings.HasPrefix(name, "kind=kind 1/part-"); gone != (after[name] != text) {
			t.Errorf("%s: replaced=%v", name, !gone)
		}
	}
	kept := filepath.Join(t.TempDir(), "kept")
	writeParquet(t, filepath.Join(kept, "a.parquet"),
		fmt.Sprintf("SELECT * FROM read_parquet('%s/*.parquet') WHERE kind != 'kind 1'", first))
	exactlySameRows(t, together(t, kept, second), j.out, "kind")

	r2 := j.repartition(t, second, "--by", "id", "--mode", "overwrite_partitions", "--progress", "none")
	r2.mustExit(t, 2)
	oneClearLine(t, r2, "--mode", "--partition-by")
}

func TestIgnoreDoesNotChangeExistingData(t *testing.T) {
	t.Parallel()
	j := newJob(t)
	in := smallData(t, 0, 100)
	j.mustRepartition(t, in, "--partition-by", "kind", "--mode", "ignore")
	exactlySameRows(t, in, j.out, "kind")
	before := contents(t, j.out)
	if r := j.mustRepartition(t, smallData(t, 1000, 100), "--partition-by", "kind", "--mode",
		"ignore"); r.State != "succeeded" || r.RowsOut != 0 {
		t.Errorf("got %+v, want a success without rows", r)
	}
	if !maps.Equal(before, contents(t, j.out)) {
		t.Error("the output has changed")
	}
}

// together creates one input that contains the files of several directories.
func together(t *testing.T, dirs ...string) string {
	t.Helper()
	all := t.TempDir()
	for i, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*.parquet"))
		if err != nil || len(files) == 0 {
			t.Fatalf("no files in %s: %v", dir, err)
		}
		for _, f := range files {
			if err := os.Link(f, filepath.Join(all, fmt.Sprint(i, "-", filepath.Base(f)))); err != nil {
				t.Fatal(err)
			}
		}
	}
	return all
}

func TestAFileThatArrivesDuringAnOverwriteIsNotLost(t *testing.T) {
	j := newJob(t)
	j.mustRepartition(t, smallData(t, 0, 100), "--partition-by", "kind")
	before := contents(t, j.out)

	p := start(t, commandDeadline,
		j.arguments(events(t, eventRows, eventFiles), "--partition-by", "type", "--mode", "overwrite")...)
	waitForWork(t, p, j, "fused")
	late := filepath.Join(j.out, "late.parquet")
	if err := os.WriteFile(late, []byte("arrived late"), 0o666); err != nil {
		t.Fatal(err)
	}
	r := p.wait()
	if text, err := os.ReadFile(late); err != nil || string(text) != "arrived late" {
		t.Errorf("the file that arrived while the job ran is lost: %v", err)
	}
	r.mustExit(t, 4)
	if !strings.Contains(r.stderr, "late.parquet") {
		t.Errorf("the error does not name late.parquet:\n%s", r.stderr)
	}
	after := contents(t, j.out)
	delete(after, "late.parquet")
	if !maps.Equal(before, after) {
		t.Error("the output has changed")
	}
}

// waitForWork waits until a job in one process has been planned and has claimed its output. With staged execution it
// waits until a map task has finished. The tasks run one after another, and the coordinator knows of a finished task
// when the next one has an output. For a fused job it can also wait until the first file of a partition is complete,
// which is the least that a later run can reuse.
func waitForWork(t *testing.T, p *process, j job, execution string) {
	t.Helper()
	sign := "/share-token.tmp"
	text := ""
	below := filepath.Dir(j.out)
	want := 1
	switch execution {
	case "staged":
		sign = ".index"
		below = j.temp
		want = 2
	case "fused, with files":
		sign, text = ".manifest.tmp", `"from":1}`
	}
	waitFor(t, fmt.Sprintf("%d directories with a file *%s that contains %q", want, sign, text), stateDeadline,
		func() (bool, string) {
			if !p.running() {
				t.Fatalf("the job ended too early\n%s", p.wait())
			}
			dirs := map[string]bool{}
			for name := range tree(t, below) {
				if !strings.HasSuffix(name, sign) {
					continue
				}
				if b, err := os.ReadFile(filepath.Join(below, name)); err == nil && bytes.Contains(b, []byte(text)) {
					dirs[filepath.Dir(name)] = true
				}
			}
			return len(dirs) >= want, fmt.Sprintf("%d in %s", len(dirs), below)
		})
}

// executions are the ways to execute a job in one process.
var executions = []string{"fused", "staged"}
