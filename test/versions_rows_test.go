//sluice:part versions

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestRowsWithoutALayoutOnTheFifthRelease sends rows as write_dataset does, to a coordinator that requires a layout.
func TestRowsWithoutALayoutOnTheFifthRelease(t *testing.T) {
	t.Parallel()
	const endMark = "\xff\xff\xff\xff\x00\x00\x00\x00"
	in, out := events(t, 600, 2), newJob(t).out
	coordinator := startVersions(t, released.Program(t, "..", released.Fifth), program)
	theirs, ours, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	defer ours.Close()
	if _, err := ours.WriteString("rows 600\n"); err != nil {
		t.Fatal(err)
	}
	write := exec.Command(program, "repartition", "-", "--out", out, "--coordinator", coordinator, "--confirm-fd=3")
	write.ExtraFiles = []*os.File{theirs}
	write.Stdin = strings.NewReader(mustSluice(t, "read", in).stdout + endMark)
	if text, err := write.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	mustSluice(t, "verify", in, out)
}

// TestAReleaseDoesNotReadAHashedPartitionAgain gives 0.6.0 a record of changes that lacks the name of the partition.
func TestAReleaseDoesNotReadAHashedPartitionAgain(t *testing.T) {
	t.Parallel()
	old, in := released.Program(t, "..", released.Sixth), t.TempDir()
	if err := os.WriteFile(in+"/a.csv", []byte("id,user\n1,ada\n2,bob\n3,bob\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	out := newJob(t).out
	job := []string{"repartition", in, "--out", out, "--partition-by", "user", "--new", "--settle", "0"}
	mustSluice(t, job...)
	mustSluice(t, "delete", out, "--where", "id = 1")
	startProgram(t, old, commandDeadline, "delete", out, "--where", "id = 2").wait().mustExit(t, 0) // rewrites the record
	for _, p := range []string{old, program} {
		r := startProgram(t, p, commandDeadline, append(job, "--again", "--where", "user = 'ada'")...).wait()
		if r.code != 2 || !strings.Contains(r.stderr, "would undo that") {
			t.Errorf("want a refusal\n%s", r)
		}
	}
}

// TestAFeedWithTheSeventhRelease requires that a released process neither stores a delete nor keeps the deleted row.
func TestAFeedWithTheSeventhRelease(t *testing.T) {
	t.Parallel()
	dir, old := t.TempDir(), released.Program(t, "..", released.Seventh)
	for name, text := range map[string]string{"load.csv": "id,Op\n1,I\n2,I\n", "feed.csv": "id,Op\n1,D\n3,I\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	mustSluice(t, "repartition", dir+"/load.csv", "--out", dir+"/out")
	job := []string{"repartition", dir + "/feed.csv", "--out", dir + "/out", "--mode", "upsert", "--unique-by", "id",
		"--delete-where", "Op = 'D'", "--coordinator"}
	r := sluice(t, append(job, startVersions(t, old, program))...)
	if r.mustExit(t, 2); !strings.Contains(r.stderr, "does not know --delete-where") {
		t.Errorf("want a message that names the option\n%s", r)
	}
	mustSluice(t, append(job, startNextTo(t, old))...)
	compareRows(t, "the output", filesOf(t, dir+"/out"), duckRows(t, "FROM (VALUES (2, 'I'), (3, 'I'))"))
}

// TestTextDatesWithTheSeventhRelease requires a wait, because its executors cannot compare text with the current date.
func TestTextDatesWithTheSeventhRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeParquet(t, dir+"/in/a.parquet", "SELECT age, (current_date - age)::VARCHAR AS dt FROM unnest([0, 1, 40, 41]) t(age)")
	mustSluice(t, "repartition", dir+"/in", "--out", dir+"/table", "--format", "delta", "--partition-by", "dt")
	job := []string{"repartition", dir + "/table", "--where", "dt < current_date - 30 OR age = 1", "--out", dir + "/out",
		"--coordinator"}
	c := startVersions(t, program, released.Program(t, "..", released.Seventh))
	mustWait(t, append(job, c)...)
	mustSluice(t, append(job, startVersions(t, program, program))...)
	got := duckRows(t, "SELECT age FROM '"+dir+"/out/**/*.parquet' ORDER BY age")
	compareRows(t, "the output", got, duckRows(t, "FROM (VALUES (1), (40), (41))"))
}
