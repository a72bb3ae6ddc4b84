//sluice:part e2e

package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/client"
)

func TestStatusDescribesAnyDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "text/day=1/a.csv", "id,name\n1,x\n")
	must(t, "repartition", "text", "--partition-by", "day", "--format", "parquet", "--out", "mixed")
	writeFile(t, "mixed/day=1/b.csv", "id,name\n2,y\n")
	writeFile(t, "mixed/day=1/cut.parquet", "PAR1")
	writeFile(t, "mixed/day=1/begun.parquet", "")
	writeFile(t, "text/day=1/no-rows.csv", "")
	for range 2 {
		must(t, "repartition", "text", "--partition-by", "day", "--format", "delta", "--out", "table", "--mode", "append")
	}
	for dir, want := range map[string]struct {
		format            string
		problems, columns int
		words             []string
	}{
		"text":  {"csv", 0, 2, []string{"from a sample", "day (partition)"}},
		"mixed": {"csv, parquet", 3, 2, []string{"several formats", "cut.parquet", "begun.parquet"}},
		"table": {"delta", 0, 2, []string{"--as-of", "day (partition)", "2 into about 1"}},
	} {
		s := decode[client.OutputStatus](t, must(t, "status", dir, "-o", "json"))
		if s.Format != want.format || len(s.Problems) != want.problems || len(s.Description.Columns) != want.columns {
			t.Errorf("%s: got %+v with %+v, want %+v", dir, s, s.Description, want)
		}
		text := must(t, "status", dir)
		for _, word := range want.words {
			if !strings.Contains(text, word) || strings.Contains(text, "No partition would gain") {
				t.Errorf("%s: want %q, and no statement that all is well, in\n%s", dir, word, text)
			}
		}
		if s.Table != nil {
			must(t, "verify", dir, dir, "--as-of", s.Table.Versions[0].ID)
		}
	}
}
