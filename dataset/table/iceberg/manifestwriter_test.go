package iceberg

import (
	"os"
	"testing"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

// The second commit reads the summary of the first one, and writes it to its own list.
func TestEmptyTextIsABoundOfAManifest(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(byPart)
	for range 2 {
		w.mustCommit(w.writing(table.Append, []byte{}))
	}
	list, err := os.Open(icebergtest.Local(w.other.Metadata().CurrentSnapshot().ManifestList))
	w.must(err)
	manifests, err := ice.ReadManifestList(list)
	w.must(err)
	w.must(list.Close())
	w.equal("manifests", len(manifests), 2)
	for _, m := range manifests {
		if s := m.Partitions()[0]; s.LowerBound == nil || s.UpperBound == nil || s.ContainsNull {
			t.Errorf("the summary is %+v, want two empty bounds and no null", s)
		}
	}
}
