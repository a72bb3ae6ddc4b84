package main

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// jsonValues are awkward values, in groups that inference would give one type.
var jsonValues = [][]string{
	{"5", "-7", "9007199254740993"},
	{"5", "1.50", "1e3", "-0", "0.1234567890123456789012", "NaN"},
	{"123456789012345678901234567890", "1"},
	{`"5"`, `"not rated"`, `""`, `"null"`, `"a\"b\\"`, `"\u00e9\n"`, `"é,}"`},
	{"true", "false"},
	{`"2024-05-01"`},
	{`"2024-05-01T10:00:00.000Z"`, `"2024-05-01T10:00:00+00:00"`},
	{`"2024-05-01 10:00:00"`, `"2024-05-01"`},
	{"[]", `[1,"a",null]`, "[1.0,2]"},
	{"{}"},
	{`{"a":1}`, `{"a":"x","b":{}}`, `{"b":[{"c":2.50}]}`},
}

// drawObjects returns lines with an id, a key, and columns that have the values of one to three groups.
func drawObjects(rng *rand.Rand) []string {
	columns := make([][]string, 6)
	for c := range columns {
		columns[c] = []string{"null"}
		for range 1 + rng.IntN(3) {
			columns[c] = append(columns[c], jsonValues[rng.IntN(len(jsonValues))]...)
		}
	}
	lines := make([]string, 60)
	for id := range lines {
		line := fmt.Sprintf(`{"id":%d,"key":"k%d"`, id, rng.IntN(3))
		for c, values := range columns {
			line += fmt.Sprintf(`,"c%d":%s`, c, values[rng.IntN(len(values))])
		}
		lines[id] = line + "}\n"
	}
	return lines
}

// checkLines compares the lines of the data files below a path with some lines, in any order.
func checkLines(t *testing.T, path string, want []string) {
	t.Helper()
	var got []string
	err := filepath.WalkDir(path, func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.ContainsAny(e.Name()[:1], "_.") {
			return err
		}
		text, err := os.ReadFile(file)
		got = slices.AppendSeq(got, strings.Lines(string(text)))
		return err
	})
	slices.Sort(got)
	want = slices.Sorted(slices.Values(want))
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("%s: got %v and\n%s\nwant\n%s", path, err, strings.Join(got, ""), strings.Join(want, ""))
	}
}

func TestJSONKeepsItsValues(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for seed := range uint64(4) {
		rng := rand.New(rand.NewPCG(seed, 0))
		lines := drawObjects(rng)
		dir := t.TempDir()
		in := writeFile(t, filepath.Join(dir, "in.jsonl"), strings.Join(lines, ""))
		for i, c := range []struct {
			options string
			want    []string
		}{
			{"--single-file", lines},
			{"--single-file --where id>=20", lines[20:]},
			{"--single-file --sort-within key,id", lines},
			{"--max-rows-per-file 7 --verify content", lines},
			{"--by key -n 3 --execution staged", lines},
			{"--range-by id -n 2", lines},
			{"--partition-by key --write-partition-columns", lines},
		} {
			out := filepath.Join(dir, fmt.Sprint("seed", seed, "-", i))
			must(t, append([]string{"repartition", in, "--format", "ndjson", "--out", out}, strings.Fields(c.options)...)...)
			checkLines(t, out, c.want)
		}
		var all []string
		for range 4 {
			day := drawObjects(rng)
			all = append(all, day...)
			must(t, "repartition", writeFile(t, in, strings.Join(day, "")), "--format", "ndjson", "--mode", "append",
				"--out", filepath.Join(dir, "feed"))
		}
		checkKinds(t, filepath.Join(dir, "feed"), all)
	}
}

// checkKinds counts the quotes in the files of a dataset, which change if a value becomes a string. Its numbers and
// times can have the standard form of their stored type.
func checkKinds(t *testing.T, dir string, want []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "part-*"))
	if err != nil {
		t.Fatal(err)
	}
	quotes := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		quotes += strings.Count(string(text), `"`)
	}
	if n := strings.Count(strings.Join(want, ""), `"`); quotes != n {
		t.Errorf("%s has %d quotes, want %d", dir, quotes, n)
	}
}

func TestComparedJSONKeepsItsValues(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	columns := slices.Concat(jsonValues[:8], [][]string{slices.Concat(jsonValues...)})
	for seed, values := range columns {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		values = append(slices.Clone(values), "null")
		lines := make([]string, 200)
		for id := range lines {
			lines[id] = fmt.Sprintf(`{"o":{"b":1.50,"a":%d},"v":%s,"id":%d}`+"\n", id, values[rng.IntN(len(values))], id)
			if seed%2 == 0 { // flat objects are read in another way
				lines[id] = fmt.Sprintf(`{"v":%s,"id":%d}`+"\n", values[rng.IntN(len(values))], id)
			}
		}
		dir := t.TempDir()
		inputs := []string{writeFile(t, filepath.Join(dir, "in.jsonl"), strings.Join(lines, "")),
			writeFile(t, filepath.Join(dir, "array.json"), "["+strings.Join(lines, ",")+"]")}
		must(t, "convert", inputs[0], filepath.Join(dir, "unique.jsonl"), "--unique-by", "v,id")
		checkLines(t, filepath.Join(dir, "unique.jsonl"), lines)
		for i, options := range [][]string{
			{"--sort-within", "v", "--verify", "content"}, {"--sort-within", "v desc"},
			{"--by", "v", "-n", "2", "--execution", "staged"}, {"--range-by", "v", "-n", "2", "--on-bad-record", "null"},
			{"--where", "v is null or " + []string{"id", "o.a"}[seed%2] + " >= 0"},
		} {
			out := filepath.Join(dir, fmt.Sprint("seed", seed, "-", i))
			for _, in := range inputs {
				must(t, append([]string{"repartition", in, "--format", "ndjson", "--mode", "append", "--out", out}, options...)...)
			}
			checkLines(t, out, slices.Concat(lines, lines))
		}
	}
}

func TestAFilterOnMixedKindsWorksOnADayWithOneKind(t *testing.T) {
	dir := t.TempDir()
	for _, day := range []string{"{\"v\":4}\n{\"v\":\"n/a\"}\n", "{\"v\":5}\n", "{\"v\":\"6\"}\n"} {
		must(t, "repartition", writeFile(t, filepath.Join(dir, "in.jsonl"), day), "--format", "ndjson", "--mode", "append",
			"--where", "v <> 'n/a'", "--out", filepath.Join(dir, "feed"))
	}
	checkLines(t, filepath.Join(dir, "feed"), []string{"{\"v\":4}\n", "{\"v\":5}\n", "{\"v\":\"6\"}\n"})
}

func TestValuesOfSeveralLinesAreCopiedToOne(t *testing.T) {
	in := writeFile(t, filepath.Join(t.TempDir(), "in.json"), "[{\"a\": [\n 1.50,\n NaN, \"x \\\" \\\\\", \" \"\n]}]")
	want := `{"a":[1.50,NaN,"x \" \\"," "]}` + "\n"
	if got := must(t, "convert", in, "-", "--format", "ndjson"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestANoteNamesValuesThatBecomeText(t *testing.T) {
	dir := t.TempDir()
	in := writeFile(t, filepath.Join(dir, "in.jsonl"), `{"r":4,"o":{"a":[]}}`+"\n"+`{"r":"none","o":{"a":true}}`+"\n")
	for options, want := range map[string]int{
		"a.parquet": 2, "b.parquet --type r=json --type o=json": 0, "c.parquet --type r=string": 1, "d.jsonl": 0,
		"e.jsonl --sort-within r": 0,
	} {
		args := strings.Fields(options)
		args[0] = filepath.Join(dir, args[0])
		r := sluice(t, append([]string{"convert", in}, args...)...)
		text := strings.Join(strings.Fields(r.stdout+r.stderr), " ")
		if r.code != 0 || strings.Count(text, "to keep them as JSON values") != want {
			t.Errorf("%s: got exit code %d and %s; want %d notes", options, r.code, text, want)
		}
	}
}

func TestCopiedJSONIsComparedAndSelected(t *testing.T) {
	const rows = `{"r":5,"f":1.50}` + "\n" + `{"r":"5","f":1.50}` + "\n"
	in := writeFile(t, filepath.Join(t.TempDir(), "in.jsonl"), rows+rows)
	if got := must(t, "convert", in, "-", "--format", "ndjson", "--unique-by", "*"); got != rows {
		t.Errorf("got %s, want %s", got, rows)
	}
	want := strings.Repeat(`{"r":5}`+"\n"+`{"r":"5"}`+"\n", 2)
	if got := must(t, "convert", in, "-", "--format", "ndjson", "--select", "* exclude (f)"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
