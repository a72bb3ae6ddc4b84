package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/stores"
)

// This file makes and reads the datasets of hazards.

// hazardSite has the datasets of a place. The objects of s3://lake are also the files below ./lake.
type hazardSite struct {
	root      *scene
	place     string
	bucket    *storage.Bucket // nil on a disk
	numTrials atomic.Int64

	mu sync.Mutex
	// protections has "key=a" or "tag=a" by the path of an object.
	protections map[string]string
}

func newHazardSite(t *testing.T, place, duckDB string) *hazardSite {
	site := &hazardSite{root: newScene(t, "", duckDB), place: place, protections: map[string]string{}}
	if place == "disk" {
		return site
	}
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	site.root.check(os.Symlink(filepath.Join(server.Dir, "lake"), "lake"))
	target, err := url.Parse(server.URL)
	site.root.check(err)
	front := httptest.NewServer(site.protecting(httputil.NewSingleHostReverseProxy(target)))
	t.Cleanup(front.Close)
	s3test.Env(t, front.URL)
	set := stores.New(stores.Options{Config: storage.Default()})
	t.Cleanup(func() { site.root.check(set.Close()) })
	site.bucket, err = set.Output(t.Context(), storage.URL{Scheme: storage.S3, Bucket: "lake"})
	site.root.check(err)
	return site
}

// protecting gives an object the key or the tag that its request asks for, and states them in answers as S3 does.
func (site *hazardSite) protecting(store http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, name := r.URL.Query(), strings.TrimPrefix(r.URL.Path, "/")
		if (r.Method == http.MethodPut && !query.Has("uploadId")) || query.Has("uploads") {
			asked := r.Header.Get("X-Amz-Tagging")
			if key := r.Header.Get(kmsKeyHeader); key != "" {
				asked += "key=" + key
			}
			site.protect(name, asked)
		}
		switch kind, value, _ := strings.Cut(site.protectionOf(name), "="); {
		case kind == "key":
			w.Header().Set(methodHeader, "aws:kms")
			w.Header().Set(kmsKeyHeader, value)
		case kind == "tag" && query.Has("tagging"):
			_, _ = fmt.Fprintf(w, "<Tagging><TagSet><Tag><Key>tag</Key><Value>%s</Value></Tag></TagSet></Tagging>", value)
			return
		case kind == "tag":
			w.Header().Set("X-Amz-Tagging-Count", "1")
		}
		store.ServeHTTP(w, r)
	})
}

func (site *hazardSite) protect(file, protection string) {
	if protection == "600" {
		site.root.check(os.Chmod(file, 0o600))
		return
	}
	site.mu.Lock()
	defer site.mu.Unlock()
	site.protections[file] = protection
}

func (site *hazardSite) protectionOf(file string) string {
	if info, err := os.Stat(file); err == nil && !isObject(file) && info.Mode().Perm() == 0o600 {
		return "600"
	}
	site.mu.Lock()
	defer site.mu.Unlock()
	return site.protections[file]
}

func isObject(file string) bool { return strings.HasPrefix(file, "lake/") }

// asInput returns the argument for a path.
func asInput(file string) string {
	if isObject(file) {
		return "s3://" + file
	}
	return file
}

// storedAs describes the file of a row.
type storedAs struct{ path, protection string }

// trial is a dataset with a hazard, and a job for it. A row is known by its value of v.
type trial struct {
	*scene
	site *hazardSite
	hazard
	way
	// home has the dataset and its neighbours, and file is FILE.
	home, dataset, file string
	stdin               string
	added               []string // the rows of the job's input
	before              map[string]storedAs
}

func (site *hazardSite) newTrial(t *testing.T, h hazard, w way) *trial {
	number := site.numTrials.Add(1)
	c := &trial{scene: &scene{T: t, env: site.root.env}, site: site, hazard: h, way: w}
	c.home = fmt.Sprintf("disk/%d/data", number)
	if site.place == "bucket" || (site.place == "table" && strings.Contains(h.disk, "d")) { // keys and tags need a bucket
		c.home = fmt.Sprintf("lake/%d/data", number)
	}
	c.dataset = c.home + "/" + cmp.Or(h.dir, "d")
	for i, file := range strings.Fields(h.files) {
		c.addFile(i, file)
	}
	fresh := cmp.Or(h.fresh, "id,v,n,p\n1,new1,1,1\n3,new3,2,1\n")
	if strings.Contains(w.job, "WIDE") {
		fresh = strings.NewReplacer("\n1,", "\n91,", "\n3,", "\n93,").Replace(fraction)
	}
	input := fmt.Sprintf("zones/%d/new.csv", number)
	c.write(input, fresh)
	if h.alsoReads != "" { // the inputs of a job have one format
		c.must("convert " + input + " " + input + ".parquet --select id,v,n")
		input += ".parquet"
	}
	if c.added = []string{""}; strings.Contains(fresh, "new1") {
		c.added = []string{"new1", "new3"}
	}
	if strings.Contains(w.job, " - ") { // as the Python package sends rows
		c.stdin = c.must("read " + input).stdout
	}
	if site.place == "table" {
		c.job = cmp.Or(w.inTable, w.job)
	}
	inputs := input + " " + strings.ReplaceAll(h.alsoReads, "FILE", asInput(c.file))
	placed := strings.NewReplacer("NEW", inputs, "WIDE", inputs, "zone", path.Dir(input), "FILE", asInput(c.file),
		"IN", "'"+asInput(c.dataset)+h.in+"'", "OUT", "'"+asInput(c.dataset)+h.out+"'",
		"WHERE", cmp.Or(h.where, "id in (1, 3)"))
	c.job = placed.Replace(c.job) + " " + h.with
	if w.first != "" {
		t.Log(c.run(placed.Replace(w.first)).stderr) // if it is refused, so is the job
	}
	c.before = c.rows()
	return c
}

func (c *trial) run(line string) result {
	if c.site.place == "table" && isObject(c.home) {
		line += " --assume-safe-writers"
	}
	return call{env: c.env, stdin: c.stdin}.run(c.T, append(splitWords(line), "-o", "json")...)
}

// splitWords divides a line whose only special characters are quotes that are not nested.
func splitWords(line string) (words []string) {
	quoted := false
	isGap := func(r rune) bool {
		quoted = quoted != (r == '\'' || r == '"')
		return r == ' ' && !quoted
	}
	for _, word := range strings.FieldsFunc(line, isGap) {
		words = append(words, strings.NewReplacer("'", "", `"`, "").Replace(word))
	}
	return words
}

// addFile makes the file with an index in hazard.files.
func (c *trial) addFile(index int, spec string) {
	spec, protection, _ := strings.Cut(spec, "@")
	name, columns, _ := strings.Cut(spec, ":")
	if !strings.Contains(name, "/") {
		name = "p=1/" + name
	}
	isHive := strings.HasPrefix(name, "./p=1/")
	if !strings.ContainsAny(path.Base(name), ".") && !strings.HasSuffix(name, "_SUCCESS") && !isHive {
		name += ".parquet"
	}
	file, content := path.Join(c.dataset, name), []byte{}
	hasRows := isHive || strings.Contains(name, ".parquet")
	if hasRows {
		content = c.someRows(index, strings.Split(cmp.Or(columns, "n"), ","))
	} else if !strings.HasSuffix(name, "_SUCCESS") {
		content = []byte("# text\n")
	}
	switch {
	case c.site.place == "table" && strings.HasSuffix(name, ".parquet"):
		file = c.addToTable(content)
	case isObject(file):
		_, err := c.site.bucket.PutAbsent(c.Context(), strings.TrimPrefix(file, "lake/"), content, nil)
		c.check(err)
	default:
		c.write(file, string(content))
	}
	if !isObject(file) && protection == "" {
		c.check(os.Chmod(file, 0o644)) // a new file of a table gets the mode of the others
	}
	c.site.protect(file, protection)
	c.file = cmp.Or(c.file, file)
}

// someRows returns the content of the file with an index.
func (c *trial) someRows(index int, others []string) []byte {
	fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64, Nullable: true},
		{Name: "v", Type: arrow.BinaryTypes.String, Nullable: true}}
	rest := ""
	for _, name := range others {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.PrimitiveTypes.Int64, Nullable: true})
		rest += fmt.Sprintf(", %q: 7", name)
	}
	rows := make([]string, cmp.Or(c.numRows, 2))
	for i := range rows {
		rows[i] = fmt.Sprintf(`{"id": %d, "v": "old%[1]d"%s}`, index*len(rows)+i+1, rest)
	}
	return c.parquetOfJSON(fields, "["+strings.Join(rows, ",")+"]", "a writer")
}

// addToTable appends the rows of a file to a Delta table, and returns the new file.
func (c *trial) addToTable(content []byte) string {
	old := c.deltaFiles(c.dataset)
	source := path.Join("sources", c.home)
	c.write(source+"/p=1/part-0.parquet", string(content))
	c.succeeds("repartition " + source + " --format delta --mode append --partition-by p --out " + asInput(c.dataset))
	return slices.DeleteFunc(c.deltaFiles(c.dataset), func(file string) bool { return slices.Contains(old, file) })[0]
}

// rows returns the rows that a reader finds in the dataset and its neighbours, and those of backups.
func (c *trial) rows() map[string]storedAs {
	c.Helper()
	var files []string
	c.check(filepath.WalkDir(c.home, func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && strings.ContainsAny(d.Name()[:1], "._"):
			return fs.SkipDir
		case !d.IsDir() && c.site.place != "table":
			files = append(files, file)
		}
		return err
	}))
	rows := map[string]storedAs{}
	for _, file := range append(files, c.deltaFiles(c.dataset)...) {
		for _, row := range c.valuesOfV(file) {
			if other, twice := rows[row]; twice {
				c.Errorf("%s: the row %s is in %s and in %s", c.job, row, other.path, file)
			}
			rows[row] = storedAs{file, c.site.protectionOf(file)}
		}
	}
	return rows
}

// valuesOfV returns "" for the rows of a file without that column, and nothing for a file that is not Parquet.
func (c *trial) valuesOfV(file string) (values []string) {
	content, err := os.ReadFile(file)
	if c.check(err); !bytes.HasPrefix(content, []byte("PAR1")) {
		return nil
	}
	mem := memory.DefaultAllocator
	table, err := pqarrow.ReadTable(c.Context(), bytes.NewReader(content), nil, pqarrow.ArrowReadProperties{}, mem)
	c.check(err)
	defer table.Release()
	at := table.Schema().FieldIndices("v")
	if at == nil {
		return make([]string, table.NumRows())
	}
	for _, chunk := range table.Column(at[0]).Data().Chunks() {
		for i := range chunk.Len() {
			values = append(values, strings.ReplaceAll(chunk.ValueStr(i), array.NullValueStr, ""))
		}
	}
	return values
}
