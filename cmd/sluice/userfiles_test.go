package main

import (
	"slices"
	"strings"
	"testing"
)

func TestLeadingZerosDoNotMakeANumberOctal(t *testing.T) {
	for text, want := range map[string]int{"010": 10, "0_10": 10, "+010": 10, "09": 9, "100": 100, "0x10": 16} {
		j, err := parseJob([]byte("threads: " + text + "\nsplit_size: " + text + "\nout: 010"))
		if err != nil || j.Threads != want || int(j.SplitSize) != want || j.Out != "010" {
			t.Errorf("%s: got %d, %d, %s, %v; want %d, and the name 010", text, j.Threads, j.SplitSize, j.Out, err, want)
		}
	}
	t.Chdir(t.TempDir())
	writeFile(t, "in.csv", "id\n"+strings.Repeat("7\n", 20))
	if r := sluice(t, "head", "in.csv", "-n", "010"); strings.Count(r.stdout, "7") != 10 {
		t.Errorf("got %+v, want ten rows", r)
	}
}

func TestAJobFileCanBeJSON(t *testing.T) {
	j, err := parseJob([]byte(`{"input": ["s3:\/\/b\/c"], "threads": 2}`))
	if err != nil || !slices.Equal(j.Input, []string{"s3://b/c"}) || j.Threads != 2 {
		t.Errorf("got %v, %d, %v", j.Input, j.Threads, err)
	}
}

func TestNoFileOfTheUserHasASecondDocument(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("PYICEBERG_HOME", dir)
	writeFile(t, "in.csv", "id\n7\n")
	for file, c := range map[string]struct{ text, command string }{
		"job.yaml":        {"{input: [in.csv], out: mart, no_shuffle: true}", "run -f job.yaml"},
		"schema.yaml":     {"columns: [{name: id, type: int}]", "head in.csv --schema schema.yaml"},
		".pyiceberg.yaml": {"catalog: {}", "head table:a.b --catalog prod"},
	} {
		writeFile(t, file, c.text+"\n---\n"+c.text+"\n")
		r := sluice(t, strings.Fields(c.command)...)
		if text := strings.Join(strings.Fields(r.stderr), " "); r.code == 0 || !strings.Contains(text, file) ||
			!strings.Contains(text, "line 3: a second document") {
			t.Errorf("%s: got %+v, want a refusal", file, r)
		}
	}
}
