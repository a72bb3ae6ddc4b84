package work

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/scan"
)

type change = func(*model.JobSpec)

func noShuffle(s *model.JobSpec) { s.PartitionBy, s.NoShuffle = nil, true }

func widen(s *model.JobSpec) { s.Widen = true }

func merges(s *model.JobSpec) { s.MergeSchema = true }

func by(columns ...string) change { return func(s *model.JobSpec) { s.PartitionBy = columns } }

func types(options ...string) change { return func(s *model.JobSpec) { s.Types = options } }

func selects(where string, columns ...string) change {
	return func(s *model.JobSpec) { s.Select, s.Where = columns, where }
}

// rows returns the rows of a dataset as JSON objects, in the order of their texts. All its files must have one type for
// each leaf.
func (w *world) rows(dir string) []string {
	w.Helper()
	fsys := w.start(-1).reader()
	found, err := parquet.List(w.Context(), fsys, []string{w.path(dir)})
	w.must(err)
	typeOf := map[string]string{}
	for _, name := range found {
		f, err := parquet.Open(fsys, name.Path)
		w.must(err)
		for _, c := range parquet.Leaves(f.Schema()) {
			own := parquet.Describe(c.SchemaNode())
			if other, ok := typeOf[c.Path()]; ok && other != own {
				w.Errorf("the files of %s have the types %s and %s for %s, want one", dir, own, other, c.Path())
			}
			typeOf[c.Path()] = own
		}
		w.must(f.Close())
	}
	return w.scan(model.JobSpec{Input: []string{w.path(dir)}, MergeSchema: true})
}

// scan returns the rows of the input of a job as rows does.
func (w *world) scan(spec model.JobSpec) []string {
	w.Helper()
	spec.SplitSize = model.DefaultSplitSize
	s, err := scan.Open(w.Context(), w.start(-1).reader(), spec, 1)
	w.must(err)
	var stream, text bytes.Buffer
	w.must(s.Write(w.Context(), &stream))
	r, err := ipc.NewReader(&stream)
	w.must(err)
	defer r.Release()
	for r.Next() {
		w.must(array.RecordToJSON(r.RecordBatch(), &text))
	}
	w.must(r.Err())
	return slices.Sorted(slices.Values(strings.Split(strings.TrimSpace(text.String()), "\n")))
}

func (w *world) wantRows(want ...string) {
	w.Helper()
	if got := w.rows("mart"); !slices.Equal(got, want) {
		w.Errorf("the mart has the rows\n%.2000s\nwant\n%.2000s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// deliver adds a file to the zone, and runs a job that must read it.
func (w *world) deliver(name, text string, changes ...change) *layout.Job {
	w.Helper()
	w.put("landing/"+name, text)
	j := w.run(w.spec(changes...))
	w.wantAside(j, nil)
	return j
}

func (w *world) wantNote(j *layout.Job, words string) {
	w.Helper()
	if !strings.Contains(strings.Join(j.Notes.Lines(), "\n"), words) {
		w.Errorf("the notes are %q, want one with %q", j.Notes, words)
	}
}

// late returns JSON whose last object is not in the sample.
func late(last string) string {
	return strings.Repeat(`{"id":0,"text":"`+strings.Repeat("x", 100_000)+`"}`+"\n", 45) + last
}

// TestAJobForEachFileEqualsOneForAll compares the rows of both, as JSON, which distinguishes numbers from text.
func TestAJobForEachFileEqualsOneForAll(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files  []string // names and texts
		change []change
	}{
		"header only": {[]string{"1.csv", "id,n,ts\n", "2.csv", "id,n,ts\n1,9,2024-05-06 10:00:00\n"}, []change{noShuffle}},
		"header only, by day": {[]string{"1.csv", "id,n,ts\n", "2.csv", "id,n,ts\n1,9,2024-05-06 10:00:00\n"},
			[]change{by("day(ts)")}},
		"header only, with a condition": {[]string{"1.csv", "id,n\n", "2.csv", "id,n\n1,9\n2,100\n"},
			[]change{noShuffle, selects("n > 10")}},
		"empty column": {[]string{"1.csv", "id,k,n\n1,a,\n2,b,\n", "2.csv", "id,k,n\n3,a,\n", "3.csv", "id,k,n\n4,c,2.5\n",
			"4.csv", "id,k,n\n5,c,3\n"}, []change{by("k")}},
		"time that is not selected": {[]string{"1.csv", "id,ts,n\n1,2024-05-01 10:00:00,\n2,,\n",
			"2.csv", "id,ts,n\n3,2024-05-02 10:00:00,4\n"}, []change{by("day(ts)"), selects("", "id", "n")}},
		"empty partition column": {[]string{"1.csv", "id,k\n1,\n", "2.csv", "id,k\n2,7\n", "3.csv", "id,k\n3,\n"},
			[]change{by("k")}},
		"null fields": {[]string{"1.json", `{"id":1,"a":null,"l":[],"s":{"x":1,"y":null},"m":[]}`,
			"2.json", `{"id":2,"a":{"b":true},"l":[1],"s":{"y":2}}`, "3.json", `{"id":3,"m":[{"z":1.5}]}`}, []change{noShuffle}},
		"field in a list": {[]string{"1.json", `{"id":1,"l":[{"a":1.5}]}`, "2.json", `{"id":2,"l":[{"b":[{"c":1}],"a":2}]}`,
			"3.json", `{"id":3,"l":[{"b":[{"d":"x"}]}]}`}, []change{noShuffle}},
		"late fields": {[]string{"1.json", `{"id":1,"text":"","known":1.5,"s":{"a":1}}`,
			"2.json", late(`{"id":2,"known":2,"ok":true,"s":{"b":[3]}}`)}, []change{noShuffle}},
		"late value of a new column": {[]string{"1.json", `{"id":1,"text":""}`,
			"2.json", `{"id":2,"n":1}` + "\n" + late(`{"id":3,"n":2.5}`)}, []change{noShuffle}},
		"selected column": {[]string{"1.json", `{"id":1,"ref":7,"x":1}`, "2.json", `{"id":2}`},
			[]change{noShuffle, selects("", "id", "ref")}},
		"column of the condition": {[]string{"1.json", `{"id":1,"n":7,"code":"a1","u":{"bot":false}}`, "2.json", `{"id":2}`,
			"3.json", `{"id":3,"n":9,"code":10,"u":{"age":3}}`},
			[]change{noShuffle, selects("n > 5 or code = 'a1' or u.bot = true", "id")}},
		"column with a type": {[]string{"1.csv", "id,zip\n1,10115\n", "2.csv", "id\n2\n", "3.csv", "id,zip\n3,01067\n"},
			[]change{noShuffle, types("zip=string")}},
		"hours": {[]string{"hour=09/1.json", `{"id":1}`, "hour=10/2.json", `{"id":2}`}, []change{noShuffle}},
		"hours as partitions": {[]string{"hour=10/1.json", `{"id":1}`, "hour=09/2.json", `{"id":2}`, "hour=11/3.json", `{"id":3}`},
			[]change{by("hour")}},
		"codes as partitions": {[]string{"1.csv", "id,k\n1,1\n", "2.csv", "id,k\n2,01\n", "3.csv", "id,k\n3,2\n"},
			[]change{by("k")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, name == "empty column")
			for i := 0; i < len(c.files); i += 2 {
				w.deliver(c.files[i], c.files[i+1], append(slices.Clip(c.change), merges)...)
			}
			all := w.spec(c.change...)
			all.Out = w.path("all")
			w.wantAside(w.run(all), nil)
			want := w.rows("all")
			w.wantRows(want...)
			if s := w.status(); s.Totals.Rows != int64(len(want)) {
				t.Errorf("the status counts %d rows, want %d", s.Totals.Rows, len(want))
			}
		})
	}
}

func TestAFeedRemembersThatItMayAddColumns(t *testing.T) {
	everywhere(t, func(w *world) {
		w.deliver("1.json", `{"id":1}`, noShuffle)
		w.put("landing/b.json", `{"id":2,"a":2}`)
		w.wantAside(w.run(w.spec(noShuffle)), map[string]string{"b.json": "--merge-schema"})
		w.wantAside(w.run(w.spec(noShuffle, merges)), nil)
		unify := w.compaction()
		unify.Unify = true
		w.run(unify) // no two files differ any more
		w.put("other.json", `{"id":4,"c":4}`)
		plain := model.JobSpec{Input: []string{w.path("other.json")}, Out: w.path("mart"), Mode: model.ModeAppend, N: 1}
		w.refuses(plain, `no column "c"`, "--merge-schema")
		w.deliver("3.json", `{"id":3,"b":3}`, noShuffle)
		w.run(plain) // now they do
		w.wantIDs(1, 2, 3, 4)
	})
}

func TestAnHourWithAZeroFitsNumbers(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("hour=10/a.json", `{"id":1}`, noShuffle)
	w.wantNote(w.deliver("hour=09/a.json", `{"id":2}`, noShuffle), "zeros")
	w.wantRows(`{"hour":10,"id":1}`, `{"hour":9,"id":2}`)
	w.put("landing/hour=x/a.json", `{"id":3}`)
	w.wantAside(w.run(w.spec(noShuffle)), map[string]string{"a.json": "--widen --type hour=string"})
	w.wantAside(w.run(w.spec(noShuffle, widen, types("hour=string"))), nil)
	w.wantRows(`{"hour":"10","id":1}`, `{"hour":"9","id":2}`, `{"hour":"x","id":3}`)
}

func TestNamesThatNoJobHasSeenAreRefused(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("1.csv", "id,n\n1,2\n", noShuffle, selects("", "id"))
	w.put("landing/2.csv", "id\n2\n")
	w.refuses(w.spec(noShuffle, selects("", "id", "m")), `no column "m"`)
	w.refuses(w.spec(noShuffle, selects("m = 1", "id")), `no column "m"`)
	w.refuses(w.spec(noShuffle, types("m=int")), `no column "m"`)
	w.put("landing/3.csv", "files\n3\n")
	w.wantAside(w.run(w.spec(noShuffle, merges, selects("", "id", "n"))), map[string]string{"3.csv": "lacks the column"})
	w.wantRows(`{"id":1,"n":null}`, `{"id":2,"n":null}`)
}

func TestOnlyWidenWithATypeMakesAColumnText(t *testing.T) {
	everywhere(t, func(w *world) {
		w.deliver("1.csv", "id,zip,x,ts,ok\n1,10115,1e21,2024-05-01T10:00:00Z,true\n", noShuffle)
		w.put("landing/2.csv", "id,zip\n2,W1\n")
		w.wantAside(w.run(w.spec(noShuffle)), map[string]string{"2.csv": "--widen --type zip=string"})
		w.wantAside(w.run(w.spec(noShuffle, widen)), map[string]string{"2.csv": "with --type zip=string"})
		w.refuses(w.spec(noShuffle, types("zip=string")), "--widen --type zip=string")
		w.refuses(w.spec(noShuffle, widen, types("zip=string", "x=int")), `column "x" is double`, "remove the option")
		j := w.run(w.spec(noShuffle, widen, types("zip=string", "x=string", "ts=string", "ok=string", "id=double")))
		w.wantNote(j, "printed in Sluice's form")
		w.wantRows(`{"id":1,"ok":"true","ts":"2024-05-01T10:00:00Z","x":"1e+21","zip":"10115"}`,
			`{"id":2,"ok":null,"ts":null,"x":null,"zip":"W1"}`)
		if s := w.status(); s.Totals.Rows != 2 {
			w.Errorf("the status counts %d rows, want 2", s.Totals.Rows)
		}
	})
}

func TestAFieldInAListIsWidened(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("1.json", `{"id":1,"l":[{"a":1,"b":2}]}`, noShuffle)
	w.deliver("2.json", `{"id":2,"l":[{"a":1.5}]}`, noShuffle, widen)
	w.put("landing/3.json", `{"id":3,"l":[{"b":"x"}]}`)
	const option = "l=array<struct<a:double,b:string>>"
	w.wantAside(w.run(w.spec(noShuffle)), map[string]string{"3.json": "--widen --type '" + option + "'"})
	w.wantAside(w.run(w.spec(noShuffle, widen, types(option))), nil)
	w.wantRows(`{"id":1,"l":[{"a":1,"b":"2"}]}`, `{"id":2,"l":[{"a":1.5,"b":null}]}`, `{"id":3,"l":[{"a":null,"b":"x"}]}`)
}

func TestWidenFindsAColumnThatFewFilesHave(t *testing.T) {
	w := newWorld(t, false)
	var text strings.Builder
	for k := range 30 {
		fmt.Fprintf(&text, `{"id":%d,"k":%d}`+"\n", k, k)
	}
	w.deliver("1.json", text.String(), by("k"))
	w.deliver("2.json", `{"id":30,"k":11,"n":1}`, by("k"), merges)
	w.deliver("3.csv", "id,k\n31,0\n", by("k"))
	w.deliver("4.json", `{"id":32,"k":12,"n":1.5}`, by("k"), widen)
	if rows := w.rows("mart"); len(rows) != 33 || !slices.Contains(rows, `{"id":30,"k":11,"n":1}`) {
		t.Errorf("the rows are %q, want 33 with the old value of n", rows)
	}
}

func TestTypesApplyToParquetFiles(t *testing.T) {
	w := newWorld(t, false)
	add := func(name, text string, changes ...change) model.JobSpec {
		w.put(name+".json", text)
		w.run(model.JobSpec{Input: []string{w.path(name + ".json")}, Out: w.path(name), N: 1})
		return w.spec(append(changes, noShuffle, inMode(model.ModeAppend), from(w.path(name)))...)
	}
	w.run(add("a", `{"id":1,"zip":10115,"n":null}`))
	w.run(add("b", `{"id":2,"zip":10117,"n":5}`))
	w.refuses(add("c", `{"id":3,"zip":"01067"}`), "--widen --type zip=string")
	w.run(add("d", `{"id":3,"zip":"01067"}`, widen, types("zip=string")))
	w.refuses(add("e", `{"id":4,"zip":9}`), `"zip"`)
	w.refuses(add("f", `{"id":4,"zip":9}`, types("zip=date")), "zip=date")
	w.run(add("g", `{"id":4,"zip":9}`+"\n"+`{"id":5,"zip":10}`, types("zip=string"), selects("zip = '9'")))
	w.wantRows(`{"id":1,"n":null,"zip":"10115"}`, `{"id":2,"n":5,"zip":"10117"}`, `{"id":3,"n":null,"zip":"01067"}`,
		`{"id":4,"n":null,"zip":"9"}`)
}

func TestOverwrittenPartitionsAreNotWrittenAgain(t *testing.T) {
	everywhere(t, func(w *world) {
		overwrite := func(text string, changes ...change) *layout.Job {
			w.put("in.csv", text)
			return w.run(w.spec(append(changes, by("k"), inMode(model.ModeOverwritePartitions), from(w.path("in.csv")))...))
		}
		overwrite("id,k,n\n1,a,\n2,b,\n3,c,\n4,,\n")
		w.wantNote(overwrite("id,k,n\n5,b,7\n6,,8\n7,c,9\n", selects("id < 7")), "2 files of")
		w.wantRows(`{"id":1,"k":"a","n":null}`, `{"id":3,"k":"c","n":null}`, `{"id":5,"k":"b","n":7}`, `{"id":6,"k":null,"n":8}`)
		overwrite("id,k,n\n8,a,1.5\n", widen)
		w.wantRows(`{"id":3,"k":"c","n":null}`, `{"id":5,"k":"b","n":7}`, `{"id":6,"k":null,"n":8}`, `{"id":8,"k":"a","n":1.5}`)
	})
}

func TestTextForDirectoriesOfAnotherKind(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("1.csv", "id,k\n1,2.50\n", by("k"))
	w.put("landing/2.csv", "id,k\n2,x\n")
	w.wantAside(w.run(w.spec(by("k"))), map[string]string{"2.csv": "--type k=string"})
	w.wantNote(w.run(w.spec(by("k"), types("k=string"))), "is text from now on")
	w.wantRows(`{"id":1,"k":"2.5"}`, `{"id":2,"k":"x"}`)
}

func TestADeclaredTypeWithoutValuesStays(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("1.csv", "id,zip,price\n1,,\n", noShuffle, types("zip=string", "price=decimal(6,2)"))
	j := w.deliver("2.csv", "id,zip,price\n2,10115,2.5\n", noShuffle)
	if j.Conf.Rewrites {
		t.Error("the job writes files again, want none")
	}
	w.wantRows(`{"id":1,"price":null,"zip":null}`, `{"id":2,"price":"2.5","zip":"10115"}`)
}

func TestAFileWithoutItsPartitionColumnNeedsAType(t *testing.T) {
	w := newWorld(t, false)
	w.deliver("1.json", `{"id":1,"type":7,"ts":"2024-05-01T10:00:00Z"}`)
	w.put("landing/2.json", `{"id":2,"type":7}`)
	w.put("landing/3.json", `{"id":3,"ts":"2024-05-01T10:00:00Z"}`)
	w.wantAside(w.run(w.spec()), map[string]string{"2.json": "--type ts=timestamp", "3.json": "--type type=bigint"})
	w.wantAside(w.run(w.spec(types("ts=timestamp", "type=bigint"))), nil)
	w.wantIDs(1, 2, 3)
	w.put("landing/4.json", events(4))
	w.refuses(w.spec(selects("ts_day = '2024-05-01'")), `no column "ts_day"`)
}

func TestFirstValuesInOtherFormats(t *testing.T) {
	for _, format := range []model.Format{model.FormatCSV, model.FormatArrow} {
		w := newWorld(t, false)
		as := func(s *model.JobSpec) { s.Format = format }
		w.deliver("1.csv", "id,n\n1,\n", noShuffle, as)
		j := w.deliver("2.csv", "id,n\n2,4.50\n", noShuffle, as)
		if format == model.FormatArrow {
			w.wantNote(j, "column n")
			continue
		}
		if texts := lists.Of(w.files("mart/part"), w.get); !slices.Contains(texts, "id,n\n2,4.50\n") {
			t.Errorf("the files have %q, want 4.50 as in the input", texts)
		}
	}
}
