package layout

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A partition is busy while it keeps getting files. Merging all its small files each time would write the first rows
// again and again. So only neighbours of similar size are merged: the file of a row then grows eightfold each time the
// row is written. docs/internals/adr/0199-busy-partitions.md has the figures.
const (
	// BusyFiles is the number of small files and delete files from which on a busy partition is compacted.
	BusyFiles = 50
	// busyGrowth is how many times as large as its largest file a merge is at least.
	busyGrowth = 8
	// DeletesPause is the age from which on a file is written again for its deletes, if these may keep arriving.
	DeletesPause = 6 * time.Hour
)

// CompactBusy is Compact for directories that keep getting files.
func CompactBusy(files []File, kind model.PartitionerKind, target int64) []Compaction {
	return eachBucket(files, kind, func(dir string, in []int) Compaction {
		var rows [][]int // of small files without another file between them, so that the rows keep their order
		for at, i := range in {
			if !IsSmall(files[i].Size, target) {
				continue
			}
			if at == 0 || !IsSmall(files[in[at-1]].Size, target) {
				rows = append(rows, nil)
			}
			rows[len(rows)-1] = append(rows[len(rows)-1], i)
		}
		return compactBusy(dir, in, files, rows, nil, 0, target)
	})
}

// CompactBusyPartition is CompactPartition for a partition that keeps getting files, and has a number of delete files.
func CompactBusyPartition(dir string, files []File, deleteFiles int, target int64) Compaction {
	var small, faulty []int
	for i, f := range files {
		switch {
		case f.ManyDeletes || f.AmbiguousPath || f.Size >= largeFile*target:
			faulty = append(faulty, i)
		case IsSmall(f.Size, target):
			small = append(small, i)
		}
	}
	return compactBusy(dir, lists.Indexes(len(files)), files, [][]int{small}, faulty, deleteFiles, target)
}

// compactBusy chooses neighbours in one of the rows of small files, and the faulty files.
func compactBusy(dir string, in []int, files []File, rows [][]int, faulty []int, deleteFiles int,
	target int64) Compaction {
	c := Compaction{Dir: dir, Files: len(in), Bytes: sizeOf(files, in), Why: "it has recent files"}
	small := lists.Count(in, func(i int) bool { return IsSmall(files[i].Size, target) })
	if small+deleteFiles < BusyFiles {
		return c
	}
	// Files of very different sizes can have no such neighbours. Their number must fall nevertheless.
	var merged []int
	for growth := int64(busyGrowth); growth >= 1; growth /= 2 {
		for _, row := range rows {
			if found := similarNeighbours(files, row, growth); len(found) > len(merged) {
				merged = found
			}
		}
		if small-len(merged)+FilesFor(sizeOf(files, merged), target) < BusyFiles {
			break
		}
	}
	var reasons []string
	if len(merged) > 0 {
		reasons = append(reasons, fmt.Sprintf("%d neighbours of similar size", len(merged)))
	}
	if len(faulty) > 0 {
		reasons = append(reasons, fmt.Sprintf("%d with many deletes, too large, or with an ambiguous path", len(faulty)))
		merged = slices.Sorted(slices.Values(slices.Concat(merged, faulty)))
	}
	if len(merged) == 0 {
		return c
	}
	c.Chosen, c.Rewrite = merged, len(merged)
	c.RewriteBytes = sizeOf(files, merged)
	c.After = FilesFor(c.RewriteBytes, target)
	c.Why = "busy: " + strings.Join(reasons, ", ")
	return c
}

// similarNeighbours returns the longest part of a row of files that is growth times as large as its largest file; nil
// if no part has two files.
func similarNeighbours(files []File, row []int, growth int64) []int {
	if len(row) < 2 {
		return nil
	}
	largest := 0
	for at, i := range row {
		if files[i].Size > files[row[largest]].Size {
			largest = at
		}
	}
	if sizeOf(files, row) >= growth*files[row[largest]].Size {
		return row
	}
	// A shorter part with this file is smaller, so it does not qualify either.
	before, after := similarNeighbours(files, row[:largest], growth), similarNeighbours(files, row[largest+1:], growth)
	if len(before) > len(after) {
		return before
	}
	return after
}

func sizeOf(files []File, some []int) int64 {
	return lists.Sum(some, func(i int) int64 { return files[i].Size })
}
