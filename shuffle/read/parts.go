package read

import (
	"cmp"
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/arrange"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// mergedRuns is how many sorted runs of a large bucket one merge has memory for.
const mergedRuns = 32

// bucket collects the rows of one bucket until all have arrived, and then passes them to the sink in their order; see
// model.Partitioning.Parts.
//
// A bucket of a sort is larger than planned if the sample of the keys was not like the rest. Whenever its rows reach
// the limit, they become a sorted run, and the runs are merged at the end. Buckets of a random order have their planned
// number of rows.
type bucket struct {
	r         *reader
	arranger  *arrange.Arranger
	pieceRows int64 // of the pieces that the sink gets
	key       model.PartitionKey
	pieces    []sink.Piece
	bytes     int64 // of the decoded pieces
	runs      *held
	merger    *merge.Merger

	// left has the number of rows of the current partition that the sink does not have yet; 0 if it is unknown.
	left int64
}

func newBucket(r *reader, out *schema.Schema, c merge.Config) (*bucket, error) {
	a, err := arrange.New(&r.Conf, out, c.Block, new(parallel.Spares[block.Collected]))
	if err != nil {
		return nil, err
	}
	b := &bucket{r: r, arranger: a, pieceRows: a.PieceRows, runs: r.newHeld(r.leaves), merger: merge.New(c)}
	if p := &r.Conf.Partitioning; p.PartitionOf(r.Range.Lo) == p.PartitionOf(r.Range.Hi-1) {
		b.left = r.Range.Rows
	}
	return b, nil
}

// add adds a piece and owns it. It passes the previous bucket on if the piece begins another one.
func (b *bucket) add(ctx context.Context, crew *parallel.Crew, p *fetched) (err error) {
	size := decodedBytes(p.Piece.Piece) + merge.KeyMemory(p.Rows, b.r.Conf.KeyBytes)
	switch {
	case p.key != b.key:
		err = b.flush(ctx, crew)
	case b.bytes+size > b.r.limit(resources.Collecting) && b.r.Conf.Partitioning.Kind != model.PartitionShuffled:
		err = b.endRun(crew)
	}
	b.key, b.left = p.key, cmp.Or(b.left, p.Left)
	b.pieces = append(b.pieces, p.Piece)
	b.bytes += size
	return err
}

// decodedBytes is the memory that a piece needs while its rows are put into order: its own, or that of its widest leaf
// after decoding.
func decodedBytes(p *block.Piece) int64 {
	size := p.Size()
	for i := range p.Chunks {
		size = max(size, p.Chunks[i].ExpandedSize())
	}
	return size
}

// mergedRows returns the rows of a piece in the sorted run that is made of some pieces. They are few, because a merge
// decodes one piece of each run.
func (r *reader) mergedRows(pieces []sink.Piece) int64 {
	rows, size := int64(0), int64(1)
	for _, p := range pieces {
		rows += p.Rows
		size += merge.DecodedPiece(p.Piece)
	}
	decoded := size + merge.KeyMemory(rows, r.Conf.KeyBytes)
	return max(rows*r.limit(resources.Merges)/mergedRuns/decoded, 1)
}

func blocksOf(pieces []sink.Piece) []*block.Piece {
	return lists.Of(pieces, func(p sink.Piece) *block.Piece { return p.Piece })
}

// endRun sorts the collected rows into a run.
func (b *bucket) endRun(crew *parallel.Crew) error {
	hold := func(p sink.Piece) error { return b.runs.add(&fetched{key: b.key, Piece: p}) }
	return b.arrange(crew, b.r.mergedRows(b.pieces), hold)
}

// flush passes the rows on.
func (b *bucket) flush(ctx context.Context, crew *parallel.Crew) error {
	if !b.runs.any() {
		return b.arrange(crew, b.pieceRows, b.write)
	}
	err := b.endRun(crew)
	if err == nil {
		err = b.merger.Merge(ctx, crew, b.runs.pieces(), func(_ string, p *block.Piece, release func()) error {
			return b.write(sink.Piece{Piece: p, From: b.r.Attempt, Release: release})
		})
	}
	return errors.Join(err, b.runs.clear())
}

// arrange puts the collected rows into order, and passes them to a function that owns its piece.
func (b *bucket) arrange(crew *parallel.Crew, pieceRows int64, to func(sink.Piece) error) error {
	b.arranger.PieceRows = pieceRows
	pieces, err := b.arranger.Arrange(crew, b.key.Bucket, blocksOf(b.pieces))
	b.release()
	for _, p := range pieces {
		if err != nil {
			b.arranger.Recycle(p)
			continue
		}
		err = to(sink.Piece{Piece: p, From: b.r.Attempt, Release: func() { b.arranger.Recycle(p) }})
	}
	return err
}

// write passes a piece of the current bucket to the sink.
func (b *bucket) write(p sink.Piece) error {
	p.Left = b.left
	b.left = max(b.left-p.Rows, 0)
	return b.r.w.Append(b.r.Conf.Partitioning.KeyOfPartition(b.key), p)
}

// release releases the collected pieces.
func (b *bucket) release() {
	for _, p := range b.pieces {
		p.Release()
	}
	clear(b.pieces)
	b.pieces, b.bytes = b.pieces[:0], 0
}

// clear releases all pieces, and removes the files of runs.
func (b *bucket) clear() error {
	b.release()
	return b.runs.clear()
}
