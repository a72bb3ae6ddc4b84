package write

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/arrange"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// bucketWriter writes partitions that consist of several buckets, each small enough to be put into order in memory; see
// model.Partitioning.Parts. During mapping it only seals segments. At the end it loads one bucket after another,
// arranges its rows, and writes them. Several buckets are arranged at the same time. Those of one partition are written
// in their order.
type bucketWriter struct {
	*fused
	arrangers parallel.Spares[arranger]
	collected parallel.Spares[block.Collected]
	widest    map[uint32]int64         // by bucket: the sum of pages.Partition.Widest over its sealed rows
	outputs   map[uint32]*bucketOutput // by the number of the partition
	limits    arrange.Limits           // of the open buckets
}

// bucketOutput is a partition of the output. Its buckets use it one after another.
type bucketOutput struct {
	partition *sink.Partition // nil before the first piece
	left      int64           // rows that are not written yet
}

// maxSealedFiles limits the segments of one spill. All segments are open at the end.
const maxSealedFiles = 4

func newBucketWriter(f *fused) *bucketWriter {
	d := &bucketWriter{fused: f, widest: map[uint32]int64{}}
	d.sealer.spilled = true
	d.sealer.files = min(d.Threads, maxSealedFiles)
	d.sealer.closed = func(id uint32, p pages.Partition) {
		d.widest[id] += p.Widest()
		for i := range p.NumPieces() {
			d.sealed[id] += p.PieceSize(i)
		}
	}
	return d
}

// leavesPartsUncompressed reports whether the rows of a run stay in memory until their buckets are arranged, even
// without compression. All of their pages are decoded then, so compressing them would only take time.
//
// If not all rows fit in this way, the first ones do, as long as there is room for the others in compressed pages.
func (m *mapper) leavesPartsUncompressed(ctx context.Context, r *run) (bool, error) {
	if !m.rules.AnyCut || m.Conf.Partitioning.Parts == 0 {
		return false, nil
	}
	rowBytes := max(r.decoded/max(r.rows, 1), m.storedRowBytes) + m.Conf.KeyBytes
	if rowBytes*m.expectedRows(r) <= m.Budget(resources.Uncompressed) {
		return true, nil
	}
	if m.compressed || m.Rows == 0 {
		return false, nil
	}
	if err := m.pages.Settle(); err != nil { // otherwise the size would depend on the threads
		return false, err
	}
	planned := float64(m.Conf.PieceBytes()) / float64(max(m.Conf.PieceRows, 1))
	later := int64(scatteredGrowth * planned * float64(max(m.Rows-m.inRows-r.rows, 0)))
	if m.pages.Bytes()+r.expanded+later <= m.Budget(resources.PartlyUncompressed) {
		return true, nil
	}
	return false, m.pages.Close(ctx, m.pages.Partitions()) // an open chunk would keep its codec
}

// scatteredGrowth allows for rows that compress worse in their buckets than the plan expects for the output.
const scatteredGrowth = 1.25

// freeMemory seals all buckets. Unlike pages in files, a segment needs no memory for each page, and is read from its
// beginning to its end.
func (d *bucketWriter) freeMemory(ctx context.Context) error {
	defer d.shrink()
	if d.pages.Bytes() <= d.Budget(resources.Pages) {
		return nil
	}
	d.spills++
	return d.sealer.sealAll(ctx, d.pages.Partitions())
}

func (d *bucketWriter) finish(ctx context.Context) error {
	d.Meter.Enter(resources.Writing)
	ids := d.remaining()
	sortByKey(ids, d.key)
	if err := d.pages.Close(ctx, d.pages.Partitions()); err != nil {
		return err
	}
	d.pages.ReleaseDictionaries()
	d.shrinkForSorts()
	d.outputs = map[uint32]*bucketOutput{}
	for _, id := range ids {
		number := d.numberOf(id)
		if d.outputs[number] == nil {
			d.outputs[number] = new(bucketOutput)
		}
		d.outputs[number].left += d.bucketRows(id)
	}
	var err error
	if slices.ContainsFunc(ids, d.isLarge) {
		err = d.pages.PageOut(ctx)
		d.spills++
	}
	spillReader := d.newSpills()
	for err == nil && len(ids) > 0 {
		n := d.numOpenable(ids)
		if err = spillReader.open(d.sealer, ids[:n]); err == nil {
			err = d.writeAll(ctx, ids[:n], spillReader)
		}
		ids = ids[n:]
	}
	if err == nil {
		d.releaseHeap()
		err = errors.Join(spillReader.close(), d.removeSegments(ctx))
	}
	return d.removeScratch(spillReader, err)
}

// longBacklogBytes take about as long to write as the heap of a sort takes to free.
const longBacklogBytes = 64 << 20

// releaseHeap returns the memory of the arrangers to the system while row groups still wait for their files. Many
// threads are idle then, the page cache needs that memory, and at the end of the process one thread would free it.
func (d *bucketWriter) releaseHeap() {
	if d.w.Backlog() < longBacklogBytes {
		return
	}
	d.arrangers, d.collected = parallel.Spares[arranger]{}, parallel.Spares[block.Collected]{}
	debug.FreeOSMemory()
}

// numberOf returns the number of the partition of a bucket.
func (d *bucketWriter) numberOf(id uint32) uint32 {
	return d.Conf.Partitioning.PartitionOf(d.key(id).Bucket)
}

// removeSegments removes the segments with all threads, because the system takes long to free their page cache.
func (d *bucketWriter) removeSegments(ctx context.Context) error {
	segments := d.sealer.segments
	return parallel.Each(ctx, d.Threads, len(segments), func(i int) error { return store.Remove(d.FS, segments[i]) })
}

// writeAll arranges and writes the buckets. ids are in their order.
func (d *bucketWriter) writeAll(ctx context.Context, ids []uint32, spillReader *spills) error {
	var next atomic.Int64
	var failed atomic.Bool
	var buckets int
	buckets, d.limits = d.concurrency(ids)
	slots := make(chan struct{}, buckets)
	// Only one large bucket is merged at a time, and segments release their disk space from the beginning.
	oneWriter := d.Uncached || slices.ContainsFunc(ids, d.isLarge)
	turns := make([]chan struct{}, len(ids)+1) // turns[i] blocks bucket i until the bucket before it is written
	for i := range turns {
		turns[i] = make(chan struct{}, 1)
		if i > 0 {
			turns[i] <- struct{}{}
		}
	}
	return parallel.EachCrew(ctx, d.Threads, len(ids), func(_ int, crew *parallel.Crew) (err error) {
		crew.Enter(slots)
		defer func() { <-slots }()
		i := next.Add(1) - 1 // buckets get a slot in their order, so that the next one to write always has one
		defer func() { <-turns[i+1] }()
		large := d.isLarge(ids[i])
		var pieces []*block.Piece
		var recycle func(*block.Piece)
		if !large {
			pieces, recycle, err = d.arrange(ctx, crew, ids[i], spillReader)
		}
		if oneWriter || (i > 0 && d.numberOf(ids[i-1]) == d.numberOf(ids[i])) {
			crew.Enter(turns[i])
		}
		if err != nil || failed.Load() {
			failed.Store(true)
			for _, p := range pieces {
				recycle(p)
			}
			return err
		}
		if large {
			err = d.merge(ctx, crew, ids[i], spillReader)
		} else {
			err = d.write(crew, d.key(ids[i]), pieces, recycle)
		}
		if err != nil {
			failed.Store(true)
		}
		if d.Uncached {
			spillReader.discard(d.key(ids[i]))
		}
		d.shrinkForSorts()
		return err
	})
}

// bucketRows returns the number of rows of a closed bucket.
func (d *bucketWriter) bucketRows(id uint32) int64 {
	return d.sealer.counts[id].rows + d.pages.Partition(id).ClosedRows()
}

// keyBytes estimates the size of the keys of a closed bucket, if they are long.
func (d *bucketWriter) keyBytes(id uint32) int64 { return d.bucketRows(id) * d.Conf.KeyBytes }

// bucketCopies is the number of copies of a bucket in memory while it is arranged: stored, decoded, and encoded again.
const bucketCopies = 3

// The memory of a row while its bucket is arranged, however few bytes it has in pages.
const (
	// arrangedRowBytes is for its place in the sort, its index and its key.
	arrangedRowBytes = order.SortBytes + 4 + 16
	// encodedRowBytes is for its codes and their dictionary, in each leaf that is being encoded.
	encodedRowBytes = 20
	// leastLeaves is the number of leaves that are encoded at a time with any budget. Parts are planned for it.
	leastLeaves = 2
)

// concurrency returns how many buckets are arranged at the same time, and the limits for each of them. Many threads
// share buckets: then the first ones are written while the later ones are arranged in the same memory.
func (d *bucketWriter) concurrency(ids []uint32) (buckets int, each arrange.Limits) {
	bucketBytes, leafBytes := int64(1), int64(1) // bucketBytes includes one leaf
	for _, id := range ids {
		rows := d.bucketRows(id)
		size, widest := d.size(id), d.widest[id]+d.pages.Partition(id).Widest()
		bucketBytes = max(bucketBytes, bucketCopies*(size+d.keyBytes(id))+max(widest-size, 0)+rows*arrangedRowBytes)
		leafBytes = max(leafBytes, widest+rows*encodedRowBytes)
	}
	room := d.roomToWrite()
	buckets = min(d.Threads, len(ids), max(d.Threads/3+3, len(ids)/4), int(max(room/bucketBytes, 1)))
	spare := room/int64(buckets) - bucketBytes
	if buckets == d.Threads { // a thread helps another bucket only while its own one encodes no leaf
		return buckets, arrange.Limits{}
	}
	return buckets, arrange.Limits{
		Leaves: max(1+int(max(spare, 0)/leafBytes), leastLeaves/buckets),
		Tight:  spare < 0 && d.Threads > leastLeaves,
	}
}

// arranger is the memory for one bucket at a time.
type arranger struct {
	*arrange.Arranger
	spilled []byte // the pieces of the bucket that were read from segments
}

// arrange returns the rows of a bucket in their order, and the function that releases a piece.
func (d *bucketWriter) arrange(ctx context.Context, crew *parallel.Crew, id uint32,
	spillReader *spills) (pieces []*block.Piece, recycle func(*block.Piece), err error) {
	a, err := d.arranger()
	if err != nil {
		return nil, nil, err
	}
	defer d.arrangers.Put(a, 0)
	a.Revise, a.Limits = d.isGroup(d.bucketRows(id)), d.limits
	var held []*block.Piece
	for i := range d.pages.Partition(id).NumPieces() {
		p, release, err := d.load(id, i)
		if err != nil {
			return nil, nil, err
		}
		defer release()
		held = append(held, p)
	}
	key := d.key(id)
	entries := spillReader.partitions[key]
	loaded, err := a.load(ctx, entries, spillReader.readUnchecked)
	if err == nil {
		pieces, err = a.Arrange(crew, key.Bucket, append(loaded, held...))
		if len(entries) == 0 || !errors.Is(err, block.ErrCorrupt) {
			return pieces, a.Recycle, err
		}
	}
	// Read again: the bytes can be wrong in memory and right on the disk. If they are not, the error names the file.
	spillReader.refetches.Add(1)
	if loaded, err = a.load(ctx, entries, spillReader.readChecked); err != nil {
		return nil, nil, err
	}
	pieces, err = a.Arrange(crew, key.Bucket, append(loaded, held...))
	return pieces, a.Recycle, err
}

// arranger returns an arranger that is not in use.
func (d *bucketWriter) arranger() (*arranger, error) {
	if a := d.arrangers.Get(); a != nil {
		return a, nil
	}
	a, err := arrange.New(&d.Conf, d.out, d.orderedEncoding(), &d.collected)
	return &arranger{Arranger: a}, err
}

// load reads the spilled pieces of a bucket. They are valid until the next call.
func (a *arranger) load(ctx context.Context, entries []spilled,
	read func(spilled, []byte) (*block.Piece, error)) (pieces []*block.Piece, err error) {
	size := int64(0)
	for _, e := range entries {
		size += e.Length
	}
	if int64(len(a.spilled)) < size {
		a.spilled = make([]byte, size+size/8) // buckets differ by some percent
	}
	rest := a.spilled
	for _, e := range entries {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		p, err := read(e, rest[:e.Length])
		if err != nil {
			return nil, err
		}
		pieces, rest = append(pieces, p), rest[e.Length:]
	}
	return pieces, nil
}

// pieceLoaders returns the functions that load the pieces of a bucket, in the order of the input.
func (d *bucketWriter) pieceLoaders(id uint32, spillReader *spills) (all []func() (*block.Piece, func(), error)) {
	for _, e := range spillReader.partitions[d.key(id)] {
		all = append(all, func() (*block.Piece, func(), error) {
			p, err := spillReader.read(e)
			return p.Piece, p.Release, err
		})
	}
	for i := range d.pages.Partition(id).NumPieces() {
		all = append(all, func() (*block.Piece, func(), error) { return d.load(id, i) })
	}
	return all
}

// write passes the pieces of a bucket to the sink, and closes the partition after its last row.
func (d *bucketWriter) write(crew *parallel.Crew, key model.PartitionKey, pieces []*block.Piece,
	recycle func(*block.Piece)) error {
	key = d.Conf.Partitioning.KeyOfPartition(key)
	out := d.outputs[key.Bucket]
	var err error
	for _, p := range pieces {
		if err != nil {
			recycle(p)
			continue
		}
		if out.partition == nil {
			out.partition = d.w.Partition(key)
		}
		out.partition.Share(crew)
		out.partition.WriteBehind(d.spills == 0)
		piece := sink.Piece{Piece: p, From: d.Attempt, Release: func() { recycle(p) }, Left: out.left}
		out.left -= p.Rows
		if err = out.partition.Append(piece); err == nil && out.left == 0 {
			err = out.partition.Close()
		}
		out.partition.Share(nil)
	}
	return err
}
