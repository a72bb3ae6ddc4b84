package write

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// mergers is a pool of idle mergers. Their scratch files are numbered after the segments of the attempt.
type mergers struct {
	whole  parallel.Spares[merge.Merger] // of partitions with one value
	shared parallel.Spares[merge.Merger] // of shared partitions
	next   atomic.Int64                  // number of scratch files so far
	// spareBytes is the part of the page store's half of the budget that is free after the last run.
	spareBytes int64
}

// withMerger calls do with a merger. A large merge, which needs more than its share if all threads merge, waits until
// fewer than largeMerges others run.
func (d *fused) withMerger(crew *parallel.Crew, shared bool, pieces []merge.Piece,
	do func(m *merge.Merger) error) error {
	bytes := merge.Bytes(pieces) + merge.KeyMemory(merge.Rows(pieces), d.Conf.KeyBytes)
	threads := 1
	if bytes > d.mergeBytes()*largeMerges/int64(d.Threads) {
		threads = d.Threads
		crew.Enter(d.merging)
		defer func() { <-d.merging }()
	}
	pool := &d.mergers.whole
	if shared {
		pool = &d.mergers.shared
	}
	m := pool.Get()
	if m == nil {
		var err error
		if m, err = d.newMerger(shared); err != nil {
			return err
		}
	}
	defer pool.Put(m, 0)
	m.Threads, m.SpareBytes = threads, d.mergers.spareBytes/largeMerges
	return do(m)
}

func (d *fused) newMerger(shared bool) (*merge.Merger, error) {
	keyer, err := order.ForJob(d.out, &d.Conf)
	if err != nil {
		return nil, err
	}
	leaves := parquet.Leaves(d.out)
	if shared {
		if keyer, err = keyer.Behind(partition.PathLeaf, len(leaves)); err != nil {
			return nil, err
		}
		leaves = append(leaves, partition.PathLeaf)
	}
	return merge.New(merge.Config{
		Leaves: leaves, Keyer: keyer, Split: shared, Block: d.orderedEncoding(), PieceRows: d.Conf.PieceRows,
		KeyBytes: d.Conf.KeyBytes, MemoryBytes: d.mergeBytes(), FS: d.FS, Dir: d.Dir, Attempt: d.Attempt,
		MaxPieceBytes: resources.MaxPieceBytes(&d.Conf, d.WholeBytes),
		NextFile:      d.nextFile, Revise: d.isGroup(d.Conf.PieceRows),
	}), nil
}

// nextFile returns the number of the next scratch file.
func (d *fused) nextFile() int { return len(d.sealer.segments) + int(d.mergers.next.Add(1)) - 1 }

// Merges use a quarter of the memory: at most largeMerges large ones run at the same time, and each merges mergedRuns
// runs. If there are more runs, some are merged into a file first. These limits do not depend on the number of threads,
// so the output does not depend on it either.
const (
	largeMerges = 2
	mergedRuns  = 32
)

// mergesAtOnce is how many large merges run at the same time. With many leaves it is one: each merge has buffers and
// encoders for all of them, and the leaves of one merge are enough work for all threads.
func mergesAtOnce(a *attempt) int {
	if a.out.NumColumns() > merge.ManyLeaves {
		return 1
	}
	return largeMerges
}

// minMergedChunk is the least mean size of the chunks in a piece that will be merged. With many columns, smaller chunks
// would need more memory for their descriptions than for their values.
const minMergedChunk = 1 << 10

// mergedRows is the number of rows in a piece that will be merged.
func (m *mapper) mergedRows(r *run) int64 {
	if !m.rules.AnyCut {
		return m.Conf.PieceRows
	}
	rows := m.mergeBytes() / mergedRuns * r.rows / max(r.memory+r.growth, 1)
	least := minMergedChunk * int64(len(m.leaves)) * r.rows / max(r.expanded, 1)
	return min(max(rows, min(least, minMergedChunk), 1), m.Conf.PieceRows)
}

// makeRoomForMerges spills after the last run too, if memory was short before and partitions must be merged. Merges
// need their share of the budget in addition to the page store, and encoders for each leaf.
func (d *fused) makeRoomForMerges(ctx context.Context) error {
	if d.Conf.SortsRuns() {
		defer d.shrinkForSorts()
	}
	d.mergers.spareBytes = max(d.Budget(resources.Pages)-d.usedBytes(), 0)
	overlaps := func(id uint32) bool { return d.pages.Partition(id).Overlaps() }
	fits := d.usedBytes() <= d.Budget(resources.Pages)
	if d.spills == 0 || fits || !slices.ContainsFunc(d.pages.Partitions(), overlaps) {
		return nil
	}
	defer d.shrink()
	return d.spill(ctx)
}

// shrinkForSorts releases more idle buffers than shrink does, because keys and decoded values are on the heap.
func (d *fused) shrinkForSorts() { d.Buffers.Shrink(d.Budget(resources.SortBuffers)) }

// merge merges the pieces of a partition, in memory and spilled, and passes them to the sink.
func (d *fused) merge(ctx context.Context, crew *parallel.Crew, id uint32, p *sink.Partition,
	spillReader *spills) error {
	pieces := d.sortedPieces(id, spillReader)
	left := merge.Rows(pieces)
	p.Share(crew)
	return d.withMerger(crew, false, pieces, func(m *merge.Merger) error {
		return m.Merge(ctx, crew, pieces, func(_ string, b *block.Piece, release func()) error {
			left -= b.Rows
			return p.Append(sink.Piece{Piece: b, From: d.Attempt, Release: release, Left: left + b.Rows})
		})
	})
}

// isGroup reports whether a piece with a number of rows is about a row group by the plan.
func (a *attempt) isGroup(rows int64) bool {
	c := &a.Conf
	return c.PieceBytes() == c.RowGroupBytes && !c.Partitioning.TwoLevels && 2*rows >= c.PieceRows
}

// splitShared passes the values of a shared partition to the sink, each as a partition of its own.
func (d *fused) splitShared(ctx context.Context, crew *parallel.Crew, id uint32, spillReader *spills) error {
	var p *sink.Partition
	var text string // of the key of p
	end := func() error {
		if p == nil {
			return nil
		}
		last := p
		p = nil
		return last.Close()
	}
	pieces := d.sortedPieces(id, spillReader)
	err := d.withMerger(crew, true, pieces, func(m *merge.Merger) error {
		return m.Merge(ctx, crew, pieces, func(path string, b *block.Piece, release func()) error {
			if path != text {
				if err := end(); err != nil {
					release()
					return err
				}
			}
			if p == nil {
				key, err := partition.GroupedKey(path)
				if err != nil {
					release()
					return err
				}
				text, p = path, d.w.Partition(key)
			}
			return p.Append(sink.Piece{Piece: b, From: d.Attempt, Release: release})
		})
	})
	if err != nil {
		return err
	}
	return end()
}

// sortedPieces returns the pieces of a partition whose rows are sorted.
func (d *fused) sortedPieces(id uint32, spillReader *spills) []merge.Piece {
	sealed := d.sealer.counts[id]
	pieces := spillReader.pieces(d.key(id), sealed.expanded/max(sealed.rows, 1))
	held := d.pages.Partition(id)
	for i := range held.NumPieces() {
		pieces = append(pieces, merge.Piece{
			Span: held.Span(i), Rows: held.PieceRows(i), Bytes: merge.Decoded(held.PieceSize(i), held.ExpandedSize(i)),
			Load: func() (*block.Piece, func(), error) { return d.load(id, i) },
		})
	}
	return pieces
}

// pieces returns the spilled pieces of an open partition, whose rows have a mean expanded size.
func (s *spills) pieces(key model.PartitionKey, rowBytes int64) (out []merge.Piece) {
	for _, e := range s.partitions[key] {
		out = append(out, merge.Piece{Span: *e.Span, Rows: e.Rows, Bytes: merge.Decoded(e.Length, e.Rows*rowBytes),
			Load: func() (*block.Piece, func(), error) {
				p, err := s.read(e)
				return p.Piece, p.Release, err
			}})
	}
	return out
}
