package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// openings counts how often the files of a list are opened.
type openings struct {
	vfs.FS
	of    map[string]bool
	count atomic.Int64
}

func (o *openings) Open(name string) (vfs.File, error) {
	if o.of[name] {
		o.count.Add(1)
	}
	return o.FS.Open(name)
}

// TestACompactionReadsFootersOnce compares a compaction that shows what it does with one that does not: the job uses
// the footers that were read for the table.
func TestACompactionReadsFootersOnce(t *testing.T) {
	local := vfs.OS
	defer func() { vfs.OS = local }()
	opened := func(flags ...string) (string, int64) {
		t.Helper()
		dir := filepath.Join(t.TempDir(), "mart")
		must(t, "gen", "events", "--out", dir, "--rows", "3000", "--files", "6")
		files := &openings{FS: local, of: map[string]bool{}}
		for _, name := range entries(t, dir) {
			files.of[filepath.Join(dir, name)] = true
		}
		vfs.OS = files
		defer func() { vfs.OS = local }()
		out := must(t, append([]string{"compact", dir, "--progress", "none"}, flags...)...)
		if left := entries(t, dir); len(left) != 1 || len(files.of) < 6 {
			t.Fatalf("compacting %d files leaves %v\n%s", len(files.of), left, out)
		}
		return out, files.count.Load()
	}
	table, shown := opened()
	if !strings.Contains(table, "6 into about 1") {
		t.Errorf("the table lacks the six files:\n%s", table)
	}
	if _, quiet := opened("-o", "json"); shown != quiet || quiet < 6 {
		t.Errorf("the files were opened %d times with the table, and %d times without", shown, quiet)
	}
}

func TestEachWayToCompactMergesAllSchemas(t *testing.T) {
	testpart.Only(t, "e2e")
	receipt := func(args ...string) model.Receipt {
		must(t, append(args, "--receipt", "receipt.json")...)
		return readReceipt(t, "receipt.json")
	}
	for name, compact := range map[string]func() model.Receipt{
		"text": func() model.Receipt { return receipt("compact", "t") },
		"json": func() model.Receipt { return decode[model.Receipt](t, must(t, "compact", "t", "-o", "json")) },
		"job file": func() model.Receipt {
			return receipt("run", "-f", writeFile(t, "job.yaml", "input: [t]\nout: t\nmode: compact\n"))
		},
		"Go": func() model.Receipt {
			r, err := client.Compact(t.Context(), "t", 0, client.Options{TempDirs: []string{t.TempDir()}})
			if err != nil {
				t.Fatal(err)
			}
			return *r
		},
	} {
		t.Chdir(t.TempDir())
		if err := os.Mkdir("t", 0o755); err != nil {
			t.Fatal(err)
		}
		for i := range 12 {
			column := feedColumn{fmt.Sprint("c", i%3), int64Type, []cell{wholeCell(i)}}
			writeParquet(t, fmt.Sprintf("t/%d.parquet", i), &feedFile{numRows: 1, columns: []feedColumn{column}})
		}
		r := compact()
		got := []int64{int64(len(dataFilesOf(t, "t"))), r.FilesIn, r.FilesGone, r.FilesOut, r.RowsOut,
			r.Partitions, r.LaterFiles}
		if want := []int64{3, 12, 12, 3, 12, 1, 0}; !slices.Equal(got, want) || len(r.Notes) != 1 {
			t.Errorf("%s: got the figures %v and the notes %q, want %v and one note", name, got, r.Notes, want)
		}
	}
}

func TestACompactionWarnsOnceInOneStream(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "mart")
	must(t, "gen", "events", "--out", dir, "--rows", "100", "--files", "2")
	for i, name := range entries(t, dir) {
		if err := os.Rename(filepath.Join(dir, name), fmt.Sprintf("%s/FY2%d.parquet", dir, i)); err != nil {
			t.Fatal(err)
		}
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	code := newApp(nil, log, log, func(string) string { return "" }).execute(t.Context(), []string{"compact", dir})
	printed, err := os.ReadFile(log.Name())
	if err != nil || code != exitFilesWait || strings.Count(string(printed), "not compacted") != 1 {
		t.Errorf("got the exit code %d and %v, want the refusal once in:\n%s", code, err, printed)
	}
}

func TestThePlanOfACompactionAnnouncesWhatItsDryRunDoes(t *testing.T) {
	testpart.Only(t, "slow")
	load := func(flags ...string) {
		writeFile(t, "rows.csv", "id,shop\n1,north\n2,south\n")
		for range 3 {
			must(t, append([]string{"repartition", "rows.csv", "--out", "t", "--mode", "append", "--partition-by", "shop"},
				flags...)...)
		}
	}
	threeSchemas := func() {
		if err := os.Mkdir("t", 0o755); err != nil {
			t.Fatal(err)
		}
		for i := range 6 {
			column := feedColumn{fmt.Sprint("c", i%3), int64Type, []cell{wholeCell(i)}}
			writeParquet(t, fmt.Sprintf("t/%d.parquet", i), &feedFile{numRows: 1, columns: []feedColumn{column}})
		}
	}
	for _, c := range []struct {
		name, options string
		create        func()
	}{
		{"directory", "", func() { load() }},
		{"one partition", "where: shop = 'north'", func() { load() }},
		{"clustered", "cluster_by: [id]", func() { load() }},
		{"Delta", "", func() { load("--format", "delta") }},
		{"several jobs", "", threeSchemas},
	} {
		t.Chdir(t.TempDir())
		c.create()
		job := writeFile(t, "job.yaml", "input: [t]\nout: t\nmode: compact\n"+c.options)
		sameTable := func() {
			dry, _, _ := strings.Cut(must(t, "run", "-f", job, "--dry-run"), "the table is in")
			if text := must(t, "plan", "-f", job); !strings.Contains(text, dry) {
				t.Errorf("%s: the plan\n%s\nlacks the text of the dry run\n%s", c.name, text, dry)
			}
		}
		sameTable()
		plans := []layout.Explanation{
			decode[layout.Explanation](t, must(t, "plan", "-f", job, "-o", "json")),
			decode[layout.Explanation](t, must(t, "plan", "-f", job, "-o", "json", "--exact")),
		}
		r := decode[model.Receipt](t, must(t, "run", "-f", job, "-o", "json"))
		want := []int64{r.FilesIn, r.RowsIn, r.Partitions, r.FilesOut, r.FilesGone}
		for _, e := range plans {
			got := []int64{e.FilesIn.Value, e.RowsIn.Value, e.Partitions.Value, e.FilesOut.Value, e.Removed.Files.Value}
			if !slices.Equal(got, want) || r.FilesOut == 0 {
				t.Errorf("%s: the plan has the figures %v, and the receipt %v", c.name, got, want)
			}
		}
		sameTable() // nothing is left to do
	}
}
