package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// names lists a directory, without the marker of a finished job.
func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range entries {
		if e.Name() != "_SUCCESS" && !strings.HasPrefix(e.Name()[1:], "sluice-about-") {
			out = append(out, e.Name())
		}
	}
	return out
}

func TestPartitionsByTime(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	dir := t.TempDir()
	text := writeFile(t, filepath.Join(dir, "rows.csv"),
		"id,ts,d\n1,2024-05-01T23:59:59.9Z,2024-05-01\n2,,\n3,1969-12-31T23:00:00Z,1969-12-31\n4,2024-05-02T00:00:00Z,2024-05-02\n")
	must(t, "repartition", text, "--no-shuffle", "--out", filepath.Join(dir, "parquet"))
	for by, want := range map[string]string{
		"day(ts)":   "ts_day=1969-12-31 ts_day=2024-05-01 ts_day=2024-05-02 ts_day=__HIVE_DEFAULT_PARTITION__",
		"hour(ts)":  "ts_hour=1969-12-31-23 ts_hour=2024-05-01-23 ts_hour=2024-05-02-00 ts_hour=__HIVE_DEFAULT_PARTITION__",
		"month(d)":  "d_month=1969-12-01 d_month=2024-05-01 d_month=__HIVE_DEFAULT_PARTITION__",
		"year(d)":   "d_year=1969 d_year=2024 d_year=__HIVE_DEFAULT_PARTITION__",
		"year( d )": "d_year=1969 d_year=2024 d_year=__HIVE_DEFAULT_PARTITION__",
		"week(d)":   "",
	} {
		for _, in := range []string{text, filepath.Join(dir, "parquet")} {
			out := filepath.Join(dir, filepath.Base(in)+by)
			args := []string{"repartition", in, "--partition-by", by, "--out", out, "--verify", "content",
				"--write-partition-columns"}
			if want == "" {
				if got := sluice(t, args...); got.code != exitUsage {
					t.Errorf("%s: got %+v, want a usage error", by, got)
				}
				continue
			}
			must(t, args...)
			if got := strings.Join(names(t, out), " "); got != want {
				t.Errorf("%s of %s: %s, want %s", by, in, got, want)
			}
			if got := sluice(t, "verify", in, out); got.code != 0 || !strings.Contains(got.stdout, "equal: 4 rows, 4 columns") {
				t.Errorf("%s: the output should have the columns of the input, and directories that fit them: %+v", by, got)
			}
		}
	}
}

func TestPartitionsByTimeAreAddedTo(t *testing.T) {
	dir := t.TempDir()
	out := filepath.Join(dir, "mart")
	for i, mode := range []string{"error", "append", "overwrite_partitions"} {
		in := writeFile(t, filepath.Join(dir, mode+".csv"),
			"id,ts\n1,2024-05-01T00:00:00Z\n2,2024-05-0"+string(rune('2'+i))+"T00:00:00Z\n")
		must(t, "repartition", in, "--partition-by", "day(ts)", "--out", out, "--mode", mode)
	}
	if got := names(t, out); !slices.Equal(got,
		[]string{"ts_day=2024-05-01", "ts_day=2024-05-02", "ts_day=2024-05-03", "ts_day=2024-05-04"}) {
		t.Errorf("got %q, want a directory for each day from May 1 to 4", got)
	}
	if got := names(t, filepath.Join(out, "ts_day=2024-05-01")); len(got) != 1 {
		t.Errorf("the last job should have replaced a partition: %q", got)
	}
}

func TestMistakesInPartitionsByTime(t *testing.T) {
	dir := t.TempDir()
	in := writeFile(t, filepath.Join(dir, "rows.csv"), "id,ts,ts_day\n1,2024-05-01T00:00:00Z,x\n")
	for by, wrong := range map[string]string{
		"day(id)": `column "id" is not a timestamp or a date`,
		"day(no)": `have no column "no"`,
		"day(ts)": `the input has a column "ts_day", too`,
	} {
		got := sluice(t, "repartition", in, "--partition-by", by, "--out", filepath.Join(dir, "mart"))
		if got.code != exitUsage || !strings.Contains(got.stderr, wrong) {
			t.Errorf("%s: %+v, want %q", by, got, wrong)
		}
	}
	must(t, "repartition", in, "--partition-by", "day(ts)", "--select", "id", "--out", filepath.Join(dir, "mart"))
}

// pandas cannot read a dataset whose files have the column of their directories.
func TestAPartOfATimeReplacesTheDirectoriesOfTheInput(t *testing.T) {
	dir := t.TempDir()
	in := writeFile(t, filepath.Join(dir, "in.csv"), "id,ts\n2,2024-05-01T00:00:00Z\n1,2024-06-02T00:00:00Z\n")
	mart, copied := filepath.Join(dir, "mart"), filepath.Join(dir, "copy")
	must(t, "repartition", in, "--partition-by", "month(ts)", "--out", mart)
	for _, out := range []string{copied, mart} {
		must(t, "repartition", mart, "--partition-by", "month(ts)", "--sort-within", "id", "--out", out, "--mode", "overwrite")
		files, err := filepath.Glob(filepath.Join(out, "ts_month=2024-05-01", "*.parquet"))
		if err != nil || len(files) != 1 {
			t.Fatalf("%s has the files %q: %v", out, files, err)
		}
		alone := filepath.Join(t.TempDir(), "alone.parquet")
		if err := os.Link(files[0], alone); err != nil {
			t.Fatal(err)
		}
		if got := sluice(t, "head", alone); got.code != 0 || strings.Contains(got.stdout, "ts_month") {
			t.Errorf("a file of %s should have only id and ts: %+v", out, got)
		}
	}
}

func TestATableTakesTransformsAsSparkSpellsThem(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("in.csv", "id,name,ts\n34,iceberg,2024-05-01T10:00:00Z\n")
	const job = "repartition in.csv --out table:db.t --catalog sqlite:///catalog.db --mode append --partition-by "
	s.must(job + "'bucket(4, id), truncate(3, name), days(ts)'")
	s.must(job + "'bucket[4](id),truncate[3](name),day(ts)'")
	s.refused(job+"'bucket(8, id), truncate(3, name), days(ts)'", exitUsage, "bucket[4](id)")
}
