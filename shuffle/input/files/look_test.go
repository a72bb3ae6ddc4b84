package files_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
)

func TestLookSkipsRowGroupsAndCountsTheirLiveRows(t *testing.T) {
	c := plannedTable(t, model.JobSpec{})
	partlyDeleted := c.Split.Chunks[slices.IndexFunc(c.Split.Chunks, func(c model.SplitChunk) bool {
		return c.Table.Vector != nil && c.Table.Vector.Rows == 300
	})].Path
	var skipped atomic.Int64
	c.Look = func(f files.Footer) []int {
		if f.Path != partlyDeleted {
			return []int{0}
		}
		skipped.Add(f.Rows())
		return nil
	}
	read := int64(0)
	err := loadAll(t, sourceOf(t, c), func(g *input.RowGroup) { read += g.Rows })
	if err != nil || skipped.Load() != 700 || read != liveRows-700 {
		t.Errorf("%d rows were read and %d skipped: %v", read, skipped.Load(), err)
	}
}
