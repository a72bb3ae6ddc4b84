//sluice:part e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestReadersFindTheSameRows counts the rows that match fixed filters in files of several writers, after Sluice has
// written them in two layouts. DuckDB skips row groups of the output by their statistics. The rows of the input are in
// memory, where DuckDB skips none. `make roundtrip` compares more filters, rows and readers. `bench/answers.py
// --sample` writes the files and filters.
func TestReadersFindTheSameRows(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/answers/filters.json")
	if err != nil {
		t.Fatal(err)
	}
	var filters map[string][]string // by the name of the writer
	if err := json.Unmarshal(text, &filters); err != nil {
		t.Fatal(err)
	}
	folder, err := filepath.Abs("testdata/answers") // the program runs in another directory
	if err != nil {
		t.Fatal(err)
	}
	inputs, err := filepath.Glob(filepath.Join(folder, "*.parquet"))
	if err != nil || len(inputs) == 0 || len(filters) == 0 {
		t.Fatalf("%d inputs, %d filters, %v", len(inputs), len(filters), err)
	}
	for _, in := range inputs {
		writer := strings.TrimSuffix(filepath.Base(in), ".parquet")
		t.Run(writer, func(t *testing.T) {
			if err := judge.Exec(t.Context(),
				fmt.Sprintf("CREATE OR REPLACE TABLE held AS FROM read_parquet('%s')", in)); err != nil {
				t.Fatal(err)
			}
			want := answers(t, "held", filters[writer])
			for _, flags := range [][]string{
				{"-n", "1", "--max-rows-per-file", "40", "--bloom-filter", "x,real,text"},
				{"--partition-by", "part"}, // the row group is a whole partition, so it is copied unchanged
			} {
				j := newJob(t)
				j.mustRepartition(t, in, flags...)
				out := fmt.Sprintf("read_parquet('%s/**/*.parquet', hive_partitioning = %t)", j.out, flags[0] == "--partition-by")
				for i, got := range answers(t, out, filters[writer]) {
					if got != want[i] {
						t.Errorf("%v: %s: rows and sum of ids %s, without skipping %s", flags, filters[writer][i], got, want[i])
					}
				}
			}
		})
	}
}

// answers returns the number of rows that match each filter, and the sum of their ids. A single query contains all
// filters, each with a scan of its own, because the start of hundreds of queries would take most of the time.
func answers(t *testing.T, source string, filters []string) []string {
	t.Helper()
	if len(filters) == 0 {
		t.Fatal("no filters for this file")
	}
	scans := make([]string, len(filters))
	for i, filter := range filters {
		scans[i] = fmt.Sprintf("SELECT %d AS filter, concat(count(*), ' ', sum(id)) AS answer FROM %s WHERE %s", i, source,
			filter)
	}
	rows, err := judge.Query(t.Context(), "SELECT answer FROM ("+strings.Join(scans, " UNION ALL ")+") ORDER BY filter")
	if err != nil {
		t.Fatal(err)
	}
	if len(rows) != len(filters) {
		t.Fatalf("%d answers to %d filters", len(rows), len(filters))
	}
	all := make([]string, len(rows))
	for i, row := range rows {
		all[i] = *row[0]
	}
	return all
}
