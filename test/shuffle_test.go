//sluice:part e2e

package e2e

import (
	"flag"
	"fmt"
	"math"
	"path/filepath"
	"testing"
)

// 100,000,000 rows take two minutes and 10 GB of disk.
var shuffledRows = flag.Int("shuffled-rows", 200_000, "the number of rows of TestShuffledRowsAreIndependent")

// TestShuffledRowsAreIndependent checks by statistics that neighbours in the output are not neighbours in the input
// more often than by chance.
func TestShuffledRowsAreIndependent(t *testing.T) {
	const files = 4
	rows := *shuffledRows
	in := filepath.Join(t.TempDir(), "in")
	for f := range files {
		writeParquet(t, filepath.Join(in, fmt.Sprintf("in-%d.parquet", f)),
			fmt.Sprintf("SELECT i AS id, hash(i) AS h FROM range(%d, %d) t(i)", rows*f/files, rows*(f+1)/files))
	}
	j := newJob(t)
	run := start(t, commandDeadline,
		j.arguments(in, "--shuffle-rows", "42", "-n", "7", "--memory-limit", "1GiB", "--threads", "2")...)
	peak := run.peakMemory()
	run.wait().mustExit(t, 0)
	if peak == 0 || peak > 1024 {
		t.Errorf("the job used %d MiB, but its limit is 1024", peak)
	}
	table := fmt.Sprintf("read_parquet('%s/*.parquet', filename = true, file_row_number = true)", j.out)
	different := fmt.Sprintf("SELECT bit_count(bitstring_agg(id, 0, %d)) FROM %s", rows-1, table)
	if n := number(t, different); n != float64(rows) {
		t.Errorf("%v different rows of %d", n, rows)
	}
	if n := number(t, "SELECT max(n) - min(n) FROM (SELECT count(*) AS n FROM "+table+" GROUP BY filename)"); n > 1 {
		t.Errorf("the largest file has %v rows more than the smallest", n)
	}
	// Of each row and the next one: the correlation of their places in the input, how many were at most 1,000 rows apart
	// there, and how often the places ascend. Each figure is expressed in deviations from its mean in a random order.
	// The window has no ORDER BY, because DuckDB would sort all rows; the first query proves that it reads them in order.
	pairs := "(SELECT id, lag(id) OVER () AS last, place, lag(place) OVER () AS before FROM " +
		"(SELECT id, (file_index::BIGINT << 32) + file_row_number AS place FROM " + table + "))"
	if n := number(t, "SELECT count(*) FROM "+pairs+" WHERE place <= before"); n != 0 {
		t.Fatalf("DuckDB reads %v rows out of their order", n)
	}
	n, near := float64(rows), 2000.0
	for name, of := range map[string]struct {
		query           string
		mean, deviation float64
	}{
		"correlation": {"SELECT corr(id, last) FROM " + pairs, 0, 1 / math.Sqrt(n)},
		"neighbours":  {"SELECT count(*) FROM " + pairs + " WHERE abs(id - last) <= 1000", near, math.Sqrt(near)},
		"ascending":   {"SELECT count(*) FROM " + pairs + " WHERE id > last", n / 2, math.Sqrt(n / 12)},
	} {
		if got := (number(t, of.query) - of.mean) / of.deviation; math.Abs(got) > 5 {
			t.Errorf("%s: %.1f deviations from the mean of a random order", name, got)
		}
	}
}
