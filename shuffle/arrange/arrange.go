// Package arrange puts the rows of a bucket into their order when all of them have arrived (model.Partitioning.Parts):
// by their sort keys, or in a random order. It also puts the rows of a band into the order of their partitions.
//
// The rows are decoded and gathered leaf by leaf. The new pieces are about as large as a row group, so that they can be
// written unchanged.
package arrange

import (
	"cmp"
	"sync/atomic"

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
	shuffled  *model.Partitioning // nil if rows are sorted
	separates bool                // it is a result of NewSeparator
	keyer     *order.Keyer
	keyLeaves []decoded
	keys      order.Keys
	sorter    order.Sorter
	rows      []uint32 // of the bucket, in their new order

	leaves    []leaf
	collected *parallel.Spares[block.Collected]
	// PieceRows is about how many rows a new piece has.
	PieceRows int64
	// Revise applies block.Revise to the new pieces. The sink would do that for one row group of a file at a time.
	Revise bool
	Limits Limits
}

// Limits keep the memory of an arranger low if many threads help it. They do not change its pieces.
type Limits struct {
	Leaves int  // that are encoded at a time; 0 is no limit
	Tight  bool // the buffers of the sort are released before the leaves are encoded
}

// decoded is a leaf of the sort key.
type decoded struct {
	dec     page.Decoder
	vec     vector.Vector
	batches block.Batches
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
		a.shuffled = &conf.Partitioning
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
	if err := a.order(crew, bucket, pieces, rows); err != nil {
		return nil, err
	}
	n := int(max((int64(rows)+a.PieceRows/2)/a.PieceRows, 1))
	out := a.emptyPieces(0, rows, n, a.shuffled == nil)
	if err := a.fillAll(crew, pieces, out); err != nil {
		return nil, err
	}
	return out, nil
}

// emptyPieces divides a number of the arranged rows, from start on, evenly among n pieces without pages.
func (a *Arranger) emptyPieces(start, rows, n int, sorted bool) []*block.Piece {
	out := make([]*block.Piece, n)
	for i := range out {
		from, to := start+rows*i/n, start+rows*(i+1)/n
		out[i] = &block.Piece{Rows: int64(to - from), Chunks: make([]block.Chunk, len(a.leaves))}
		if sorted {
			out[i].Span = a.span(from, to)
		}
	}
	return out
}

// fillAll makes the pages of new pieces. If it fails, it releases them.
func (a *Arranger) fillAll(crew *parallel.Crew, pieces, out []*block.Piece) error {
	err := a.gatherAll(crew, pieces, out)
	if err != nil {
		for _, p := range out {
			a.Recycle(p)
		}
	}
	return err
}

// Recycle releases the memory of a new piece.
func (a *Arranger) Recycle(p *block.Piece) {
	for i := range p.Chunks {
		p.Chunks[i].Recycle(a.leaves[i].enc.Buffers())
	}
}

// order determines the order of the rows.
func (a *Arranger) order(crew *parallel.Crew, bucket uint32, pieces []*block.Piece, rows int) (err error) {
	if p := a.shuffled; p != nil {
		a.rows, err = partition.NewShuffled(p, p.DirectoryOf(p.PartitionOf(bucket))).Arrange(bucket, rows, a.rows[:0])
		return err
	}
	if err := a.readKeys(pieces); err != nil {
		return err
	}
	a.sorter.SortWith(crew, &a.keys, a.rows)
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
	rows := 0
	for _, p := range pieces {
		rows += int(p.Rows)
	}
	add := func(vecs ...*vector.Vector) error {
		first := a.keys.Len() == 0
		a.keyer.Append(&a.keys, vecs)
		if first {
			a.keys.Reserve(rows)
		}
		return nil
	}
	for _, p := range pieces {
		if err := a.decodeKeys(p, add); err != nil {
			return err
		}
	}
	a.rows = a.keys.Indices(a.rows)
	return nil
}

// keyRows is the number of rows of a single key column that are decoded at a time. They stay in the processor's cache.
const keyRows = 2 << 10

// decodeKeys passes the leaves of the sort key to add, for all rows of a piece.
func (a *Arranger) decodeKeys(p *block.Piece, add func(...*vector.Vector) error) error {
	vecs := make([]*vector.Vector, len(a.keyLeaves))
	for i, slot := range a.keyer.Leaves() {
		d, column := &a.keyLeaves[i], a.leaves[slot].enc.Leaf()
		if len(vecs) == 1 {
			addOne := func(v *vector.Vector) error { return add(v) }
			return corruption(column, block.DecodeBatches(&d.dec, column, &p.Chunks[slot], &d.batches, keyRows, addOne))
		}
		d.vec.SetLeaf(column)
		if err := block.DecodeChunk(&d.dec, column, &p.Chunks[slot], &d.vec); err != nil {
			return corruption(column, err)
		}
		d.vec.Index()
		vecs[i] = &d.vec
	}
	return add(vecs...)
}

// corruption adds the column to an error about its bytes, which may be nil.
func corruption(column *schema.Column, err error) error {
	if err == nil {
		return nil
	}
	return model.Failf(model.ReasonCorruption, "column %s: %w", column.Path(), err)
}

// gatherAll makes the chunks of all leaves.
func (a *Arranger) gatherAll(crew *parallel.Crew, pieces, out []*block.Piece) error {
	if a.Limits.Tight {
		a.sorter.Release()
	}
	n := len(a.leaves)
	var next atomic.Int64
	return crew.Each(min(cmp.Or(a.Limits.Leaves, n), n), func(int) error {
		for {
			i := int(next.Add(1)) - 1
			if i >= n {
				return nil
			}
			if err := a.gather(crew, i, pieces, out); err != nil {
				return err
			}
		}
	})
}

// gather makes the chunks of one leaf for the new pieces.
func (a *Arranger) gather(crew *parallel.Crew, i int, pieces, out []*block.Piece) error {
	l := &a.leaves[i]
	defer l.enc.Reset(&l.open)
	if repeats := a.repeatedKeys(i); repeats != nil {
		return l.enc.Encode(crew, func(s block.Session) error {
			return a.fill(s, i, out, func(from, to int) error { return a.appendKeys(s, l, a.rows[from:to], repeats[from:to]) })
		})
	}
	all := a.collected.Get()
	if all == nil {
		all = new(block.Collected)
	}
	defer a.collected.Put(all, 0)
	l.chunks = l.chunks[:0]
	for _, p := range pieces {
		l.chunks = append(l.chunks, &p.Chunks[i])
	}
	return l.enc.Encode(crew, func(s block.Session) error {
		if err := s.CollectChunks(all, &l.dec, l.chunks); err != nil {
			return corruption(l.enc.Leaf(), err)
		}
		rows := s.Collected(all)
		if out[0].Rows >= block.MinWholeRows {
			return a.fillWhole(rows, i, out)
		}
		return a.fill(s, i, out, func(from, to int) error { return rows.Append(&l.open, a.rows[from:to]) })
	})
}

// fill makes the chunks of leaf i. add appends a range of the arranged rows to its open chunk.
func (a *Arranger) fill(s block.Session, i int, out []*block.Piece, add func(from, to int) error) error {
	l := &a.leaves[i]
	l.enc.Expect(0, int64(len(a.rows)), false)
	from := 0
	for _, p := range out {
		err := add(from, from+int(p.Rows))
		if err == nil {
			p.Chunks[i], err = s.Finish(&l.open)
		}
		if err == nil && a.Revise {
			err = s.Revise(&p.Chunks[i])
		}
		if err != nil {
			return err
		}
		from += int(p.Rows)
	}
	return nil
}

// fillWhole makes the chunks of leaf i side by side.
func (a *Arranger) fillWhole(rows block.Rows, i int, out []*block.Piece) error {
	var wholes []block.Whole
	rest := a.rows
	for _, p := range out {
		wholes, rest = append(wholes, block.Whole{Rows: rest[:p.Rows], Revise: a.Revise}), rest[p.Rows:]
	}
	chunks, err := rows.Chunks(wholes)
	for k, c := range chunks {
		out[k].Chunks[i] = c
	}
	return err
}
