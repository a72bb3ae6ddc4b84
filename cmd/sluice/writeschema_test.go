package main

import (
	"os"
	"path/filepath"
	"testing"
)

// TestPlanWritesTheSchema gives the written file to a job.
func TestPlanWritesTheSchema(t *testing.T) {
	dir := t.TempDir()
	in := writeFile(t, filepath.Join(dir, "a.csv"), "id;day;price\n7;01.05.2024;2,50\n")
	file := filepath.Join(dir, "schema.yaml")
	must(t, "plan", in, "-n", "1", "--write-schema", file)
	out := filepath.Join(dir, "out")
	must(t, "repartition", in, "-n", "1", "--schema", file, "--format", "ndjson", "--out", out, "--temp-dir",
		filepath.Join(dir, "tmp"))
	files, err := filepath.Glob(filepath.Join(out, "*.ndjson"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got %v, %v; want one file", files, err)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(text), `{"id":7,"day":"2024-05-01","price":2.5}`+"\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
