// Package arrange puts the rows of a bucket into their order when all of them have arrived (model.Partitioning.Parts):
// by their sort keys, or in a random order.
//
// The rows are decoded and gathered leaf by leaf. The new pieces are about as large as a row group, so that they can be
// written unchanged.
package arrange

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Arranger arranges one bucket after another, and keeps its buffers. One goroutine at a time uses it.
type Arranger struct {
	shuffled  *partition.Shuffled // nil if rows are sorted
	keyer     *order.Keyer
	keyLeaves []decoded
	keys      order.Keys
	sorter    order.Sorter
	rows      []uint32 // of the bucket, in their new order

	leaves    []leaf
	collected *parallel.Spares[block.Collected]
	// PieceRows is about how many rows a new piece has.
	PieceRows int64
}

// decoded is a leaf of the sort key.
type decoded struct {
	dec page.Decoder
	vec vector.Vector
}

// leaf is a leaf of the output.
type leaf struct {
	enc    *block.Encoder
	open   block.Open
	dec    page.Decoder
	chunks []*block.Chunk
}

// New returns an arranger for the pieces of a job. out is the schema of the output. Several arrangers share collected:
// the values of one leaf, which take much memory.
func New(conf *model.JobConf, out *schema.Schema, o block.Options,
	collected *parallel.Spares[block.Collected]) (*Arranger, error) {
	a := &Arranger{PieceRows: pieceRows(conf), collected: collected}
	if conf.Partitioning.Kind == model.PartitionShuffled {
		a.shuffled = partition.NewShuffled(&conf.Partitioning)
	}
	var err error
	if a.keyer, err = order.ForJob(out, conf); err != nil {
		return nil, err
	}
	a.keyLeaves = make([]decoded, len(a.keyer.Leaves()))
	for _, l := range parquet.Leaves(out) {
		a.leaves = append(a.leaves, leaf{enc: block.NewEncoder(l, o)})
	}
	return a, nil
}

// pieceRows returns about how many rows a new piece has: a row group, if files have room for enough of them.
func pieceRows(c *model.JobConf) int64 {
	if c.TargetFileBytes/model.PiecesPerUnit < c.RowGroupBytes || c.PieceRows <= 0 {
		return max(c.PieceRows, 1)
	}
	return min(int64(float64(c.PieceRows)*float64(c.RowGroupBytes)/float64(c.PieceBytes())), model.MaxRowGroupRows)
}

// Arrange returns the rows of a bucket in their order, as new pieces. pieces are all rows of the bucket, in the order
// of the input. crew may be nil.
func (a *Arranger) Arrange(crew *parallel.Crew, bucket uint32, pieces []*block.Piece) ([]*block.Piece, error) {
	rows := 0
	for _, p := range pieces {
		rows += int(p.Rows)
	}
	if rows == 0 {
		return nil, nil
	}
	if err := a.order(bucket, pieces, rows); err != nil {
		return nil, err
	}
	n := int(max((int64(rows)+a.PieceRows/2)/a.PieceRows, 1))
	out := make([]*block.Piece, n)
	for i := range out {
		from, to := rows*i/n, rows*(i+1)/n
		out[i] = &block.Piece{Rows: int64(to - from), Chunks: make([]block.Chunk, len(a.leaves))}
		if a.shuffled == nil {
			out[i].Span = a.span(from, to)
		}
	}
	err := crew.Each(len(a.leaves), func(i int) error { return a.gather(crew, i, pieces, out) })
	if err != nil {
		for _, p := range out {
			a.Recycle(p)
		}
		return nil, err
	}
	return out, nil
}

// Recycle releases the memory of a new piece.
func (a *Arranger) Recycle(p *block.Piece) {
	for i := range p.Chunks {
		p.Chunks[i].Recycle(a.leaves[i].enc.Buffers())
	}
}

// order determines the order of the rows.
func (a *Arranger) order(bucket uint32, pieces []*block.Piece, rows int) (err error) {
	if a.shuffled != nil {
		a.rows, err = a.shuffled.Arrange(bucket, rows, a.rows[:0])
		return err
	}
	if err := a.readKeys(pieces); err != nil {
		return err
	}
	a.sorter.Sort(&a.keys, a.rows)
	return nil
}

// Span returns the range of the sort keys of a piece, and whether its rows are sorted.
func (a *Arranger) Span(p *block.Piece) (span order.Span, inOrder bool, err error) {
	if err := a.readKeys([]*block.Piece{p}); err != nil || len(a.rows) == 0 || !a.keys.Sorted(a.rows) {
		return span, false, err
	}
	return *a.span(0, len(a.rows)), true, nil
}

// span returns the range of the sort keys of some rows, which are in order.
func (a *Arranger) span(from, to int) *order.Span {
	span := order.NewSpan(a.keys.AppendKey(nil, a.rows[from]), a.keys.AppendKey(nil, a.rows[to-1]))
	return &span
}

// readKeys reads the sort keys of pieces, and sets rows to all rows in the order of the pieces.
func (a *Arranger) readKeys(pieces []*block.Piece) error {
	a.keys.Reset()
	a.rows = a.rows[:0]
	vecs := make([]*vector.Vector, len(a.keyLeaves))
	for _, p := range pieces {
		for i, slot := range a.keyer.Leaves() {
			d, column := &a.keyLeaves[i], a.leaves[slot].enc.Leaf()
			d.vec.SetLeaf(column)
			if err := block.DecodeChunk(&d.dec, column, &p.Chunks[slot], &d.vec); err != nil {
				return model.Failf(model.ReasonCorruption, "column %s: %w", column.Path(), err)
			}
			d.vec.Index()
			vecs[i] = &d.vec
		}
		a.keyer.Append(&a.keys, vecs)
	}
	for i := range a.keys.Len() {
		a.rows = append(a.rows, uint32(i))
	}
	return nil
}

// gather makes the chunks of one leaf for the new pieces.
func (a *Arranger) gather(crew *parallel.Crew, i int, pieces, out []*block.Piece) error {
	l := &a.leaves[i]
	all := a.collected.Get()
	if all == nil {
		all = new(block.Collected)
	}
	defer a.collected.Put(all, 0)
	l.chunks = l.chunks[:0]
	for _, p := range pieces {
		l.chunks = append(l.chunks, &p.Chunks[i])
	}
	defer l.enc.Reset(&l.open)
	return l.enc.Encode(crew, func(s block.Session) error {
		if err := s.CollectChunks(all, &l.dec, l.chunks); err != nil {
			return model.Failf(model.ReasonCorruption, "column %s: %w", l.enc.Leaf().Path(), err)
		}
		l.enc.Expect(0, int64(len(a.rows)), false)
		rows := s.Collected(all)
		rest := a.rows
		for _, p := range out {
			if err := rows.Append(&l.open, rest[:p.Rows]); err != nil {
				return err
			}
			var err error
			if p.Chunks[i], err = s.Finish(&l.open); err != nil {
				return err
			}
			rest = rest[p.Rows:]
		}
		return nil
	})
}
