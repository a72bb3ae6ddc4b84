package iceberg

import (
	"fmt"
	"slices"
	"testing"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model/layout"
)

// changingRows returns a change with the keys 0 to 10. Unless it is an append, it writes the files of the partition p0
// again. Unless it is a delete, it watches those of p1, and adds a file in the partition with some values.
func (w *world) changingRows(mode table.Mode, values ...table.Value) *table.Change {
	s := w.read(table.ReadOptions{Mode: mode})
	c := &table.Change{ID: uuid.NewString(), Mode: mode, Base: s.Base}
	if mode != table.DeleteRows {
		c.Keys = &layout.KeyRange{Where: "id between 0 and 10 and part <> 'p2'"}
		c.Added = append(c.Added, w.newFile(table.Partition{Spec: s.Spec, Values: values}))
	}
	for _, f := range s.Files {
		read := table.Removed{Location: f.Location, Token: f.Token, Partition: f.Partition.Key}
		switch part := string(f.Partition.Values[0]); {
		case part == "p0" && mode != table.Append:
			kept := w.newFile(f.Partition)
			kept.Rewritten = true
			c.Removed, c.Added = append(c.Removed, read), append(c.Added, kept)
		case part == "p1" && mode != table.DeleteRows:
			c.Watched = append(c.Watched, read)
		}
	}
	return c
}

// threeParts returns a table with the ids 0 to 5, in a file for each of three partitions.
func threeParts(t *testing.T, properties ...string) *world {
	w := newWorld(t, properties...)
	w.other.PartitionBy(byPart)
	w.other.Append(rows(0, 6, "a"))
	return w
}

// compact commits a compaction of one partition.
func (w *world) compact(part string) {
	files := w.read(table.ReadOptions{}).Files
	w.mustCommit(w.compaction(slices.IndexFunc(files, func(f table.File) bool {
		return string(f.Partition.Values[0]) == part
	})))
}

func TestChangesOfRowsAndOtherWriters(t *testing.T) {
	modes := []table.Mode{table.DeleteRows, table.Upsert, table.Append}
	for _, c := range []struct {
		name      string
		act       func(w *world)
		conflicts string // x for each of the modes that has a conflict
	}{
		{"append of a key", func(w *world) { w.other.Append(rows(9, 10, "b")) }, "-xx"},
		{"append of other keys", func(w *world) { w.other.Append(rows(11, 20, "b")) }, "---"},
		{"append elsewhere", func(w *world) { w.other.Append(rows(8, 9, "b")) }, "---"},
		{"position in the removed file", func(w *world) { w.other.Delete(0) }, "xx-"},
		{"position in the watched file", func(w *world) { w.other.Delete(1) }, "-xx"},
		{"position elsewhere", func(w *world) { w.other.Delete(2) }, "---"},
		{"key in the removed file", func(w *world) { w.other.Upsert(nil, rows(0, 1, "")) }, "xx-"},
		{"key in the watched file", func(w *world) { w.other.Upsert(nil, rows(1, 2, "")) }, "-xx"},
		{"key in all partitions", func(w *world) { w.other.DeleteEqual(icebergtest.ID, 2) }, "xxx"},
		{"compaction of the removed file", func(w *world) { w.compact("p0") }, "xx-"},
		{"compaction of the watched file", func(w *world) { w.compact("p1") }, "-xx"},
		{"compacted append of a key", func(w *world) {
			w.other.Append(rows(9, 10, "b"))
			w.mustCommit(w.compaction(3))
		}, "-xx"},
		{"new column", func(w *world) {
			w.other.Evolve(func(fields []ice.NestedField, next int) []ice.NestedField {
				return append(fields, ice.NestedField{ID: next, Name: "more", Type: ice.PrimitiveTypes.Int32})
			})
		}, "-xx"},
		{"rollback", func(w *world) {
			w.other.SetRef("main", icetable.BranchRef, *w.other.Metadata().CurrentSnapshot().ParentSnapshotID)
		}, "-xx"},
	} {
		for i, mode := range modes {
			t.Run(fmt.Sprint(c.name, " ", mode), func(t *testing.T) {
				w := threeParts(t)
				w.other.Delete(5)
				change := w.changingRows(mode, []byte("p0"))
				c.act(w)
				if c.conflicts[i] == 'x' {
					w.conflicts(change)
					return
				}
				before, _ := w.other.Entries()
				w.mustCommit(change)
				after, _ := w.other.Entries()
				w.equal("data files", len(after), len(before)+len(change.Added)-len(change.Removed))
				w.other.CheckFiles()
			})
		}
	}
}

func TestKeysAreCheckedForEachTry(t *testing.T) {
	w := threeParts(t)
	c := w.changingRows(table.Upsert, []byte("p0"))
	w.other.Append(rows(11, 12, "b"))
	w.catalog.OnCommits(meanwhile(func() { w.other.Append(rows(9, 10, "b")) }))
	w.conflicts(c, "may have keys")
}

func TestANewVectorConflictsWithADelete(t *testing.T) {
	w := threeParts(t, "format-version", "3")
	w.other.DeleteByVectors(0)
	c := w.changingRows(table.DeleteRows)
	w.other.DeleteByVectors(3)
	w.conflicts(c, "deletes of")
}

func TestACompactionDoesNotBringDeletedRowsBack(t *testing.T) {
	w := threeParts(t)
	compaction := w.compaction()
	w.mustCommit(w.changingRows(table.DeleteRows))
	w.equal("left partitions", w.mustCommit(compaction).Left, []string{`1/"p0"`})
	w.has(3, 0)
}

func TestTheSnapshotsOfChangedRows(t *testing.T) {
	for _, version := range []string{"1", "2", "3"} {
		for _, c := range []struct {
			mode      table.Mode
			dropsOnly bool
			operation string
			files     int
		}{
			{table.DeleteRows, true, "delete", 2}, {table.DeleteRows, false, "overwrite", 3},
			{table.Upsert, false, "overwrite", 4}, {table.Append, false, "append", 4},
		} {
			t.Run(fmt.Sprint(version, c), func(t *testing.T) {
				w := threeParts(t, "format-version", version)
				deletes := 2
				switch version {
				case "1":
					deletes = 0
				case "2":
					w.other.Delete(0, 1)
				case "3":
					w.other.DeleteByVectors(0, 1)
				}
				change := w.changingRows(c.mode, []byte("p0"))
				if c.dropsOnly {
					w.discard(change)
					change.Added = nil
				}
				old, before := w.read(table.ReadOptions{}).Files, w.other.Metadata()
				stored := &memoryTries{}
				r, err := w.table.Commit(t.Context(), change, stored)
				w.must(err)
				gone := len(change.Removed) * deletes / 2
				w.has(c.files, deletes-gone)
				w.other.CheckFiles()
				m := w.other.Metadata()
				s := m.CurrentSnapshot()
				w.equal("result", []int64{r.Files, r.DeleteFiles}, []int{len(change.Removed), gone})
				w.equal("operation", s.Summary.Operation, c.operation)
				w.equal("added rows", s.Summary.Properties.GetInt("added-records", 0), 7*len(change.Added))
				w.equal("removed rows", s.Summary.Properties.GetInt("deleted-records", 0), 2*len(change.Removed))
				for _, f := range w.read(table.ReadOptions{}).Files {
					if i := slices.IndexFunc(old, func(o table.File) bool { return o.Location == f.Location }); i >= 0 {
						w.equal("numbers of a file that stays", []int64{f.Sequence, f.FirstRowID},
							[]int64{old[i].Sequence, old[i].FirstRowID})
						continue
					}
					w.equal("sequence number", f.Sequence, s.SequenceNumber)
					w.equal("has new row ids", f.FirstRowID >= before.NextRowID() && f.FirstRowID+f.Rows <= m.NextRowID(),
						version == "3")
				}
				again, committed, err := w.open(w.other.Name).Resolve(t.Context(), change, stored)
				w.must(err)
				w.equal("the result in another process", []any{committed, again}, []any{true, r})
			})
		}
	}
}

func TestRewrittenFilesKeepTheirSpecAndLoseTheirEqualityDeletes(t *testing.T) {
	w := threeParts(t)
	w.other.DeleteEqual(icebergtest.ID, 0)
	w.other.PartitionBy(icebergtest.By("state", icebergtest.State, "identity"))
	w.mustCommit(w.changingRows(table.Upsert, []byte("b")))
	var got []string
	for _, f := range w.read(table.ReadOptions{}).Files {
		got = append(got, fmt.Sprint(f.Partition.Key, " ", len(f.Deletes)))
	}
	slices.Sort(got)
	w.equal("partitions and deletes", got, []string{`1/"p0" 0`, `1/"p1" 1`, `1/"p2" 1`, `2/"b" 0`})
}
