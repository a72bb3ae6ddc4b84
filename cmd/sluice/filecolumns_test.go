package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// csvRows returns the header and the sorted rows of a dataset, with the columns of its directories.
func csvRows(t *testing.T, dataset string) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "rows")
	must(t, "repartition", dataset, "-n", "1", "--format", "csv", "--compression", "none", "--out", out)
	b, err := os.ReadFile(filepath.Join(out, names(t, out)[0]))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Fields(string(b))
	slices.Sort(lines[1:])
	return strings.Join(lines, " ")
}

// monthly writes one file of a format into each of three directories YEAR/MONTH, and returns their paths.
func monthly(t *testing.T, dir, format string) (paths []string) {
	t.Helper()
	for i, month := range []string{"2023/12", "2024/01", "2024/02"} {
		text := writeFile(t, filepath.Join(t.TempDir(), "row.csv"), fmt.Sprintf("id,v\n%d,x\n", i+1))
		out := filepath.Join(dir, month)
		must(t, "repartition", text, "--no-shuffle", "--format", format, "--out", out)
		paths = append(paths, filepath.Join(out, names(t, out)[0]))
	}
	return paths
}

func TestColumnsFromPaths(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	for _, format := range []string{"parquet", "csv", "ndjson", "arrow"} {
		dir := t.TempDir()
		paths := monthly(t, filepath.Join(dir, "in"), format)
		in := filepath.Join(dir, "in/{year}/{month}/part-*")
		for _, execution := range []string{"fused", "staged"} {
			out := filepath.Join(dir, execution)
			must(t, "repartition", in, "--file-name-column", "source", "--partition-by", "year", "--where", "month <> '02'",
				"--execution", execution, "--verify", "content", "--out", out)
			want := fmt.Sprintf("id,v,month,source,year 1,x,12,%s,2023 2,x,01,%s,2024", paths[0], paths[1])
			if got := csvRows(t, out); got != want {
				t.Errorf("%s, %s:\n%s, want\n%s", format, execution, got, want)
			}
		}
		out := filepath.Join(dir, "selected")
		must(t, "repartition", filepath.Join(dir, "in"), "--file-name-column", "source", "--select", "id", "--where",
			"source = '"+paths[2]+"'", "--no-shuffle", "--out", out)
		if got, want := csvRows(t, out), "id,source 3,"+paths[2]; got != want {
			t.Errorf("%s with --select: %s, want %s", format, got, want)
		}
		out = filepath.Join(dir, "all")
		must(t, "repartition", in, "--partition-by", "year,month", "--out", out)
		if got := must(t, "verify", in, out); !strings.Contains(got, "equal: 3 rows, 4 columns") {
			t.Errorf("%s: got %s, want 3 equal rows with 4 columns", format, got)
		}
	}
}

func TestColumnsFromPathsKeepTheTypeOfTheOutput(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	t.Chdir(t.TempDir())
	monthly(t, "in", "csv")
	for out, c := range map[string]struct{ first, second, want string }{
		"numbers": {"2023", "2024", "id,v,month 1,x,12 2,x,1 3,x,2"},
		"texts":   {"2024", "2023", "id,v,month 1,x,12 2,x,01 3,x,02"},
	} {
		must(t, "repartition", "in/"+c.first+"/{month}", "--no-shuffle", "--out", out)
		must(t, "repartition", "in/"+c.second+"/{month}", "--no-shuffle", "--out", out, "--mode", "append")
		if got := csvRows(t, out); got != c.want {
			t.Errorf("%s: %s, want %s", out, got, c.want)
		}
	}
}

func TestColumnsFromPathsInAQuery(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	duckdb := duckdbtest.Program(t).Path
	dir := t.TempDir()
	paths := monthly(t, dir, "parquet")
	for query, want := range map[string]string{
		"select year, max(source) as last from t group by year order by year": fmt.Sprintf("year,last\n2023,%s\n2024,%s\n",
			paths[0], paths[2]),
		"select source from t where id = 2": "source\n" + paths[1] + "\n",
		"select count(*) as n from t":       "n\n3\n",
	} {
		got := must(t, "query", query, "--input", "t="+dir+"/{year}/*/*", "--file-name-column", "source", "--duckdb", duckdb)
		if got != want {
			t.Errorf("%s:\n%s, want\n%s", query, got, want)
		}
	}
}

func TestBracesInNamesAreNoPlaceholders(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "{project}/in/{year}/a.csv", "id,v\n1,x\n")
	writeFile(t, "{project}/in/2024/a.csv", "id,v\n2,x\n")
	writeFile(t, "other/in/2024/a.csv", "id,v\n3,x\n")
	for in, want := range map[string]string{
		"{project}/in/{year}":       "id,v 1,x",
		"{project}/in/{year}/*.csv": "id,v 1,x",
		"*/in/{year}/*.csv":         "id,v 1,x",
		"{project}/in/2{y}/*.csv":   "id,v,y 2,x,024",
	} {
		if got := csvRows(t, in); got != want {
			t.Errorf("%s: %s, want %s", in, got, want)
		}
	}
}

func TestColumnsFromPathsThatAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "in/2024/a.csv", "id,v\n1,x\n")
	for want, args := range map[string][]string{
		`the input has a column "id" already`: {"in", "--file-name-column", "ID"},
		`makes a column "year" already`:       {"in/{year}", "--file-name-column", "year"},
		"come from no file":                   {"-", "--file-name-column", "source"},
		"in/2024/a.csv: the value":            {"in/{year}", "--hive-types", "year=boolean"},
		"{year} is next to *":                 {"in/{year}*"},
		"{year} occurs twice":                 {"in/{year}/{year}.csv"},
		"in/{year}/*.json":                    {"in/{year}/*.json"},
	} {
		got := sluice(t, append([]string{"repartition", "--no-shuffle", "--out", "out"}, args...)...)
		if got.code != exitUsage || !strings.Contains(got.stderr, want) {
			t.Errorf("%q: %+v, want %q", args, got, want)
		}
	}
}
