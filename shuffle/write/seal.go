package write

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// sealer writes partitions of the page store to map outputs.
type sealer struct {
	*attempt
	segments []model.Segment
	counts   map[uint32]count // in all segments, by partition
	// files is the number of segments that one seal writes at the same time, each with other partitions.
	files int
	// spilled reports that pieces are written in the form of block.DecodeSpilled.
	spilled bool
	// closed, if set, is called for each partition before it is written.
	closed func(id uint32, p pages.Partition)
	// sealed, if set, is called with the pieces of each segment.
	sealed func([]store.Entry)
}

// count is the size of a partition.
type count struct {
	pieces, rows int64
	expanded     int64 // see block.Chunk.ExpandedSize
}

func newSealer(a *attempt) *sealer { return &sealer{attempt: a, counts: map[uint32]count{}, files: 1} }

// sealAll closes the open chunks of some partitions, seals the partitions and removes them from the page store.
func (s *sealer) sealAll(ctx context.Context, ids []uint32) error {
	if err := s.seal(ctx, ids); err != nil {
		return err
	}
	for _, id := range ids {
		p := s.pages.Partition(id)
		p.Drop(p.NumPieces())
	}
	s.pages.Measure()
	return nil
}

// closeSome closes the open chunks of the first partitions, up to a part of the budget, but of at least one partition.
// It returns their number. Closed pages need additional memory until they are written.
func (s *sealer) closeSome(ctx context.Context, ids []uint32) (n int, err error) {
	for size := int64(0); n < len(ids) && (n == 0 || size < s.Budget(resources.Closing)); n++ {
		size += s.pages.Partition(ids[n]).Memory()
	}
	return n, s.pages.Close(ctx, ids[:n])
}

// seal closes partitions and writes them to new segments: partitions in the order of their keys, pieces in the order of
// their rows. It sorts ids in the same order. Without partitions it writes nothing. It releases the memory of the
// pages; the caller must then drop the pieces from the page store.
func (s *sealer) seal(ctx context.Context, ids []uint32) (err error) {
	sortByKey(ids, s.key)
	var writers []*store.Writer
	defer func() {
		for _, w := range writers {
			err = errors.Join(err, w.Abort())
		}
	}()
	for i := range min(s.files, len(ids)) {
		w, err := store.NewWriter(s.FS, s.Dir, s.Attempt, len(s.segments)+i)
		if err != nil {
			return err
		}
		w.Uncached = s.Uncached
		writers = append(writers, w)
	}
	for len(ids) > 0 {
		s.shrink()
		n, err := s.closeSome(ctx, ids)
		if err != nil {
			return err
		}
		if err := s.writeAll(ctx, writers, ids[:n]); err != nil {
			return err
		}
		ids = ids[n:]
	}
	for _, w := range writers {
		seg, err := w.Seal()
		if err != nil {
			return err
		}
		s.segments = append(s.segments, seg)
		if s.sealed != nil {
			s.sealed(w.Entries())
		}
	}
	return nil
}

// writeAll divides closed partitions among the writers.
func (s *sealer) writeAll(ctx context.Context, writers []*store.Writer, ids []uint32) error {
	for _, id := range ids {
		p := s.pages.Partition(id)
		before := s.counts[id]
		s.counts[id] = count{
			pieces: before.pieces + int64(p.NumPieces()), rows: before.rows + p.ClosedRows(),
			expanded: before.expanded + p.ClosedExpanded(),
		}
		if s.closed != nil {
			s.closed(id, p)
		}
	}
	return parallel.Each(ctx, len(writers), len(writers), func(first int) error {
		for i := first; i < len(ids); i += len(writers) {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err := s.write(writers[first], ids[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// write appends the pieces of a closed partition to a segment.
func (s *sealer) write(w *store.Writer, id uint32) error {
	p := s.pages.Partition(id)
	var piece block.Piece
	frame := piece.Parts
	if s.spilled {
		frame = piece.SpilledParts
	}
	for i := range p.NumPieces() {
		if err := p.Load(i, &piece); err != nil {
			return fmt.Errorf("partition %s: %w", s.key(id), err)
		}
		parts, crc, err := frame(make([][]byte, 0, 2*len(piece.Chunks)+2))
		if err != nil {
			return err
		}
		if err := w.AppendParts(s.key(id), parts, crc, piece.Rows, piece.Span); err != nil {
			return err
		}
		s.pages.Recycle(&piece)
	}
	return nil
}

// bytes returns the size of all segments.
func (s *sealer) bytes() (n int64) {
	for _, seg := range s.segments {
		n += seg.DataBytes
	}
	return n
}

// sortByKey sorts partitions by their keys.
func sortByKey(ids []uint32, key func(uint32) model.PartitionKey) {
	slices.SortFunc(ids, func(a, b uint32) int { return key(a).Compare(key(b)) })
}

// remove deletes all segments.
func (s *sealer) remove() error {
	var errs []error
	for _, seg := range s.segments {
		errs = append(errs, store.Remove(s.FS, seg))
	}
	s.segments = nil
	return errors.Join(errs...)
}
