package write

import (
	"context"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// run is the batches between two checks of the memory.
type run struct {
	load
	batches []*batch
	bytes   int64 // in the input files
	decoded int64 // estimated size of its values
	// expanded is that size if no value remains a code, and growth is what that adds to the memory of the run.
	expanded, growth int64
	// leafBytes is the size of the rows in the widest leaf of each row group: a sorted job collects all rows of a leaf.
	leafBytes int64
	// watermark is a lower bound of the sort keys of later rows. It is nil if there are none, or if the job does not sort.
	watermark []byte
	sorted    *pages.Sorted
}

// sortedLeafBytes limits the values of a leaf in a run of a sorted job, unless the sort needs more rows.
const sortedLeafBytes = 32 << 20

// maxHeldBytes limits the row groups of a run that are in memory as a whole, because they were decoded together or come
// from a remote file. With few threads, a higher limit would not be faster.
const maxHeldBytes = 64 << 20

// threadHeldBytes is that limit for remote files, for each of many threads of a fused task. These wait for the widest
// leaf at the end of each run. A run and the next one then take up to two thirds of the memory for reading ahead.
const threadHeldBytes = 16 << 20

// minHeldBytes is that limit for decoded row groups with few partitions. The source decodes later rows into the memory
// that a run releases, while a longer run would only touch more new memory.
const minHeldBytes = 8 << 20

// heldLimit limits the memory of the row groups of a run.
func (m *mapper) heldLimit() int64 {
	if m.decodedGroups && m.sorter != nil {
		return m.Budget(resources.Run) // runs must be merged, so there should be few of them
	}
	limit := min(resources.HeldGroups.Of(m.WholeBytes), maxHeldBytes)
	if !m.decodedGroups && m.files != nil && m.Threads >= manyThreads {
		return max(limit, min(m.Budget(resources.HeldGroups), int64(m.Threads)*threadHeldBytes))
	}
	if m.decodedGroups && len(m.keys.leaves) == 0 { // with keys, it takes a long run to find the partitions
		return min(limit, max(minHeldBytes, int64(len(m.partitions))*partitionRunBytes))
	}
	return limit
}

// A run of an unsorted job has at most runBytes of values, or partitionRunBytes for each partition. Row groups are
// written after the run that fills them, so short runs keep the disk busy. Long runs keep the open pages of a leaf in
// the processor's cache for more rows.
const (
	runBytes          = 48 << 20
	partitionRunBytes = 1 << 20
)

// isFull reports whether a run has a number of times its usual size.
func (m *mapper) isFull(r *run, times int64) bool {
	if r.rows >= times*int64(m.RunRows) {
		return true
	}
	if m.sorter != nil {
		return r.leafBytes >= times*sortedLeafBytes
	}
	if b := r.last(); b.maybePure && m.Conf.CopiedBytes > 0 && !b.group.Alone {
		return true // other threads copy later row groups anyway, and these get its memory sooner
	}
	limit := int64(math.MaxInt64) // the first run shows how many partitions there are
	if m.inRows > 0 || len(m.keys.leaves) == 0 {
		limit = max(runBytes, int64(len(m.partitions))*partitionRunBytes)
	}
	return r.decoded >= limit
}

// fits reports whether there is memory for more rows. The rest of a row group that was begun always fits, because it is
// in memory anyway.
func (m *mapper) fits(r *run) bool {
	return r.memory+r.growth < m.Budget(resources.Run) && (r.held < m.heldLimit() || !r.last().last())
}

func (r *run) last() *batch { return r.batches[len(r.batches)-1] }

// add adds a batch to a run.
func (m *mapper) add(r *run, b *batch) {
	g, rows := b.group, int64(b.rows)
	all, widest := b.valueSize.all, b.valueSize.widest
	r.batches = append(r.batches, b)
	r.load = r.plus(b.size)
	if !b.maybePure {
		stored := max(rows*m.storedRowBytes, all.Decoded)
		r.memory += stored - all.Decoded
		r.growth += max(all.Expanded-stored, 0)
	}
	if m.sorter != nil {
		r.memory += widest.Decoded + rows*sortBytes
		r.growth += widest.Expanded - widest.Decoded
	}
	r.decoded += all.Decoded
	r.expanded += all.Expanded
	r.leafBytes += widest.Decoded
	r.bytes += b.bytes()
	m.decodedGroups = m.decodedGroups || (g.Memory > 0 && !g.Background)
}

// nextRun returns the run that begins with a batch, when its rows have their partitions.
func (m *mapper) nextRun(ctx context.Context, first *batch) (*run, error) {
	r := new(run)
	m.add(r, first)
	if err := m.fillRun(r); err != nil {
		return nil, err
	}
	m.feed.allow(r.last(), m.horizon(r.last().group))
	if err := m.keys.wait(r.batches); err != nil {
		return nil, err
	}
	// Rows before the first shared partition may be grouped already, so they are a run of their own.
	if n := slices.IndexFunc(r.batches, func(b *batch) bool { return b.sharing }); n > 0 && m.sorter == nil {
		batches := r.batches[:n]
		r = new(run)
		for _, b := range batches {
			m.add(r, b)
		}
	}
	m.partitions = r.last().partitions
	if r.last().sharing {
		return r, m.enableSharing()
	}
	if m.sorter != nil {
		return r, nil
	}
	return r, m.groupRun(ctx, r)
}

// fillRun adds batches until a limit is reached. In a sorted job, a run continues until half of its rows need not wait
// for later ones, as far as memory allows it.
func (m *mapper) fillRun(r *run) error {
	sorts := m.Conf.SortsRuns()
	times := int64(1)
	for {
		mayEnd := !r.last().inSection()
		isFull := mayEnd && m.isFull(r, times)
		lacksMemory := mayEnd && !m.fits(r)
		if !sorts && (isFull || lacksMemory) {
			return nil
		}
		if r.last().next.Load() == nil {
			m.feed.allow(r.last(), load{
				rows: times*int64(m.RunRows) - r.rows, memory: m.Budget(resources.Run) - r.memory, held: m.heldLimit() - r.held,
			})
		}
		b, least, err := m.feed.next(r.last())
		if sorts {
			r.watermark = least
		}
		switch {
		case input.IsEnd(err):
			return nil
		case b == nil || lacksMemory:
			return err
		case isFull:
			m.feed.allow(r.last(), m.horizon(r.last().group)) // the other threads continue to read keys
			if err := m.keys.wait(r.batches); err != nil || m.sorter.ready(r.batches, r.watermark) {
				return err
			}
			times++
		}
		m.add(r, b)
		if sorts {
			m.Progress(m.inRows+m.beforeGather(r.rows), m.inBytes+m.beforeGather(r.bytes))
		}
	}
}

const (
	// These are the rows and the memory of row groups after the current run, for each thread.
	aheadRows = 64 << 10
	aheadHeld = 2 << 20
	// aheadGroupThreads is the number of threads for each row group after the current run. A leaf of one row group is
	// decoded by one thread at a time.
	aheadGroupThreads = 6
)

// horizon limits the batches that are prepared while a run is gathered, if their row groups are like g. More batches
// than the threads can use would only take fresh memory, which is slow.
func (m *mapper) horizon(g *rowGroup) load {
	threads := int64(m.Threads)
	l := load{
		rows:   max(threads*aheadRows, threads/aheadGroupThreads*g.Rows),
		memory: m.Budget(resources.Ahead), held: min(threads*aheadHeld, m.Budget(resources.HeldAhead)),
	}
	if g.Background {
		l.rows, l.held = max(l.rows, int64(m.RunRows)), m.heldLimit()
	}
	return l
}
