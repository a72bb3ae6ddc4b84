package partitioning

import (
	"bytes"
	"context"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// A fused task keeps what it spills until it ends. These figures describe package write.
const (
	// openFiles is the number of partitions that write their full row groups while rows are read.
	openFiles = 64
	// mergesAtOnce is the number of large partitions that are merged at a time, each with a part of resources.Merges.
	mergesAtOnce = 2
	// mergedRuns is the number of sorted runs that such a merge has memory for, if decoding expands their pieces by at
	// least assumedExpansion.
	mergedRuns, assumedExpansion = 32, 4
	// chunkMemory is what a chunk keeps in memory while its pages are in a file, and openPageBytes the size up to which
	// an open page stays there.
	chunkMemory, openPageBytes = 1 << 10, 32 << 10
)

// orderedGroups is the number of row groups whose sort keys show whether the input is in order.
const orderedGroups = 3

// ofFused estimates what the fused tasks that run at a time spill.
func (u *scratchUse) ofFused(ctx context.Context, rows *sample.Reader, j *layout.Job) (peak int64, err error) {
	memory := u.machines.Memory / int64(u.machines.Slots)
	pages, sizes := resources.Pages.Of(memory), u.ofRunningSplits(j)
	p := &u.conf.Partitioning
	if len(sizes) == 0 || sizes[len(sizes)-1] <= pages/2 || p.Kind == model.PartitionFile { // pieces may be larger
		return 0, nil
	}
	inOrder := !u.conf.SortsRuns()
	if !inOrder {
		if inOrder, err = arrivesInOrder(ctx, rows, u.conf, memory); err != nil {
			return 0, err
		}
	}
	hasOnePartition := p.InPlace() || (len(p.PartitionBy) == 0 && p.N <= 1)
	if inOrder && p.Parts == 0 && hasOnePartition {
		return 0, nil
	}
	staged := *j
	staged.Conf.Execution = model.ExecutionStaged
	tried, err := ShuffleBytes(ctx, rows, &staged, memory)
	if err != nil {
		return 0, err
	}
	if out, err := rows.Schema.OutBytes(rows.Job); err == nil && tried > 0 && out > 0 {
		u.bytes = int64(float64(u.bytes) / float64(out) * float64(tried))
	}
	if err := u.samplePartitions(ctx, rows); err != nil {
		return 0, err
	}
	share := 1.0
	if inOrder && p.Parts == 0 {
		if share, err = u.spilledShare(ctx, rows, j, memory); err != nil {
			return 0, err
		}
	}
	for _, size := range u.ofRunningSplits(j) {
		switch {
		case size <= pages:
		case inOrder: // the last rows stay in memory
			peak += int64(share * float64(size-pages/2))
		default: // fewer do, because merges need their room
			peak += size - pages/4 + u.copiesOfRuns(rows, size, memory)
		}
	}
	return peak, nil
}

// spilledShare estimates the bytes that go to scratch for each byte of the rows, if full row groups can be written to
// the output at once.
func (u *scratchUse) spilledShare(ctx context.Context, rows *sample.Reader, j *layout.Job,
	memory int64) (float64, error) {
	pages := resources.Pages.Of(memory)
	in, all := rows.Schema.Input, float64(max(u.bytes, 1))
	segment, err := newValueSampler(rows, u.conf.Partitioning).valuesOfSegment(ctx, j.Splits,
		float64(in.Rows)*float64(pages)/all)
	// If the input is ordered by partitions, each one grows faster than its part of all rows suggests.
	speed := max(float64(u.partitions)/float64(max(segment.values, 1)), 1)
	group := float64(u.conf.RowGroupBytes)
	if u.conf.RecordOutput() { // text has no row groups
		group = float64(u.conf.PieceBytes())
	}
	waiting, open := all, all // open is what the pages hold if every full row group is written
	for _, bytes := range u.largest(openFiles) {
		size := float64(bytes)
		if size < group {
			break
		}
		open -= size - group
		// Between two spills, a partition gets this many row groups. It loses the one that is open to each spill.
		groups := min(size/all*speed, 1) * float64(pages) / group
		if groups < 1 {
			waiting -= size * groups / 2
		} else {
			waiting -= size * (1 - 1/(2*groups))
		}
	}
	if open <= float64(pages) {
		return 0, err
	}
	if segment.values*int64(rows.Schema.Columns.NumColumns())*openPageBytes > resources.AfterPageOut.Of(memory) {
		waiting *= 1.25 // partitions are sealed, which copies the pages that some of them have in files
	}
	return waiting / all, err
}

// copiesOfRuns estimates the bytes of sorted runs that a task with a size has in scratch once more: those that it has
// sealed, and those that its merges write because they cannot read all runs at once. Further passes take the place of
// earlier ones.
func (u *scratchUse) copiesOfRuns(rows *sample.Reader, size, memory int64) (bytes int64) {
	in := rows.Schema.Input
	expansion := max(float64(max(in.Expanded.Bytes, in.Bytes))/float64(max(u.bytes, 1)), 1)
	run := float64(resources.Run.Of(memory))
	runs := float64(size) * expansion / run
	merge := float64(resources.Merges.Of(memory)) / mergesAtOnce
	// Pages are sealed whenever their descriptions fill the memory. The part that this has reached grows in steps.
	chunks := runs * max(run/(merge/mergedRuns), float64(u.partitions)) * float64(rows.Schema.Columns.NumColumns())
	seals := chunks * chunkMemory / float64(resources.AfterPageOut.Of(memory))
	bytes = int64(float64(size) * min(seals/2, 0.75))
	for _, partition := range u.largest(mergesAtOnce) {
		partition = min(partition, size)
		piece := min(run*float64(partition)/float64(size), merge/mergedRuns) * max(assumedExpansion/expansion, 1)
		bytes += int64(float64(partition) * max(1-merge/piece/runs, 0))
	}
	return bytes
}

// arrivesInOrder reports whether the row groups overlap so little that a task sorts them without a merge.
func arrivesInOrder(ctx context.Context, rows *sample.Reader, c *model.JobConf, memory int64) (bool, error) {
	in, all := rows.Schema.Input, rows.RowGroups()
	of := func(g sample.RowGroup) *layout.RowGroup { return &in.Files[g.File].RowGroups[g.Index] }
	keyer, err := order.ForJob(rows.Schema.Columns, c)
	if err != nil || lists.Count(all, func(g sample.RowGroup) bool { return of(g).SortMin == nil }) > 0 {
		return false, err
	}
	expansion := max(float64(in.Expanded.Bytes)/float64(max(in.Bytes, 1)), 1)
	for _, g := range sample.Spread(all, orderedGroups) {
		var keys order.Keys
		var last []byte
		// A row group that cannot be read counts as far as it was read: the job itself reports or skips it.
		_ = rows.EachBatch(ctx, g, keyer.Leaves(), func(_ int, b *sample.Batch) error {
			keys.Reset()
			keyer.Append(&keys, b.Vectors)
			for row := range uint32(keys.Len()) {
				if last == nil || keys.CompareKey(row, last) > 0 {
					last = keys.AppendKey(last[:0], row)
				}
			}
			return nil
		})
		awaited := lists.Sum(all, func(o sample.RowGroup) int64 {
			if first := of(o).SortMin; bytes.Compare(first, of(g).SortMin) < 0 || bytes.Compare(first, last) >= 0 {
				return 0
			}
			return of(o).Bytes
		})
		if float64(awaited-of(g).Bytes)*expansion > float64(resources.Run.Of(memory)) {
			return false, context.Cause(ctx)
		}
	}
	return true, context.Cause(ctx)
}
