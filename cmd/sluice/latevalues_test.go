package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// afterSample returns enough copies of a line that the next one is not in the sample, and their number.
func afterSample(line string) (string, int) {
	n := (4<<20)/len(line) + 100
	return strings.Repeat(line, n), n
}

func TestAPolicyAppliesOnlyToBadRecords(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	pad := strings.Repeat("x", 2000)
	objects, numObjects := afterSample(`{"n":1,"o":{"a":1},"pad":"` + pad + "\"}\n")
	objects += `{"n":2,"pad":"cut` + "\n" + `{"n":"many"}` + "\n" + `{"o":{"a":"many"}}` + "\n" +
		`{"n":2.5}` + "\n" + `{"o":{"a":3.5,"b":true}}` + "\n" + `{"region":"eu"}` + "\n"
	lines, numLines := afterSample("1," + pad + "\n")
	for _, c := range []struct {
		file, text string
		good, bad  int
		last       string
	}{
		{"in.jsonl", objects, numObjects + 3, 3, "2.5,,\n,\"{\"\"a\"\":3.5,\"\"b\"\":true}\",\n,,eu\n"},
		{"in.csv", "n,pad\n" + lines + "many,x\n2.5,x\n", numLines + 1, 1, "\n2.5\n"},
	} {
		in := writeFile(t, filepath.Join(t.TempDir(), c.file), c.text)
		must(t, "read", in, "--on-bad-record", "rescue")
		if r := sluice(t, "read", in, "--on-bad-record", "skip"); r.code == 0 || !strings.Contains(r.stderr, "--type") {
			t.Errorf("%s: read has not refused to skip a valid record: %s", c.file, r.stderr)
		}
		for policy, kept := range map[string]int{"skip": 0, "null": c.bad, "rescue": c.bad} {
			out := filepath.Join(t.TempDir(), "out.parquet")
			must(t, "convert", in, out, "--on-bad-record", policy)
			columns := map[string]string{"in.jsonl": "n,o,region", "in.csv": "n"}[c.file]
			got := must(t, "convert", out, "-", "--select", columns)
			rows := strings.Count(got, "\n") - 1
			if rows != c.good+kept || !strings.HasSuffix(got, c.last) || strings.Contains(got, "many") {
				t.Errorf("%s with %s: got %d rows that end in %q, want %d that end in %q", c.file, policy, rows,
					got[max(len(got)-80, 0):], c.good+kept, c.last)
			}
		}
	}
}

func TestLateJSONValuesKeepTheirKind(t *testing.T) {
	text, _ := afterSample(`{"n":1,"m":1,"s":"` + strings.Repeat("x", 2000) + `","f":1.5,"b":true}` + "\n")
	text += `{"n":"5","m":2.0,"s":7,"f":1.50,"b":"true"}` + "\n"
	dir := t.TempDir()
	out := filepath.Join(dir, "out.jsonl")
	must(t, "convert", writeFile(t, filepath.Join(dir, "in.jsonl"), text), out)
	if got, err := os.ReadFile(out); err != nil || string(got) != text {
		t.Errorf("got %v and a file that ends in %q", err, got[max(len(got)-100, 0):])
	}
}
