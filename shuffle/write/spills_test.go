package write

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// The number of spilled pieces grows with the input, and their memory must not.
func TestFewSpilledPiecesAreInMemory(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	j := landing(t, 60_000, 8, 40)
	j.RunRows = 1_000
	j.MemoryBytes = 2 << 20
	j.Conf.StagingDir = t.TempDir()
	j.Conf.TargetFileBytes, j.Conf.RowGroupBytes = 1<<30, 1<<28
	c, err := j.config()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	a, err := newAttempt(c, pages.Fused)
	must(err)
	d, err := newFused(a)
	must(err)
	m, err := newMapper(a, d)
	must(err)
	must(m.mapAll(t.Context(), d))
	must(d.sealer.sealAll(t.Context(), d.pages.Partitions()))

	spillReader := d.newSpills()
	ids := d.remaining()
	rows, groups := int64(0), 0
	for ; len(ids) > 0; groups++ {
		var group []uint32
		group, ids = d.nextGroup(ids)
		must(spillReader.open(d.sealer, group))
		open := int64(0)
		for key, pieces := range spillReader.partitions {
			open += int64(len(pieces))
			must(spillReader.each(t.Context(), key, func(p sink.Piece) error {
				rows += p.Rows
				p.Release()
				return nil
			}))
		}
		for _, r := range spillReader.readers {
			open += int64(len(r.Entries()))
		}
		if open*spilledPieceBytes > d.Budget(resources.SpillIndex) {
			t.Errorf("group %d has %d pieces in memory", groups, open)
		}
	}
	if rows != 60_000 || groups < 2 {
		t.Errorf("%d rows in %d groups", rows, groups)
	}
	must(spillReader.close())
	must(d.abort(t.Context()))
}
