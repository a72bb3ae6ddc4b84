package write

import (
	"context"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// If all rows go to one text file in their order, pages would only be made to be decoded again. Such rows are printed
// from their batches. That needs all leaves at the same time, so the first run that is too wide for it, or has too
// small batches, goes to the page store, and so do all later ones. The file is the same either way.

const (
	// maxUnpagedBytes limits the values of a batch, for each thread. More would take fresh memory, which is slow.
	maxUnpagedBytes = 2 << 20
	// A batch needs minUnpagedBytes for each thread but one to keep them busy, while pages join small batches. A run may
	// have some smaller ones.
	minUnpagedBytes = 256 << 10
	smallBatches    = 16
	// unpagedCopies is how often a row group can be in memory: as stored and as decoded, for two batches.
	unpagedCopies = 4
)

// unpaged is the state of a mapper that has not used the page store yet.
type unpaged struct {
	printer *sink.Printer // nil before the first run
	// leafBytes has the largest size of each output leaf in a row group. Its readers keep memory for that.
	leafBytes []int64
}

// beginsUnpaged reports whether the first rows may be printed from their batches. Many threads are faster with pages,
// because they print several pieces at a time.
func (m *mapper) beginsUnpaged() bool {
	inOrder := len(m.keys.leaves) == 0 && !m.keys.sorts() && !m.hasBands()
	return inOrder && m.Threads < manyThreads && m.files != nil && m.files.printsDecoded() && !m.resumes()
}

// staysUnpaged reports whether a run can be printed from its batches.
func (m *mapper) staysUnpaged(r *run) bool {
	u := m.unpaged
	least := int64(len(r.batches)-smallBatches) * int64(max(m.Threads-1, 1)) * minUnpagedBytes
	if u == nil || m.sorter != nil || len(m.partitions) != 1 || r.decoded < least {
		return false
	}
	for _, b := range r.batches {
		g, held := b.group, int64(0)
		for i, l := range m.outputLeaves {
			u.leafBytes[i] = max(u.leafBytes[i], g.Leaves.LeafBytes(l.input))
			held += u.leafBytes[i]
		}
		held = max(held, g.Bytes, g.sizeOf(0, g.Rows).all.Decoded)
		if b.maybePure || unpagedCopies*held > m.Budget(resources.Pages) {
			return false
		}
	}
	return true
}

// printRun prints the batches of a run.
func (m *mapper) printRun(ctx context.Context, r *run) error {
	u := m.unpaged
	if u.printer == nil {
		u.printer = m.files.printer(0)
		var all []*leafInput
		for _, l := range m.outputLeaves {
			l.values.followClosely()
			all = append(all, l.values)
		}
		m.heavy.Store(&all)
	}
	progress := m.progress(r, len(r.batches))
	for _, b := range r.batches {
		if err := m.printBatch(ctx, b); err != nil {
			return err
		}
		progress()
	}
	return nil
}

func (m *mapper) printBatch(ctx context.Context, b *batch) error {
	printer, values := m.unpaged.printer, make([]*decoded, len(m.outputLeaves))
	err := printer.Load(ctx, func(leaf int) (_ *vector.Vector, uses int64, err error) {
		if values[leaf], err = m.outputLeaves[leaf].values.take(b); err != nil {
			return nil, 0, err
		}
		return values[leaf].vec, b.dictionaryUses(values[leaf].vec), nil
	})
	if err != nil {
		return err
	}
	for _, d := range values {
		defer d.release()
	}
	defer m.Meter.Enter(m.Meter.Enter(resources.Writing))
	return printer.Print(b.rows)
}

// dictionaryUses estimates how many values from the batch on refer to the dictionary of one of its leaves. The count of
// a chunk includes rows that a filter has removed.
func (b *batch) dictionaryUses(v *vector.Vector) int64 {
	if v.Values.Dict == nil {
		return 0
	}
	slots := int64(v.NumLevels())
	return max(slots, min(v.Values.Dict.Uses, slots*(b.group.Rows-b.first)/int64(b.rows)))
}

// endUnpaged writes the rest of the rows that were printed from their batches. Later rows go to the page store.
func (m *mapper) endUnpaged() error {
	u := m.unpaged
	m.unpaged = nil
	if u == nil || u.printer == nil {
		return nil
	}
	return u.printer.Flush()
}
