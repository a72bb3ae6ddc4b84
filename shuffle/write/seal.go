package write

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// sealer writes partitions of the page store to map outputs.
type sealer struct {
	*attempt
	segments []model.Segment
	entries  [][]store.Entry // of each segment
	parts    [][]byte        // of a piece
}

func newSealer(a *attempt) *sealer { return &sealer{attempt: a} }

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

// sealedShare is the part of the budget that is closed before it is written: closed pages need additional memory until
// then.
const sealedShare = 16

// closeSome closes the open chunks of the first partitions, up to a part of the budget, but of at least one partition.
// It returns their number.
func (s *sealer) closeSome(ctx context.Context, ids []uint32) (n int, err error) {
	for size := int64(0); n < len(ids) && (n == 0 || size < s.MemoryBytes/sealedShare); n++ {
		size += s.pages.Partition(ids[n]).Memory()
	}
	return n, s.pages.Close(ctx, ids[:n])
}

// seal closes partitions and writes them to a new segment: partitions in the order of their keys, pieces in the order
// of their rows. It sorts ids in the same order. Without partitions it writes nothing. It releases the memory of the
// pages; the caller must then drop the pieces from the page store.
func (s *sealer) seal(ctx context.Context, ids []uint32) (err error) {
	if len(ids) == 0 {
		return nil
	}
	byKey(ids, s.key)

	w, err := store.NewWriter(s.FS, s.Dir, s.Attempt, len(s.segments))
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.Abort())
		}
	}()
	var piece block.Piece
	closed := 0
	for at, id := range ids {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if at == closed {
			s.shrink()
			n, err := s.closeSome(ctx, ids[at:])
			if err != nil {
				return err
			}
			closed += n
		}
		p := s.pages.Partition(id)
		for i := range p.NumPieces() {
			if err := p.Load(i, &piece); err != nil {
				return fmt.Errorf("partition %s: %w", s.key(id), err)
			}
			parts, crc, err := piece.Parts(s.parts[:0])
			if err != nil {
				return err
			}
			if err := w.AppendParts(s.key(id), parts, crc, piece.Rows, piece.Span); err != nil {
				return err
			}
			s.parts = parts
			s.pages.Recycle(&piece)
		}
	}
	seg, err := w.Seal()
	if err != nil {
		return err
	}
	s.segments = append(s.segments, seg)
	s.entries = append(s.entries, w.Entries())
	return nil
}

// bytes returns the size of all segments.
func (s *sealer) bytes() (n int64) {
	for _, seg := range s.segments {
		n += seg.DataBytes
	}
	return n
}

// byKey sorts partitions by their keys.
func byKey(ids []uint32, key func(uint32) model.PartitionKey) {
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
