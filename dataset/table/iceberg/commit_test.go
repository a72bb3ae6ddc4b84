package iceberg

import (
	"errors"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"

	ice "github.com/apache/iceberg-go"
	iceio "github.com/apache/iceberg-go/io"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model"
)

var byPart = icebergtest.By("part", icebergtest.Part, "identity")

func TestACompactionIsOneReplaceInEachVersion(t *testing.T) {
	for _, version := range []string{"1", "2", "3"} {
		t.Run(version, func(t *testing.T) {
			w := newWorld(t, "format-version", version)
			w.other.PartitionBy(byPart)
			w.other.Append(rows(0, 6, "a"))
			w.other.Append(rows(6, 12, "b"))
			w.other.Update(icetable.NewSetSnapshotRefUpdate("main", w.other.Main(), icetable.BranchRef, 0, 0, 5))
			before := w.other.Metadata()
			r := w.mustCommit(w.compaction())
			w.has(3, 0)
			w.other.CheckFiles()
			m := w.other.Metadata()
			s := m.CurrentSnapshot()
			w.equal("result", r, table.Result{Snapshot: text(s.SnapshotID), Files: 6})
			w.equal("operation", s.Summary.Operation, "replace")
			w.equal("removed rows", s.Summary.Properties["deleted-records"], 12)
			w.equal("retention of main", *m.Ref().MinSnapshotsToKeep, 5)
			for _, f := range w.read(table.ReadOptions{}).Files {
				w.equal("sequence number", f.Sequence, before.LastSequenceNumber())
				w.equal("spelling", f.Name, "file://"+f.Location)
				w.equal("has new row ids", f.FirstRowID >= before.NextRowID(), version == "3")
			}
			manifests, err := s.Manifests(iceio.LocalFS{})
			w.must(err)
			var removed int32
			for _, manifest := range manifests {
				removed += manifest.DeletedDataFiles()
			}
			w.equal("entries by which other writers find the removal", removed, 6)
		})
	}
}

func TestFilesThatStayKeepTheirEntries(t *testing.T) {
	w := newWorld(t, "format-version", "3")
	w.other.Append(rows(0, 3, "a"))
	c := w.writing(table.Append)
	c.Added = append(c.Added, w.newFile(table.Partition{}), w.newFile(table.Partition{}))
	for i := range c.Added {
		c.Added[i].Stats = []table.Stats{{ID: icebergtest.State, Values: 7, NaNs: -1, Lower: []byte{}, Upper: []byte("z")}}
	}
	w.mustCommit(c)
	options := table.ReadOptions{StatsOf: []string{"state"}}
	before := w.read(options).Files
	w.other.Append(rows(3, 6, "a"))
	w.mustCommit(w.compaction(0, 2))
	after := w.read(options).Files
	w.equal("files that stay", after[:2], []table.File{before[1], before[3]})
	w.equal("an empty text is a bound", after[0].Stats[0].Lower != nil, true)
}

func TestAColumnWithNaNHasNoUpperBound(t *testing.T) {
	w := newWorld(t)
	c := w.writing(table.Append)
	c.Added[0].Stats = []table.Stats{{ID: icebergtest.State, Values: 7, NaNs: 1, Lower: []byte("a"), Upper: []byte("z")}}
	w.mustCommit(c)
	s := w.read(table.ReadOptions{StatsOf: []string{"state"}}).Files[0].Stats[0]
	w.equal("the bounds", [][]byte{s.Lower, s.Upper}, [][]byte{[]byte("a"), nil})
}

func TestNewerEqualityDeletesApplyToTheNewFiles(t *testing.T) {
	w := newWorld(t)
	w.other.Upsert(rows(0, 9, "a"), nil)
	w.other.Upsert(rows(3, 6, "b"), nil)
	c := w.compaction()
	upsert := meanwhile(func() { w.other.Upsert(rows(4, 5, "c"), nil) })
	w.catalog.OnCommits(upsert, upsert, upsert)
	w.equal("removed delete files", w.mustCommit(c).DeleteFiles, 2)
	w.has(4, 3)
	w.other.CheckFiles()
	f := w.read(table.ReadOptions{}).Files[0]
	w.equal("the oldest file, and its deletes", []any{f.Location, len(f.Deletes)}, []any{c.Added[0].Location, 3})
}

func TestACompactionConflicts(t *testing.T) {
	for name, act := range map[string]func(w *world, second int64){
		"position deletes":      func(w *world, _ int64) { w.other.Delete(4) },
		"another compaction":    func(w *world, _ int64) { w.mustCommit(w.compaction()) },
		"rollback of a delete":  func(w *world, second int64) { w.other.SetRef("main", icetable.BranchRef, second) },
		"a column was restored": func(w *world, _ int64) { w.other.Update(icetable.NewSetCurrentSchemaUpdate(0)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			w.other.Append(rows(3, 6, "a"))
			second := w.other.Main()
			w.other.Upsert(nil, rows(1, 2, ""))
			w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField { return fields[:2] })
			c := w.compaction()
			act(w, second)
			w.conflicts(c)
		})
	}
}

func TestAReplacedTableConflicts(t *testing.T) {
	w := newWorld(t)
	c := w.writing(table.Append)
	w.catalog.OnCommits(meanwhile(func() { w.catalog.Create(t, w.other.Name, nil) }))
	w.conflicts(c, "replaced")
}

func TestPositionDeletesOfOtherFilesDoNotConflict(t *testing.T) {
	w := newWorld(t)
	for low := 0; low < 9; low += 3 {
		w.other.Append(rows(low, low+3, "a"))
	}
	w.other.Delete(0, 3) // dead after the commit
	w.other.Delete(1, 7) // needed by the third file
	c := w.compaction(0, 1)
	w.catalog.OnCommits(meanwhile(func() { w.other.Delete(8) }))
	w.equal("removed delete files", w.mustCommit(c).DeleteFiles, 1)
	w.has(2, 2)
	w.other.CheckFiles()
}

func TestADamagedDeleteFileAppliesToItsPartitionAndStays(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(byPart)
	w.other.Append(rows(0, 2, "a"))
	w.other.Append(rows(3, 4, "a"))
	w.other.Delete(0)
	_, deletes := w.other.Entries()
	w.must(os.WriteFile(icebergtest.Local(deletes[0].DataFile().FilePath()), []byte("damaged"), 0o666))
	for _, f := range w.read(table.ReadOptions{}).Files {
		w.equal("has the delete file", len(f.Deletes) == 1, string(f.Partition.Values[0]) == "p0")
	}
	c := w.compaction(99)
	w.equal("snapshot after a compaction of nothing", w.mustCommit(c).Snapshot, c.Base.Snapshot)
	w.has(3, 1)
}

func TestDeadDeleteFilesAloneAreRemoved(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(byPart)
	w.other.Append(rows(0, 1, "a"))
	w.other.Upsert(rows(0, 3, "b"), nil) // only p0 has an older file
	w.equal("removed delete files", w.mustCommit(w.compaction(99)).DeleteFiles, 2)
	w.has(4, 1)
}

var timeout = icebergtest.Refusal(http.StatusGatewayTimeout, "timeout")

func TestACommitWithoutAnAnswerHappensOnce(t *testing.T) {
	type steps = []func(execute) answer
	unanswered := func(execute) answer { return timeout }
	for name, script := range map[string]func(w *world) steps{
		"executed": func(*world) steps { return steps{func(run execute) answer { run(); return timeout }} },
		"dropped":  func(*world) steps { return steps{unanswered, unanswered} },
		"executed before the repetition": func(*world) steps {
			var late execute
			return steps{func(run execute) answer { late = run; return timeout }, meanwhile(func() { late() })}
		},
		"repeated by a proxy": func(*world) steps { return steps{func(run execute) answer { run(); return run() }} },
		"overtaken": func(w *world) steps {
			var late execute
			return steps{
				func(run execute) answer { late = run; w.other.Commit(); return timeout },
				meanwhile(func() { late() }),
			}
		},
		"executed and expired": func(w *world) steps {
			return steps{func(run execute) answer { run(); w.other.Commit(); w.other.ExpireOthers(); return timeout }}
		},
		"a branch took the sequence number": func(w *world) steps {
			return steps{meanwhile(func() {
				main := w.other.Main()
				w.other.Commit()
				w.other.SetRef("main", icetable.BranchRef, main)
			})}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			c := w.writing(table.Append)
			w.catalog.OnCommits(script(w)...)
			w.mustCommit(c)
			w.has(2, 0)
			if name != "executed and expired" {
				w.other.CheckFiles()
			}
		})
	}
}

func TestAnAppendIsNotRepeatedAfterItsTracesHaveExpired(t *testing.T) {
	for _, key := range []string{"", "key"} {
		t.Run("key="+key, func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			c, tries := w.writing(table.Append), &memoryTries{}
			c.Key = key
			_, err := w.table.Commit(t.Context(), c, tries)
			w.must(err)
			w.mustCommit(w.compaction())
			w.other.Commit()
			w.other.ExpireOthers()
			r, err := w.open(w.other.Name).Commit(t.Context(), c, tries)
			if key == "" {
				w.fails(err, model.ReasonUnknownOutcome, "expired")
			}
			w.equal("finds its commit", r.Snapshot != "", key != "")
			w.has(1, 0)
		})
	}
}

func TestAnUnreachableCatalogLeavesAllFiles(t *testing.T) {
	for _, status := range []int{http.StatusBadGateway, http.StatusForbidden} {
		t.Run(text(int64(status)), func(t *testing.T) {
			w := newWorld(t)
			c, tries := w.writing(table.Append), &memoryTries{}
			var late execute
			w.catalog.OnCommits(func(run execute) answer {
				late = run
				w.catalog.SetRelay(func(*http.Request, execute) answer { return icebergtest.Refusal(status, "no") })
				return timeout
			})
			_, err := w.table.Commit(t.Context(), c, tries)
			w.fails(err, model.ReasonUnknownOutcome, w.catalog.URI)
			w.catalog.SetRelay(nil)
			late()
			_, committed, err := w.open(w.other.Name).Resolve(t.Context(), c, tries)
			w.equal("committed", []any{committed, err}, []any{true, nil})
			w.other.CheckFiles()
		})
	}
}

func TestARefusedCommitIsNeverSentAgain(t *testing.T) {
	w := newWorld(t)
	c, tries := w.writing(table.Append), &memoryTries{}
	w.catalog.OnCommits(func(execute) answer { return icebergtest.Refusal(http.StatusForbidden, "read only") })
	_, err := w.table.Commit(t.Context(), c, tries)
	w.fails(err, model.ReasonUser, w.catalog.URI, "lacks the right", "read only")
	w.discard(c)
	_, committed, err := w.open(w.other.Name).Resolve(t.Context(), c, tries)
	w.equal("committed", []any{committed, err}, []any{false, nil})
	w.other.CheckFiles()
}

func TestEndlessConflictsEndWithoutANewPlan(t *testing.T) {
	w := newWorld(t)
	c := w.writing(table.Append)
	w.catalog.OnCommits(slices.Repeat([]func(execute) answer{meanwhile(func() { w.other.Commit() })}, 100)...)
	_, err := w.commit(c)
	w.fails(err, model.ReasonConflict, "5m")
	w.equal("asks for a new plan", errors.Is(err, table.ErrConflict), false)
	w.discard(c)
	w.other.CheckFiles()
}

func TestAStoredTryIsNotSentWithoutItsFiles(t *testing.T) {
	for _, resolves := range []bool{true, false} {
		t.Run(strconv.FormatBool(resolves), func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			before := w.other.Main()
			c, tries := w.writing(table.Overwrite), &memoryTries{crash: true}
			_, err := w.table.Commit(t.Context(), c, tries)
			w.equal("error", err, errCrash)
			tries.crash = false
			w.discard(c)
			if resolves {
				_, committed, err := w.open(w.other.Name).Resolve(t.Context(), c, tries)
				w.equal("committed", []any{committed, err}, []any{false, nil})
			} else {
				_, err = w.open(w.other.Name).Commit(t.Context(), c, tries)
				w.fails(err, model.ReasonConflict, c.Added[0].Location)
			}
			w.equal("main", w.other.Main(), before)
			w.other.CheckFiles()
		})
	}
}

func TestAnotherProcessEndsAStoredTry(t *testing.T) {
	for _, how := range []string{"commit", "resolve", "commit after another writer", "resolve after another writer"} {
		t.Run(how, func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			c, tries := w.compaction(), &memoryTries{crash: true}
			_, err := w.table.Commit(t.Context(), c, tries)
			w.equal("error", err, errCrash)
			tries.crash = false
			if len(how) > len("resolve") {
				w.other.Commit()
			}
			committed := true
			if how[0] == 'c' {
				_, err = w.open(w.other.Name).Commit(t.Context(), c, tries)
			} else {
				_, committed, err = w.open(w.other.Name).Resolve(t.Context(), c, tries)
			}
			w.must(err)
			w.equal("committed", committed, how != "resolve after another writer")
			if !committed {
				w.discard(c)
			}
			w.has(1, 0)
			w.other.CheckFiles()
		})
	}
}
