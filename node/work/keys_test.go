package work

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// keyed writes a file with some ids, and returns the job that appends it with a key.
func (w *world) keyed(key string, ids ...int) model.JobSpec {
	w.put("landing/"+key+".json", events(ids...))
	return model.JobSpec{Key: key, Input: []string{w.path("landing/" + key + ".json")}, Out: w.path("mart"),
		Mode: model.ModeAppend, PartitionBy: []string{"type"}}
}

// flat changes a job so that its output has no directories. A job that replaces files exchanges such an output as a
// whole.
func flat(s model.JobSpec) model.JobSpec {
	s.PartitionBy, s.NoShuffle = nil, true
	return s
}

// addsNothing runs a job that must report its key, and change no file.
func (w *world) addsNothing(spec model.JobSpec) {
	w.Helper()
	before := w.files("")
	if j := w.run(spec); !strings.Contains(j.Nothing, fmt.Sprintf("key %q", spec.Key)) {
		w.Fatalf("the repeated job has the reason %q, want one that names its key", j.Nothing)
	}
	if after := w.files(""); !slices.Equal(before, after) {
		w.Fatalf("the repeated job has changed the files from %q to %q", before, after)
	}
}

func (w *world) wantKeys(n int) {
	w.Helper()
	if got := w.markers(); len(got) != n {
		w.Fatalf("the mart has %d files of Sluice, want %d markers: %q", len(got), n, got[:min(len(got), 5)])
	}
}

func TestARepeatedAppendAddsNothing(t *testing.T) {
	everywhere(t, func(w *world) {
		a := w.keyed("a", 1, 2)
		w.run(a)
		w.addsNothing(a)
		w.run(w.keyed("b", 3))
		w.remove("landing/a.json") // the input is not needed
		w.addsNothing(a)
		w.wantIDs(1, 2, 3)

		named := w.keyed("a", 4)
		named.Name = "other"
		w.run(named)
		plain := w.keyed("c", 5)
		plain.Key = ""
		w.run(plain)
		w.run(plain)
		w.wantIDs(1, 2, 3, 4, 5, 5)
		w.wantKeys(3)
	})
}

func TestOnlyAppendsOfAllFilesStoreAKey(t *testing.T) {
	everywhere(t, func(w *world) {
		for i, mode := range []model.Mode{model.ModeError, model.ModeOverwrite, model.ModeOverwritePartitions} {
			spec := w.keyed("a", 2*i)
			spec.Mode = mode
			w.run(spec)
			w.wantIDs(2 * i)
			w.wantKeys(0)
		}
		onlyNew := w.spec(func(s *model.JobSpec) { s.Key, s.Out = "a", w.path("other") })
		w.run(onlyNew)
		w.put("landing/b.json", events(7))
		if j := w.run(onlyNew); j.InputFiles != 1 || j.KeyMarker != "" {
			w.Errorf("a job with --new and a key reads %d files with the marker %q, want 1 and none", j.InputFiles, j.KeyMarker)
		}
	})
}

func TestKeysStayAsLongAsTheRows(t *testing.T) {
	for name, layout := range map[string]func(model.JobSpec) model.JobSpec{
		"flat": flat, "directories": func(s model.JobSpec) model.JobSpec { return s },
	} {
		t.Run(name, func(t *testing.T) {
			everywhere(t, func(w *world) {
				a, b := layout(w.keyed("a", 1, 2)), layout(w.keyed("b", 3, 4))
				w.run(a)
				w.run(b)
				if j := w.run(w.compaction()); j.Nothing != "" {
					w.Fatalf("the compaction has nothing to do: %s", j.Nothing)
				}
				w.addsNothing(a)

				wider := layout(w.keyed("wider"))
				w.put("landing/wider.json", `{"id":5,"type":"t1","ts":"2024-05-01T10:00:00.000000001Z"}`+"\n")
				wider.Widen = true
				if j := w.run(wider); !j.Conf.Rewrites {
					w.Fatal("the append with --widen writes no file again")
				}
				w.addsNothing(wider)
				w.addsNothing(b)

				w.run(model.JobSpec{Input: []string{w.path("mart")}, Out: w.path("mart"), Mode: model.ModeOverwrite,
					PartitionBy: a.PartitionBy, NoShuffle: a.NoShuffle})
				w.addsNothing(a)
				w.wantIDs(1, 2, 3, 4, 5)
				w.wantKeys(3)

				other := layout(w.keyed("other", 9))
				other.Mode = model.ModeOverwrite
				old := w.run(other).Replacement.Files
				if publish.NumRemoved(old) != int64(len(publish.WithoutDescriptions(old))-3) {
					w.Errorf("the receipt counts %d of the files %v, want all but the markers", publish.NumRemoved(old), old)
				}
				w.wantKeys(0)
				w.run(a)
				w.wantIDs(1, 2, 9)
			})
		})
	}
}

func TestTheOldestKeysAreRemoved(t *testing.T) {
	everywhere(t, func(w *world) {
		oldest, second := w.keyed("oldest", 1), w.keyed("second", 2)
		w.run(oldest)
		w.run(second)
		for n := int64(3); n <= publish.MaxKeys; n++ {
			w.put("mart/"+publish.KeyMarker{Number: n, Hash: fmt.Sprint(n), UUID: "u"}.String(), "")
		}
		w.addsNothing(oldest)
		w.run(w.keyed("last", 3))
		w.wantKeys(publish.MaxKeys)
		w.addsNothing(second)
		oldest.Normalize()
		if w.start(-1).LacksKey(w.Context(), oldest) {
			w.Error("a key that is removed for its age counts as overwritten, so a cluster would start its job again")
		}
		w.run(oldest)
		w.wantIDs(1, 1, 2, 3)
	})
}

// The only file of a dataset without rows is removed when files are added, and a marker is no such file.
func TestAKeyWithoutRowsKeepsTheFileWithTheColumns(t *testing.T) {
	everywhere(t, func(w *world) {
		for _, key := range []string{"a", "b"} {
			spec := w.keyed(key, 1)
			spec.Where = "id = 0"
			w.run(spec)
			w.addsNothing(spec)
			if files := w.files("mart/type=empty/empty-"); len(files) != 1 {
				w.Fatalf("after the key %s the mart has the files %q, want one with the columns", key, w.files("mart"))
			}
		}
	})
}

// TestAKilledAppendIsRepeated kills an append at operations all over its run. The same job is submitted again, and
// then the first one continues.
func TestAKilledAppendIsRepeated(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	const numKills = 24
	for _, first := range []bool{true, false} { // the first job of an output exchanges the directory
		for _, bucket := range []bool{false, true} {
			ops := int64(1 << 40) // of a job that is not killed; the first round counts them
			for kill := int64(numKills); kill > 0; kill-- {
				w := newWorld(t, bucket)
				want := []int{1, 2, 3}
				if first {
					want = want[1:]
				} else {
					w.run(w.keyed("before", 1))
				}
				spec := w.keyed("a", 2, 3)
				dead := w.submit(spec)
				p := w.start(ops * kill / numKills)
				p.run(dead)
				if kill == numKills {
					ops = p.ops.Load()
				}
				w.run(spec)
				w.wantIDs(want...)
				if !dead.ended {
					w.start(-1).run(dead)
				}
				w.wantIDs(want...)
				w.addsNothing(spec)
			}
		}
	}
}

func TestTwoWritersWithOneKey(t *testing.T) {
	w := newWorld(t, false)
	earlier, spec := w.keyed("earlier", 1), w.keyed("a", 2)
	w.run(earlier)
	p := w.start(-1)
	p.before = func(step commit.Step) {
		j := w.try(spec)
		f := new(model.Failure)
		committed := step == commit.Finish || step == commit.Cleanup
		if committed && (j.err != nil || j.plan.Nothing == "") {
			t.Errorf("before the step %s the second job ends with %v, want nothing to do", step, j.err)
		}
		if busy := errors.As(j.err, &f) && f.Busy; !committed && !busy {
			t.Errorf("before the step %s the second job ends with %v, want a conflict that --wait avoids", step, j.err)
		}
		w.addsNothing(earlier)
	}
	p.run(w.submit(spec))
	w.wantIDs(1, 2)
}
