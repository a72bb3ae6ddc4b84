package tasks

import (
	"maps"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// filesPerTask is the most files of the target size that a task writes if others keep names. Its last one is smaller.
const filesPerTask = 16

// splits packs the input. A file that keeps its name has a split of its own. Such a job has no shuffle, so the other
// files of a partition share a split if it is to merge or sort them as a shuffle would.
func (m *maker) splits(p layout.Packing) (splits []model.Split) {
	files := m.schema.Input.Files
	if !layout.AnyKeepsName(files) {
		return layout.Splits(files, p)
	}
	var kept, bin []layout.File
	byPartition := map[string][]layout.File{}
	for _, f := range files {
		switch {
		case f.KeepsName:
			kept = append(kept, f)
		case f.Rewritten || m.job.Replaces == compiled.ReplaceAll:
			partition := path.Dir(names.Place(f.RelPath))
			byPartition[partition] = append(byPartition[partition], f)
		default: // new rows can belong to any partition
			byPartition[""] = append(byPartition[""], f)
		}
	}
	whole := layout.Packing{SplitSize: unlimitedFile, Sorted: p.Sorted, Ordered: true}
	if !p.Sorted {
		whole.SplitSize = max(2*p.SplitSize, filesPerTask*int64(m.job.TargetFileSize))
	}
	var binBytes int64
	for i, partition := range slices.Sorted(maps.Keys(byPartition)) {
		bin = append(bin, byPartition[partition]...)
		binBytes += lists.Sum(byPartition[partition], func(f layout.File) int64 { return f.Size })
		if binBytes >= p.SplitSize || i == len(byPartition)-1 {
			splits = append(splits, layout.Splits(bin, whole)...)
			bin, binBytes = nil, 0
		}
	}
	splits = append(splits, layout.Splits(kept, layout.Packing{PerFile: true})...)
	for i := range splits {
		splits[i].Index = i
	}
	return splits
}
