//sluice:part e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestNoRowsKeepTheirColumns checks that an output without rows is one file without rows, which has the columns. This
// is so if the input has no rows and if the filter selects none.
func TestNoRowsKeepTheirColumns(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "none.parquet"),
		"SELECT i AS id, [i] AS list, i::DECIMAL(30,5) AS price FROM range(0) t(i)")
	some := filepath.Join(t.TempDir(), "some")
	writeParquet(t, filepath.Join(some, "some.parquet"),
		"SELECT i AS id, [i] AS list, i::DECIMAL(30,5) AS price FROM range(5) t(i)")
	for _, flags := range [][]string{
		{"-n", "3"},
		{"--by", "id"},
		{"--no-shuffle"},
		{"-n", "3", "--execution", "staged"},
	} {
		for _, from := range []string{in, some} {
			t.Run(fmt.Sprint(flags, filepath.Base(from)), func(t *testing.T) {
				j := newJob(t)
				j.mustRepartition(t, from, append([]string{"--where", "id < 0"}, flags...)...)
				exactlySameRows(t, in, j.out)
			})
		}
	}
	r := mustSluice(t, "plan", in, "--out", filepath.Join(t.TempDir(), "new"), "-n", "3")
	if words := strings.Join(strings.Fields(r.stdout), " "); !strings.Contains(words, "files out 1 exact") {
		t.Errorf("the plan has no file\n%s", r)
	}
}

// TestNoRowsKeepTheirPartitionColumns checks that an output without rows is readable with all its columns, and that
// the file for that goes when rows arrive.
func TestNoRowsKeepTheirPartitionColumns(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "some.parquet"), "SELECT i AS id, i % 3 AS kind FROM range(9) t(i)")
	for _, flags := range [][]string{{}, {"--execution", "staged"}, {"--no-shuffle"}, {"--by", "id", "-n", "2"}} {
		t.Run(fmt.Sprint(flags), func(t *testing.T) {
			j := newJob(t)
			flags := append([]string{"--partition-by", "kind"}, flags...)
			j.mustRepartition(t, in, append([]string{"--where", "id < 0"}, flags...)...)
			empty, err := filepath.Glob(j.out + "/kind=0/empty-*.parquet")
			wantsOneFile := !slices.Contains(flags, "--no-shuffle")
			if err != nil || (wantsOneFile && len(empty) != 1) {
				t.Fatalf("got the files %q, %v; want one without rows", empty, err)
			}
			if len(empty) == 1 {
				got := duckRows(t, "SELECT string_agg(column_name || ' ' || column_type, ',') FROM (DESCRIBE FROM read_parquet('"+
					j.out+"/**/*.parquet'))")
				if got[0] != "id BIGINT,kind BIGINT" {
					t.Errorf("got %s, want id BIGINT,kind BIGINT", got)
				}
			}
			for range 2 {
				j.mustRepartition(t, in, append([]string{"--mode", "append"}, flags...)...)
			}
			if left, err := filepath.Glob(j.out + "/*/empty-*"); err != nil || len(left) > 0 {
				t.Errorf("got %v, %v; want no file without rows", left, err)
			}
			if got := duckRows(t,
				"SELECT count(*)::VARCHAR FROM read_parquet('"+j.out+"/**/*.parquet', hive_partitioning = true)"); got[0] != "18" {
				t.Errorf("%s rows", got)
			}
		})
	}
}

// TestAddingNoRowsToANewOutputKeepsTheColumns checks that a job that adds no rows writes a file with the columns if the
// output has no rows yet, and nothing if it has.
func TestAddingNoRowsToANewOutputKeepsTheColumns(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "some.parquet"), "SELECT i AS id, i % 3 AS kind FROM range(9) t(i)")
	for _, mode := range []string{"append", "overwrite_partitions"} {
		t.Run(mode, func(t *testing.T) {
			j := newJob(t)
			write := func(where string, empty, inside int) {
				t.Helper()
				j.mustRepartition(t, in, "--partition-by", "kind", "--mode", mode, "--where", where)
				for pattern, want := range map[string]int{"/*/empty-*.parquet": empty, "/kind=*/part-*": inside} {
					if got, err := filepath.Glob(j.out + pattern); err != nil || len(got) != want {
						t.Errorf("%s: %d files, want %d (%v)", pattern, len(got), want, err)
					}
				}
			}
			write("id < 0", 1, 0)
			write("id < 0", 1, 0)
			write("id >= 0", 0, 3)
			write("id < 0", 0, 3)
		})
	}
}
