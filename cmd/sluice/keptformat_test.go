package main

import (
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func (s *scene) wantOnlyEnding(dir, ending string) {
	s.Helper()
	files, err := filepath.Glob(dir + "/*/[^_.]*")
	s.check(err)
	for _, file := range files {
		if filepath.Ext(file) != ending {
			s.Errorf("got %s, want the ending %s", file, ending)
		}
	}
	if len(files) == 0 {
		s.Errorf("%s has no files", dir)
	}
}

func TestAnOverwriteInPlaceKeepsTheFormat(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"csv", "ndjson", "arrow"} {
		s := newTableScene(t)
		s.write("a.csv", "id,k,v\n1,a,x\n2,b,y\n")
		s.must("repartition a.csv --partition-by k --out t --format " + format)
		for _, job := range []string{"repartition t", "repartition t --partition-by v --execution staged",
			"query 'from t' --input t=t", "query 'select distinct * from t' --input t=t"} {
			s.must(job + " --out t --mode overwrite")
			s.wantOnlyEnding("t", "."+format)
			s.must("verify a.csv t")
		}
		s.refused("repartition t --out t --mode overwrite --bloom-filter id", exitUsage, "--format parquet")
		s.must("repartition t --out t --mode overwrite --format parquet")
		s.wantOnlyEnding("t", ".parquet")
	}
}

func TestAnOverwriteInPlaceAsksBeforeItChangesTheKindOfFiles(t *testing.T) {
	for _, c := range []struct{ name, content, option, ending string }{
		{"part-0.json", `[{"id":1,"v":2}]`, "--format ndjson", ".ndjson"},
		{"part-0.tsv", "id\tv\n1\t2\n", "--format tsv", ".csv"},
		{"part-0", "id,v\n1,2\n", "--format parquet", ".parquet"},
	} {
		s := newTableScene(t)
		s.write("t/k=a/"+c.name, c.content)
		s.write("t/README.md", "# Orders\n")
		const job = "repartition t --out t --mode overwrite"
		s.refused(job, exitUsage, c.name)
		s.told(job).again(c.option)
		s.wantOnlyEnding("t", c.ending)
	}
}
