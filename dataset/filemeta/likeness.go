package filemeta

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
)

// Likeness adds a file to a collector for one schema, and returns a text with all that Add takes from it. Of the files
// with one schema and one text, another collector needs only the first to get the same results.
func (c *Collector) Likeness(f *parquet.File) string {
	c.Add(0, 0, f)
	d, old := c.describe(f.KeyValue()), oldLeaves(f)
	rows := f.NumRows() > 0
	c.mu.Lock()
	sized := c.groups[groupKey(0, rows, old, d.key)].sized
	c.mu.Unlock()
	nulls := lists.Of(sized, func(l sizedLeaf) bool { return l.mayBeNull(f) })
	extents := pairsOf(f.KeyValue())[keyGeo]
	return fmt.Sprintf("%v %v %v %v %q %q %q %q %s", rows, old, nulls, d.index, slices.Sorted(slices.Values(d.copied)),
		d.partitions, d.others, extents, d.key)
}

// groupKey returns the key in Collector.groups.
func groupKey(kind int, rows bool, old []oldLeaf, pairs string) string {
	return fmt.Sprint(kind, rows, old, pairs)
}
