package layout

import (
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A schedule examines a quiet partition again after each late row. If it merged all small files each time, it would
// write hundreds of megabytes for that row.
const (
	// fairShare is how many bytes of large files are written again, at most, for one byte of the smaller ones.
	fairShare = 8
	// trivialBytes take no longer to write than the job takes anyway.
	trivialBytes = 64 << 10
)

// CompactQuiet is Compact for a schedule. Large files stay unless the small ones are a fair share of them, or are many.
func CompactQuiet(files []File, kind model.PartitionerKind, target, rowGroup int64) []Compaction {
	return eachBucket(files, kind, func(dir string, in []int) Compaction {
		return compactQuiet(dir, in, files, target, min(rowGroup, target), true)
	})
}

// CompactQuietPartition is CompactPartition with the rule of CompactQuiet.
func CompactQuietPartition(dir string, files []File, target int64) Compaction {
	return compactQuiet(dir, lists.Indexes(len(files)), files, target, 0, false)
}

func compactQuiet(dir string, in []int, files []File, target, rowGroup int64, keepsOrder bool) Compaction {
	c := compactBucket(dir, in, files, target, rowGroup, keepsOrder)
	isFaulty := func(i int) bool { return compactBucket(dir, []int{i}, files, target, rowGroup, false).Rewrite > 0 }
	if c.Rewrite == 0 || isWorthMerging(files, c.Chosen, target) || slices.ContainsFunc(c.Chosen, isFaulty) {
		return c
	}
	largest := slices.Index(c.Chosen,
		slices.MaxFunc(c.Chosen, func(a, b int) int { return cmp.Compare(files[a].Size, files[b].Size) }))
	rests := [][]int{c.Chosen[:largest], c.Chosen[largest+1:]}
	if !keepsOrder {
		rests = [][]int{slices.Concat(rests...)}
	}
	best := Compaction{Dir: dir, Why: "too few new bytes to write a large file again"}
	for _, rest := range rests {
		if some := compactQuiet(dir, rest, files, target, rowGroup, keepsOrder); some.Rewrite > best.Rewrite {
			best = some
		}
	}
	best.Files, best.Bytes = c.Files, c.Bytes
	return best
}

// isWorthMerging compares the largest small file, together with the right-sized ones, to the other small files.
func isWorthMerging(files []File, chosen []int, target int64) bool {
	var small, largest int64
	isSmall := func(i int) bool { return IsSmall(files[i].Size, target) }
	for _, i := range chosen {
		if isSmall(i) {
			small += files[i].Size
			largest = max(largest, files[i].Size)
		}
	}
	added := small - largest
	return sizeOf(files, chosen)-added <= max(fairShare*added, trivialBytes) || lists.Count(chosen, isSmall) >= BusyFiles
}
