package work

import (
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// inAllOutputs runs a test with a missing output of each kind. load returns a job that writes rows to it by months.
func inAllOutputs(t *testing.T, test func(w *tableWorld, load loader)) {
	run := func(w *tableWorld, base model.JobSpec) {
		files := 0
		test(w, func(mode model.Mode, replaceWhere, rows string) model.JobSpec {
			files++
			s, name := base, fmt.Sprintf("landing/%d.csv", files)
			w.put(name, "id,ts\n"+rows)
			w.of(name, mode)(&s)
			s.PartitionBy, s.ReplaceWhere = []string{"month(ts)"}, replaceWhere
			return s
		})
	}
	everywhere(t, func(w *world) { run(&tableWorld{world: w, out: w.path("mart")}, w.spec()) })
	inTables(t, func(w *tableWorld) { run(w, w.job()) })
}

type loader func(mode model.Mode, replaceWhere, rows string) model.JobSpec

// trips returns the rows with the ids from first to before end, in a month of 2024.
func trips(month, first, end int) (rows string) {
	for id := first; id < end; id++ {
		rows += fmt.Sprintf("%d,2024-%02d-15T10:00:00Z\n", id, month)
	}
	return rows
}

// removes runs a job, whose plan and receipt must both state that it removes some partitions and rows.
func (w *world) removes(spec model.JobSpec, partitions, rows int64) *model.Removal {
	w.Helper()
	p, err := DryRun{Slots: 1}.prepare(w.Context(), w.start(-1).Site, w.submit(spec).Spec, nil)
	w.must(err)
	e, err := p.Explain(w.Context(), 1, false)
	w.must(err)
	j := w.try(spec)
	w.must(j.err)
	r := j.removal
	if r == nil || r.Partitions.Value != partitions || r.Rows.Value != rows || fmt.Sprint(r) != fmt.Sprint(e.Removed) {
		w.Fatalf("the plan removes %+v and the job %+v, want %d rows in %d partitions", e.Removed, r, rows, partitions)
	}
	return r
}

func TestReplaceWhereReplacesExactlyItsPartitions(t *testing.T) {
	testpart.Only(t, "gate")
	inAllOutputs(t, func(w *tableWorld, load loader) {
		first := load(model.ModeAppend, "", trips(1, 0, 3)+trips(2, 100, 130)+trips(3, 200, 204))
		first.Key = "first"
		w.run(first)
		february := load(model.ModeOverwrite, "ts_month = '2024-02-01'", trips(2, 3, 5)+trips(1, 50, 52))
		w.refuses(february, "2 rows", "ts_month=2024-01", "--where needs a range of ts")
		february.Where = "ts >= '2024-02-01'"
		if r := w.removes(february, 1, 30); !strings.Contains(fmt.Sprint(r.Warnings), "from 30 rows to 2") {
			w.Errorf("the warnings are %q, want one about February", r.Warnings)
		}
		if w.run(first).Nothing == "" {
			w.Error("the key is lost")
		}
		w.refuses(load(model.ModeOverwrite, "ts_month > '2024-02'", trips(2, 3, 5)), "replace_where", "cannot be compared")
		w.refuses(load(model.ModeOverwrite, "id > 2", trips(2, 3, 5)), `"id" is not a partition column`, "ts_month")
		w.refuses(load(model.ModeOverwrite, "ts >= '2024-02-10'", trips(2, 3, 5)), "a part of the rows", "2024-02")
		both := load(model.ModeOverwrite, "ts >= '2024-02-01' and ts < '2024-04-01'", trips(2, 3, 6))
		if r := w.removes(both, 2, 6); len(r.Warnings) > 0 {
			w.Errorf("a job with rows for one of two partitions warns: %q", r.Warnings)
		}
		w.hasIDs(6)
		february.Where = "id < 0"
		if r := w.removes(february, 1, 3); !strings.Contains(fmt.Sprint(r.Warnings), "from 3 rows to 0") {
			w.Errorf("the warnings of a job without rows are %q, want one about February", r.Warnings)
		}
		w.hasIDs(3)
	})
}

func TestAPartitionThatShrinksGetsAWarning(t *testing.T) {
	testpart.Only(t, "gate")
	inAllOutputs(t, func(w *tableWorld, load loader) {
		w.run(load(model.ModeOverwrite, "ts < '2025-01-01'", trips(1, 0, 21)+trips(2, 0, 20)+trips(3, 0, 5)))
		r := w.removes(load(model.ModeOverwritePartitions, "", trips(1, 0, 2)+trips(2, 0, 2)), 2, 41)
		if text := fmt.Sprint(r.Warnings); !strings.Contains(text, "=2024-01") || strings.Contains(text, "=2024-02") {
			w.Errorf("the warnings are %s, want one about January", text)
		}
		w.removes(load(model.ModeOverwrite, "", trips(4, 0, 1)), 3, 9)
	})
}

func TestAFilterInPlaceOfReplaceWhereGetsAWarning(t *testing.T) {
	testpart.Only(t, "gate")
	inAllOutputs(t, func(w *tableWorld, load loader) {
		all := load(model.ModeOverwrite, "", trips(1, 0, 3)+trips(2, 3, 5))
		w.run(all)
		some := all
		some.Where = "ts >= '2024-02-01'"
		text := fmt.Sprint(w.removes(some, 2, 5).Warnings)
		if !strings.Contains(text, "1 partition without new rows (ts_month=2024-01") {
			w.Errorf("the warnings are %s, want one about January", text)
		}
		if r := w.removes(some, 1, 2); len(r.Warnings) > 0 {
			w.Errorf("a job with rows for all old partitions warns: %q", r.Warnings)
		}
		some.Where = "id < 3"
		if r := w.removes(some, 1, 2); len(r.Warnings) > 0 {
			w.Errorf("a filter on another column warns: %q", r.Warnings)
		}
	})
}

func TestReplaceWhereRefusesFilesOfAnEarlierSpec(t *testing.T) {
	testpart.Only(t, "gate")
	w := newIcebergWorld(t)
	other := w.catalog.Create(t, "db.mart", nil)
	other.Append(icebergtest.Rows(0, 3, "a"))
	other.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
	w.put("landing/a.csv", "id,part\n0,p0\n")
	spec := w.job(w.of("landing", model.ModeOverwrite))
	spec.ReplaceWhere = "part = 'p0'"
	w.refuses(spec, "earlier partitioning")
	w.hasIDs(3)
}

func TestManyFilesAreEstimatedAndDamagedOnesAreNotCounted(t *testing.T) {
	testpart.Only(t, "gate")
	h := newHistory(t, "bucket", 1)
	content := h.parquetOf(0, 3)
	for i := range 300 {
		h.put(fmt.Sprintf("mart/part=p0/x%d.parquet", i), content)
	}
	h.put("mart/part=p0/damaged.parquet", "no footer")
	r := h.removes(h.loading(model.ModeOverwrite, "1", 0).spec, 1, 600)
	if r.Rows.Kind != layout.Estimate || r.Uncounted != 1 || r.Files.Value != 301 {
		t.Errorf("the removal is %+v, want an estimate for 301 files, of which one is not counted", r)
	}
}

func TestAnOverwriteThroughALinkKeepsTheKeysOfATable(t *testing.T) {
	testpart.Only(t, "gate")
	h := newHistory(t, "delta", 1)
	first := h.loading(model.ModeAppend, "1", 0, 1).spec
	first.Key = "first"
	h.run(first)
	h.must(os.Symlink(h.path("mart"), h.path("link")))
	rewrite := h.base
	rewrite.Input, rewrite.Mode = []string{h.path("link")}, model.ModeOverwrite
	h.removes(rewrite, 2, 0)
	if h.run(first).Nothing == "" {
		t.Error("the append has added its rows again")
	}
}

func TestRowsOfSymbolicLinksAreNotDoubled(t *testing.T) {
	testpart.Only(t, "gate")
	h := newHistory(t, outputKinds[0], 1)
	h.other.add(h.arriving(0)...)
	h.put("elsewhere/a.parquet", h.parquetOf(300))
	h.must(os.Symlink(h.path("elsewhere/a.parquet"), h.path("mart/part=p0/other-0000000009.parquet")))
	widening, inPlace := h.loading(model.ModeAppend, "1.5", 1).spec, h.base
	widening.Widen = true
	inPlace.Input, inPlace.Mode = []string{inPlace.Out}, model.ModeOverwrite
	for _, spec := range []model.JobSpec{h.compacting().spec, widening, inPlace} {
		h.refuses(spec, "other-0000000009.parquet", "symbolic link")
	}
	h.must(os.Symlink(h.path("elsewhere"), h.path("mart/part=p1")))
	linked := h.loading(model.ModeOverwritePartitions, "1", 1).spec
	for _, linked.ReplaceWhere = range []string{"", "part = 'p1'"} {
		h.refuses(linked, "part=p1", "symbolic link")
	}
	h.run(h.loading(model.ModeOverwritePartitions, "1", 0).spec)
	if files := h.files("mart/part=p0/"); len(files) != 1 || len(h.files("elsewhere/")) != 1 {
		t.Errorf("the files are %q, want that an overwrite removes a link and keeps its target", h.files(""))
	}
}

func TestAnOverwriteDestroysNoProject(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		spec := w.keyed("a", 0, 1)
		spec.Key, spec.Mode = "", model.ModeOverwrite
		for _, source := range []string{"src/train.py", "Study.IPYNB"} {
			w.put("mart/"+source, "work")
			w.refuses(spec, source)
			w.remove("mart/" + source)
		}
		inner := spec
		inner.Out = w.path("mart/data/sales")
		w.run(inner)
		w.refuses(spec, "another dataset, data/sales")
		w.removeAll("mart/data")
		inner.Out = w.path("mart/day=1")
		w.run(inner)
		var kept []string
		for _, name := range []string{"README.md", "old.bin", "plots/a.png", ".git/hooks/check.sh"} {
			w.put("mart/"+name, "work")
			w.put("mart/old.orc", "data")
			w.put("mart/day=0/old.bin", "data")
			kept = append(kept, "mart/"+name)
			w.wantNote(w.run(spec), strings.TrimSuffix(name, "/hooks/check.sh"))
			others := slices.DeleteFunc(w.files("mart/"), func(f string) bool {
				return strings.HasPrefix(f, "mart/_") || strings.HasPrefix(f, "mart/.sluice-about-") ||
					strings.HasPrefix(f, "mart/type=")
			})
			slices.Sort(kept)
			if !slices.Equal(others, kept) || len(w.files("mart/type=")) != 2 {
				w.Fatalf("the output has %q, want two data files and %q", w.files("mart/"), kept)
			}
		}
	})
}

func TestTheSuccessFileOfAReplacedPartitionGetsANote(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		w.put("landing/a.csv", "id,day\n1,1\n")
		spec := w.spec()
		(&tableWorld{world: w}).of("landing", model.ModeOverwritePartitions)(&spec)
		spec.PartitionBy = []string{"day"}
		w.run(spec)
		w.put("mart/day=2/_SUCCESS", "")
		for _, where := range []string{"", "day = 1"} {
			spec.ReplaceWhere = where
			w.put("mart/day=1/_SUCCESS", "")
			j := w.try(spec)
			w.must(j.err)
			if len(j.notes) != 1 || !strings.Contains(j.notes[0], `1 replaced partition, such as "day=1/_SUCCESS"`) {
				w.Errorf("the notes are %q, want one about day=1", j.notes)
			}
		}
	})
}

// backfilled returns a compaction before whose commit another program replaces the files of one of two partitions.
func backfilled(t *testing.T, kind string, killAt int64) (*history, *proc, *job) {
	h := newHistory(t, kind, 1)
	for i := range 4 {
		h.other.add(h.arriving(i % 2)...)
	}
	p, j := h.start(math.MaxInt64), h.submit(h.compacting().spec)
	p.before = func(step commit.Step) {
		if step == commit.Commit {
			h.removeAll("mart/part=p1/other")
			maps.DeleteFunc(h.rows, func(id int, _ bool) bool { return id%numParts == 1 })
			h.other.add(h.arriving(1)...)
			p.killAfter(killAt)
		}
	}
	p.run(j)
	return h, p, j
}

// TestACompactionLeavesAChangedPartitionOut also kills the job after the change. It then continues, or gc ends it.
func TestACompactionLeavesAChangedPartitionOut(t *testing.T) {
	testpart.Only(t, "gate")
	for _, kind := range outputKinds[:2] {
		for killAt, killed := int64(0), true; killed; killAt += 1 + killAt/16 {
			h, p, j := backfilled(t, kind, killAt)
			killed = p.dead()
			if killed && killAt%3 == 0 {
				h.must(h.start(-1).collect())
				h.wantModel()
				continue
			}
			h.start(-1).run(j)
			h.must(j.err)
			h.wantModel()
			isNoted := strings.Contains(fmt.Sprint(j.notes), "but part=p1")
			if !isNoted || j.removal.Files.Value != 2 || len(h.foreign.data()) != 2 {
				t.Fatalf("%s, killed at %d: the job reports %q and %+v, and leaves %q; want that it merges only part=p0", kind,
					killAt, j.notes, j.removal, h.foreign.data())
			}
		}
	}
}

// TestTheLastCheckTakesFewRoundTrips measures the whole step, in outputs with many files that stay.
func TestTheLastCheckTakesFewRoundTrips(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct{ dirs, filesEach, others int }{{150, 2, 0}, {2, 2, 5000}, {3, 100, 5000}, {300, 2, 5000}} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, true)
			content := w.parquetOf(1)
			for i := range c.dirs * c.filesEach {
				w.put(fmt.Sprintf("mart/day=%d/%d.parquet", i%c.dirs, i/c.dirs), content)
			}
			for i := range c.others {
				w.put(fmt.Sprintf("mart/day=%d/.%d.crc", 1000+i/10, i), "sum")
			}
			const latency, maxTrips = time.Millisecond, 2 + 10 // the commit itself takes two
			p, j := w.start(-1), w.submit(w.compaction())
			began := map[commit.Step]time.Time{}
			p.before = func(step commit.Step) { w.store.Latency, began[step] = latency, time.Now() }
			p.run(j)
			w.must(j.err)
			if trips := began[commit.Finish].Sub(began[commit.Commit]) / latency; trips < 1 || trips > maxTrips {
				t.Errorf("%+v: the commit takes %d round trips, want at most %d", c, trips, maxTrips)
			}
		})
	}
}

func TestANewPartitionEndsTheEmptyFileAboveIt(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		for _, mode := range []model.Mode{model.ModeError, model.ModeOverwrite, model.ModeAppend} {
			w.put("mart/"+commit.EmptyFile("00000000-0000-0000-0000-000000000000"), "columns")
			day := w.fromElsewhere(mode, 1)
			day.Out = w.path("mart/day=1")
			w.run(day)
			if left := w.files("mart/empty"); len(left) > 0 {
				w.Errorf("%s: %q is left", mode, left)
			}
		}
	})
}

func TestANewPartitionEndsTheEmptyPartition(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		for _, mode := range []model.Mode{model.ModeError, model.ModeOverwrite, model.ModeAppend} {
			w.put("mart/day=0/type=empty/"+commit.EmptyFile("00000000-0000-0000-0000-000000000000"), "columns")
			day := w.fromElsewhere(mode, 1)
			day.Out = w.path("mart/day=1")
			w.run(day)
			if left := w.files("mart/day=0"); len(left) > 0 {
				w.Errorf("%s: %q is left", mode, left)
			}
		}
	})
}

func TestAnOutputWithTheEmptyFileAtItsTopIsEmpty(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		w.put("mart/"+commit.EmptyFile("00000000-0000-0000-0000-000000000000"), "columns")
		w.put("mart/_SUCCESS", "")
		w.run(w.fromElsewhere(model.ModeError, 1))
		w.wantIDs(1)
		if len(w.files("mart/empty-")) != 0 || len(w.files("mart/_SUCCESS")) != 1 {
			w.Errorf("got the files %q", w.files("mart"))
		}
	})
}

func TestACompactionThatMergesNothingRemovesTheEmptyFile(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		w.run(w.fromElsewhere(model.ModeError, 1))
		w.put("mart/type=empty/"+commit.EmptyFile("00000000-0000-0000-0000-000000000000"), "columns")
		w.run(w.compaction())
		w.wantIDs(1)
		if left := w.files("mart/type=empty"); len(left) > 0 {
			w.Errorf("%q is left", left)
		}
	})
}

func TestALoadIntoAnEmptiedOutputKeepsItsKeys(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		monday := w.keyed("monday", 1)
		w.run(monday)
		w.deleteIDs("", 1)
		w.put("mart/type=empty/"+commit.EmptyFile("00000000-0000-0000-0000-000000000000"), "columns")
		w.run(w.fromElsewhere(model.ModeError, 2))
		w.run(monday)
		w.wantIDs(2)
	})
}

func TestAnOverwriteNamesDataOfAnotherFormat(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false)
	w.put("mart/metrics.json", "{}")
	w.wantNote(w.run(w.fromElsewhere(model.ModeOverwrite, 1)), "another format: metrics.json")
}
