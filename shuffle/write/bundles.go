package write

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// A batch of a tiny file has one or two rows for most of its partitions, and an open chunk takes as long to find as
// several rows take to copy. So consecutive small batches form a bundle: their values are collected, and appended
// together. The last batch of a bundle has the grouped rows of all of them.

// smallGroupRows is the mean number of rows for each partition below which a batch is small.
const smallGroupRows = 4

// bundleShare limits the bundles of all threads to 1/bundleShare of the budget.
const bundleShare = 32

// groupRun groups the rows of a run by partition, bundle by bundle.
func (m *mapper) groupRun(ctx context.Context, r *run) error {
	if m.copying {
		groupWhole(r.batches)
		return nil
	}
	var bundles [][]batch
	for rest := r.batches; len(rest) > 0; {
		n := m.bundled(rest)
		bundles = append(bundles, rest[:n])
		rest = rest[n:]
	}
	return parallel.Each(ctx, m.Threads, len(bundles), func(i int) error {
		groupBundle(bundles[i], m.assign.NumKeys())
		return nil
	})
}

// bundled returns how many of the first batches form a bundle, at least one. A bundle has the limits of a batch.
func (m *mapper) bundled(batches []batch) int {
	maxBytes := min(batchBytes, m.MemoryBytes/bundleShare/int64(m.Threads))
	rows, bytes := 0, int64(0)
	for i := range batches {
		b := &batches[i]
		rows += b.rows
		bytes += int64(b.rows) * max(b.group.leafBytes, minSlotBytes)
		small := !b.maybePure && b.rows < smallGroupRows*m.assign.NumKeys()
		if !small || rows > m.BatchRows || bytes > maxBytes {
			return max(i, 1)
		}
	}
	return len(batches)
}

// minSlotBytes is about the size of a collected value that a file stores as a short code.
const minSlotBytes = 16

// groupBundle groups the rows of a bundle.
func groupBundle(batches []batch, numKeys int) {
	last := &batches[len(batches)-1]
	ids := last.ids
	if len(batches) > 1 {
		ids = nil
		for i := range batches {
			ids = append(ids, batches[i].ids...)
		}
	}
	for i := range batches {
		batches[i].Groups = batches[i].Groups[:0]
		batches[i].bundle = last
	}
	last.groupRows(ids, numKeys)
}

// groupRows groups rows by their partitions. The rows of a pure batch need no order.
func (b *batch) groupRows(ids []uint32, numKeys int) {
	if first := ids[0]; b.maybePure && b.paths == nil &&
		!slices.ContainsFunc(ids, func(id uint32) bool { return id != first }) {
		b.Groups = append(b.Groups, pages.Group{ID: first, End: uint32(b.rows)})
		return
	}
	b.Order, b.starts = partition.Group(ids, numKeys, b.Order[:0], b.starts[:0])
	for id, end := range b.starts[1:] {
		if end > b.starts[id] {
			b.Groups = append(b.Groups, pages.Group{ID: uint32(id), End: end})
		}
	}
}

// gather appends one bundle after another. A batch that is alone in its bundle is not copied first.
func (u *leafUnit) gather(ctx context.Context, g pages.Gathering) error {
	collected := u.bundles.Get()
	if collected == nil {
		collected = new(block.Bundle)
	}
	defer u.bundles.Put(collected, 0)
	var open pages.Bundling
	var last *batch // of the open bundle
	return u.each(ctx, func(b *batch) error { return u.appendPure(g, b) }, func(b *batch, v *vector.Vector) error {
		switch b.bundle {
		case last:
		case b:
			return g.Append(&b.Grouped, v)
		default:
			last = b.bundle
			open = g.Bundle(collected, len(last.Order))
		}
		if err := open.Add(v); err != nil || b != last {
			return err
		}
		return open.Append(&b.Grouped)
	})
}
