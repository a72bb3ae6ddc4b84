package work

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const everyPartition = "type is null or type is not null"

func allowLoss(s *model.JobSpec)         { s.AllowLoss = true }
func withoutPartitions(s *model.JobSpec) { s.PartitionBy, s.N = nil, 1 }

// asTheyAre names files in the landing zone.
func asTheyAre(w *world, names ...string) func(*model.JobSpec) {
	return func(s *model.JobSpec) {
		s.Again = true
		for _, name := range names {
			s.AsTheyAre = append(s.AsTheyAre, strings.TrimSuffix(w.path("landing/"+name), "/"))
		}
	}
}

var optionOfAdvice = regexp.MustCompile(`--(as-they-are|where) ("[^"]*"|'[^']*'|\S+)|--(again|from-now|allow-loss)`)

// advised returns the options about the read list that the command of a message has. Package cmd/sluice runs whole
// commands.
func (w *world) advised(message string) func(*model.JobSpec) {
	w.Helper()
	_, command, ok := strings.Cut(message, ": sluice repartition ")
	if !ok {
		w.Fatalf("the message has no command: %s", message)
	}
	return func(s *model.JobSpec) {
		for _, m := range optionOfAdvice.FindAllStringSubmatch(command, -1) {
			switch m[1] + m[3] {
			case "as-they-are":
				s.AsTheyAre = append(s.AsTheyAre, strings.Trim(m[2], "'"))
			case "where":
				s.Where = strings.Trim(m[2], `"`)
			case "again":
				s.Again = true
			case "from-now":
				s.FromNow = true
			default:
				s.AllowLoss = true
			}
		}
	}
}

// adviceOfNew runs a job that sets a file aside, and returns the options of its message.
func (w *world) adviceOfNew(spec model.JobSpec) func(*model.JobSpec) {
	w.Helper()
	aside := w.run(spec).Landing.SetAside
	if len(aside) == 0 {
		w.Fatal("no file is set aside")
	}
	return w.advised(aside[0].Why)
}

// adviceOfRefusal is refuses, and returns the options of the message.
func (w *world) adviceOfRefusal(spec model.JobSpec, words ...string) func(*model.JobSpec) {
	w.Helper()
	w.refuses(spec, words...)
	return w.advised(w.try(spec).err.Error())
}

// wantSettled requires that no file is new or set aside, and that the list suffices to read all partitions again.
func (w *world) wantSettled(ids ...int) {
	w.Helper()
	w.wantIDs(ids...)
	if s := w.status(); s.NumSetAside != 0 {
		w.Errorf("still set aside: %+v", s.SetAside)
	}
	w.wantAside(w.run(w.spec()), nil)
	w.run(w.spec(again(everyPartition)))
	w.wantIDs(ids...)
}

func TestACorrectedFileReplacesItsRows(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		w.filled().put("landing/a.json", events(1, 5))
		w.run(w.spec(w.adviceOfNew(w.spec())))
		w.put("landing/a.json", events(7)) // the second correction starts from the first one
		w.run(w.spec(w.adviceOfNew(w.spec())))
		w.wantSettled(3, 7)
	})
}

func TestARotatedFileReplacesItsRows(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.put("landing/a.1.json", events(1, 2, 4))
	w.put("landing/a.1.json.gz", w.gzipped(events(1, 2, 4)))
	w.put("landing/a.json", events(5))
	w.run(w.spec(w.adviceOfNew(w.spec())))
	w.wantSettled(1, 2, 3, 4, 5)
}

func TestARemovedFileLosesItsRows(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		w.filled().remove("landing/a.json")
		w.run(w.spec(w.adviceOfRefusal(w.spec(asTheyAre(w, "a.json")), "--where must select")))
		w.wantSettled(3)
		if s := w.statusOf("landing/a.json"); s.Read || w.status().FilesKnown != 1 {
			w.Errorf("the removed file has the status %+v", s)
		}
		w.put("landing/sub/b.json", "") // the last one
		w.run(w.spec(w.adviceOfRefusal(w.spec(asTheyAre(w, "sub/b.json")), "--where must select")))
		w.wantIDs()
		w.put("landing/a.json", events(1, 2))
		w.run(w.spec())
		w.wantIDs(1, 2)
	})
}

func TestWhereMustCoverTheRunAndTheNewRows(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false)
	w.put("landing/a.json", events(1))
	w.put("landing/b.json", events(2)+strings.Replace(events(4), `"t0"`, "null", 1))
	w.run(w.spec())
	w.put("landing/a.json", events(3))
	named := asTheyAre(w, "a.json")
	w.refuses(w.spec(named, again("type = 't1'")), "leaves out type=__HIVE_DEFAULT_PARTITION__/ts_day=2024-05-02, type=t0")
	w.run(w.spec(w.adviceOfRefusal(w.spec(named, again("ts_day > '2024-05-01'")), "leaves out type=t1/ts_day=2024-05-01",
		`type = 't1' and ts_day in ('2024-05-01', '2024-05-02')"`)))
	w.wantSettled(2, 3, 4)
}

func TestOtherFilesThatAreGonePreventACorrection(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.put("landing/c.json", events(9)) // in the partition of b.json
	w.run(w.spec())
	w.remove("landing/sub/b.json")
	w.put("landing/a.json", events(7, 2))
	w.run(w.spec(w.adviceOfNew(w.spec()))) // other partitions
	w.put("landing/c.json", events(15))
	correction := w.adviceOfNew(w.spec())
	w.run(w.spec(w.adviceOfRefusal(w.spec(correction), "1 of the 3 files", "--allow-loss")))
	w.wantIDs(2, 3, 7, 9)
	w.idle(w.spec())
	w.run(w.spec(again("type = 't1' and ts_day = '2024-05-01'"), allowLoss))
	w.wantSettled(2, 7, 15)
}

func TestAHeaderThatIsGonePreventsNoCorrection(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false)
	const header = "id,type,ts\n"
	w.put("landing/a.csv", header+"1,t1,2024-05-01T10:00:00Z\n")
	w.put("landing/b.csv", header)
	w.run(w.spec())
	w.remove("landing/b.csv")
	w.put("landing/a.csv", header+"2,t1,2024-05-01T10:00:00Z\n")
	w.run(w.spec(w.adviceOfNew(w.spec())))
	w.wantSettled(2)
}

func TestAHeaderThatWasMovedIsNotGone(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false)
	const header = "id,type,ts\n"
	w.put("landing/a.csv", header+"1,t1,2024-05-01T10:00:00Z\n")
	w.put("landing/b.csv", header)
	w.run(w.spec())
	w.move("landing/b.csv", "landing/done/b.csv")
	w.run(w.spec())
	w.run(w.spec(again(everyPartition)))
	w.wantSettled(1)
}

func TestAnEarlierVersionCountsAsGone(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.put("landing/a.json", events(7, 8))
	w.run(w.spec(readChanged))
	advice := w.adviceOfRefusal(w.spec(asTheyAre(w, "a.json"), again(everyPartition)), "1 of them: earlier versions")
	w.wantIDs(1, 2, 3, 7, 8)
	w.run(w.spec(advice))
	w.wantSettled(3, 7, 8)
}

func TestAgainNamesTheFilesThatHaveChanged(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.put("landing/a.json", events(4))
	w.run(w.spec(w.adviceOfRefusal(w.spec(again("type = 't1'")), "1 of the 2 files")))
	w.wantSettled(3, 4)
}

func TestADirectoryStandsForItsChangedFiles(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, true)
	put := func(first int) (ids []int) {
		for i := range 17 {
			w.put(fmt.Sprintf("landing/%d.json", i), events(first+6*i))
			ids = append(ids, first+6*i)
		}
		return ids
	}
	put(0)
	w.run(w.spec())
	ids := put(1)
	spec := w.spec(w.adviceOfNew(w.spec()))
	if len(spec.AsTheyAre) != 1 {
		t.Errorf("the command names %q, want the input", spec.AsTheyAre)
	}
	w.put("landing/new.json", events(2))
	w.run(spec)
	w.wantIDs(ids...)
}

func TestCorrectionsOfMovedAndCopiedFiles(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.move("landing/a.json", "landing/done/a.json")
	w.put("landing/copy.json", events(3))
	w.run(w.spec())
	w.put("landing/done/a.json", events(4))
	w.put("landing/sub/b.json", events(5))
	correction := w.spec(w.adviceOfNew(w.spec()))
	w.refuses(correction, "copy.json")
	w.remove("landing/copy.json")
	w.run(correction)
	w.wantSettled(4, 5)
}

func TestACopyNeverStandsInForANamedFile(t *testing.T) {
	testpart.Only(t, "gate")
	// Only a job that finds both files can tell the last two from the original.
	for name, isFound := range map[string]bool{"a-resent.json": false, "again/a.json": true, "a.1.json": true} {
		everywhere(t, func(w *world) {
			w.filled().put("landing/"+name, events(1, 2))
			if isFound {
				w.run(w.spec())
			}
			w.put("landing/a.json", events(7, 2))
			correction := w.spec(w.adviceOfNew(w.spec()))
			w.refuses(correction, name)
			w.remove("landing/a.json")
			w.refuses(correction, name)
			w.remove("landing/" + name)
			w.run(correction)
			w.wantSettled(3)
		})
	}
}

func TestTheOriginalStandsInForANamedFile(t *testing.T) {
	testpart.Only(t, "gate")
	for _, name := range []string{"done/a.json", "a.1.json", "a-20240501.json", "a.json.gz"} {
		everywhere(t, func(w *world) {
			content := events(1, 2)
			if strings.HasSuffix(name, ".gz") {
				content = w.gzipped(content)
			}
			w.filled().put("landing/"+name, content)
			w.remove("landing/a.json")
			w.run(w.spec())
			w.put("landing/a.json", events(7))
			w.run(w.spec(w.adviceOfNew(w.spec())))
			w.wantSettled(1, 2, 3, 7)
		})
	}
	w := newWorld(t, false).filled()
	w.must(os.Rename(w.path("landing/a.json"), w.path("landing/any.json")))
	w.put("landing/a.json", events(7))
	w.run(w.spec(w.adviceOfNew(w.spec())))
	w.wantSettled(1, 2, 3, 7)
}

func TestTheCorrectionOfACopyNamesTheOriginal(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled()
	w.put("landing/copy.json", events(3))
	w.run(w.spec())
	w.put("landing/copy.json", events(9))
	j := w.run(w.spec(w.adviceOfNew(w.spec())))
	if !strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "b.json") {
		t.Errorf("no note names the file whose rows stay: %q", j.Notes)
	}
	w.remove("landing/sub/b.json")
	w.run(w.spec(asTheyAre(w, "sub/b.json"), again(everyPartition)))
	w.wantSettled(1, 2, 9)
}

func TestCorrectionsOfFilesWithoutAKnownRun(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false).filled().dropDetails()
	w.put("landing/a.json", events(4))
	w.refuses(w.spec(asTheyAre(w, "a.json"), again("ts_day > '2024-05-01'")), "leaves out type=t1/ts_day=2024-05-01")
	w.run(w.spec(w.adviceOfNew(w.spec())))
	w.wantSettled(3, 4)
}

func TestACorrectionKeepsTheFilterOfTheMart(t *testing.T) {
	testpart.Only(t, "gate")
	for _, layout := range []func(*model.JobSpec){atOnce, withoutPartitions} {
		w := newWorld(t, false)
		filtered := w.spec(layout, func(s *model.JobSpec) { s.Where = "id < 5" })
		w.put("landing/a.json", events(1, 5))
		w.run(filtered)
		w.put("landing/a.json", events(2, 6))
		w.run(w.spec(layout, w.adviceOfNew(filtered)))
		w.wantIDs(2)
	}
}

func TestWrongPathsAreNotTakenForRemovedFiles(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		all := again(everyPartition)
		w.filled().refuses(w.spec(all, asTheyAre(w, "typo.json")), "correct the path")
		w.refuses(w.spec(all, asTheyAre(w, "a.json"), from(w.path("landing/sub"))), "exists, but")
	})
}

func TestCorrectionsWithoutPartitions(t *testing.T) {
	testpart.Only(t, "gate")
	everywhere(t, func(w *world) {
		spec := w.spec(withoutPartitions)
		for id := 1; id <= 2; id++ {
			w.put(fmt.Sprintf("landing/%d.json", id), events(id))
			w.run(spec)
		}
		w.run(w.compaction())
		w.put("landing/1.json", events(3, 4))
		w.run(w.spec(withoutPartitions, w.adviceOfNew(spec)))
		w.put("landing/2.json", events(5))
		w.put("landing/3.json", events(6))
		w.run(w.spec(withoutPartitions, w.adviceOfNew(spec)))
		w.wantIDs(3, 4, 5, 6)

		w.put("other/a.json", events(7))
		w.run(w.spec(withoutPartitions, inMode(model.ModeAppend), from(w.path("other"))))
		w.put("landing/3.json", events(8))
		w.refuses(w.spec(withoutPartitions, w.adviceOfNew(spec)), "has 5 rows, and the jobs with --new have written 4")
	})
}

func TestAnAppendDuringThePlanOfACorrectionStays(t *testing.T) {
	testpart.Only(t, "gate")
	w := newWorld(t, false)
	w.put("landing/a.json", events(1))
	w.run(w.spec(withoutPartitions))
	w.put("landing/a.json", events(2))
	w.put("other/a.json", events(3))
	p, overtaken := w.start(-1), false
	p.FS = &vfs.FaultFS{FS: p.FS, FailAt: -1, Before: func(op, name string) {
		if op == "mkdir" && name == w.path("mart") && !overtaken {
			overtaken = true
			w.run(w.spec(withoutPartitions, inMode(model.ModeAppend), from(w.path("other"))))
		}
	}}
	j := w.submit(w.spec(withoutPartitions, asTheyAre(w, "a.json")))
	p.run(j)
	if !overtaken || j.err == nil {
		t.Errorf("overtaken: %v; the correction ends with %v, want a conflict", overtaken, j.err)
	}
	w.wantIDs(1, 3)
}

// The rows and the list change in one commit, so the next job finds both old or both new.
func TestAKilledCorrectionChangesAllOrNothing(t *testing.T) {
	testpart.Only(t, "gate")
	for step, want := range map[commit.Step][]int{commit.Commit: {1, 2, 3}, commit.Finish: {3, 4}} {
		w := newWorld(t, false).filled()
		w.put("landing/a.json", events(4))
		p := w.start(1 << 62)
		p.before = func(next commit.Step) {
			if next == step {
				p.killAfter(0)
			}
		}
		p.run(w.submit(w.spec(asTheyAre(w, "a.json"), again(everyPartition))))
		aside := w.run(w.spec()).Landing.NumSetAside
		w.wantIDs(want...)
		if (aside == 1) != (step == commit.Commit) {
			t.Errorf("killed before %v: %d files are set aside", step, aside)
		}
	}
}
