package work

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func from(inputs ...string) func(*model.JobSpec) {
	return func(s *model.JobSpec) { s.Input = inputs }
}

func fromNow(s *model.JobSpec) { s.FromNow = true }

func again(where string) func(*model.JobSpec) {
	return func(s *model.JobSpec) { s.Again, s.Where = true, where }
}

func inMode(mode model.Mode) func(*model.JobSpec) {
	return func(s *model.JobSpec) { s.New, s.Mode = false, mode }
}

// filled returns a world whose mart has the ids 1 to 3, from two jobs.
func (w *world) filled() *world {
	w.put("landing/a.json", events(1, 2))
	w.run(w.spec())
	w.put("landing/sub/b.json", events(3))
	w.run(w.spec())
	w.wantIDs(1, 2, 3)
	return w
}

// idle runs a job that must find nothing to do, and change no file.
func (w *world) idle(spec model.JobSpec) {
	w.Helper()
	before := w.files("")
	if j := w.run(spec); j.Nothing == "" || !slices.Equal(before, w.files("")) {
		w.Fatalf("a job without new files has read %d files, and changed %q to %q", j.InputFiles, before, w.files(""))
	}
}

func TestOnlyNewFilesAreRead(t *testing.T) {
	everywhere(t, func(w *world) {
		w.idle(w.spec())
		w.filled().idle(w.spec())
		w.clock = w.clock.Add(-time.Hour) // older than all that was read
		w.put("landing/0.json", events(4))
		if j := w.run(w.spec()); j.InputFiles != 1 || j.Landing.Known != 2 {
			w.Errorf("%d files were read and %d known, want 1 and 2", j.InputFiles, j.Landing.Known)
		}
		w.wantIDs(1, 2, 3, 4)
		if lists := w.files("_mart.read-list/"); len(lists) != 3 {
			w.Errorf("three jobs have left %q", lists)
		}
		s := w.status()
		if s.Version != 3 || s.Rows != 4 || s.Totals.FilesRead != 3 || s.Totals.Rows != 4 || len(s.Runs) != 3 ||
			s.Runs[2].Rows != 2 || s.Runs[2].FilesWritten != 2 || len(s.Compact) != 0 {
			w.Errorf("the status is %+v", s)
		}
	})
}

func TestInputsBelowAndAboveTheFirstOne(t *testing.T) {
	everywhere(t, func(w *world) {
		w.put("landing/2026-11/a.json", events(1))
		w.put("landing/2026-12/a.json", events(2))
		w.put("landing/2026-12/b.json", events(3))
		w.run(w.spec(from(w.path("landing/2026-12/a.json"))))
		w.run(w.spec(from(w.path("landing/2026-12*"))))
		w.wantIDs(2, 3)
		w.idle(w.spec(from(w.path("landing/2026-12"))))
		w.idle(w.spec(from(w.path("landing/2027-*"))))
		w.run(w.spec())
		w.wantIDs(1, 2, 3)
		w.idle(w.spec(from(w.path("landing/2026-11"), w.path("landing/*/b.json"))))
		w.put("other/2026-11/a.json", events(4)) // another zone with the same names
		w.run(w.spec(from(w.path("other"))))
		w.idle(w.spec(from(w.path("other"), w.path("landing"))))
		w.wantIDs(1, 2, 3, 4)
	})
}

func TestChangedFiles(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled().put("landing/a.json", events(1, 2)) // touched
		if j := w.run(w.spec()); j.InputFiles != 0 || j.Landing.Known != 2 {
			w.Errorf("a touched file is read: %+v", j.Landing)
		}
		w.idle(w.spec())
		w.put("landing/a.json", events(7, 8)) // the same size
		w.put("landing/c.json", events(4))
		w.wantAside(w.run(w.spec()), map[string]string{"a.json": "--changed read"})
		w.wantIDs(1, 2, 3, 4)
		w.idle(w.spec())
		if s := w.status(); s.NumSetAside != 1 || s.SetAside[0].Path != w.path("landing/a.json") {
			w.Errorf("the status has %+v", s.SetAside)
		}
		w.run(w.spec(func(s *model.JobSpec) { s.Changed = model.ChangedRead }))
		w.idle(w.spec())
		w.wantIDs(1, 2, 3, 4, 7, 8)
		if s := w.status(); s.NumSetAside != 0 || s.FilesKnown != 3 {
			w.Errorf("the status is %+v", s)
		}
	})
}

func TestFilesSettle(t *testing.T) {
	w := newWorld(t, false).filled()
	hour := func(s *model.JobSpec) { s.Settle = "1h" }
	for i, at := range []time.Time{time.Now(), time.Now().Add(1000 * time.Hour)} {
		name := fmt.Sprintf("landing/young%d.json", i)
		w.put(name, events(4+i))
		w.must(os.Chtimes(w.path(name), at, at))
	}
	w.idle(w.spec(hour))
	if j := w.run(w.spec(hour)); j.Landing.Settling != 2 {
		t.Errorf("%d files are settling, want 2", j.Landing.Settling)
	}
	w.run(w.spec(func(s *model.JobSpec) { s.Settle = "1ns" })) // a time in the future does not keep a file for ever
	w.wantIDs(1, 2, 3, 4, 5)
}

func TestTheSameZoneUnderAnotherPath(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled()
		w.put("mnt/zone/a.json", events(1, 2))
		w.put("mnt/zone/sub/b.json", events(3))
		w.put("mnt/zone/c.json", events(4))
		advice := "--moved-from " + w.path("landing")
		for _, in := range []string{"mnt/zone", "mnt", "mnt/zone/sub"} {
			w.refuses(w.spec(from(w.path(in))), advice)
		}
		moved := func(s *model.JobSpec) { s.Input, s.MovedFrom = []string{w.path("mnt/zone")}, w.path("landing") }
		w.refuses(w.spec(moved, func(s *model.JobSpec) { s.MovedFrom = w.path("lnding") }), "has read no file in")
		w.run(w.spec(moved))
		w.wantIDs(1, 2, 3, 4)
		w.idle(w.spec(moved))
		w.idle(w.spec(from(w.path("mnt/zone"))))
		w.put("landing/c.json", events(4)) // the old path still works
		w.run(w.spec())
		w.wantIDs(1, 2, 3, 4)

		w.put("landing/done/a.json", events(1, 2))
		w.wantDuplicates(w.run(w.spec()), "a.json")
		w.put("third/sub/b.json", events(3))
		w.run(w.spec(from(w.path("third")), func(s *model.JobSpec) { s.MovedFrom = model.NotMoved }))
		w.wantIDs(1, 2, 3, 3, 4)
	})
}

// A pattern can hide all known files from the first job at the new path.
func TestAMoveIsFoundLater(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled().put("zone/a.json", events(1, 2))
		w.put("zone/c.json", events(4))
		w.run(w.spec(from(w.path("zone/c*"))))
		w.refuses(w.spec(from(w.path("zone"))), "--moved-from")
		w.run(w.spec(from(w.path("zone")), func(s *model.JobSpec) { s.MovedFrom = w.path("landing") }))
		w.put("landing/c.json", events(4))
		w.run(w.spec())
		w.wantIDs(1, 2, 3, 4)
	})
}

func TestLinksAreTheSameZone(t *testing.T) {
	w := newWorld(t, false).filled()
	w.must(os.Symlink("landing", w.path("link")))
	w.put("landing/c.json", events(4))
	w.run(w.spec(from(w.path("link"), w.path("landing"))))
	w.wantIDs(1, 2, 3, 4)
}

func TestFilesThatDoNotFitAreSetAside(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled().put("landing/column.json", `{"id":4,"type":"t0","ts":"2024-05-01T10:00:00Z","more":true}`)
		w.put("landing/text.json", events(90)+`{"id":"x","type":"t0","ts":"2024-05-01T10:00:00Z"}`)
		w.put("landing/cut.json", events(91)+`{"id":92,"ty`)
		w.put("landing/manifest.json", `{"files":3}`)
		w.put("landing/broken.parquet", "PAR1 and nothing else")
		w.put("landing/good.json", events(5))
		want := map[string]string{"text.json": `column "id"`, "cut.json": "line 2", "manifest.json": `no column "ts"`,
			"broken.parquet": ""}
		j := w.run(w.spec(merges))
		w.wantAside(j, want)
		w.wantIDs(1, 2, 3, 4, 5)
		if !strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "column more") {
			w.Errorf("no note names the new column: %q", j.Notes)
		}
		w.idle(w.spec())
		w.put("landing/text.json", events(6))
		delete(want, "text.json")
		jobs := w.jobs
		w.wantAside(w.run(w.spec()), want)
		w.wantIDs(1, 2, 3, 4, 5, 6)
		if w.jobs != jobs+1 {
			w.Error("files that were set aside have made a job fail again")
		}
	})
}

func TestFilesThatDoNotFitEachOther(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled().put("landing/c.csv", "id,type,ts\n4,t0,2024-05-01T10:00:00Z\n")
		w.put("landing/d.json", events(5))
		w.wantAside(w.run(w.spec()), map[string]string{"d.json": "several formats"})
		w.wantAside(w.run(w.spec()), nil)
		w.wantIDs(1, 2, 3, 4, 5)
	})
}

func TestParquetFilesAreComparedWithTheMart(t *testing.T) {
	w := newWorld(t, false)
	convert := func(name, text string) {
		w.put("text/"+name+".json", text)
		w.run(model.JobSpec{Input: []string{w.path("text/" + name + ".json")}, Out: w.path("landing/" + name), N: 1})
	}
	spec := w.spec(func(s *model.JobSpec) { s.Settle = "0" })
	convert("a", events(1))
	w.run(spec)
	convert("b", events(2))
	convert("text", `{"id":"x","type":"t0","ts":"2024-05-01T10:00:00Z"}`)
	convert("fraction", `{"id":2.5,"type":"t0","ts":"2024-05-01T10:00:00Z"}`)
	if j := w.run(spec); j.Landing.NumSetAside != 2 {
		t.Errorf("set aside: %+v", j.Landing.SetAside)
	}
	w.wantIDs(1, 2)
	spec.Widen = true // the file with a fraction fits now
	if j := w.run(spec); j.Landing.NumSetAside != 1 || !strings.Contains(j.Landing.SetAside[0].Path, "/text/") {
		t.Errorf("set aside with --widen: %+v", j.Landing.SetAside)
	}
	if s := w.status(); s.Rows != 3 || s.FilesKnown != 3 {
		t.Errorf("the status is %+v", s)
	}
}

func TestWrongOptionsAreNotBlamedOnFiles(t *testing.T) {
	everywhere(t, func(w *world) {
		w.put("landing/a.json", events(1))
		w.refuses(w.spec(func(s *model.JobSpec) { s.PartitionBy = []string{"tpye"} }), "tpye")
		w.filled().put("landing/c.json", events(4))
		w.refuses(w.spec(func(s *model.JobSpec) { s.SortWithin = []string{"di"} }), `"di"`)
		w.refuses(w.spec(func(s *model.JobSpec) { s.PartitionBy = []string{"type"} }), "--partition-by 'type,day(ts)'")
		w.refuses(w.spec(func(s *model.JobSpec) { s.By, s.N = []string{"id"}, 2 }), "--mode overwrite")
		w.refuses(w.spec(from(w.path("mart/type=t0"))), "contains the other")
		w.refuses(w.spec(from(w.path("m*/*/*/*.parquet"))), "a file of the output")
		w.refuses(w.spec(func(s *model.JobSpec) { s.ReadList = w.path("mart/list") }), "is in the output")
		w.refuses(w.spec(func(s *model.JobSpec) { s.ReadList = w.path("landing/list") }), "is in the input")
	})
}

func TestAMartWithoutAListIsRefused(t *testing.T) {
	everywhere(t, func(w *world) {
		w.put("landing/a.json", events(1))
		w.run(w.spec(inMode(model.ModeError)))
		w.refuses(w.spec(), "--from-now")
		if j := w.run(w.spec(fromNow)); j.Landing.Marked != 1 || len(j.Splits) != 0 {
			w.Errorf("--from-now has %d splits, and marks %d files", len(j.Splits), j.Landing.Marked)
		}
		w.put("landing/b.json", events(2))
		w.run(w.spec())
		w.wantIDs(1, 2)
	})
}

func TestADamagedListIsNamed(t *testing.T) {
	for name, damage := range map[string]func(w *world, path string){
		"missing":   func(w *world, path string) { w.remove(path) },
		"truncated": func(w *world, path string) { w.put(path, w.get(path)[:100]) },
		"changed":   func(w *world, path string) { w.put(path, strings.Replace(w.get(path), "landing", "lending", 1)) },
		"another":   func(w *world, path string) { w.put(path, w.get(w.files("_mart.read-list/")[1])) },
	} {
		t.Run(name, func(t *testing.T) {
			everywhere(t, func(w *world) {
				first := w.filled().files("_mart.read-list/")[0]
				damage(w, first)
				w.refuses(w.spec(), w.path(first), "--from-now")
				w.run(w.spec(fromNow))
				w.put("landing/c.json", events(4))
				w.run(w.spec())
				w.wantIDs(1, 2, 3, 4)
				if markers := w.markers(); len(markers) != 2 {
					w.Errorf("the mart has the markers %q", markers)
				}
			})
		})
	}
}

func TestAMartThatLacksAMarkerIsRefused(t *testing.T) {
	for i := range 2 {
		everywhere(t, func(w *world) {
			w.remove(w.filled().markers()[i])
			w.refuses(w.spec(), "copied in part", "--from-now")
		})
	}
}

func TestOtherJobsOnAMart(t *testing.T) {
	flat := func(s *model.JobSpec) { s.PartitionBy, s.N = nil, 1 }
	everywhere(t, func(w *world) {
		for id := 1; id <= 3; id++ {
			w.put(fmt.Sprintf("landing/%d.json", id), events(id))
			w.run(w.spec(flat))
		}
		if s := w.status(); len(s.Compact) != 1 || s.Compact[0].Rewrite != 3 {
			w.Errorf("the status recommends to compact %+v", s.Compact)
		}
		w.run(w.compaction()) // on a disk it exchanges the mart
		w.idle(w.spec(flat))
		w.put("other/a.json", events(4))
		w.run(w.spec(flat, inMode(model.ModeAppend), from(w.path("other"))))
		w.refuses(w.spec(flat, inMode(model.ModeAppend)), "use --new")
		w.idle(w.spec(flat))
		w.run(w.spec(inMode(model.ModeOverwrite), from(w.path("mart")))) // the same rows in another layout
		w.put("landing/5.json", events(5))
		w.run(w.spec())
		w.wantIDs(1, 2, 3, 4, 5)
		w.refuses(w.spec(inMode(model.ModeOverwritePartitions)), "--again")
		w.run(w.spec(inMode(model.ModeOverwrite), from(w.path("other"))))
		w.refuses(w.spec(), "overwritten", "--from-now")
	})
}

func TestAgainReplacesPartitions(t *testing.T) {
	everywhere(t, func(w *world) {
		w.filled().put("other/a.json", events(6, 12, 10, 11)) // the days 1, 1, 2 and 3; all in partitions of their own
		w.run(w.spec(inMode(model.ModeAppend), from(w.path("other"))))
		w.put("landing/new.json", events(9))
		w.refuses(w.spec(again("id = 1")), `"id" is not a partition column`, "type or ts_day")
		const twoDays = "ts_day between '2024-05-01' and '2024-05-02'"
		allowLoss := func(s *model.JobSpec) { s.AllowLoss = true }
		w.refuses(w.spec(again(twoDays)), "other jobs have added", "--allow-loss")
		w.run(w.spec(again(twoDays), allowLoss))
		w.wantIDs(1, 2, 3, 11)
		w.run(w.spec(again("type = 't1' and not ts_day < '2024-05-03'"), allowLoss)) // no row of the list matches
		w.wantIDs(1, 2, 3)
		w.run(w.spec())
		w.wantIDs(1, 2, 3, 9)
		w.remove("landing/a.json")
		w.put("landing/new.json", events(8))
		w.refuses(w.spec(again("ts_day > '2024'")), "2 of the 3 files")
	})
}

func TestAgainKeepsEmptyTextsWithNull(t *testing.T) {
	w := newWorld(t, false)
	w.put("landing/a.json", events(1)+strings.Replace(events(2), "t0", "", 1)+
		strings.Replace(events(4), `"t0"`, "null", 1))
	w.run(w.spec(func(s *model.JobSpec) { s.PartitionBy = model.WithNullIf(s.PartitionBy, []string{"type"}) }))
	w.refuses(w.spec(again("type is null")), "an empty text")
	w.refuses(w.spec(again("type <> 't1'")), "an empty text")
	w.run(w.spec(again("type is null or type = ''")))
	w.wantIDs(1, 2, 4)
}

func TestAgainKeepsTheFilterOfTheMart(t *testing.T) {
	w := newWorld(t, false)
	w.put("landing/a.json", events(1, 3, 5))
	w.run(w.spec(func(s *model.JobSpec) { s.Where = "id < 2 or id > 4" }))
	w.run(w.spec(again("type = 't1'")))
	w.wantIDs(1, 5)
}

// The second job reads the list, and is stopped at its first attempt to claim the mart. Meanwhile the first one runs
// to its end.
func TestTwoJobsArePlannedAtOnce(t *testing.T) {
	w := newWorld(t, false).filled()
	w.put("landing/c.json", events(4))
	second := w.start(-1)
	overtaken := false
	second.FS = &vfs.FaultFS{FS: second.FS, FailAt: -1, Before: func(op, name string) {
		if op == "mkdir" && name == w.path("mart") && !overtaken {
			overtaken = true
			w.run(w.spec())
		}
	}}
	j := w.submit(w.spec())
	second.run(j)
	if !overtaken || j.err != nil || j.plan.Nothing == "" {
		t.Fatalf("overtaken %v; the second job ends with %v and the plan %+v", overtaken, j.err, j.plan)
	}
	w.wantIDs(1, 2, 3, 4)

	w.put("landing/d.json", events(5))
	first := w.start(-1)
	first.before = func(commit.Step) {
		if f := new(model.Failure); !errors.As(w.try(w.spec()).err, &f) || f.Reason != model.ReasonConflict || !f.Busy {
			t.Errorf("a job next to a running one ends with %v", f)
		}
	}
	first.run(w.submit(w.spec()))
	w.wantIDs(1, 2, 3, 4, 5)
}

// The recovery of the first job exchanges the mart, with the claim of the job that recovers.
func TestAJobThatFinishesAnExchangeHasItsClaim(t *testing.T) {
	if errors.Is(vfs.OS.Exchange(t.TempDir(), t.TempDir()), errors.ErrUnsupported) {
		t.Skip("directories cannot be exchanged")
	}
	w := newWorld(t, false)
	w.put("landing/a.json", events(1))
	first := w.start(math.MaxInt64)
	first.before = func(step commit.Step) {
		if step == commit.Finish {
			first.killAfter(0)
		}
	}
	first.run(w.submit(w.spec()))
	w.wantIDs()
	w.put("other/a.json", events(2))
	w.run(w.spec(inMode(model.ModeOverwrite), from(w.path("other"))))
	w.wantIDs(2)
}

// A job that begins and ends during a listing changes neither the time of the mart nor its claims.
func TestAReaderNoticesAWholeJob(t *testing.T) {
	w := newWorld(t, false).filled()
	w.put("landing/c.json", events(7, 8))
	listings := 0
	found, err := publish.Settled(vfs.OS, []string{w.path("mart")}, func() ([]parquet.Found, error) {
		found, err := parquet.List(t.Context(), vfs.OS, []string{w.path("mart")})
		listings++
		if listings == 1 {
			info, err := os.Stat(w.path("mart"))
			w.must(err)
			w.run(w.spec())
			w.must(os.Chtimes(w.path("mart"), info.ModTime(), info.ModTime()))
		}
		return found, err
	})
	if err != nil || len(found) != 5 {
		t.Errorf("%d listings find %d files, want 5: %v", listings, len(found), err)
	}
}

func TestAListOfManyJobsStaysSmall(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	w := newWorld(t, true)
	var want []int
	for id := range 135 {
		w.put(fmt.Sprintf("landing/%d.json", id), events(id))
		spec := w.spec(fromNow)
		if id%20 == 0 {
			spec = w.spec()
			want = append(want, id)
		}
		w.run(spec)
	}
	w.idle(w.spec())
	w.wantIDs(want...)
	if s, files := w.status(), w.files("_mart.read-list/"); s.FilesKnown != 135 || len(s.Runs) != 100 ||
		s.Runs[99].Version != 36 || s.Totals.Runs != 7 || len(files) != 71 {
		t.Errorf("the list has %d files, and the status %d known files, %d runs and %+v", len(files), s.FilesKnown,
			len(s.Runs), s.Totals)
	}
}
