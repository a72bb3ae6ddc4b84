package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestStatusDescribesAnyDirectory(t *testing.T) {
	testpart.Only(t, "e2e")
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

func TestAHealthyDatasetHasAnEmptyListOfProblems(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "a.csv", "id\n1\n")
	for _, format := range []string{"parquet", "csv", "delta"} {
		must(t, "repartition", "a.csv", "-n", "1", "--format", format, "--out", format)
		if s := decode[client.OutputStatus](t, must(t, "status", format, "-o", "json")); s.Problems == nil {
			t.Errorf("%s: the problems are null, over which a script cannot iterate", format)
		}
	}
}

func TestStatusOfAFileHasItsRowGroupsAndBounds(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	writeFile(t, "a.csv", "id,name\n7,x\n-2,\n3,b\n")
	must(t, "convert", "a.csv", "a.parquet", "--compression", "none")
	f := decode[client.OutputStatus](t, must(t, "status", "a.parquet", "-o", "json")).File
	id, name := f.Columns[0], f.Columns[1]
	got := fmt.Sprintf("%d %s %s..%s %s..%s %d", f.RowGroups[0].Rows, id.Codec, *id.Min, *id.Max, *name.Min, *name.Max,
		name.Nulls)
	if want := "3 uncompressed -2..7 b..x 1"; got != want || id.Bytes+name.Bytes != f.RowGroups[0].Bytes {
		t.Errorf("got %q of %+v, want %q", got, f, want)
	}
	for _, file := range []string{"a.parquet", "a.csv"} {
		if text := must(t, "status", file); strings.Contains(text, "read list") || !strings.Contains(text, "bigint") {
			t.Errorf("want the types, and no read list, in\n%s", text)
		}
	}
}

func TestNanosecondsBecomeMicrosecondsOrTheErrorNamesAWay(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	writeFile(t, "a.csv", "local,fine\n2026-01-02T03:04:05.123456,2026-01-02T03:04:05.123456789Z\n")
	must(t, "convert", "a.csv", "a.parquet", "--type", "local=timestamp_ntz(9)", "--type", "fine=timestamp(9)")
	for option, advice := range map[string]string{
		"local=timestamp": "give the type timestamp_ntz", "fine=timestamp": "--type fine=timestamp:truncate",
	} {
		if r := sluice(t, "convert", "a.parquet", "b.parquet", "--type", option); !strings.Contains(r.stderr, advice) {
			t.Errorf("%s: got %+v, want %q", option, r, advice)
		}
	}
	must(t, "convert", "a.parquet", "b.parquet", "--type", "local=timestamp_ntz")
	if text := must(t, "head", "b.parquet"); !strings.Contains(text, "timestamp_ntz\n") {
		t.Errorf("want microseconds in\n%s", text)
	}
}
