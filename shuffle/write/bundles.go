package write

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// A batch of a tiny file has one or two rows for most of its partitions, and an open chunk takes as long to find as
// several rows take to copy. So consecutive small batches form a bundle: their values are collected, and appended
// together. The last batch of a bundle has the grouped rows of all of them.

// smallGroupRows is the mean number of rows for each partition below which a batch is small.
const smallGroupRows = 4

// isSmall reports whether a batch can be in a bundle with others.
func (b *batch) isSmall() bool { return !b.maybePure && b.rows < smallGroupRows*len(b.partitions) }

// groupRun groups the rows of the small batches of a run by partition, bundle by bundle.
func (m *mapper) groupRun(ctx context.Context, r *run) error {
	var bundles [][]*batch
	for rest := r.batches; len(rest) > 0 && !m.copying; {
		n := m.bundled(rest)
		if !rest[0].grouped {
			bundles = append(bundles, rest[:n])
		}
		rest = rest[n:]
	}
	return m.crew.Units(ctx, len(bundles), func(i int) error {
		groupBundle(bundles[i])
		return nil
	})
}

// bundled returns how many of the first batches form a bundle, at least one. A bundle has the limits of a batch.
func (m *mapper) bundled(batches []*batch) int {
	maxBytes := min(batchBytes, m.Budget(resources.Bundles)/int64(m.Threads))
	rows, bytes := 0, int64(0)
	for i, b := range batches {
		rows += b.rows
		bytes += max(b.valueSize.widest.Decoded, int64(b.rows)*minSlotBytes)
		if b.grouped || rows > m.BatchRows || bytes > maxBytes {
			return max(i, 1)
		}
	}
	return len(batches)
}

// minSlotBytes is about the size of a collected value that a file stores as a short code.
const minSlotBytes = 16

// groupBundle groups the rows of a bundle.
func groupBundle(batches []*batch) {
	last := batches[len(batches)-1]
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
	last.groupRows(ids, len(last.partitions))
}

// groupRows groups rows by their partitions. The rows of a pure batch need no order.
func (b *batch) groupRows(ids []uint32, numKeys int) {
	if first := ids[0]; b.maybePure && b.paths == nil &&
		!slices.ContainsFunc(ids, func(id uint32) bool { return id != first }) {
		b.Groups = append(b.Groups, pages.Group{ID: first, End: uint32(b.rows)})
		return
	}
	b.Order = slices.Grow(b.Order[:0], len(ids))[:len(ids)]
	step := max(minSliceRows, sliceGroupRows*numKeys)
	for from := 0; from < len(ids); from += step {
		to := min(from+step, len(ids))
		b.starts = partition.GroupFrom(uint32(from), ids[from:to], numKeys, b.Order[from:to], b.starts)
		for id, end := range b.starts[1:] {
			if end > b.starts[id] {
				b.Groups = append(b.Groups, pages.Group{ID: uint32(id), End: uint32(from) + end})
			}
		}
	}
}

// The rows of a partition are spread over the whole batch. With few partitions, a batch is therefore grouped in slices
// that stay in the second-level cache until all partitions have their rows. A slice has sliceGroupRows for each.
const (
	minSliceRows   = 8 << 10
	sliceGroupRows = 256
)

// gather appends one bundle after another. A batch that is alone in its bundle is not copied first.
func (u *leafUnit) gather(ctx context.Context, g pages.Gathering) error {
	collected := u.bundles.Take()
	defer u.bundles.Put(collected, 0)
	var open pages.Bundling
	var last *batch // of the open bundle
	return u.each(ctx, func(b *batch) error { return u.appendPure(g, b) }, func(b *batch, d *decoded) error {
		switch b.bundle {
		case last:
		case b:
			if d.vec == nil {
				return g.AppendOrdered(&b.Grouped, &d.ordered)
			}
			return g.Append(&b.Grouped, d.vec)
		default:
			last = b.bundle
			open = g.Bundle(collected, len(last.Order))
		}
		if err := open.Add(d.vec); err != nil || b != last {
			return err
		}
		return open.Append(&b.Grouped)
	})
}
