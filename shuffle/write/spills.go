package write

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// spills reads the segments that an attempt has sealed because memory was short. The number of their pieces grows with
// the input, so only those of some partitions are in memory at a time; see open. Several goroutines may read them.
type spills struct {
	fs               vfs.FS
	attempt          model.AttemptID
	leaves           []*schema.Column
	segments         []model.Segment
	spilledForm      bool // see sealer.spilled
	readers          []*store.Reader
	partitions       map[model.PartitionKey][]spilled // in the order of their rows
	buffers          sync.Pool                        // *[]byte
	bytes, refetches atomic.Int64
}

// spilled is a piece in a segment.
type spilled struct {
	reader *store.Reader
	store.Entry
}

// spilledPieceBytes is the memory of a value of type spilled, rounded up for its sort keys.
const spilledPieceBytes = 128

// newSpills returns the reader of the segments that were sealed. No partition is open.
func (d *fused) newSpills() *spills {
	return &spills{fs: d.FS, attempt: d.Attempt, leaves: parquet.Leaves(d.out), segments: d.sealer.segments,
		spilledForm: d.sealer.spilled}
}

// numOpenable returns how many of the first partitions can be open together: at least one, if there is one.
func (d *fused) numOpenable(ids []uint32) int {
	room := d.Budget(resources.SpillIndex) / spilledPieceBytes
	for n, id := range ids {
		room -= d.sealer.counts[id].pieces
		if room < 0 {
			return max(n, 1)
		}
	}
	return len(ids)
}

// open finds the pieces of some partitions, and closes those that were open. It reads the index of every segment.
func (s *spills) open(sealer *sealer, ids []uint32) error {
	if err := s.close(); err != nil {
		return err
	}
	s.partitions = map[model.PartitionKey][]spilled{}
	for _, id := range ids {
		if n := sealer.counts[id].pieces; n > 0 {
			s.partitions[sealer.key(id)] = make([]spilled, 0, n)
		}
	}
	if len(s.partitions) == 0 {
		return nil
	}
	for _, seg := range s.segments {
		r, err := store.Open(s.fs, seg)
		if err != nil {
			return err
		}
		s.readers = append(s.readers, r)
		for _, e := range r.Entries() {
			pieces, ok := s.partitions[e.Key]
			if !ok {
				continue
			}
			if len(pieces) > 0 {
				e.Key = pieces[0].Key // one path for all pieces
			}
			s.partitions[e.Key] = append(pieces, spilled{r, e})
		}
		r.DropIndex()
	}
	return nil
}

// each calls do with every piece of an open partition, in the order of the rows.
func (s *spills) each(ctx context.Context, key model.PartitionKey, do func(sink.Piece) error) error {
	for _, e := range s.partitions[key] {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p, err := s.read(e)
		if err != nil {
			return err
		}
		if err := do(p); err != nil {
			return err
		}
	}
	return nil
}

// read returns one piece. Its Release returns the memory to the pool.
func (s *spills) read(e spilled) (sink.Piece, error) {
	buf, ok := s.buffers.Get().(*[]byte)
	if !ok {
		buf = new([]byte)
	}
	*buf = slices.Grow((*buf)[:0], int(e.Length))[:e.Length]
	p, err := s.readChecked(e, *buf)
	if err != nil {
		// Read again: the bytes can be wrong in memory and right on the disk.
		s.refetches.Add(1)
		if p, err = s.readChecked(e, *buf); err != nil {
			return sink.Piece{}, err
		}
	}
	return sink.Piece{Piece: p, From: s.attempt, Release: func() { s.buffers.Put(buf) }}, nil
}

// readChecked reads a piece into buf, which has its length, and verifies all of its bytes.
func (s *spills) readChecked(e spilled, buf []byte) (*block.Piece, error) {
	if s.spilledForm {
		p, err := s.readUnchecked(e, buf)
		if err != nil {
			return nil, err
		}
		return p, s.corruption(e, p.Check())
	}
	if _, err := e.reader.Read(e.Entry, buf); err != nil {
		return nil, err
	}
	s.bytes.Add(e.Length)
	p, err := block.DecodeVerified(s.leavesOf(e), buf, e.CRC)
	return p, s.corruption(e, err)
}

// readUnchecked is readChecked for a piece in the spilled form whose pages are all decoded afterwards.
// Decoding checks them.
func (s *spills) readUnchecked(e spilled, buf []byte) (*block.Piece, error) {
	if err := e.reader.ReadPart(e.Entry, 0, buf); err != nil {
		return nil, err
	}
	s.bytes.Add(e.Length)
	p, err := block.DecodeSpilled(s.leavesOf(e), buf, e.CRC)
	return p, s.corruption(e, err)
}

func (s *spills) leavesOf(e spilled) []*schema.Column {
	if e.Key.Shared() {
		return append(slices.Clip(s.leaves), partition.PathLeaf)
	}
	return s.leaves
}

// corruption adds the origin of a piece to an error about its bytes, which may be nil.
func (s *spills) corruption(e spilled, err error) error {
	if err == nil {
		return nil
	}
	return model.Failf(model.ReasonCorruption, "spilled data of attempt %s: %s: partition %s, piece %d: %w", s.attempt,
		e.reader.Path(), e.Key, e.Seq, err)
}

// discard releases the disk space of the partitions before an open one, in the segments that have pieces of it.
func (s *spills) discard(key model.PartitionKey) {
	for _, e := range s.partitions[key] {
		if e.Seq == 0 {
			e.reader.DiscardBefore(e.Entry)
		}
	}
}

func (s *spills) counters() model.FetchCounters {
	return model.FetchCounters{LocalBytes: s.bytes.Load(), Refetches: s.refetches.Load()}
}

func (s *spills) close() error {
	var errs []error
	for _, r := range s.readers {
		errs = append(errs, r.Close())
	}
	s.readers, s.partitions = nil, nil
	return errors.Join(errs...)
}
