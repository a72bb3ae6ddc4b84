// Package groups divides the files of a compaction, or of a merge into one partition, among direct tasks.
//
// A task has whole partitions, or a slice of a large one: neighbouring files that fill several new files. It divides
// the rows of a slice evenly among these, so slices add no remainders. Small files can shrink to a tenth when they are
// merged, so the size of a slice is estimated by encoding a sample.
package groups

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// Small partitions are packed into about numTasks tasks, within the two sizes. The result does not depend on the
	// executors, so neither do the files.
	numTasks       = 24
	leastTaskBytes = 4 << 20
	mostTaskBytes  = 128 << 20
	// fileBytes is the cost of opening a file, as bytes to read.
	fileBytes = 32 << 10
	// maxMessageBytes limits the description of a task's files, which its assignment contains.
	maxMessageBytes = 32 << 20
	// maxSortedSlices limits a sorted task, in least sizes of a slice. A larger one is better served by a shuffle.
	maxSortedSlices = 3
)

// chunk is a part of a file, with what is known about it.
type chunk struct {
	model.SplitChunk
	rows int64 // without deleted rows
	size int64 // in the output, estimated
	span order.Span
	task int // -1 while it has none
}

func newChunk(c model.SplitChunk) *chunk { return &chunk{SplitChunk: c, rows: c.Rows, task: -1} }

// partition has chunks in the order of their rows.
type partition []*chunk

func inputBytes(c *chunk) int64  { return c.Bytes }
func outputBytes(c *chunk) int64 { return c.size }
func outputRows(c *chunk) int64  { return c.rows }

// Options describe the input of Make, and where its tasks run.
type Options struct {
	// Deletes states that a table has deleted some of the rows.
	Deletes bool
	// AtOnce is the number of tasks that one machine runs at a time. If these are several, Files are those of the job.
	AtOnce int
	Files  []layout.File
	// Readers is the number of threads with which this process may read samples.
	Readers int
}

// Make returns the splits of a fused compaction or merge as tasks; nil if its partitions cannot be divided so.
func Make(ctx context.Context, fsys vfs.FS, j *layout.Job, o Options) []model.Split {
	all, partitions := partitionsOf(j)
	m := measurer{Options: o, fs: fsys, conf: &j.Conf}
	total := lists.Sum(all, inputBytes)
	long := lists.Filter(partitions, func(p partition) bool { return m.needsOneFileSlices(p, total) })
	byFile := map[*chunk][]partition{} // by the first chunk of the partition
	for i, parts := range m.oneFileSlices(ctx, long) {
		byFile[long[i][0]] = parts
	}
	least := layout.SliceBytes(j.Conf.TargetFileBytes)
	// With a limit of rows, each slice would have a last file with fewer rows.
	isSmall := func(p partition) bool { return lists.Sum(p, inputBytes) < 2*least || j.Conf.Spec.MaxRowsPerFile > 0 }
	m.large = lists.Filter(partitions, func(p partition) bool { return !isSmall(p) && byFile[p[0]] == nil })
	sorted := len(j.Conf.SortBy) > 0
	if (o.Deletes && !m.countRows(ctx)) || (sorted && !m.findSpans(ctx)) {
		return nil
	}
	m.estimateSizes(ctx)
	cost := func(c *chunk) int64 { return c.Bytes + fileBytes }
	k := packer{limit: min(max(lists.Sum(all, cost)/numTasks, leastTaskBytes), mostTaskBytes)}
	for _, p := range partitions {
		parts := byFile[p[0]]
		switch {
		case parts != nil:
			all = append(all, slices.Concat(parts...)...) // in place of the chunks of p, which get no task
		case isSmall(p):
			k.addWhole(p, lists.Sum(p, cost))
			continue
		default:
			parts = p.divide(least, sorted)
		}
		if sorted && slices.ContainsFunc(parts, func(s partition) bool { return s.needsShuffle(least) }) {
			return nil
		}
		k.addSlices(parts)
	}
	return k.fill(slices.DeleteFunc(all, func(c *chunk) bool { return c.task < 0 }))
}

// Sizes estimates the output of those partitions of a compaction that may fill several files, by their paths.
func Sizes(ctx context.Context, fsys vfs.FS, j *layout.Job) map[string]int64 {
	_, partitions := partitionsOf(j)
	isLarge := func(p partition) bool { return lists.Sum(p, inputBytes) > j.Conf.TargetFileBytes }
	m := measurer{fs: fsys, conf: &j.Conf, large: lists.Filter(partitions, isLarge)}
	m.estimateSizes(ctx)
	sizes := map[string]int64{}
	for _, p := range m.large {
		sizes[j.Conf.Partitioning.Kind.PathOf(p[0].RelPath)] = cmp.Or(lists.Sum(p, outputBytes), lists.Sum(p, inputBytes))
	}
	return sizes
}

// partitionsOf returns the chunks of a job, in their order and by partition.
func partitionsOf(j *layout.Job) (all partition, partitions []partition) {
	index := map[string]int{}
	for _, s := range j.Splits {
		for _, own := range s.Chunks {
			name := ""
			if p := &j.Conf.Partitioning; p.InPlace() {
				name = p.Kind.PathOf(own.RelPath)
			}
			if _, known := index[name]; !known {
				index[name], partitions = len(partitions), append(partitions, nil)
			}
			c := newChunk(own)
			all, partitions[index[name]] = append(all, c), append(partitions[index[name]], c)
		}
	}
	return all, partitions
}

// blocks returns the shortest rows of chunks between which a partition can be divided. In a sorted partition, the keys
// of different blocks do not overlap.
func (p partition) blocks(sorted bool) (blocks []partition) {
	var before order.Span
	from := 0
	for i, c := range p {
		if i > 0 && (!sorted || before.Before(c.span)) {
			blocks, from = append(blocks, p[from:i]), i
		}
		if before.Min == nil { // chunks without rows are first
			before = c.span
		}
		before = before.Join(c.span)
	}
	return append(blocks, p[from:])
}

// divide returns slices whose output has at least a size.
func (p partition) divide(least int64, sorted bool) (parts []partition) {
	blocks := p.blocks(sorted)
	from := 0
	sizes := lists.Of(blocks, func(b partition) int64 { return lists.Sum(b, outputBytes) })
	for _, to := range layout.EvenRuns(sizes, least) {
		parts, from = append(parts, slices.Concat(blocks[from:to]...)), to
	}
	return parts
}

// needsShuffle reports whether a sorted slice is large because the keys of its files overlap.
func (p partition) needsShuffle(least int64) bool {
	return lists.Sum(p, outputBytes) > maxSortedSlices*least
}

// packer assigns chunks to tasks.
type packer struct {
	limit  int64
	room   int64 // in the last task
	splits []model.Split
}

func (k *packer) addWhole(p partition, cost int64) {
	if cost > k.room {
		k.splits, k.room = append(k.splits, model.Split{Index: len(k.splits)}), k.limit
	}
	k.room -= cost
	for _, c := range p {
		c.task = len(k.splits) - 1
	}
}

func (k *packer) addSlices(parts []partition) {
	for i, p := range parts {
		k.addWhole(p, k.limit+1)
		last := &k.splits[len(k.splits)-1]
		last.Slice, last.SliceRows = i, lists.Sum(p, outputRows)
	}
}

// fill returns the splits with their chunks; nil if one has too many files for a message.
func (k *packer) fill(all partition) []model.Split {
	described := make([]int, len(k.splits))
	for _, c := range all {
		s := &k.splits[c.task]
		s.Chunks = append(s.Chunks, c.SplitChunk)
		s.Rows += c.Rows
		s.Bytes += c.Bytes
		text, err := json.Marshal(c.SplitChunk) // longer than its message
		described[c.task] += len(text)
		if err != nil || described[c.task] > maxMessageBytes {
			return nil
		}
	}
	return k.splits
}
