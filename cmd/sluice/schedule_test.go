package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// lineWriter calls a function with each text that is written.
type lineWriter func(string)

func (w lineWriter) Write(p []byte) (int, error) {
	w(strings.TrimSpace(string(p)))
	return len(p), nil
}

var readNew = []string{"repartition", "landing", "--partition-by", "k", "--out", "mart", "--new", "--settle", "0"}

// land writes a file with one row into the landing zone.
func land(t *testing.T, id int, k string) {
	t.Helper()
	writeFile(t, fmt.Sprintf("landing/%d.csv", id), fmt.Sprintf("id,k\n%d,%s\n", id, k))
}

func openFiles(t *testing.T) int { return len(entries(t, "/dev/fd")) }

func TestEveryPrintsAReceiptForEachRun(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	t.Chdir(t.TempDir())
	land(t, 0, "a")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var got []string
	var open []int
	var stderr strings.Builder
	a := newApp(nil, lineWriter(func(line string) {
		r := decode[model.Receipt](t, line)
		got = append(got, fmt.Sprintf("%s %d %v", r.State, r.RowsOut, r.Nothing != ""))
		open = append(open, openFiles(t))
		switch len(got) {
		case 2:
			land(t, 1, "a")
			land(t, 2, "b")
		case 3:
			cancel()
		}
	}), &stderr, func(string) string { return "" })
	code := a.execute(ctx, append(readNew, "--every", "1s", "-o", "json", "--metrics-file", "m.prom", "--name", "events",
		"--receipt", "last.json", "--temp-dir", "temp"))
	if want := "[succeeded 1 false succeeded 0 true succeeded 2 false]"; code != 0 || fmt.Sprint(got) != want {
		t.Fatalf("exit code %d, runs %v, want %s\n%s", code, got, want, &stderr)
	}
	if open[2] > open[0] || len(entries(t, "temp")) > 0 {
		t.Errorf("open files after each run: %v; scratch: %q", open, entries(t, "temp"))
	}
	metrics, err := os.ReadFile("m.prom")
	if err != nil || !strings.Contains(string(metrics), `sluice_written_rows_total{file="m"} 3`) ||
		!strings.Contains(string(metrics), `name="events"`) {
		t.Errorf("the metrics should count all runs: %v\n%s", err, metrics)
	}
	if r := readReceipt(t, "last.json"); r.RowsOut != 2 {
		t.Errorf("the file should have the receipt of the last job: %+v", r)
	}
}

func TestCompactMergesPartitionsWithoutNewFiles(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	t.Chdir(t.TempDir())
	if err := os.Mkdir("landing", 0o777); err != nil {
		t.Fatal(err)
	}
	if r := decode[model.Receipt](t, must(t, append(readNew, "--compact", "-o", "json")...)); r.Nothing == "" {
		t.Errorf("an empty landing zone: %+v", r)
	}
	for id := range 3 {
		land(t, 2*id, "old")
		land(t, 2*id+1, "busy")
		must(t, append(readNew, "--compact")...)
	}
	files, err := filepath.Glob("mart/k=*/*.parquet")
	if err != nil || len(files) != 6 {
		t.Fatalf("no partition is an hour old: %q, %v", files, err)
	}
	for _, f := range files {
		if err := os.Chtimes(f, time.Time{}, time.Now().Add(-61*time.Minute)); err != nil {
			t.Fatal(err)
		}
	}
	land(t, 6, "busy")
	r := decode[model.Receipt](t, must(t, append(readNew, "--compact", "-o", "json")...))
	if r.RowsOut != 1 || !strings.Contains(fmt.Sprint(r.Notes), "compacted 3 files into 1") ||
		len(names(t, "mart/k=old")) != 1 || len(names(t, "mart/k=busy")) != 4 {
		t.Errorf("got %+v, want one new row, k=old compacted into one file, and 4 files in k=busy", r)
	}
	must(t, append(readNew, "--compact", "--compact-after", "0s")...)
	if got := csvRows(t, "mart"); got != "id,k 0,old 1,busy 2,old 3,busy 4,old 5,busy 6,busy" ||
		len(names(t, "mart/k=busy")) != 1 {
		t.Errorf("%s in %q", got, names(t, "mart/k=busy"))
	}
}

func TestSchedulesThatAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	land(t, 0, "a")
	for flags, want := range map[string]string{
		"--every 5m":                            "--every: each run would read all files again: add --new",
		"--compact":                             "--compact: it follows a job with --new",
		"--new --every 5":                       "such as 5m",
		"--new --every 10ms":                    "at least 1s",
		"--new --every 5m --from-now":           "once with --from-now",
		"--new --compact --format csv":          "only Parquet files",
		"--new --compact --max-rows-per-file 5": "keeps them small",
		"--new --compact-after 1h":              "for --compact",
		"--new --compact --compact-after day":   "such as 30m",
		"--new --every 5m --settle 0 --by none": `"none"`,
	} {
		got := sluice(t, append([]string{"repartition", "landing", "--partition-by", "k", "--out", "mart"},
			strings.Fields(flags)...)...)
		if got.code != exitUsage || strings.Count(got.stderr, want) != 1 {
			t.Errorf("%s: %+v, want %q", flags, got, want)
		}
	}
}
