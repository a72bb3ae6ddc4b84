package write

import (
	"bytes"
	"context"
	"errors"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/arrange"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// A bucket is larger than planned if many rows have the same sort key, or if the sample of the keys was not
// representative. If it does not fit into memory, each of its pieces is sorted separately, and then they are merged.
// Pieces whose rows have one key are passed on unchanged.

// isLarge reports whether a bucket does not fit into memory, and is merged.
func (d *bucketWriter) isLarge(id uint32) bool {
	return d.Conf.Partitioning.Kind != model.PartitionShuffled &&
		bucketCopies*max(d.size(id), d.widest[id]+d.pages.Partition(id).Widest(), d.keyBytes(id)) > d.MemoryBytes
}

// merge writes the rows of a large bucket. All of its pages must be in files, so that they can be loaded twice.
func (d *bucketWriter) merge(ctx context.Context, crew *parallel.Crew, id uint32, spillReader *spills) (err error) {
	for d.arrangers.Get() != nil { // the merge needs their memory
	}
	spool := &store.Spool{FS: d.FS, Dir: d.Dir, Attempt: d.Attempt, NextFile: d.nextFile,
		FileBytes: merge.SpoolFileBytes(d.mergeBytes())}
	defer func() { err = errors.Join(err, spool.Clear()) }()
	a, err := arrange.New(&d.Conf, d.out, d.encoding, &d.collected)
	if err != nil {
		return err
	}
	key := d.key(id)
	var pieces, stored []merge.Piece
	for _, load := range d.pieceLoaders(id, spillReader) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p, release, err := load()
		if err != nil {
			return err
		}
		span, inOrder, err := a.Span(p)
		if inOrder && bytes.Equal(span.Min, span.Max) {
			pieces = append(pieces, merge.Piece{Span: span, Rows: p.Rows, Bytes: merge.DecodedPiece(p), Load: load})
		} else if err == nil {
			decoded := merge.DecodedPiece(p) + merge.KeyMemory(p.Rows, d.Conf.KeyBytes)
			a.PieceRows = max(p.Rows*d.mergeBytes()/mergedRuns/decoded, 1)
			stored, err = d.appendSorted(crew, a, spool, stored, key.Bucket, p)
		}
		release()
		if err != nil {
			return err
		}
	}
	if err := spool.Flush(); err != nil {
		return err
	}
	pieces = append(pieces, stored...)
	return d.withMerger(crew, false, pieces, func(m *merge.Merger) error {
		return m.Merge(ctx, crew, pieces, func(_ string, p *block.Piece, release func()) error {
			return d.write(crew, key, []*block.Piece{p}, func(*block.Piece) { release() })
		})
	})
}

// appendSorted sorts a piece, writes it to a spool, and appends its new pieces to stored.
func (d *bucketWriter) appendSorted(crew *parallel.Crew, a *arrange.Arranger, spool *store.Spool, stored []merge.Piece,
	bucket uint32, p *block.Piece) ([]merge.Piece, error) {
	sorted, err := a.Arrange(crew, bucket, []*block.Piece{p})
	leaves := parquet.Leaves(d.out)
	for _, b := range sorted {
		if err == nil {
			var piece merge.Piece
			piece, err = merge.Store(spool, b, leaves, d.Attempt)
			stored = append(stored, piece)
		}
		a.Recycle(b)
	}
	if err != nil {
		return nil, err
	}
	return stored, spool.Divide()
}
