package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTheEndingOfAFileNameSelectsTheFormat(t *testing.T) {
	testpart.Only(t, "gate")
	for options, c := range map[string]struct{ name, text string }{
		"--file-name 'shard-{task}.jsonl'":                {`shard-00000\.jsonl`, `{"id":1,"v":"a"}`},
		"--file-name 's-{task}-{file}-{uuid}.jsonl'":      {`s-00000-000-[-0-9a-f]+\.jsonl`, `{"id":1,"v":"a"}`},
		"--file-name 'shard-{task}.jsonl' --format jsonl": {`shard-00000\.jsonl`, `{"id":1,"v":"a"}`},
		"--format jsonl":                                    {`part-.*\.ndjson`, `{"id":1,"v":"a"}`},
		"--file-name data.tsv":                              {`data\.tsv`, "id\tv\n1\ta"},
		"--file-name data.csv.gz":                           {`data\.csv\.gz`, ""},
		"--file-name data.jsonl --compression zstd":         {`data\.jsonl\.zst`, ""},
		"--file-name data.feather":                          {`data\.feather`, ""},
		"--file-name data.parquet":                          {`data\.parquet`, ""},
		"--file-name data.v2":                               {`data\.v2\.\w+\.parquet`, ""},
		"--file-name data.csv.gz --format parquet":          {`data\.csv\.gz\.\w+\.parquet`, ""},
		"--file-name '{input}.jsonl' --input-format jsonl ": {`in\.jsonl`, `{"id":1,"v":"a"}`},
	} {
		s := newScene(t, "", "")
		s.write("in.json", `{"id":1,"v":"a"}`+"\n")
		s.must("repartition in.json --out out " + options)
		files := s.files("out")
		if len(files) != 1 || !regexp.MustCompile("^"+c.name+"$").MatchString(filepath.Base(files[0])) {
			t.Fatalf("%s: got the files %q, want one named %s", options, files, c.name)
		}
		got, err := os.ReadFile(files[0])
		s.check(err)
		if c.text != "" && string(got) != c.text+"\n" {
			t.Errorf("%s: got %q, want %q", options, got, c.text)
		}
		s.must("verify in.json out")
	}
}
