package write

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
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
	// printsDecoded reports whether printer may be called, for a partition that has no rows yet.
	printsDecoded() bool
	printer(id uint32) *sink.Printer
}

// mapper reads the rows of an attempt and gathers them in the page store.
type mapper struct {
	*attempt
	files outputFiles // nil in staged execution

	feed    *feed
	keys    *keyStage
	last    *batch // the last batch that was gathered
	readers *readers
	hash    *contenthash.Hasher

	// tasks counts the tasks that work ahead of the current run. After stopped they do nothing.
	tasks   sync.WaitGroup
	stopped atomic.Bool
	heavy   atomic.Pointer[[]*leafInput] // the leaves that are decoded in advance

	// sorter is nil until rows need an order.
	sorter        *sorter
	copying       bool                  // see copied.go
	movesCuts     bool                  // pieces end between the row groups of the input, if they can
	verdicts      map[chunkKind]verdict // only the feed uses it; see intact.go
	pausedReaders pausedReaders
	collected     parallel.Spares[block.Collected] // memory for the rows of one leaf
	bundles       parallel.Spares[block.Bundle]    // memory for a bundle of one leaf
	outputLeaves  []*leaf
	leaves        []*leaf // outputLeaves, and that of the paths

	// mayBeUnpaged does not change, but unpaged is nil from the first run on that goes to the page store.
	mayBeUnpaged bool
	unpaged      *unpaged

	// storedRowBytes is the memory of a row in the page store. It can be far more than the footers state.
	storedRowBytes int64
	mostExcess     float64 // by how many times the rows of a run have exceeded their planned size
	largestRun     int64   // the size of its values
	decodedGroups  bool    // the source decodes its row groups as a whole

	partitionRows []int64 // rows by partition id
	// done has, by partition id, the number of further rows to leave out because files of an earlier attempt contain them.
	done            []int64
	inRows, inBytes int64
	unhashed        int64 // rows of pure row groups, which were not decoded, or all rows with NoHash
}

// leaf is an output leaf with the reader of the input leaf from which it is copied.
type leaf struct {
	*pages.Leaf
	input  int        // leaf of the input schema, or pathInput
	key    int        // its index among the key leaves, or -1
	values *leafInput // nil for key leaves and paths
	// copyRules is nil unless pages of the input can be copied.
	copyRules *page.CopyRules
}

func newMapper(a *attempt, files outputFiles) (*mapper, error) {
	m := &mapper{
		attempt: a, files: files, last: new(batch), readers: newReaders(a.Threads),
		pausedReaders: pausedReaders{limit: a.Budget(resources.Paused)}, verdicts: map[chunkKind]verdict{},
		decodedGroups: a.Conf.RecordInput(),
	}
	if a.replacer != nil {
		m.readers = a.replacer.readers
	}
	m.heavy.Store(new([]*leafInput))
	var err error
	if m.hash, err = newHasher(a.in, a.outputs, a.Conf.Partitioning.NullIfEmpty); err != nil {
		return nil, err
	}
	if m.keys, err = newKeyStage(m, m.last); err != nil {
		return nil, err
	}
	for i, stored := range a.pages.Leaves() {
		l := &leaf{Leaf: stored, input: slices.Index(a.outputs, i)}
		l.key = slices.Index(m.keys.leaves, l.input)
		if l.key < 0 {
			l.values = &leafInput{m: m, leaf: l, pool: pool{readers: m.readers}, last: m.last}
		}
		m.leaves = append(m.leaves, l)
	}
	m.outputLeaves = slices.Clone(m.leaves)
	if a.hasBands() {
		m.leaves = append(m.leaves, &leaf{Leaf: a.pages.AddLabels(partition.PathLeaf), input: pathInput, key: -1})
	}
	if a.replacer != nil {
		m.copying = true // it copies whole row groups, so the leaves have no rules
	} else if copiesPages(&a.Conf) {
		m.enableCopying()
	}
	if m.keys.sorts() {
		m.sorter = &sorter{keyer: m.keys.keyer, final: m.rules.AnyCut && m.isGroup(m.Conf.PieceRows)}
	}
	m.mayBeUnpaged = m.beginsUnpaged()
	if m.mayBeUnpaged {
		m.unpaged = &unpaged{leafBytes: make([]int64, len(m.outputLeaves))}
	}
	return m, nil
}

// idleReaders limits the readers that are kept for later row groups, for each thread.
const idleReaders = 5

func newReaders(threads int) *readers { return &readers{maxIdle: idleReaders * threads} }

// background starts a task that works ahead of the current run.
func (m *mapper) background(p parallel.Priority, do func()) {
	m.tasks.Add(1)
	m.crew.Start(p, func() error {
		defer m.tasks.Done()
		if !m.stopped.Load() {
			do()
		}
		return nil
	})
}

// newHasher returns a hasher for every input leaf. An empty text counts as null in the columns nullIfEmpty, unless the
// files have them.
func newHasher(in *schema.Schema, outputs []int, nullIfEmpty []string) (*contenthash.Hasher, error) {
	h, err := contenthash.New(nil, parquet.Leaves(in))
	if err != nil {
		return nil, err
	}
	for i, output := range outputs {
		if output < 0 && slices.Contains(nullIfEmpty, in.Column(i).Name()) {
			h.EmptyAsNull(i)
		}
	}
	return h, nil
}

// contentHash returns the hash of the rows that were decoded, or the zero value if the job has none.
func (m *mapper) contentHash() model.ContentHash {
	if m.Conf.NoHash {
		return model.ContentHash{}
	}
	return m.hash.Sum()
}

// run reads all rows and writes them to d. If it fails, d is aborted. In any case the source is closed.
func (m *mapper) run(ctx context.Context, d destination) error {
	err := m.mapAll(ctx, d)
	if err == nil {
		err = m.finish(ctx, d)
	}
	if err != nil {
		err = errors.Join(err, d.abort(ctx))
	}
	return err
}

// mapAll gathers all rows. Afterwards no task reads rows any more, and the source is closed.
func (m *mapper) mapAll(ctx context.Context, d destination) error {
	m.feed = startFeed(ctx, m, m.last)
	err := m.gatherRuns(ctx, d)
	m.stopped.Store(true)
	m.feed.stop()
	m.crew.Lend(m.tasks.Wait)
	return errors.Join(cmp.Or(err, m.pages.Settle()), m.feed.queue.close())
}

func (m *mapper) gatherRuns(ctx context.Context, d destination) (err error) {
	defer parallel.Recover(&err)
	m.feed.allow(m.last, load{int64(m.RunRows), m.Budget(resources.Run), m.heldLimit()})
	for {
		first, _, err := m.feed.next(m.last)
		switch {
		case input.IsEnd(err):
			return nil
		case err != nil:
			return err
		case first == nil: // there were only files without rows
			continue
		}
		if err := m.freeMemory(ctx, d); err != nil {
			return err
		}
		r, err := m.nextRun(ctx, first)
		if err == nil {
			err = m.gather(ctx, r)
		}
		if err != nil {
			return err
		}
	}
}

// freeMemory lets the destination write or spill the rows of earlier runs. While memory is plentiful, nothing waits for
// the chunks that other threads finish, and nothing depends on their sizes.
func (m *mapper) freeMemory(ctx context.Context, d destination) error {
	if m.inRows == 0 {
		return nil
	}
	if err := m.cutOversized(ctx); err != nil {
		return err
	}
	settles := m.sorter != nil || m.storedRowBytes == 0 || m.pages.Bytes() > m.Budget(resources.Overlapping)
	collect := m.pages.Collect
	if settles {
		collect = m.pages.Settle
	}
	if err := collect(); err != nil {
		return err
	}
	err := d.freeMemory(ctx)
	if settles && m.unpaged == nil {
		m.storedRowBytes = max(m.pages.RowBytes(), 1)
	}
	return err
}

// finish completes the output, after the last run.
func (m *mapper) finish(ctx context.Context, d destination) (err error) {
	defer parallel.Recover(&err)
	if err := m.checkRows(); err != nil {
		return err
	}
	if err := m.endUnpaged(); err != nil {
		return err
	}
	// The destination needs the memory of the readers now.
	sorted := m.sorter != nil
	m.readers = nil
	m.keys = nil
	m.heavy.Store(nil)
	m.sorter = nil
	m.leaves, m.outputLeaves = nil, nil
	m.collected = parallel.Spares[block.Collected]{}
	m.bundles = parallel.Spares[block.Bundle]{}
	m.pages.EndReading()
	if sorted && m.Threads >= manyThreads && m.largestRun >= collectedBytes {
		runtime.GC()
	}
	return d.finish(ctx)
}

// collectedBytes is the size of a sorted run from which many threads collect its garbage at once. The merges then use
// that memory again. New memory takes longer, and so does the end of the process, where one thread frees all of it.
const collectedBytes = 256 << 20

// checkRows verifies that every row of the source was processed.
func (m *mapper) checkRows() error {
	rows := m.feed.queue.rows
	if hashed := m.hash.Sum().Rows; m.inRows != rows || hashed+m.unhashed != rows {
		return model.Failf(model.ReasonInternal, "map attempt %s: %d rows read, %d hashed and %d other ones of %d",
			m.Attempt, m.inRows, hashed, m.unhashed, rows)
	}
	return nil
}
