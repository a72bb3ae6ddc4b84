package write

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

// destination writes the rows of the page store.
type destination interface {
	// freeMemory is called after every run except the last one. It writes or spills pieces to keep the page store small.
	freeMemory(ctx context.Context) error
	// finish writes all remaining rows, after the last run.
	finish(ctx context.Context) error
	// abort removes everything that was written. It may also be called after finish.
	abort(ctx context.Context) error
}

// outputFiles is a destination that writes output files while mapping continues.
type outputFiles interface {
	// resumes reports whether an earlier attempt has left files.
	resumes() bool
	// takeOver returns how many of the first rows of a partition are in such files.
	takeOver(model.PartitionKey) (int64, error)
	// writePartition writes a row group that seems to be a whole partition, and takes ownership of b. Several
	// goroutines may call it at the same time.
	writePartition(id uint32, b *block.Piece) error
	// numDue is the number of partitions whose full row groups are written while a run is gathered. writeDue writes those
	// of one partition. Several goroutines may call it at the same time.
	numDue() int
	writeDue(ctx context.Context, i int, crew *parallel.Crew) error
}

// mapper reads the rows of an attempt and gathers them in the page store.
type mapper struct {
	*attempt
	files outputFiles // nil in staged execution

	queue   queue
	readers *readers
	// keyReaders read the keys. Every open row group has its own key readers. They are not used for other leaves,
	// because each would then grow to the size of the widest leaf.
	keyReaders readers
	hash       *contenthash.Hasher

	// keys are the input leaves that are read first: the numKeys leaves that the assigner needs, in its order; then
	// leaves that are not in the output and are only hashed; then those that are only needed for sorting.
	keys    []int
	numKeys int
	// sorter is nil until rows need an order.
	sorter        *sorter
	copying       bool // see copied.go
	pausedReaders pausedReaders
	collected     parallel.Spares[block.Collected] // memory for the rows of one leaf
	bundles       parallel.Spares[block.Bundle]    // memory for a bundle of one leaf
	leaves        []*leaf                          // of the output
	batches       []batch                          // their buffers are used again in every run

	partitionRows []int64 // rows by partition id
	// done has, by partition id, the number of further rows to leave out because files of an earlier attempt contain them.
	done            []int64
	inRows, inBytes int64
	unhashed        int64 // rows of pure row groups, which were not decoded
}

// leaf is an output leaf with the reader of the input leaf from which it is copied.
type leaf struct {
	*pages.Leaf
	input  int         // leaf of the input schema, or pathInput
	reader *leafReader // set while a row group is partly read; otherwise nil
	// copyRules is nil unless pages of the input can be copied.
	copyRules *page.CopyRules
}

func newMapper(a *attempt, files outputFiles) (*mapper, error) {
	m := &mapper{
		attempt: a, files: files,
		queue:         queue{source: a.Source, meter: a.Meter, leaves: a.in.NumColumns()},
		readers:       &readers{maxIdle: a.Threads * (maxAhead + 1)},
		pausedReaders: pausedReaders{limit: a.MemoryBytes / pausedShare},
	}
	for _, l := range a.pages.Leaves() {
		m.leaves = append(m.leaves, &leaf{Leaf: l, input: slices.Index(a.outputs, len(m.leaves))})
	}
	var err error
	if m.hash, err = newHasher(a.in, a.outputs); err != nil {
		return nil, err
	}
	m.keys = slices.Clone(a.assign.Leaves())
	m.numKeys = len(m.keys)
	for leaf, output := range a.outputs {
		if output < 0 && !slices.Contains(a.assign.Leaves(), leaf) {
			m.keys = append(m.keys, leaf)
		}
	}
	if copiesPages(&a.Conf) {
		m.enableCopying()
	}
	if a.Conf.SortsRuns() {
		err = m.enableSorting()
	}
	// If sharing began later, the first run could copy row groups, and the cuts of a value would depend on the memory.
	if err == nil && a.Conf.Partitioning.TwoLevels {
		err = m.enableSharing()
	}
	return m, err
}

// enableSorting prepares for sorting the rows of each run.
func (m *mapper) enableSorting() error {
	keyer, err := order.ForJob(m.in, &m.Conf)
	if err != nil {
		return err
	}
	m.sorter = &sorter{keyer: keyer}
	for _, leaf := range keyer.Leaves() {
		slot := slices.Index(m.keys, leaf)
		if slot < 0 {
			slot = len(m.keys)
			m.keys = append(m.keys, leaf)
		}
		m.sorter.slots = append(m.sorter.slots, slot)
	}
	return nil
}

// newHasher returns a hasher for every input leaf. In a partition column "" counts as null, because readers get null
// for it.
func newHasher(in *schema.Schema, outputs []int) (*contenthash.Hasher, error) {
	h, err := contenthash.New(nil, parquet.Leaves(in))
	if err != nil {
		return nil, err
	}
	for i, output := range outputs {
		if output < 0 {
			h.EmptyAsNull(i)
		}
	}
	return h, nil
}

// run reads all rows and writes them to d. If it fails, d is aborted. In any case the source is closed.
func (m *mapper) run(ctx context.Context, d destination) error {
	err := errors.Join(m.mapAll(ctx, d), m.queue.close())
	if err == nil {
		err = m.finish(ctx, d)
	}
	if err != nil {
		err = errors.Join(err, d.abort(ctx))
	}
	return err
}

func (m *mapper) mapAll(ctx context.Context, d destination) (err error) {
	defer parallel.Recover(&err)
	for {
		r, err := m.readKeys(ctx)
		if err != nil {
			return err
		}
		if len(r.batches) == 0 && m.queue.atEnd() {
			return nil
		}
		if m.queue.background { // the next run is loaded while this one is gathered
			if err := m.queue.fill(ctx, int64(m.RunRows), m.heldLimit()); err != nil {
				return err
			}
		}
		if len(r.batches) > 0 { // otherwise there were only files without rows
			if err := m.gather(ctx, r); err != nil {
				return err
			}
		}
		m.queue.release()
		if m.queue.atEnd() {
			continue
		}
		if err := d.freeMemory(ctx); err != nil {
			return err
		}
	}
}

// finish completes the output, after the last run.
func (m *mapper) finish(ctx context.Context, d destination) (err error) {
	defer parallel.Recover(&err)
	if err := m.checkRows(); err != nil {
		return err
	}
	// The destination needs the memory of the readers now.
	m.readers = nil
	m.keyReaders = readers{}
	m.batches = nil
	m.sorter = nil
	m.leaves = nil
	m.collected = parallel.Spares[block.Collected]{}
	m.bundles = parallel.Spares[block.Bundle]{}
	m.pages.EndReading()
	return d.finish(ctx)
}

// checkRows verifies that every row of the source was processed.
func (m *mapper) checkRows() error {
	if hashed := m.hash.Sum().Rows; m.inRows != m.queue.rows || hashed+m.unhashed != m.queue.rows {
		return model.Failf(model.ReasonInternal, "map attempt %s: %d rows read, %d hashed and %d copied of %d", m.Attempt,
			m.inRows, hashed, m.unhashed, m.queue.rows)
	}
	return nil
}
