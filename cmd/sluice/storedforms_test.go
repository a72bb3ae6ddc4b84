package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestVerifyReadsTextAsTheJobDid(t *testing.T) {
	testpart.Only(t, "e2e")
	const days = "id,day\n1,01/02/2026\n2,03/04/2026\n"
	for _, c := range []struct {
		name, text string
		options    []string
		from, to   string // a change of the input that makes it different
	}{
		{"a.csv", days, []string{"--date-format", "dd/MM/yyyy"}, "01/02", "02/01"},
		{"a.txt", days, []string{"--date-format", "MM/dd/yyyy", "--partition-by", "day"}, "01/02", "02/01"},
		{"a.csv", "id,day\n1,20260102\n", []string{"--date-format", "yyyyMMdd"}, "0102", "0201"},
		{"a.csv", "id,at\n1,01/02/2026 10:00\n", []string{"--timestamp-format", "MM/dd/yyyy HH:mm"}, "01/02", "02/01"},
		{"a.csv", "id;x\n1;1.500\n2;2.250\n", []string{"--decimal", ","}, "1.500", "15"},
		{"a.csv", "id,x\n1,?\n2,a\n", []string{"--csv-null", "?"}, "?", "b"},
		{"a.csv", "id,ok\n1,ano\n2,ne\n", []string{"--csv-boolean", "ano/ne"}, "ano", "ne"},
		{"a.ndjson", `{"id":1,"day":"01/02/2026"}`, []string{"--date-format", "dd/MM/yyyy"}, "01/02", "02/01"},
		{"a.json", `{"a":[{"id":1}],"b":[{"k":2}]}`, []string{"--json-rows", "a"}, "1", "3"},
		{"a.csv", days, []string{"--file-name-column", "src"}, "1,", "3,"},
		{"a.ndjson", `{"id":1}`, []string{"--file-name-column", "src", "--partition-by", "src"}, "1", "3"},
	} {
		for _, format := range []string{"parquet", "csv", "ndjson", "delta"} {
			t.Chdir(t.TempDir())
			writeText(t, "in/"+c.name, c.text)
			job := slices.Concat([]string{"repartition", "in", "--out", "mart", "--format", format}, c.options)
			if !slices.Contains(job, "--partition-by") {
				job = append(job, "--no-shuffle")
			}
			must(t, job...)
			for _, sides := range [][]string{{"verify", "in", "mart"}, {"verify", "mart", "in"}} {
				if r := sluice(t, sides...); r.code != exitDone {
					t.Errorf("%v after %v: %s", sides, job, r.stderr)
				}
			}
			writeText(t, "in/"+c.name, strings.Replace(c.text, c.from, c.to, 1))
			if r := sluice(t, "verify", "in", "mart"); !strings.Contains(r.stderr, "values differ") {
				t.Errorf("after %v, %s for %s: got %q, want a difference", job, c.to, c.from, r.stderr)
			}
		}
	}
}

func TestVerifyComparesTheFileOfEachRow(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	writeText(t, "in/a.csv", "id\n1\n")
	writeText(t, "in/more/a.csv", "id\n2\n")
	must(t, "repartition", "in", "--out", "mart", "--no-shuffle", "--file-name-column", "src")
	if err := os.Rename("in", "archive"); err != nil {
		t.Fatal(err)
	}
	wantOutput(t, "equal: 2 rows, 2 columns", []string{"verify", "archive", "mart"})
	writeText(t, "archive/a.csv", "id\n2\n")
	writeText(t, "archive/more/a.csv", "id\n1\n")
	wantOutput(t, "swapped between rows", []string{"verify", "archive", "mart"})
}

func TestVerifyFindsTheFormsOfEachSource(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	for source, pattern := range map[string]string{"us": "MM/dd/yyyy", "uk": "dd/MM/yyyy"} {
		writeText(t, "in/"+source+"/a.csv", "source,day\n"+source+",01/02/2026\n")
		must(t, appendTo("in/"+source, "--date-format", pattern)...)
	}
	must(t, "verify", "in", "mart")
}

func TestVerifyReadsFieldsAfterTheSample(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	row := `{"id":1,"text":"` + strings.Repeat("x", 1<<10) + `"}` + "\n"
	writeText(t, "in/a.ndjson", strings.Repeat(row, 5<<10)+`{"id":2,"late":true}`+"\n")
	must(t, "repartition", "in", "--out", "mart", "--no-shuffle", "--file-name-column", "src")
	wantOutput(t, "equal: 5,121 rows, 4 columns", []string{"verify", "in", "mart"})
}

func TestAQueryReadsTextInTheFormsOfItsOutput(t *testing.T) {
	testpart.Only(t, "e2e")
	duckdb := duckdbtest.Program(t).Path
	query := func(sql, text string, options ...string) []string {
		return append([]string{"query", sql, "--input", "t=" + writeText(t, "in/a.csv", text), "--out", "mart", "--duckdb",
			duckdb}, options...)
	}
	const first = "id,day,x\n1,01/02/2026,1.500\n"
	given := []string{"--date-format", "MM/dd/yyyy", "--decimal", ","}
	for _, format := range []string{"parquet", "delta"} {
		for _, byQuery := range []bool{false, true} {
			t.Chdir(t.TempDir())
			job := query("from t", first)
			if !byQuery {
				job = []string{"repartition", "in", "--out", "mart", "--no-shuffle"}
			}
			must(t, slices.Concat(job, given, []string{"--format", format})...)
			must(t, query("from t", "id,day,x\n2,03/04/2026,2.250\n", "--mode", "append")...)
			must(t, appendTo(writeText(t, "in/a.csv", "id,day,x\n3,05/06/2026,3.750\n"))...)
			got := must(t, "query", "select month(day) as m, x::int as x from t order by id", "--input", "t=mart",
				"--duckdb", duckdb)
			if want := "m,x\n1,1500\n3,2250\n5,3750\n"; got != want {
				t.Errorf("%s after %v: got\n%swant\n%s", format, job, got, want)
			}
		}
	}

	// The second file shows that day has dates, which does not matter to a query without this column.
	t.Chdir(t.TempDir())
	must(t, query("select id from t", first, "--mode", "append")...)
	must(t, query("select id from t", "id,day,x\n2,13/02/2026,1\n", "--mode", "append")...)
}

func TestTheFormsOfADirectoryForEachDayApply(t *testing.T) {
	testpart.Only(t, "e2e")
	t.Chdir(t.TempDir())
	duckdb := duckdbtest.Program(t).Path
	const pattern = "--date-format=MM/dd/yyyy"
	writeText(t, "in/n=1/a.csv", "id,day\n1,01/02/2026\n")
	must(t, "repartition", "in/n=1", "--out", "days/n=1", "--no-shuffle", pattern)
	must(t, "verify", "in", "days")

	must(t, "repartition", "in", "--out", "mart", "--partition-by", "n", pattern)
	must(t, "query", "from t", "--input", "t="+writeText(t, "b.csv", "id,day\n2,03/04/2026\n"), "--out", "mart/n=2",
		"--duckdb", duckdb)
	if got := must(t, "query", "select day from t", "--input", "t=mart/n=2", "--duckdb", duckdb); got != "day\n2026-03-04\n" {
		t.Errorf("the second day has %q, want the fourth of March", got)
	}
}
