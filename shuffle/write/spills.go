package write

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquet"
	"github.com/sluice-engine/sluice/internal/vfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// spills reads the segments that an attempt has sealed because memory was short. Several goroutines may use it.
type spills struct {
	attempt          model.AttemptID
	leaves           []*schema.Column
	readers          []*store.Reader
	buffers          sync.Pool // *[]byte
	bytes, refetches atomic.Int64
}

// openSpills opens every segment.
func openSpills(fsys vfs.FS, out *schema.Schema, attempt model.AttemptID, segments []model.Segment) (*spills, error) {
	s := &spills{attempt: attempt, leaves: parquet.Leaves(out)}
	for _, seg := range segments {
		r, err := store.Open(fsys, seg)
		if err != nil {
			return nil, errors.Join(err, s.close())
		}
		s.readers = append(s.readers, r)
	}
	return s, nil
}

// rows is the number of spilled rows of a partition.
func (s *spills) rows(key model.PartitionKey) (n int64) {
	for _, r := range s.readers {
		for _, e := range r.Partition(key) {
			n += e.Rows
		}
	}
	return n
}

// each calls do with every piece of a partition, in the order of the rows.
func (s *spills) each(ctx context.Context, key model.PartitionKey, do func(sink.Piece) error) error {
	for _, r := range s.readers {
		for _, e := range r.Partition(key) {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			p, err := s.read(r, e)
			if err != nil {
				return err
			}
			if err := do(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// read returns one piece. Its Release returns the memory to the pool.
func (s *spills) read(r *store.Reader, e store.Entry) (sink.Piece, error) {
	buf, ok := s.buffers.Get().(*[]byte)
	if !ok {
		buf = new([]byte)
	}
	data, err := r.Read(e, *buf)
	if err != nil {
		// Read again: the bytes can be wrong in memory and right on the disk.
		s.refetches.Add(1)
		if data, err = r.Read(e, *buf); err != nil {
			return sink.Piece{}, err
		}
	}
	*buf = data
	s.bytes.Add(e.Length)
	leaves := s.leaves
	if e.Key.Shared() {
		leaves = append(leaves[:len(leaves):len(leaves)], partition.PathLeaf)
	}
	p, err := block.DecodeVerified(leaves, data, e.CRC)
	if err != nil {
		return sink.Piece{}, model.Failf(model.ReasonCorruption, "spilled data of attempt %s: partition %s, piece %d: %w",
			s.attempt, e.Key, e.Seq, err)
	}
	return sink.Piece{Piece: p, From: s.attempt, Release: func() { s.buffers.Put(buf) }}, nil
}

// discard releases the disk space of the partitions below key.
func (s *spills) discard(key model.PartitionKey) {
	for _, r := range s.readers {
		r.Discard(key)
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
	s.readers = nil
	return errors.Join(errs...)
}
