package iceberg

import (
	"os"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

func TestACompactionWithoutFilesRemovesDeadDeletes(t *testing.T) {
	w := newWorld(t)
	w.other.Upsert(rows(0, 3, "a"), nil) // no file is older than these deletes
	w.has(1, 1)
	s := w.read(table.ReadOptions{Mode: table.Compact})
	w.equal("untidy", s.Untidy, true)
	r := w.mustCommit(&table.Change{ID: uuid.NewString(), Mode: table.Compact, Base: s.Base})
	w.equal("removed delete files", r.DeleteFiles, 1)
	w.has(1, 0)
	w.equal("untidy", w.read(table.ReadOptions{Mode: table.Compact}).Untidy, false)
}

func TestAConflictCostsOnlyItsPartition(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
	w.history(nil)
	c, stored := w.compaction(), &memoryTries{}
	w.other.Delete(0)
	w.catalog.OnCommits(meanwhile(func() { w.other.Delete(1) }))
	r, err := w.table.Commit(t.Context(), c, stored)
	w.must(err)
	w.equal("files and left partitions", []any{r.Files, r.Left}, []any{2, []string{`1/"p0"`, `1/"p1"`}})
	w.has(5, 2)
	w.must(w.table.store.Remove(t.Context(), c.Added[0].Location, c.Added[1].Location))
	w.other.CheckFiles()
	again, committed, err := w.open(w.other.Name).Resolve(t.Context(), c, stored)
	w.must(err)
	w.equal("the result in another process", []any{committed, again}, []any{true, r})
}

func TestASelectionSkipsManifests(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
	w.history(nil)
	w.other.Delete(0, 1)
	w.other.Upsert(rows(9, 10, "b"), nil)
	var hidden []string
	for _, m := range w.other.Manifests() {
		if string(*m.Partitions()[0].LowerBound) != "p0" {
			hidden = append(hidden, icebergtest.Local(m.FilePath()))
			w.must(os.Rename(hidden[len(hidden)-1], hidden[len(hidden)-1]+".hidden"))
		}
	}
	onlyP0 := func(*table.Snapshot) (table.Selection, error) {
		return table.Selection{MayNeed: func(r table.PartitionRange) bool { return string(r.Fields[0].Lower) == "p0" }}, nil
	}
	s := w.read(table.ReadOptions{Mode: table.Compact, Select: onlyP0})
	c := &table.Change{ID: uuid.NewString(), Mode: table.Compact, Base: s.Base,
		Added: []table.NewFile{w.newFile(s.Files[0].Partition)}}
	for _, f := range s.Files {
		c.Removed = append(c.Removed, table.Removed{Location: f.Location, Token: f.Token, Partition: f.Partition.Key})
	}
	w.mustCommit(c)
	for _, name := range hidden {
		w.must(os.Rename(name+".hidden", name))
	}
	w.has(5, 1)
	w.other.CheckFiles()
}
