// Package clustering chooses the files of a partition that a compaction clusters again. It reads nothing.
//
// The files that one job has clustered are a layer, and a query reads a part of each layer. As in an LSM tree, new rows
// are merged with the layers of similar size, so the number of layers and the number of times that a row is written
// both grow with the logarithm of the partition. docs/internals/adr/0242-clustering-as-upkeep.md has the reasons.
//
// Invariant: only a file outside of all layers, or a faulty one, causes work. So a second run has none.
package clustering

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

const (
	// A layer is merged if it has at most layerFactor times the rows of all that is written anyway. With 2, queries read
	// more; with 3, thirty daily appends are written almost five times.
	layerFactor = 2.7
	// maxLayerBytes limits what merging layers adds to a job. Larger layers hardly help a query any more.
	maxLayerBytes = 100 << 30
)

// File is what the choice needs of a file.
type File struct {
	layout.File
	Rows int64
	// Layer is the result of Goal.LayerOf.
	Layer string
	// Bounds has an element for each column.
	Bounds []Bounds
}

// Choose returns what happens to the files of a partition. bySize is the decision of a compaction that does not
// cluster. In both, Chosen are indexes in files.
func Choose(bySize layout.Compaction, files []File, target int64) layout.Compaction {
	c := &choice{files: files, extents: extentsOf(files), taken: make([]bool, len(files))}
	out := bySize
	out.Chosen, out.Rewrite = nil, 0
	out.RewriteBytes, out.After = 0, 0
	isDue := slices.ContainsFunc(bySize.Chosen, func(i int) bool {
		return files[i].Layer == "" || layout.CompactPartition("", []layout.File{files[i].File}, target).Rewrite > 0
	})
	if isDue {
		c.take(bySize.Chosen)
	}
	c.takeWide()
	if len(c.chosen) > 0 {
		c.take(c.left(func(f *File) bool { return f.Layer == "" && layout.IsSmall(f.Size, target) }))
		c.takeLayers()
		c.takeWide() // the next run judges the rest without the files that go
	}
	if !isDue && len(c.chosen) < 2 {
		if len(files) > 1 {
			out.Why = "clustered well enough"
		}
		return out
	}
	out.Chosen, out.Rewrite = slices.Sorted(slices.Values(c.chosen)), len(c.chosen)
	out.RewriteBytes = c.bytesOf(c.chosen)
	out.After = int(layout.NumFiles(out.RewriteBytes, target))
	if !isDue {
		out.Why = fmt.Sprintf("%d whose bounds overlap", out.Rewrite)
	} else if more := out.Rewrite - bySize.Rewrite; more > 0 {
		out.Why += fmt.Sprintf(", %d whose bounds overlap", more)
	}
	return out
}

// ChooseSettled is Choose for a partition that keeps getting files, and in which none is due for its size. It leaves
// out the recent files. Those of a layer are no new rows, and take part whatever their age.
func ChooseSettled(idle layout.Compaction, files []File, isRecent func(int) bool, target int64) layout.Compaction {
	var settled []int
	for i := range files {
		if files[i].Layer != "" || !isRecent(i) {
			settled = append(settled, i)
		}
	}
	c := Choose(idle, lists.Of(settled, func(i int) File { return files[i] }), target)
	if c.Rewrite == 0 {
		return idle
	}
	c.Chosen = lists.Of(c.Chosen, func(at int) int { return settled[at] })
	return c
}

// choice has the files that are written again so far.
type choice struct {
	files   []File
	extents [][]extent // by column, then by file
	taken   []bool
	chosen  []int
}

func (c *choice) take(some []int) {
	for _, i := range some {
		c.taken[i] = true
	}
	c.chosen = append(c.chosen, some...)
}

// left returns some of the files that are not chosen.
func (c *choice) left(wanted func(*File) bool) (some []int) {
	for i := range c.files {
		if !c.taken[i] && wanted(&c.files[i]) {
			some = append(some, i)
		}
	}
	return some
}

func (c *choice) bytesOf(some []int) int64 {
	return lists.Sum(some, func(i int) int64 { return c.files[i].Size })
}

// rowsOf is the size by which layers are compared. Bytes would overrate tiny files, which shrink when they are merged.
func (c *choice) rowsOf(some []int) float64 {
	return float64(lists.Sum(some, func(i int) int64 { return c.files[i].Rows }))
}

// takeWide chooses the files outside of layers whose bounds overlap much. The others, which another job or program has
// clustered, then count as one layer.
func (c *choice) takeWide() {
	for {
		wide := c.wideAmong(c.left(func(f *File) bool { return f.Layer == "" }))
		if len(wide) == 0 {
			return
		}
		c.take(wide)
	}
}

// takeLayers chooses the layers of similar size, as far as they overlap the chosen files in any column.
func (c *choice) takeLayers() {
	overlaps := c.overlapsWith(c.chosen)
	byLayer := map[string][]int{}
	for i := range c.files {
		if layer := c.files[i].Layer; !c.taken[i] && overlaps(i) {
			byLayer[layer] = append(byLayer[layer], i)
		}
	}
	layers := slices.SortedFunc(maps.Values(byLayer), func(a, b []int) int {
		return cmp.Or(cmp.Compare(c.rowsOf(a), c.rowsOf(b)), cmp.Compare(a[0], b[0]))
	})
	for _, layer := range layers {
		if c.rowsOf(layer) > layerFactor*c.rowsOf(c.chosen) || c.bytesOf(layer)+c.bytesOf(c.chosen) > maxLayerBytes {
			return
		}
		c.take(layer)
	}
}
