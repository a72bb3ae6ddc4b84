package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConvertPrintsWhatAFileWouldHave(t *testing.T) {
	const rows = "id,price,name\n2,25.00,\"a,b\"\n1,1.50,\n"
	dir := t.TempDir()
	in := writeFile(t, filepath.Join(dir, "in.csv"), rows)
	for _, format := range []string{"csv", "ndjson", "json-array"} {
		file := filepath.Join(dir, format)
		must(t, "convert", in, file, "--format", format, "--sort-within", "id")
		want, err := os.ReadFile(file)
		if got := must(t, "convert", in, "-", "--format", format, "--sort-within", "id"); err != nil || got != string(want) {
			t.Errorf("%s: got %q, want %q (%v)", format, got, want, err)
		}
	}
	if r := (call{stdin: rows}).run(t, "convert", "-", "-"); r.code != 0 || r.stdout != rows {
		t.Errorf("from pipe to pipe: got %+v, want %q", r, rows)
	}
	for _, option := range []string{"--mode=overwrite", "--dry-run", "-o=json", "--type=name=int"} {
		if r := sluice(t, "convert", in, "-", option); r.code == 0 || strings.Contains(r.stdout, "25") {
			t.Errorf("%s: got %+v, want a failure without rows", option, r)
		}
	}
}

func TestAJSONArray(t *testing.T) {
	dir := t.TempDir()
	long := strings.Repeat("x", 200_000)
	lines := `{"id":1,"v":"` + long + `"}` + "\n" + `{"id":2,"v":1.50}` + "\n"
	in := writeFile(t, filepath.Join(dir, "in.jsonl"), lines)
	for where, want := range map[string]int{"id > 0": 2, "id > 1": 1, "id > 2": 0} {
		var objects []map[string]any
		text := must(t, "convert", in, "-", "--format", "json-array", "--where", where)
		if err := json.Unmarshal([]byte(text), &objects); err != nil || len(objects) != want {
			t.Errorf("%s: got %d objects and %v, want %d", where, len(objects), err, want)
		}
	}
	for _, name := range []string{"out.json", "out.json.gz"} {
		out := filepath.Join(dir, name)
		must(t, "convert", in, out, "--format", "json-array")
		if got := must(t, "convert", out, "-", "--format", "ndjson"); got != lines {
			t.Errorf("%s has other rows", name)
		}
	}
	out := filepath.Join(dir, "job.json")
	must(t, "run", "-f", writeFile(t, filepath.Join(dir, "job.yaml"),
		"input: ["+in+"]\nout: "+out+"\nsingle_file: true\nformat: json-array\n"))
	if text, err := os.ReadFile(out); err != nil || !json.Valid(text) {
		t.Errorf("the job file has written no JSON: %v", err)
	}
	r := sluice(t, "repartition", in, "--out", filepath.Join(dir, "parts"), "--format", "json-array")
	if r.code != 2 || !strings.Contains(r.stderr, "for one file") {
		t.Errorf("a directory: got %+v, want a refusal", r)
	}
}
