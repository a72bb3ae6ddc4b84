package write

import (
	"sync/atomic"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

// batch is an extent with the partitions of its rows. With a leaf, it is the smallest unit of work.
type batch struct {
	extent
	number     int // in the attempt, from 1
	size       load
	sum        load // of all batches up to this one
	valueSize  valueSize
	sectionEnd int64 // the row after its section, if pages are copied
	next       atomic.Pointer[batch]
	// maybePure is set for a whole row group if its footer states that all rows have the same keys. It is also set for
	// the parts of a row group that a replacer copies without a hash.
	maybePure bool

	keyState
	// ready reports that the following fields are set; see keyStage.
	ready atomic.Bool
	*rowOrder
	hash   *contenthash.Batch // nil if the job has no content hash
	values []*decoded         // by key leaf; nil for leaves that are not in the output
	// partitions has the keys of all partitions up to this batch, by their ids.
	partitions []model.PartitionKey
	// paths has the paths of rows in shared partitions; it is nil if there are none. sharing reports that this batch or an
	// earlier one has such rows.
	paths   *vector.Vector
	sharing bool
	// grouped reports that the batch is a bundle of its own, and has its groups.
	grouped bool

	// bundle is the last batch of its bundle. Only that batch has groups.
	bundle *batch
	whole  bool // the batch is pure and seems to be a whole partition; see verbatim.go
	// chunks has the leaves of a pure batch, by those of the input; nil if they are not made in advance.
	chunks []pureLeaf
}

// rowOrder has the places of the rows of a batch. Its memory is used again for later batches.
type rowOrder struct {
	pages.Grouped
	ids    []uint32 // partition of each row, until they are grouped
	starts []uint32 // temporary, for grouping
	// sortKeys are the keys of the rows in a sorted job. Grouped is then not used: the rows of the whole run are sorted
	// together. sharedKeys are the sort keys of rows in shared partitions.
	sortKeys, sharedKeys order.Keys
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

// nextBatch takes the batch after last from the current row group of the queue.
func (m *mapper) nextBatch(q *queue, last *batch) (_ *batch, err error) {
	g := q.current()
	b := &batch{number: last.number + 1}
	if q.row == 0 {
		if b.maybePure, err = m.maybePure(g); err != nil {
			return nil, err
		}
		g.copied = m.replacer != nil && m.replacer.copies(g)
		if err := m.measure(g, b.maybePure || (g.copied && m.Conf.NoHash)); err != nil {
			return nil, err
		}
		b.size.held = g.Memory
	}
	keyBytes := keyCopies * m.Conf.KeyBytes
	rows := g.rowsWithin(q.row, int64(min(m.BatchRows, m.RunRows)), func(rows int64, s valueSize) bool {
		if m.mayBeUnpaged && rows > minBatchRows && s.all.Decoded > int64(m.Threads)*maxUnpagedBytes {
			return false
		}
		return s.widest.Decoded <= batchBytes && s.all.Expanded+rows*keyBytes <= m.undividedLimit(rows)
	})
	if m.copying {
		b.sectionEnd = m.sectionEnd(g, q.row)
		rows = min(rows, b.sectionEnd-q.row)
	}
	if b.maybePure {
		rows = g.Rows
	}
	b.valueSize = g.sizeOf(q.row, rows)
	b.size.rows = rows
	b.size.memory = b.valueSize.all.Decoded + rows*(keyBytes+orderBytes)
	if b.maybePure { // it stays compressed
		b.size.memory = rows * (g.intact.bytes/g.Rows + 1 + orderBytes)
	}
	if m.replacer != nil { // a hash needs the values of a copied row group, too
		b.maybePure = g.copied && m.Conf.NoHash
	}
	b.extent = q.take(int(rows))
	b.sum = last.sum.plus(b.size)
	return b, nil
}
