package clouds

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

// lakeTable is a table in the folder tableDir of a lake. It is read without the program.
type lakeTable struct {
	*lake
	catalog *icebergtest.Catalog // nil for Delta
	granted rights
	scratch string
}

func (l *lake) newTable(format string, g rights) *lakeTable {
	t := &lakeTable{lake: l, granted: g, scratch: l.TempDir()}
	if format == "iceberg" {
		t.catalog = icebergtest.NewCatalog(l.T)
		t.catalog.Warehouse = strings.TrimSuffix(l.cloud.spell(l.name, ""), "/")
	}
	l.limit(g)
	return t
}

// on returns the arguments of a command whose last argument is the table.
func (t *lakeTable) on(args ...string) []string {
	name := strings.TrimSuffix(tableDir, "/")
	flags := []string{"table:" + name, "--catalog", ""}
	if t.catalog != nil {
		flags[2] = t.catalog.URI
	} else {
		flags = []string{t.cloud.spell(t.name, name)}
	}
	if args[0] == "gc" {
		return slices.Concat(args, flags)
	}
	if t.catalog == nil {
		flags = append(flags, "--assume-safe-writers")
	}
	return slices.Concat(args, flags, []string{"--temp-dir", t.scratch})
}

// appends returns a job that adds some ids once, and creates the table if it is missing.
func (t *lakeTable) appends(ids ...int) []string {
	job := t.on("repartition", t.job("", ids...)[1], "--partition-by", "k", "--mode", "append", "--key", fmt.Sprint(ids),
		"--out")
	if t.catalog == nil {
		job = append(job, "--format", "delta")
	}
	return job
}

func (t *lakeTable) get(key string) []byte {
	t.Helper()
	content, _, err := t.bucket.Get(t.Context(), key)
	t.must(err)
	return content
}

func keyOf(location string) string { return location[strings.Index(location, tableDir):] }

// files returns the keys that a snapshot names, and whether each is a current data file.
func (t *lakeTable) files() map[string]bool {
	if t.catalog == nil {
		return t.deltaFiles()
	}
	files := map[string]bool{}
	m := t.catalog.Metadata(strings.TrimSuffix(tableDir, "/"))
	if m == nil {
		return files
	}
	for _, s := range m.Snapshots() {
		files[keyOf(s.ManifestList)] = false
		manifests, err := ice.ReadManifestList(bytes.NewReader(t.get(keyOf(s.ManifestList))))
		t.must(err)
		for _, manifest := range manifests {
			files[keyOf(manifest.FilePath())] = false
			entries, err := ice.ReadManifest(manifest, bytes.NewReader(t.get(keyOf(manifest.FilePath()))), true)
			t.must(err)
			for _, e := range entries {
				key := keyOf(e.DataFile().FilePath())
				files[key] = files[key] || s.SnapshotID == m.CurrentSnapshot().SnapshotID
			}
		}
	}
	return files
}

func (t *lakeTable) deltaFiles() map[string]bool {
	files := map[string]bool{}
	for _, commit := range slices.Sorted(slices.Values(t.keys(tableDir + "_delta_log/0"))) {
		files[commit] = false
		for line := range bytes.Lines(t.get(commit)) {
			var action struct{ Add, Remove struct{ Path string } }
			t.must(json.Unmarshal(line, &action))
			if path := action.Add.Path + action.Remove.Path; path != "" {
				files[tableDir+path] = action.Add.Path != ""
			}
		}
	}
	return files
}

// ids returns the current ids, in order and separated by spaces.
func (t *lakeTable) ids() string {
	t.Helper()
	dir, n := t.TempDir(), 0
	for key, current := range t.files() {
		if current {
			n++
			t.must(os.WriteFile(filepath.Join(dir, fmt.Sprint(n, ".parquet")), t.get(key), 0o666))
		}
	}
	if n == 0 {
		return ""
	}
	return t.query("SELECT string_agg(id::VARCHAR, ' ' ORDER BY id) FROM '" + dir + "/*.parquet'")
}

// want requires one of some results of ids, and all files that a snapshot names. With tidy the bucket must have no
// other objects.
func (t *lakeTable) want(tidy bool, ids ...string) {
	t.Helper()
	if got := t.ids(); !slices.Contains(ids, got) {
		t.Fatalf("the table has the ids %q, want one of %q", got, ids)
	}
	files := t.files()
	for _, key := range t.keys("") {
		if _, named := files[key]; tidy && !named {
			t.Errorf("no snapshot names %s, want no such object", key)
		}
		delete(files, key)
	}
	if len(files) > 0 {
		t.Errorf("the objects %v are missing, want all that a snapshot names", files)
	}
	uploads, err := t.bucket.ListUploads(t.Context(), "")
	t.must(err)
	if tidy && !t.granted.noUploads && len(uploads) > 0 {
		t.Errorf("the uploads %v are left, want none", uploads)
	}
}
