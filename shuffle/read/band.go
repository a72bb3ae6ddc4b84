package read

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/arrange"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// band separates the partitions of a band; see model.Partitioning.Band.
//
// It collects pieces as long as they fit into memory. Such a run becomes new pieces for each partition, which go to a
// file unless the run is the whole band. So each row is written to scratch at most once, whatever the size of the band,
// and the rows of a partition keep the order of the input. The files go while the partitions are written.
type band struct {
	r         *reader
	separator *arrange.Arranger
	labels    *labels
	key       model.PartitionKey

	run   []sink.Piece
	bytes int64 // the memory that separating them takes
	made  []separated
	spool *store.Spool
	// spilled reports that pieces of the current band are in the spool.
	spilled bool
}

// separated is a piece of one partition, in memory or in a file.
type separated struct {
	key         model.PartitionKey
	rows, bytes int64
	piece       *block.Piece // nil if it is in a file, or was passed on
	spooled     store.Spooled
}

const (
	// separatedRowBytes is the memory of a row however few bytes it has in pages: its partition, its index twice, and
	// its code in the leaf that is being encoded.
	separatedRowBytes = 16
	// chunkBytes is the memory of the description of a chunk and of its pages.
	chunkBytes = 512
)

func newBand(r *reader, out *schema.Schema, o block.Options) (*band, error) {
	separator, err := arrange.NewSeparator(r.Conf, out, o)
	return &band{r: r, separator: separator, labels: newLabels(r.Conf.Partitioning.Band), spool: r.newSpool()}, err
}

func (b *band) any() bool { return len(b.run) > 0 }

// add adds a piece and owns it.
func (b *band) add(crew *parallel.Crew, p *fetched) error {
	size := decodedBytes(p.Piece.Piece) + p.Rows*separatedRowBytes + int64(len(p.Chunks))*chunkBytes
	if b.r.Conf.SortsRuns() {
		size += p.Rows*order.SortBytes + merge.KeyMemory(p.Rows, b.r.Conf.KeyBytes)
	}
	if b.any() && b.bytes+size > b.r.limit(resources.Collecting) {
		if err := b.endRun(crew, true); err != nil {
			p.Release()
			return err
		}
	}
	b.key = p.key
	b.run = append(b.run, p.Piece)
	b.bytes += size
	if err := b.labels.add(p.key.Bucket, p.Piece.Piece); err != nil {
		return model.Failf(model.ReasonCorruption, "map output %s: partition %s: %w", p.From, p.key, err)
	}
	return nil
}

// endRun separates the collected rows.
func (b *band) endRun(crew *parallel.Crew, spills bool) error {
	defer b.releaseRun()
	b.separator.PieceRows = max(b.r.Conf.PieceRows, 1)
	if spills && b.r.Conf.SortsRuns() {
		b.separator.PieceRows = min(b.separator.PieceRows, b.r.mergedRows(b.run))
	}
	keys, rows := b.labels.take()
	// A chunk takes memory even for one row, so very many partitions take several turns.
	most := pages.MaxPartitions(b.r.limit(resources.Merges), len(b.r.leaves))
	spills = spills || len(keys) > most
	for from := 0; from < len(keys); from += most {
		groups, err := b.separator.Separate(crew, blocksOf(b.run), rows[from:min(from+most, len(keys))])
		if err != nil {
			return err
		}
		first := len(b.made)
		for i, group := range groups {
			for _, p := range group {
				b.made = append(b.made, separated{key: keys[from+i], rows: p.Rows, bytes: p.Size(), piece: p})
			}
		}
		if !spills {
			continue
		}
		if err := b.spill(b.made[first:]); err != nil {
			return err
		}
	}
	return nil
}

// spill moves pieces to files.
func (b *band) spill(made []separated) error {
	b.spilled = true
	b.r.counters.spills++
	for i := range made {
		s := &made[i]
		parts, crc, err := s.piece.Parts(nil)
		if err != nil {
			return err
		}
		if s.spooled, err = b.spool.Append(parts, crc); err != nil {
			return err
		}
		b.r.counters.spilledBytes += s.spooled.Length
		b.separator.Recycle(s.piece)
		s.piece = nil
	}
	return b.spool.Flush()
}

// flush passes all partitions on, in their order.
func (b *band) flush(ctx context.Context, crew *parallel.Crew) error {
	if err := b.endRun(crew, b.spilled); err != nil {
		return err
	}
	slices.SortStableFunc(b.made, func(x, y separated) int { return x.key.Compare(y.key) })
	rule := &b.r.Conf.Partitioning
	if rule.Coalesce && len(rule.PartitionBy) == 0 {
		b.joinSmall()
	}
	partitionOf := func(s *separated) model.PartitionKey { return rule.KeyOfPartition(s.key) }
	left := map[model.PartitionKey]int64{}
	for i := range b.made {
		left[partitionOf(&b.made[i])] += b.made[i].rows
	}
	for i := range b.made {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		s := &b.made[i]
		p, err := b.load(s)
		if err != nil {
			return err
		}
		if rule.Band >= rule.Parts { // otherwise other bands have rows of the partition, too
			p.Left = left[partitionOf(s)]
			left[partitionOf(s)] -= s.rows
		}
		if err := b.r.giveInOrder(ctx, crew, p); err != nil {
			return err
		}
	}
	return b.clear()
}

// joinSmall gives neighbouring partitions that fill only one file the number of the first of them. The coordinator does
// that in other jobs, but knows only the sizes of bands.
func (b *band) joinSmall() {
	var sizes []int64
	var starts []int // of each partition in made
	for i, s := range b.made {
		if i == 0 || s.key != b.made[i-1].key {
			sizes, starts = append(sizes, 0), append(starts, i)
		}
		sizes[len(sizes)-1] += s.bytes
	}
	starts = append(starts, len(b.made))
	for _, g := range layout.Coalesce(sizes, b.r.Conf.TargetFileBytes, b.r.Conf.Partitioning.MinBytes) {
		joined := b.made[starts[g[0]]:starts[g[1]]]
		for i := range joined {
			joined[i].key = joined[0].key
		}
	}
}

// load returns a piece, which the caller then owns.
func (b *band) load(s *separated) (*fetched, error) {
	r := b.r
	p := &fetched{key: s.key, Piece: sink.Piece{Piece: s.piece, From: r.Attempt}}
	if s.piece != nil {
		s.piece = nil
		p.Release = func() { b.separator.Recycle(p.Piece.Piece) }
		return p, nil
	}
	buf := r.Buffers.Get(int(s.spooled.Length))
	p.Release = func() {
		r.Buffers.Put(buf)
		buf = nil
	}
	data, err := b.spool.Take(s.spooled, buf)
	if err == nil {
		if p.Piece.Piece, err = block.DecodeVerified(r.leaves, data, s.spooled.CRC); err == nil {
			return p, nil
		}
		err = model.Failf(model.ReasonCorruption, "scratch of attempt %s: partition %s: %w", r.Attempt, s.key, err)
	}
	p.Release()
	return nil, err
}

func (b *band) releaseRun() {
	for _, p := range b.run {
		p.Release()
	}
	b.run, b.bytes = nil, 0
}

// clear releases all pieces, and removes their files.
func (b *band) clear() error {
	b.releaseRun()
	for _, s := range b.made {
		if s.piece != nil {
			b.separator.Recycle(s.piece)
		}
	}
	b.made, b.spilled = nil, false
	return b.spool.Clear()
}
