package read

import (
	"bytes"
	"context"
	"errors"
	"math"
	"sort"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Several tasks write a large sorted partition, each a range of its keys. Map tasks report a sample of the keys, from
// which the coordinator chooses the bounds. A task fetches the pieces that can have keys of its range, and removes the
// other rows from them. Rows with the same key need no order, so a bound can also lie between two map tasks.

// keyReader decodes the sort keys of pieces.
type keyReader struct {
	leaves []*schema.Column
	keyer  *order.Keyer
	keys   order.Keys
}

func (k *keyReader) decode(p *block.Piece, leaf int) (*vector.Vector, error) {
	v := new(vector.Vector)
	v.SetLeaf(k.leaves[leaf])
	if err := block.DecodeChunk(new(page.Decoder), k.leaves[leaf], &p.Chunks[leaf], v); err != nil {
		return nil, model.Failf(model.ReasonCorruption, "a map output: column %s: %w", k.leaves[leaf].Path(), err)
	}
	v.Index()
	return v, nil
}

// load sets keys to those of a piece.
func (k *keyReader) load(p *block.Piece) error {
	var vecs []*vector.Vector
	for _, leaf := range k.keyer.Leaves() {
		v, err := k.decode(p, leaf)
		if err != nil {
			return err
		}
		vecs = append(vecs, v)
	}
	k.keys.Reset()
	k.keyer.Append(&k.keys, vecs)
	return nil
}

// numBelow returns the number of keys below a bound, which can be the beginning of a key.
func (k *keyReader) numBelow(bound []byte) int {
	return sort.Search(k.keys.Len(), func(row int) bool { return bytes.Compare(k.at(row), bound) >= 0 })
}

func (k *keyReader) at(row int) []byte { return k.keys.AppendKey(nil, uint32(row)) }

// addTrimmed adds the rows of a piece that have some keys, and releases the piece.
func (r *reader) addTrimmed(crew *parallel.Crew, p *fetched, keys model.KeyRange) error {
	defer p.Release()
	k, whole := &r.keys, p.Piece.Piece
	if err := k.load(whole); err != nil {
		return err
	}
	from, to := k.numBelow(keys.From), int(p.Rows)
	if len(keys.To) > 0 {
		to = k.numBelow(keys.To)
	}
	if from == to {
		return nil
	}
	part := &block.Piece{Rows: int64(to - from), Chunks: make([]block.Chunk, len(r.leaves)),
		Span: new(order.NewSpan(k.at(from), k.at(to-1)))}
	encoding := r.sorter.Block
	encoding.Buffers = nil // the garbage collector releases the part
	err := crew.Each(len(r.leaves), func(leaf int) error {
		v, err := k.decode(whole, leaf)
		if err != nil {
			return err
		}
		var view vector.Vector
		v.Slice(&view, from, to)
		part.Chunks[leaf], err = block.EncodeChunk(r.leaves[leaf], encoding, nil, &view)
		return err
	})
	if err != nil {
		return err
	}
	return r.value.add(&fetched{key: p.key, Piece: sink.Piece{Piece: part, From: p.From, Release: func() {}}})
}

// sampler takes keys from the segments of a map output.
type sampler struct {
	keyReader
	task     int
	distance int64
	next     int64 // the bytes before the next sample
	samples  []model.KeySample
}

// SampleKeys returns model.MapOutput.Keys.
func SampleKeys(ctx context.Context, fsys vfs.FS, conf *model.JobConf,
	out *model.MapOutput) ([]model.KeySample, error) {
	in, _, err := parquet.JobSchema(conf)
	if err != nil {
		return nil, err
	}
	sc, _, err := parquet.Project(in, conf.Partitioning.Dropped())
	if err != nil {
		return nil, err
	}
	s := sampler{keyReader: keyReader{leaves: parquet.Leaves(sc)}, task: out.Attempt.Task.Index,
		distance: layout.SampleDistance(out.Bytes, conf)}
	if conf.Partitioning.Band > 0 {
		s.leaves = append(s.leaves, partition.PathLeaf)
	}
	if s.keyer, err = order.ForJob(sc, conf); err != nil {
		return nil, err
	}
	// Tasks with similar rows must not all take the same places. Multiples of the golden ratio are evenly spread.
	_, start := math.Modf(float64(float64(s.task+1) * math.Phi)) // rounded on arm64, too
	s.next = int64(start * float64(s.distance))
	for _, seg := range out.Segments {
		r, err := store.Open(fsys, seg)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(s.add(r), r.Close(), ctx.Err()); err != nil {
			return nil, err
		}
	}
	return s.samples, nil
}

// add takes the samples of a segment.
func (s *sampler) add(r *store.Reader) (err error) {
	var data []byte
	for _, e := range r.Entries() {
		if e.Key.Shared() || e.Span == nil {
			continue
		}
		if s.next < e.Length {
			if data, err = r.Read(e, data); err != nil {
				return err
			}
			p, err := block.DecodePiece(s.leaves, data)
			if err == nil {
				err = s.load(p)
			}
			if err != nil {
				return err
			}
		}
		for ; s.next < e.Length; s.next += s.distance {
			key := s.at(int(s.next * e.Rows / e.Length))
			s.samples = append(s.samples, model.KeySample{Partition: e.Key, Key: key[:min(len(key), model.MaxBoundBytes)],
				Min: bytes.Clone(e.Span.Min), Max: bytes.Clone(e.Span.Max), Bytes: s.distance, Task: s.task})
		}
		s.next -= e.Length
	}
	return nil
}
