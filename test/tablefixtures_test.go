package e2e

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

// testTable is a table with the columns id, part and state. Its methods do not use the program. At first it has the ids
// from 0 to 59, in three files for each of the partitions p0, p1 and p2.
type testTable interface {
	// name is the table as an input or an output, and flags are the options that a command needs for it.
	name() string
	flags() []string
	dir() string
	// current returns the snapshot or the version.
	current() string
	// live returns the paths of the current data files, in order.
	live() []string
	// checkFiles requires that the directory has no other files than those of the snapshots.
	checkFiles()
}

// firstIDs is the result of liveIDs for a new testTable.
const firstIDs = "60 1770"

// tableFormats create a testTable of each format.
var tableFormats = map[string]func(*testing.T) testTable{
	"iceberg": func(t *testing.T) testTable { return newIceberg(t) },
	"delta":   func(t *testing.T) testTable { return newDelta(t, filepath.Join(t.TempDir(), "events")) },
}

// forEachFormat runs a subtest for each format.
func forEachFormat(t *testing.T, test func(t *testing.T, create func(*testing.T) testTable)) {
	for format, create := range tableFormats {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			test(t, create)
		})
	}
}

// on returns the arguments of a command with the flags of a table.
func on(table testTable, args ...string) []string { return slices.Concat(args, table.flags()) }

// liveIDs is idsIn for the current data files of a table. It ignores deletes.
func liveIDs(t *testing.T, table testTable) string {
	t.Helper()
	text, err := judge.Text(t.Context(), fmt.Sprintf(
		"SELECT count(*) || ' ' || sum(id) FROM read_parquet(['%s'], hive_partitioning=false)",
		strings.Join(table.live(), "', '")))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// wantTable requires a result of liveIDs and a number of data files, and calls checkFiles.
func wantTable(t *testing.T, table testTable, ids string, files int) {
	t.Helper()
	if got, live := liveIDs(t, table), table.live(); got != ids || len(live) != files {
		t.Errorf("the table has %s in %d files, want %s in %d", got, len(live), ids, files)
	}
	table.checkFiles()
}

// tableRows writes rows for a testTable, with the ids from low to before high, and returns their directory.
func tableRows(t *testing.T, low, high int) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "rows")
	writeParquet(t, dir+"/a.parquet",
		fmt.Sprintf("SELECT i::INT AS id, 'p' || i %% 3 AS part, 'new' AS state FROM range(%d, %d) t(i)", low, high))
	return dir
}

type icebergTable struct {
	*icebergtest.Table
	catalog *icebergtest.Catalog
}

func newIceberg(t *testing.T) icebergTable {
	catalog := icebergtest.NewCatalog(t)
	table := catalog.Create(t, "db.events", nil)
	table.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
	for low := 0; low < 60; low += 20 {
		table.Append(icebergtest.Rows(low, low+20, "old"))
	}
	return icebergTable{table, catalog}
}

func (i icebergTable) name() string    { return "table:" + i.Name }
func (i icebergTable) flags() []string { return []string{"--catalog", i.catalog.URI} }
func (i icebergTable) dir() string     { return i.Dir }
func (i icebergTable) current() string { return fmt.Sprint(i.Main()) }
func (i icebergTable) checkFiles()     { i.CheckFiles() }

func (i icebergTable) live() (paths []string) {
	data, _ := i.Entries()
	for _, e := range data {
		paths = append(paths, icebergtest.Local(e.DataFile().FilePath()))
	}
	slices.Sort(paths)
	return paths
}

// deltaDir is a Delta table whose log has all commits.
type deltaDir struct {
	t    *testing.T
	root string
	// url is the name of the table if the directory belongs to a bucket.
	url string
}

func newDelta(t *testing.T, root string) *deltaDir {
	t.Helper()
	column := func(name, kind string) string {
		return fmt.Sprintf(`{"name":%q,"type":%q,"nullable":true,"metadata":{}}`, name, kind)
	}
	schema := `{"type":"struct","fields":[` + column("id", "integer") + "," + column("part", "string") + "," +
		column("state", "string") + "]}"
	log := fmt.Sprintf(`{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}
{"metaData":{"id":"0f8fad5b-d9cb-469f-a165-70867728950e","format":{"provider":"parquet","options":{}},"schemaString":%q,"partitionColumns":["part"],"configuration":{"delta.deletedFileRetentionDuration":"interval 0 seconds"}}}
`, schema)
	if err := os.MkdirAll(root+"/_delta_log", 0o777); err != nil {
		t.Fatal(err)
	}
	for version := range 3 {
		for part := range 3 {
			path := fmt.Sprintf("part=p%d/%d.parquet", part, version)
			writeParquet(t, root+"/"+path, fmt.Sprintf(
				"SELECT i::INT AS id, 'old' AS state FROM range(%d, %d) t(i) WHERE i %% 3 = %d", 20*version, 20*version+20, part))
			info, err := os.Stat(root + "/" + path)
			if err != nil {
				t.Fatal(err)
			}
			log += fmt.Sprintf(
				`{"add":{"path":%q,"partitionValues":{"part":"p%d"},"size":%d,"modificationTime":1,"dataChange":true}}`+"\n",
				path, part, info.Size())
		}
		if err := os.WriteFile(fmt.Sprintf("%s/_delta_log/%020d.json", root, version), []byte(log), 0o666); err != nil {
			t.Fatal(err)
		}
		log = ""
	}
	return &deltaDir{t: t, root: root}
}

func (d *deltaDir) name() string {
	if d.url != "" {
		return d.url
	}
	return d.root
}

func (d *deltaDir) flags() []string { return nil }
func (d *deltaDir) dir() string     { return d.root }
func (d *deltaDir) current() string { return fmt.Sprint(len(d.commits()) - 1) }

func (d *deltaDir) commits() []string {
	commits, err := filepath.Glob(d.root + "/_delta_log/[0-9]*.json")
	if err != nil {
		d.t.Fatal(err)
	}
	return commits
}

// replay returns all data files that the log names, and whether each is live.
func (d *deltaDir) replay() map[string]bool {
	files := map[string]bool{}
	for _, commit := range d.commits() {
		text, err := os.ReadFile(commit)
		if err != nil {
			d.t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			var action struct{ Add, Remove struct{ Path string } }
			if err := json.Unmarshal([]byte(line), &action); err != nil {
				d.t.Fatalf("%s: %v, want an action in each line", commit, err)
			}
			path, err := url.PathUnescape(action.Add.Path + action.Remove.Path)
			if err != nil {
				d.t.Fatal(err)
			}
			if path != "" {
				files[filepath.Join(d.root, path)] = action.Add.Path != ""
			}
		}
	}
	return files
}

func (d *deltaDir) live() (paths []string) {
	for path, live := range d.replay() {
		if live {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

func (d *deltaDir) checkFiles() {
	d.t.Helper()
	files, commits := d.replay(), d.commits()
	err := filepath.WalkDir(d.root, func(path string, e fs.DirEntry, err error) error {
		if _, named := files[path]; err == nil && !e.IsDir() && !named && !slices.Contains(commits, path) {
			d.t.Errorf("no commit names %s, want no such file", path)
		}
		return err
	})
	if err != nil {
		d.t.Fatal(err)
	}
}

// tableReceipt is the part of a receipt that the tests of tables use.
type tableReceipt struct {
	Nothing     string `json:"nothing_to_do"`
	RowsOut     int64  `json:"rows_out"`
	RowsDeleted int64  `json:"rows_deleted"`
	Table       struct {
		Name    string
		Before  string `json:"snapshot_before"`
		After   string `json:"snapshot_after"`
		Removed int64  `json:"expired_files"`
	}
}

// runOn runs a job on a table, which must succeed.
func runOn(t *testing.T, table testTable, args ...string) (r tableReceipt) {
	t.Helper()
	mustSluice(t, on(table, append(args, "-o", "json")...)...).decode(t, &r)
	return r
}

// readIDs is idsIn for the rows that the program reads from a table.
func readIDs(t *testing.T, table testTable, flags ...string) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	mustSluice(t, on(table, append([]string{"repartition", table.name(), "-n", "1", "--out", out}, flags...)...)...)
	return idsIn(t, out)
}
