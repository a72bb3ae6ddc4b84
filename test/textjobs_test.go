//sluice:part e2e

package e2e

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the golden files again")

// TestReleasedTextJobsGiveTheSameValues runs job files for text that the released version ran. expected.txt next to
// each has the types and rows that the released version wrote: `SLUICE_BIN=RELEASED go test -run TestReleasedTextJobs
// -rewrite`. better.txt has those of the present version where they are better. A note must name every column with
// another type.
func TestReleasedTextJobsGiveTheSameValues(t *testing.T) {
	t.Parallel()
	jobs, err := filepath.Glob("testdata/text-jobs/*/job.yaml")
	if err != nil || len(jobs) == 0 {
		t.Fatalf("no job files: %v", err)
	}
	c := startCluster(t, 1)
	for _, path := range jobs {
		dir, err := filepath.Abs(filepath.Dir(path))
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(dir), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			j := newJob(t)
			file := filepath.Join(t.TempDir(), "job.yaml")
			if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "DIR", dir)), 0o666); err != nil {
				t.Fatal(err)
			}
			mustSluice(t, "submit", "-f", file, "--out", j.out, "--coordinator", c.address, "--wait", "--receipt", j.receipt)
			table := "read_parquet('" + j.out + "/**/*.parquet', hive_partitioning = true)"
			got := duckRows(t, "SELECT column_name, column_type FROM (DESCRIBE FROM "+table+") ORDER BY ALL")
			got = append(append(got, ""), duckRows(t, "SELECT COLUMNS(*)::VARCHAR FROM "+table+" ORDER BY #1::BIGINT")...)
			if *rewrite {
				if err := os.WriteFile(filepath.Join(dir, "expected.txt"), []byte(strings.Join(got, endOfRow)), 0o666); err != nil {
					t.Fatal(err)
				}
				return
			}
			released := readRows(t, filepath.Join(dir, "expected.txt"))
			if _, err := os.Stat(filepath.Join(dir, "better.txt")); err != nil {
				compareRows(t, "the output", got, released)
				return
			}
			better := readRows(t, filepath.Join(dir, "better.txt"))
			compareRows(t, "the output", got, better)
			notes := strings.Join(readReceipt(t, j.receipt).Notes, "\n")
			for i, column := range better[:slices.Index(better, "")] {
				if name, _, _ := strings.Cut(column, "|"); column != released[i] && !strings.Contains(notes, strconv.Quote(name)) {
					t.Errorf("no note names %s, which was %s: %s", column, released[i], notes)
				}
			}
		})
	}
}

// endOfRow ends a row in the golden files, whose texts have line ends.
const endOfRow = "\x1e\n"

func readRows(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(string(text), endOfRow)
}
