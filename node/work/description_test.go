package work

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var numDatasetFiles = flag.Int("dataset-files", 500, "the size of the dataset in TestAnAppendOpensFewFiles")

// appending writes an input file, and returns the job that appends it.
func (w *world) appending(text string, changes ...func(*model.JobSpec)) model.JobSpec {
	name := fmt.Sprintf("landing/%d.json", len(w.files("landing/")))
	w.put(name, text+"\n")
	s := model.JobSpec{Input: []string{w.path(name)}, Out: w.path("mart"), Mode: model.ModeAppend,
		PartitionBy: []string{"shop"}}
	for _, change := range changes {
		change(&s)
	}
	return s
}

// columns returns the columns in the status of the mart.
func (w *world) columns() string {
	w.Helper()
	d := w.status().Description
	if d == nil || !d.Stored {
		w.Fatalf("the description is %+v, want a stored one", d)
	}
	return strings.Join(lists.Of(slices.Concat(d.Columns, d.PartitionColumns),
		func(c description.DescribedColumn) string { return c.Name + " " + c.Type }), ", ")
}

func (w *world) wantColumns(want string) {
	w.Helper()
	if got := w.columns(); got != want {
		w.Fatalf("the mart has the columns %s, want %s", got, want)
	}
}

// schemas returns the different schemas of the files in the mart.
func (w *world) schemas() (all []string) {
	w.Helper()
	fsys := w.start(-1).reader()
	files, err := existing.List(w.Context(), fsys, w.path("mart"))
	w.must(err)
	for _, found := range files {
		f, err := parquet.Open(fsys, found.Path)
		w.must(err)
		var columns []string
		for i := range f.Schema().NumColumns() {
			columns = append(columns, f.Schema().Column(i).Path()+" "+f.Schema().Column(i).PhysicalType().String())
		}
		w.must(f.Close())
		all = append(all, strings.Join(columns, ", "))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (w *world) removeAll(prefix string) {
	for _, path := range w.files(prefix) {
		w.remove(path)
	}
}

// shops returns one row for each of some shops.
func shops(n int) string {
	var rows []string
	for i := range n {
		rows = append(rows, fmt.Sprintf(`{"id":%d,"shop":"s%02d"}`, i, i))
	}
	return strings.Join(rows, "\n")
}

func TestTheDescriptionSurvives(t *testing.T) {
	const want = "id bigint, discount double, note no value yet, shop string"
	for _, format := range []model.Format{model.FormatParquet, model.FormatCSV, model.FormatNDJSON} {
		t.Run(string(format), func(t *testing.T) {
			everywhere(t, func(w *world) {
				as := func(s *model.JobSpec) { s.Format = format }
				w.run(w.appending(shops(3), as, inMode(model.ModeError)))
				w.run(w.appending(`{"id":3,"shop":"s00"}`, as))
				w.run(w.appending(`{"id":4,"shop":"s01","discount":1.5,"note":null}`, as, merges))
				w.wantColumns(want)
				w.run(w.compaction())
				w.wantColumns(want)
				w.removeAll("mart/shop=s00/")
				w.wantColumns(want)
				w.run(w.appending(`{"id":5,"shop":"s02"}`, as, inMode(model.ModeOverwritePartitions)))
				w.wantColumns(want)
				w.run(w.appending(`{"id":6,"shop":"s02"}`, as, func(s *model.JobSpec) { s.Where = "id < 0" }))
				w.wantColumns(want)
				w.removeAll("mart/shop=")
				w.run(w.appending(`{"id":7,"shop":"s02","discount":2}`, as))
				w.wantColumns("id bigint, discount bigint, shop string")
				if names := w.descriptionParts(); !strings.Contains(names[0], fmt.Sprintf("-1of%d-", len(names))) {
					w.Errorf("the mart has the files %q, want those of one description", names)
				}
			})
		})
	}
}

// descriptionParts returns the files with the text of the mart's descriptions, and all heads but one.
func (w *world) descriptionParts() []string {
	hidden, visible := w.files("mart/.sluice-about-"), w.files(descriptionPrefix)
	if len(hidden) > 0 && len(visible) > 0 {
		visible = visible[1:]
	}
	return append(hidden, visible...)
}

func TestANewDatasetGetsANewDescription(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(`{"id":1,"shop":"a","old":1}`))
		w.run(w.appending(`{"id":2,"shop":"a"}`, inMode(model.ModeOverwrite)))
		w.wantColumns("id bigint, shop string")

		w.run(model.JobSpec{Input: []string{w.path("mart")}, Out: w.path("copy"), NoShuffle: true})
		if names := w.files("copy/_sluice"); len(names) > 0 {
			w.Errorf("a copy has the files %q, want no description", names)
		}
		w.removeAll("mart/shop=")
		w.run(model.JobSpec{Input: []string{w.path("copy")}, Out: w.path("mart"), NoShuffle: true})
		if names := w.descriptionParts(); len(names) > 0 {
			w.Errorf("the description of deleted files is left: %q", names)
		}
	})
}

func TestAHiddenDescriptionIsReadAfterACopy(t *testing.T) {
	everywhere(t, func(w *world) {
		disk := w.TempDir()
		w.run(w.appending(`{"id":1,"shop":"a","discount":1.5}`, func(s *model.JobSpec) { s.Out = disk }))
		w.must(fs.WalkDir(os.DirFS(disk), ".", func(rel string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			content, err := os.ReadFile(filepath.Join(disk, rel))
			w.put("mart/"+rel, string(content))
			return err
		}))
		hidden := w.files("mart/.sluice-about-1-")
		j := w.run(w.appending(`{"id":2,"shop":"a","discount":2}`, merges))
		left := w.files("mart/.sluice-about-1-")
		if len(hidden) == 0 || len(left) > 0 || strings.Contains(fmt.Sprint(j.Notes), "the description of") {
			w.Errorf("of %q these are left: %q, with the notes %q", hidden, left, j.Notes)
		}
		w.wantColumns("id bigint, discount double, shop string")
	})
}

func TestFilesOfOtherWritersAreTheTruth(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(shops(40)))
		w.run(w.appending(`{"id":40,"shop":"a","discount":1.5}`, func(s *model.JobSpec) { s.Out = w.path("other") }))
		foreign := w.get(w.files("other/shop=a/")[0])
		w.put("mart/shop=s02/data_0.parquet", foreign) // with an old time, and outside of the sample
		w.run(w.appending(`{"id":41,"shop":"s05","discount":2}`, merges))
		want := []string{"id INT64", "id INT64, discount DOUBLE"}
		if got := w.schemas(); !slices.Equal(got, want) {
			w.Errorf("the files have the schemas %q, want %q", got, want)
		}

		w.run(w.appending(`{"id":42,"shop":"s05","later":true}`, merges))
		w.removeAll("mart/shop=")
		w.put("mart/shop=a/data_0.parquet", foreign)
		w.wantColumns("id bigint, discount double, shop string")
	})
}

func TestATypeThatNoFileHasGivesWayToThatOfAnotherWriter(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(shops(30)))
		w.run(w.appending(`{"id":30,"shop":"a","code":"x"}`, merges))
		w.removeAll("mart/shop=a/")
		w.run(w.appending(`{"id":31,"shop":"a","code":7}`, func(s *model.JobSpec) { s.Out = w.path("other") }))
		w.put("mart/shop=s02/data_0.parquet", w.get(w.files("other/shop=a/")[0]))
		w.run(w.appending(`{"id":32,"shop":"s05","code":8}`))
		if got, want := w.schemas(), []string{"id INT64", "id INT64, code INT64"}; !slices.Equal(got, want) {
			w.Errorf("the files have the schemas %q, want %q", got, want)
		}
	})
}

func TestADamagedDescriptionIsReportedAndReplaced(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(`{"id":1,"shop":"a","discount":1.5}`, merges))
		w.remove(w.descriptionParts()[0])
		j := w.run(w.appending(`{"id":2,"shop":"a","discount":2}`, merges))
		if !strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "the description of") {
			w.Errorf("the notes are %q, want one about the description", j.Notes)
		}
		w.wantColumns("id bigint, discount double, shop string")
	})
}

// watching is a file system that calls a function before it opens a file.
type watching struct {
	vfs.FS
	opening func(name string)
}

func (w watching) Open(name string) (vfs.File, error) {
	w.opening(name)
	return w.FS.Open(name)
}

func TestAnAppendOpensFewFiles(t *testing.T) {
	w := newWorld(t, false)
	w.run(w.appending(shops(1)))
	file := w.get(w.files("mart/shop=")[0])
	for i := range *numDatasetFiles {
		w.put(fmt.Sprintf("mart/shop=s%02d/old-%d.parquet", i%100, i), file)
	}
	opened := func() int {
		var n atomic.Int64
		p := w.start(-1)
		j := w.submit(w.appending(shops(1)))
		p.FS = watching{FS: p.FS, opening: func(name string) {
			if strings.Contains(name, "/mart/shop=") {
				n.Add(1)
			}
		}}
		p.run(j)
		w.must(j.err)
		return int(n.Load())
	}
	if n := opened(); n < *numDatasetFiles {
		t.Errorf("the first append opens %d files, want all %d of the other writer", n, *numDatasetFiles)
	}
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"an append", func() {}},
		{"a deleted partition", func() { w.must(os.RemoveAll(w.path("mart/shop=s07"))) }},
		{"a file of another writer", func() { w.put("mart/shop=s08/data_0.parquet", file) }},
		{"a compaction", func() {
			spec := w.compaction()
			spec.Where = "shop = 's09'"
			w.run(spec)
		}},
		{"overwrite_partitions", func() { w.run(w.appending(shops(2), inMode(model.ModeOverwritePartitions))) }},
	} {
		step.do()
		if n := opened(); n > 20 {
			t.Errorf("after %s an append opens %d files, want at most 20", step.name, n)
		}
	}
}

func TestJobsThatArePlannedTogetherGiveAColumnOneType(t *testing.T) {
	w := newWorld(t, false)
	w.run(w.appending(shops(1)))
	first, second := w.appending(`{"id":1,"shop":"a","discount":1.5}`, merges), w.appending(`{"id":2,"shop":"b","discount":2}`, merges)
	p := w.start(-1)
	j := w.submit(second)
	var overtaken atomic.Bool
	p.FS = watching{FS: p.FS, opening: func(name string) { // the output has been examined by then
		if name == second.Input[0] && overtaken.CompareAndSwap(false, true) {
			if err := w.try(first).err; err != nil {
				t.Error(err)
			}
		}
	}}
	p.run(j)
	w.must(j.err)
	if got, want := w.schemas(), []string{"id INT64", "id INT64, discount DOUBLE"}; !slices.Equal(got, want) {
		t.Errorf("the files have the schemas %q, want %q", got, want)
	}
}

func TestAResumedJobDoesNotAddASecondType(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(shops(1)))
		p := w.start(1 << 40)
		j := w.submit(w.appending(`{"id":2,"shop":"b","discount":2}`, merges))
		p.before = func(commit.Step) { p.killAfter(0) }
		p.run(j)
		w.run(w.appending(`{"id":1,"shop":"a","discount":1.5}`, merges))
		w.start(-1).run(j)
		if got, want := w.schemas(), []string{"id INT64", "id INT64, discount DOUBLE"}; !slices.Equal(got, want) {
			w.Errorf("the files have the schemas %q, want %q; the resumed job has the error %v", got, want, j.err)
		}
	})
}

func TestTheDescriptionIsCommittedWithTheRows(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, bucket := range []bool{false, true} {
		for killAt, killed := int64(0), true; killed; killAt += 3 {
			w := newWorld(t, bucket)
			w.run(w.appending(shops(1)))
			p := w.start(killAt)
			p.run(w.submit(w.appending(`{"id":1,"shop":"a","discount":1.5}`, merges)))
			killed = p.dead()
			for _, when := range []string{"before", "after"} {
				stored, err := existing.ReadStored(t.Context(), w.start(-1).reader(), w.path("mart"))
				if err != nil || stored.Description == nil {
					t.Fatalf("%s, killed at %d, %s gc: the description is %+v, %v", w.root, killAt, when, stored, err)
				}
				if has, ids := stored.Description.HasValue("discount"), w.ids(); has != (len(ids) == 2) {
					t.Fatalf("%s, killed at %d, %s gc: the ids are %v, and the new column is described: %v", w.root, killAt,
						when, ids, has)
				}
				w.must(w.start(-1).collect())
			}
		}
	}
}

func TestACompactionMergesAndUnifiesFilesWithoutALaterColumn(t *testing.T) {
	everywhere(t, func(w *world) {
		w.run(w.appending(`{"id":0,"shop":"a","at":{"x":1}}` + "\n" + `{"id":1,"shop":"b"}`))
		j := w.run(w.appending(`{"id":2,"shop":"a","at":{"y":2},"discount":1.5}`, merges))
		if !strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "sluice compact --unify") {
			w.Errorf("the notes are %q, want one that names --unify", j.Notes)
		}
		w.run(w.compaction())
		if files := w.files("mart/shop="); len(files) != 2 || len(w.schemas()) != 2 {
			w.Fatalf("the mart has the files %q, want one merged and one unchanged", files)
		}
		merged := w.files("mart/shop=a/")
		unify := model.JobSpec{Out: w.path("mart"), Compact: true, CompactAfter: "0s", Unify: true}.CompactingRun()
		w.run(unify)
		if got, want := w.schemas(), []string{"id INT64, at.x INT64, at.y INT64, discount DOUBLE"}; !slices.Equal(got, want) {
			w.Errorf("the files have the schemas %q, want %q", got, want)
		}
		if now := w.files("mart/shop=a/"); !slices.Equal(now, merged) {
			w.Errorf("%q was written again as %q, although it had all columns", merged, now)
		}
		if j := w.run(unify); j.Nothing == "" {
			w.Error("a second run writes files again")
		}
		w.wantIDs(0, 1, 2)
	})
}
