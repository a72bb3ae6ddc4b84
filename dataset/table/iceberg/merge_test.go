package iceberg

import (
	"cmp"
	"fmt"
	"maps"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

func TestManifestsAreMerged(t *testing.T) {
	numbers := func(w *world) map[string]string {
		all := map[string]string{}
		data, deletes := w.other.Entries()
		for _, e := range append(data, deletes...) {
			f := e.DataFile()
			all[f.FilePath()] = fmt.Sprint(e.SnapshotID(), e.SequenceNum(), *cmp.Or(e.FileSequenceNum(), new(int64)),
				*cmp.Or(f.FirstRowID(), new(int64(-1))), f.LowerBoundValues(), f.Partition())
		}
		return all
	}
	for _, version := range []string{"1", "2", "3"} {
		t.Run(version, func(t *testing.T) {
			w := newWorld(t, "format-version", version, mergeCountProperty, "8")
			w.other.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
			w.history(nil)
			w.mustCommit(w.writing(table.Append, []byte("p0")))
			w.equal("manifests", len(w.other.Manifests()), 7)
			before := numbers(w)
			w.catalog.OnCommits(meanwhile(func() { w.other.Append(rows(7, 8, "b")) }))
			w.mustCommit(w.writing(table.Append, []byte("p0")))
			w.equal("manifests after the merge", len(w.other.Manifests()), 3)
			after := numbers(w)
			maps.DeleteFunc(after, func(name, _ string) bool { return before[name] == "" })
			w.equal("entries", after, before)
			w.other.CheckFiles()
		})
	}
}

func TestPropertiesLimitTheMergeOfManifests(t *testing.T) {
	w := newWorld(t, mergeCountProperty, "2", mergeProperty, "false")
	w.history(nil)
	w.mustCommit(w.writing(table.Append))
	w.equal("manifests", len(w.other.Manifests()), 7)
	w.other.SetProperty(mergeProperty, "true")
	w.other.SetProperty(mergeBytesProperty, fmt.Sprint(w.other.Manifests()[1].Length()*7/2))
	w.equal("untidy", w.read(table.ReadOptions{Mode: table.Compact}).Untidy, true)
	w.mustCommit(w.writing(table.Append))
	w.equal("manifests", len(w.other.Manifests()), 4)
	w.has(8, 0)
}
