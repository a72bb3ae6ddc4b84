package merge

import (
	"bytes"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// cursor reads a sequence of pieces. One of them is decoded at a time.
type cursor struct {
	m      *Merger
	piece  *Piece  // the current one
	pieces []Piece // after the current one
	bytes  int64   // the memory of the decoded piece
	leaves []decoded
	keys   order.Keys
	rows   int // of the decoded piece
	at     int // rows before it were gathered
	index  []uint32
}

// decoded is one leaf of the piece.
type decoded struct {
	dec    page.Decoder
	vec    vector.Vector
	varied bool // see block.Chunk.Varied
}

func newCursor(m *Merger, pieces []Piece) *cursor {
	return &cursor{m: m, pieces: pieces, leaves: make([]decoded, len(m.Leaves))}
}

// advance makes the next piece the current one. load must follow.
func (c *cursor) advance() { c.piece, c.pieces = &c.pieces[0], c.pieces[1:] }

// load decodes the current piece. Several cursors may load at the same time.
func (c *cursor) load() (err error) {
	var b *block.Piece
	var release func()
	c.exclusively(func() { b, release, err = c.piece.Load() })
	if err != nil {
		return err
	}
	defer c.exclusively(release)
	return c.decode(c.piece, b)
}

// exclusively calls the owner of the pieces, which need not be safe for concurrent use.
func (c *cursor) exclusively(call func()) {
	c.m.loading.Lock()
	defer c.m.loading.Unlock()
	call()
}

// measure returns the memory of the decoded piece.
func (c *cursor) measure() int64 {
	n := 4 * c.rows
	for i := range c.leaves {
		v := &c.leaves[i].vec
		n += len(v.Def) + len(v.Rep) + len(v.Values.Data) + 4*(len(v.Values.Pos)+len(v.Values.Codes))
		if d := v.Values.Dict; d != nil {
			n += len(d.Values.Data) + 4*len(d.Values.Pos)
		}
	}
	return int64(n) + c.keys.Memory()
}

func (c *cursor) decode(p *Piece, b *block.Piece) error {
	if len(b.Chunks) != len(c.leaves) || b.Rows != p.Rows {
		return model.Failf(model.ReasonCorruption, "a piece has %d columns and %d rows, %d and %d were expected",
			len(b.Chunks), b.Rows, len(c.leaves), p.Rows)
	}
	err := c.m.crew.Each(len(c.leaves), func(i int) error {
		d := &c.leaves[i]
		d.vec.SetLeaf(c.m.Leaves[i])
		// A buffer that doubles page by page would take up to twice the memory that the merge counts.
		if size := int(b.Chunks[i].UncompressedSize()); !b.Chunks[i].HasDictionary() && cap(d.vec.Values.Data) < size {
			d.vec.Values.Data = make([]byte, 0, size+size/16)
		}
		if err := block.DecodeChunk(&d.dec, c.m.Leaves[i], &b.Chunks[i], &d.vec); err != nil {
			return model.Failf(model.ReasonCorruption, "column %s: %w", c.m.Leaves[i].Path(), err)
		}
		d.vec.Index()
		d.varied = b.Chunks[i].Varied
		return nil
	})
	if err != nil {
		return err
	}
	c.rows, c.at = int(b.Rows), 0
	c.keys.Reset()
	var vecs []*vector.Vector
	for _, l := range c.m.Keyer.Leaves() {
		vecs = append(vecs, &c.leaves[l].vec)
	}
	c.m.Keyer.Append(&c.keys, vecs)
	if len(c.index) < c.rows {
		c.index = c.keys.Indices(c.index)
	}
	c.bytes = max(c.measure(), b.ExpandedSize())
	return c.check(p)
}

// check verifies that the rows are sorted. Readers would not find rows in a wrong place.
func (c *cursor) check(p *Piece) error {
	first, last := c.keys.AppendKey(nil, 0), c.keys.AppendKey(nil, uint32(c.rows-1))
	inSpan := bytes.Compare(first, p.Span.Min) >= 0 && (p.Span.Max == nil || bytes.Compare(last, p.Span.Max) <= 0)
	if !c.keys.Sorted(c.index[:c.rows]) || !inSpan {
		return model.Failf(model.ReasonCorruption, "%w", errUnsorted)
	}
	return nil
}
