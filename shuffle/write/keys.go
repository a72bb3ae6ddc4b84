package write

import (
	"context"
	"errors"
	"math"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// run is the rows that are gathered together.
type run struct {
	batches []batch
	rows    int64
	bytes   int64 // in the input files
	decoded int64 // estimated size of its values
	memory  int64 // estimated memory of its rows, with their order and sort keys
	held    int64 // memory of its row groups, which are released at the end of the run
	limit   int64 // the run is full with this number of rows
	// leafBytes is the size of the rows in the widest leaf of each row group, and leafLimit its limit: a sorted job
	// collects all rows of a leaf.
	leafBytes, leafLimit int64
	sorted               *pages.Sorted
}

// batch is an extent whose rows are grouped by partition.
type batch struct {
	extent
	pages.Grouped
	// bundle is the last batch of its bundle. Only that batch has groups.
	bundle *batch
	hash   *contenthash.Batch
	// sortKeys are the keys of the rows in a sorted job. Grouped is then not used: the rows of the whole run are sorted
	// together.
	sortKeys order.Keys
	// paths has the paths of rows in shared partitions; it is nil if there are none. sharedKeys are the sort keys of
	// these rows.
	paths      *vector.Vector
	sharedKeys order.Keys
	// buckets are the partition numbers of the rows, if they are computed in advance, with rangeKeys as a buffer.
	buckets   []uint32
	rangeKeys order.Keys

	// maybePure is set for a whole row group if its footer states that all rows have the same keys.
	maybePure bool
	whole     bool // the batch is pure and seems to be a whole partition; see verbatim.go

	ids    []uint32 // partition of each row, until they are grouped
	starts []uint32 // temporary, for grouping
}

// keyReaders read the leaves that determine the partition of a row, and those that are only hashed.
type keyReaders struct {
	leaves []*leafReader
	vecs   []*vector.Vector // of the first numKeys leaves, as the assigner needs them
}

// orderBytes is the memory of a row in a run, in addition to its values: its partition, its index in the order, and the
// sum of its cell hashes.
const orderBytes = 4 + 4 + 8

// sortBytes is the additional memory of a row in a sorted job: its key, twice, and its indices. The collected values of
// a leaf are counted separately.
const sortBytes = 2*8 + 3*4

// keyCopies is the number of copies of a long key in memory: one in its batch, and two among the keys of the run, whose
// buffer grows by copying.
const keyCopies = 3

// sortedLeafBytes limits the values of a leaf in a run of a sorted job, unless the sort needs more rows.
const sortedLeafBytes = 32 << 20

// full reports whether a limit was reached.
func (r *run) full() bool { return r.rows >= r.limit || r.leafBytes >= r.leafLimit }

// maxHeldBytes limits the row groups of a run that are in memory as a whole, because they were decoded together or come
// from a remote file. A higher limit would not be faster.
const maxHeldBytes = 64 << 20

// heldLimit limits the memory of the row groups of a run.
func (m *mapper) heldLimit() int64 {
	if m.queue.decoded && m.sorter != nil {
		return m.MemoryBytes / 4 // runs must be merged, so there should be few of them
	}
	return min(m.WholeBytes/8, maxHeldBytes)
}

// fits reports whether there is memory for more rows. The rest of a row group that was begun always fits, because it is
// in memory anyway.
func (m *mapper) fits(r *run) bool {
	inRowGroup := m.queue.group != nil && m.queue.row > 0
	return r.memory < m.MemoryBytes/4 && (r.held < m.heldLimit() || inRowGroup)
}

// readKeys prepares the next run: it reads rows until a limit is reached, and groups the rows by the key columns. A
// run has at least one batch, however low the limits are, unless there are no further rows. In a sorted job, a run
// continues until half of its rows need not wait for later ones, as far as memory allows it.
func (m *mapper) readKeys(ctx context.Context) (*run, error) {
	r := &run{limit: int64(m.RunRows), leafLimit: math.MaxInt64}
	if m.sorter != nil {
		r.leafLimit = sortedLeafBytes
	}
	for !m.queue.atEnd() && (len(r.batches) == 0 || m.fits(r)) {
		if r.full() {
			if m.sorter == nil || m.sorter.ready(r.batches, m.watermark()) {
				break
			}
			r.limit += int64(m.RunRows)
			r.leafLimit += sortedLeafBytes
		}
		if err := m.queue.fill(ctx, r.limit-r.rows, m.heldLimit()-r.held); err != nil {
			return nil, err
		}
		first := len(r.batches)
		if !m.planBatches(r) {
			break // the source has no further rows, or needs a release first
		}
		if err := m.assignBatches(ctx, r.batches[first:]); err != nil {
			return nil, err
		}
	}
	if m.sorter != nil {
		return r, nil
	}
	return r, m.groupRun(ctx, r)
}

// planBatches adds batches from the loaded row groups to the run, and returns false if there was none.
func (m *mapper) planBatches(r *run) bool {
	before := len(r.batches)
	for len(r.batches) == 0 || (!r.full() && m.fits(r)) || m.inSection() {
		g := m.queue.current()
		if g == nil {
			break
		}
		rowBytes := max(g.rowBytes, m.pages.RowBytes()) + keyCopies*m.Conf.KeyBytes
		limit := min(int64(m.BatchRows), m.roomOfRun(r, g),
			max(min(m.WholeBytes/16/rowBytes, batchBytes/g.leafBytes), m.minRowsOfBatch()))
		maybePure := m.queue.row == 0 && m.maybePure(g)
		if maybePure {
			limit, rowBytes = g.Rows, g.Bytes/g.Rows+1 // it is not decompressed
		}
		if m.queue.row == 0 {
			r.held += g.Memory
		}
		e := m.queue.take(int(limit))
		r.memory += int64(e.rows) * (rowBytes + orderBytes)
		if m.sorter != nil {
			r.memory += int64(e.rows) * (g.leafBytes + sortBytes)
		}
		r.decoded += int64(e.rows) * g.rowBytes
		r.leafBytes += int64(e.rows) * g.leafBytes
		r.rows += int64(e.rows)
		r.bytes += e.bytes()
		n := len(r.batches)
		if n == len(m.batches) {
			m.batches = append(m.batches, batch{})
		}
		r.batches = m.batches[:n+1]
		r.batches[n].extent = e
		r.batches[n].maybePure = maybePure
	}
	return len(r.batches) > before
}

// minRowsOfBatch returns minBatchRows, or fewer rows if their keys would be larger than batchBytes.
func (m *mapper) minRowsOfBatch() int64 {
	return min(minBatchRows, batchBytes/max(m.Conf.KeyBytes, 1)+1)
}

// keyWave is how many row groups for each thread have their keys read before their partitions get ids. Threads wait for
// each other between these steps.
const keyWave = 8

// assignBatches finds the partitions of the rows of batches. The keys of several row groups are read at the same time.
// Then partitions get their ids, one batch after another, because the id of a new partition depends on the order of the
// rows.
func (m *mapper) assignBatches(ctx context.Context, batches []batch) error {
	for len(batches) > 0 {
		var wave [][]batch // each element is one row group
		for len(batches) > 0 && len(wave) < keyWave*m.Threads {
			n := 1
			for n < len(batches) && batches[n].group == batches[0].group {
				n++
			}
			wave, batches = append(wave, batches[:n]), batches[n:]
		}
		if err := m.assignWave(ctx, wave); err != nil {
			return err
		}
	}
	return nil
}

// assignWave is assignBatches for the row groups of one wave. Step k handles batch k of each row group.
func (m *mapper) assignWave(ctx context.Context, wave [][]batch) error {
	steps := 0
	for _, g := range wave {
		steps = max(steps, len(g))
	}
	for k := range steps {
		err := parallel.Each(ctx, m.Threads, len(wave), func(i int) error {
			if k >= len(wave[i]) {
				return nil
			}
			return m.readBatchKeys(&wave[i][k])
		})
		if err != nil {
			return err
		}
		for _, g := range wave {
			if k < len(g) {
				if err := m.assignBatch(&g[k]); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// readBatchKeys reads the key leaves of a batch.
func (m *mapper) readBatchKeys(b *batch) error {
	b.hash = m.hash.Batch(b.rows)
	g := b.group
	if g.keys == nil {
		g.keys = &keyReaders{}
		for _, leaf := range m.keys {
			g.keys.leaves = append(g.keys.leaves, m.keyReaders.get(leaf))
		}
	}
	g.keys.vecs = g.keys.vecs[:0]
	for i, r := range g.keys.leaves {
		if err := r.read(b.extent); err != nil {
			return err
		}
		if i < m.numKeys {
			g.keys.vecs = append(g.keys.vecs, r.vec)
		}
		if m.outputs[r.leaf] < 0 {
			if err := b.hash.Add(r.leaf, r.vec); err != nil {
				return err
			}
		}
	}
	if m.sorter != nil {
		m.sorter.read(b, g.keys.leaves)
	}
	var err error
	b.buckets, err = m.assign.Numbers(b.source(), g.keys.vecs, b.rows, &b.rangeKeys, b.buckets)
	return err
}

// assignBatch assigns a partition to every row of a batch.
func (m *mapper) assignBatch(b *batch) error {
	if cap(b.ids) < b.rows {
		b.ids = make([]uint32, b.rows)
	}
	b.ids = b.ids[:b.rows]
	g := b.group
	if err := m.assign.AssignNumbered(b.source(), g.keys.vecs, b.rows, b.buckets, b.ids); err != nil {
		var bad *partition.RowError
		if errors.As(err, &bad) {
			at := b.source()
			return model.Failf(model.ReasonUser, "%s: row group %d, row %d: %w", g.Path, at.RowGroup, at.FirstRow+int64(bad.Row),
				err)
		}
		return err
	}
	b.paths = m.assign.Paths()
	if b.paths != nil {
		if err := m.enableSharing(); err != nil {
			return err
		}
		m.sorter.readShared(b, g.keys.leaves)
	}
	if b.last() {
		for _, r := range g.keys.leaves {
			m.keyReaders.put(r)
		}
		g.keys = nil
	}
	return nil
}
