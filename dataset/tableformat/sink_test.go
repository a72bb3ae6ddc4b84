package tableformat_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// entries returns lines of a sink's log.
func entries(paths ...string) string {
	text := "v1"
	for _, p := range paths {
		action := "add"
		if rest, deleted := strings.CutPrefix(p, "-"); deleted {
			p, action = rest, "delete"
		}
		text += fmt.Sprintf("\n"+
			`{"path":%q,"size":480,"isDir":false,"modificationTime":1797892144079,"blockReplication":1,"blockSize":33554432,"action":%q}`, p, action)
	}
	return text
}

func TestSink(t *testing.T) {
	const a, b, c = "file:///old/my%20sink/a.parquet", "file:/old/my%20sink/day=1%253A00/b.parquet",
		"file:///old/my%20sink/c.parquet"
	data := []string{"sink/a.parquet", "sink/day=1%3A00/b.parquet", "sink/c.parquet", "sink/orphan.parquet"}
	for name, test := range map[string]struct {
		log   map[string]string // by the name of the file
		input string
		want  []string
		err   string
	}{
		"batches": {log: map[string]string{"0": entries(a), "1": entries(b), ".1.crc": "x"},
			want: []string{"sink/a.parquet", "sink/day=1%3A00/b.parquet"}},
		"compacted": {log: map[string]string{"0": entries(c), "2.compact": entries(a), "3": entries(b)},
			want: []string{"sink/a.parquet", "sink/day=1%3A00/b.parquet"}},
		"both": {log: map[string]string{"2": entries(c), "2.compact": entries(a)},
			want: []string{"sink/a.parquet"}},
		"deleted": {log: map[string]string{"0": entries(a, c), "1": entries("-"+c, b)},
			want: []string{"sink/a.parquet", "sink/day=1%3A00/b.parquet"}},
		"object": {log: map[string]string{"0": entries("s3a://old/x/sink/day=1%253A00/b.parquet")},
			want: []string{"sink/day=1%3A00/b.parquet"}},
		"an empty batch": {log: map[string]string{"0": entries(a), "1": "v1"}, want: []string{"sink/a.parquet"}},
		"a partition": {log: map[string]string{"0": entries(a, b, c)}, input: "sink/day=1%3A00",
			want: []string{"sink/day=1%3A00/b.parquet"}},
		"a pattern": {log: map[string]string{"0": entries(a, b)}, input: "sink/*.parquet",
			want: []string{"sink/a.parquet"}},
		"above": {log: map[string]string{"0": entries(a)}, input: "", want: []string{"sink/a.parquet"}},

		"a gap":        {log: map[string]string{"0": entries(a), "2": entries(b)}, err: "batch 1 is missing"},
		"no beginning": {log: map[string]string{"3": entries(a)}, err: "batch 0 is missing"},
		"a missing file": {log: map[string]string{"0": entries(a, "file:///old/my%20sink/gone.parquet")},
			err: "sink/gone.parquet is missing"},
		"other files":      {log: map[string]string{"0": entries("file:///x/y.parquet")}, err: "lists /x/y.parquet"},
		"another version":  {log: map[string]string{"0": "v2\n{}"}, err: `begins with "v2"`},
		"a torn line":      {log: map[string]string{"0": entries(a)[:60]}, err: "line 2 of 0"},
		"nothing is added": {log: map[string]string{"0": "v1"}, err: "contains no data files"},
	} {
		t.Run(name, func(t *testing.T) {
			files := slices.Clone(data)
			for i := range files {
				files[i] += "|x"
			}
			for batch, text := range test.log {
				files = append(files, "sink/_spark_metadata/"+batch+"|"+text)
			}
			input := test.input
			if input == "" && name != "above" {
				input = "sink"
			}
			for _, p := range []place{directory(t, files...), bucket(t, files...)} {
				got, err := p.list(t.Context(), []string{input})
				if test.err != "" {
					check(t, err, test.err, "_spark_metadata", "--plain-files")
					continue
				}
				check(t, err)
				if !slices.Equal(got, test.want) {
					t.Errorf("%s: found %v, want %v", p.root, got, test.want)
				}
			}
		})
	}
}
