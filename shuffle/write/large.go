package write

import (
	"bytes"
	"context"
	"errors"
	"fmt"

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
	sorted := &sortedFile{bucketWriter: d}
	defer func() { err = errors.Join(err, sorted.close()) }()
	a, err := arrange.New(&d.Conf, d.out, d.encoding, &d.collected)
	if err != nil {
		return err
	}
	key := d.key(id)
	var pieces []merge.Piece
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
			err = sorted.add(crew, a, key.Bucket, p)
		}
		release()
		if err != nil {
			return err
		}
	}
	stored, err := sorted.pieces()
	if err != nil {
		return err
	}
	pieces = append(pieces, stored...)
	return d.withMerger(crew, false, pieces, func(m *merge.Merger) error {
		return m.Merge(ctx, crew, pieces, func(_ string, p *block.Piece, release func()) error {
			return d.write(crew, key, []*block.Piece{p}, func(*block.Piece) { release() })
		})
	})
}

// sortedFile is a scratch file with pieces that were sorted one by one.
type sortedFile struct {
	*bucketWriter
	w       *store.Writer // nil before the first piece
	buf     []byte
	decoded []int64 // size of each piece
	seg     model.Segment
	reader  *store.Reader
}

// add sorts a piece and writes it.
func (f *sortedFile) add(crew *parallel.Crew, a *arrange.Arranger, bucket uint32, p *block.Piece) (err error) {
	if f.w == nil {
		if f.w, err = store.NewWriter(f.FS, f.Dir, f.Attempt, f.nextFile()); err != nil {
			return err
		}
	}
	pieces, err := a.Arrange(crew, bucket, []*block.Piece{p})
	for _, p := range pieces {
		if f.buf, err = block.AppendPiece(f.buf[:0], p); err == nil {
			err = f.w.Append(model.PartitionKey{}, f.buf, p.Rows, p.Span)
		}
		f.decoded = append(f.decoded, merge.DecodedPiece(p))
		a.Recycle(p)
		if err != nil {
			return err
		}
	}
	return err
}

// pieces completes the file and returns its pieces.
func (f *sortedFile) pieces() (pieces []merge.Piece, err error) {
	if f.w == nil {
		return nil, nil
	}
	w := f.w
	f.w = nil
	if f.seg, err = w.Seal(); err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	if f.reader, err = store.Open(f.FS, f.seg); err != nil {
		return nil, err
	}
	for i, e := range f.reader.Entries() {
		pieces = append(pieces,
			merge.Stored(f.reader, e, f.decoded[i], parquet.Leaves(f.out), fmt.Sprintf("scratch of attempt %s", f.Attempt)))
	}
	return pieces, nil
}

// close removes the file.
func (f *sortedFile) close() error {
	var errs []error
	if f.w != nil {
		errs = append(errs, f.w.Abort())
	}
	if f.reader != nil {
		errs = append(errs, f.reader.Close())
	}
	if f.seg.DataPath != "" {
		errs = append(errs, store.Remove(f.FS, f.seg))
	}
	return errors.Join(errs...)
}
