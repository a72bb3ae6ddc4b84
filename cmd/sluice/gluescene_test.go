package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/glue/gluetest"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// glueScene is a scene with the bucket s3://lake and a catalog in Glue. Its table is db.t, in s3://lake/t.
type glueScene struct {
	*scene
	glue  *gluetest.Server
	store *s3test.Proxy
}

const (
	toTable = " --out-table db.t --catalog glue"
	inTable = " db.t --catalog glue"
)

func newGlueScene(t *testing.T) *glueScene {
	s := &glueScene{scene: newScene(t, "", duckdbtest.Program(t).Path), glue: gluetest.Start(t)}
	s.store = s.lake()
	s.glue.Setenv(t)
	t.Setenv("PYICEBERG_HOME", ".")
	s.write(".pyiceberg.yaml", "catalog: {}\n")
	s.glue.AddDatabase("db", "")
	return s
}

// create makes the table with columns such as "id int, v string".
func (s *glueScene) create(columns, keys string, change ...func(*gluetest.Table)) {
	t := gluetest.Table{Name: "db.t", Location: "s3://lake/t/", Columns: strings.Split(columns, ", ")}
	if keys != "" {
		t.PartitionKeys = strings.Split(keys, ", ")
	}
	for _, f := range change {
		f(&t)
	}
	s.glue.AddTable(t)
}

// people makes the table with the ids 1 and 2 on the day a, and 3 on the day b.
func (s *glueScene) people() {
	s.create("id bigint, name string", "day string")
	s.must(s.load("id,name,day\n1,Ann,a\n2,Bo,a\n3,Cy,b\n") + " --mode append")
}

// load returns a job that writes some CSV to the table.
func (s *glueScene) load(csv string) string {
	s.write("in.csv", csv)
	return "repartition in.csv" + toTable
}

// partition writes a file as another program would, and registers its directory, which is below the bucket.
func (s *glueScene) partition(dir, query string, values ...string) {
	s.parquet("other.parquet", query)
	s.must("convert other.parquet s3://lake/" + dir + "/other.parquet")
	s.glue.AddPartition("db.t", "s3://lake/"+dir, values...)
}

// wantTable checks some columns of the files and then the values in Glue, as DuckDB finds them in the registered
// partitions. Sluice must find as many rows.
func (s *glueScene) wantTable(columns string, rows ...string) {
	s.Helper()
	var parts []string
	partitions := s.glue.Partitions("db.t")
	if len(s.glue.PartitionKeys("db.t")) == 0 {
		partitions = map[string]string{"": "s3://lake/t"}
	}
	for values, location := range partitions {
		pattern := strings.TrimPrefix(location, "s3://") + "/[!_.]*"
		if files, _ := filepath.Glob(strings.Replace(pattern, "!", "^", 1)); len(files) == 0 {
			s.Errorf("the partition %s has no files", values)
			continue
		}
		parts = append(parts, fmt.Sprintf("SELECT *, '%s' AS in_glue FROM read_parquet('%s', hive_partitioning = false, "+
			"union_by_name = true)", values, pattern))
	}
	if len(parts) > 0 {
		s.wantRows(fmt.Sprintf("SELECT %s, in_glue FROM (%s)", columns, strings.Join(parts, " UNION ALL BY NAME ")), rows...)
	} else if len(rows) > 0 {
		s.Errorf("the table has no partition, want %q", rows)
	}
	s.wantRead("count(*)", fmt.Sprint(len(rows)))
}

// wantRead checks the lines that a query of Sluice finds in the table.
func (s *glueScene) wantRead(columns string, rows ...string) {
	s.Helper()
	r := s.succeed([]string{"query", "select " + columns + " from t", "--input", "t=table:db.t", "--catalog", "glue"})
	s.wantLines(columns, strings.Split(strings.TrimSpace(r.stdout), "\n")[1:], rows)
}

// wantUnchanged checks that a job is refused with some words, and changes neither the data files nor Glue.
func (s *glueScene) wantUnchanged(line string, words ...string) {
	s.Helper()
	state := func() string {
		var partitions []string
		if s.glue.Table("db.t") != nil {
			partitions = slices.Sorted(maps.Keys(s.glue.Partitions("db.t")))
		}
		files, _ := filepath.Glob("lake/t/*/[^_.]*")
		atTop, _ := filepath.Glob("lake/t/*.parquet")
		return fmt.Sprint(files, atTop, s.glue.Table("db.t"), partitions)
	}
	before := state()
	r := s.try(line)
	if r.code == exitDone || r.code == exitFilesWait || state() != before {
		s.Errorf("%s: exit code %d, and %s became %s", line, r.code, before, state())
	}
	for _, word := range words {
		if !strings.Contains(r.stderr, word) {
			s.Errorf("%s: got %s, want %q", line, r.stderr, word)
		}
	}
}

func (s *glueScene) wantShown(got, want string) {
	s.Helper()
	if got != want {
		s.Errorf("got %s, want %s", got, want)
	}
}
