//sluice:part versions

package e2e

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// avroNumbers writes an Avro file whose column id has the numbers from 0 to 49,999, in blocks of 100.
func avroNumbers(t *testing.T) string {
	t.Helper()
	const marker = "0123456789abcdef"
	long := func(n int) string { return string(binary.AppendVarint(nil, int64(n))) }
	text := func(s string) string { return long(len(s)) + s }
	schema := `{"type":"record","name":"row","fields":[{"name":"id","type":"long"}]}`
	file := "Obj\x01" + long(1) + text("avro.schema") + text(schema) + long(0) + marker
	for block := range 500 {
		records := ""
		for i := range 100 {
			records += long(100*block + i)
		}
		file += long(100) + text(records) + marker
	}
	path := filepath.Join(t.TempDir(), "numbers.avro")
	if err := os.WriteFile(path, []byte(file), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestAvroInAClusterOfTwoVersions requires that only new executors get the tasks of a job that reads Avro.
func TestAvroInAClusterOfTwoVersions(t *testing.T) {
	t.Parallel()
	c := startVersions(t, program, released.Program(t, "..", released.Third))
	out := filepath.Join(t.TempDir(), "out")
	job := []string{"repartition", avroNumbers(t), "--by", "id", "-n", "3", "--split-size", "64KiB", "--out", out,
		"--coordinator", c}
	mustWait(t, job...)
	addVersion(t, c, program, 2)
	mustSluice(t, job...)
	compareRows(t, "the output", filesOf(t, out), duckRows(t, "SELECT * FROM range(50000)"))
}

// TestAvroOnAReleasedCoordinator requires that a coordinator that cannot read Avro publishes nothing, also if the job
// skips bad files.
func TestAvroOnAReleasedCoordinator(t *testing.T) {
	t.Parallel()
	c := startVersions(t, released.Program(t, "..", released.Third), program)
	in, out := avroNumbers(t), filepath.Join(t.TempDir(), "out")
	variants := [][]string{nil, {"--on-bad-file", "skip"}, {"--input-format", "avro"}, {"--new", "--settle", "0"}}
	for _, flags := range variants {
		r := sluice(t, append([]string{"repartition", in, "--no-shuffle", "--out", out, "--coordinator", c}, flags...)...)
		if r.code == 0 || !strings.Contains(r.stderr, "avro") {
			t.Errorf("want a failure that names the file or the format\n%s", r)
		}
		if _, err := os.Stat(out); err == nil {
			t.Fatalf("want no output\n%s", r)
		}
	}
}

// TestAvroWithReleasesThatReadIt runs a job with a released coordinator, and next to a released executor.
//
//sluice:part versions
func TestAvroWithReleasesThatReadIt(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Fourth) {
		t.Run(commit, func(t *testing.T) {
			old, in := released.Program(t, "..", commit), avroNumbers(t)
			for _, c := range []string{startVersions(t, old, program), startNextTo(t, old)} {
				out := filepath.Join(t.TempDir(), "out")
				mustSluice(t, "repartition", in, "--by", "id", "-n", "3", "--split-size", "64KiB", "--out", out,
					"--coordinator", c)
				compareRows(t, "the output", filesOf(t, out), duckRows(t, "SELECT * FROM range(50000)"))
			}
		})
	}
}
