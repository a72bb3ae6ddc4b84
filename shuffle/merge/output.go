package merge

import (
	"bytes"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// leaf gathers one leaf.
type leaf struct {
	enc    *block.Encoder
	open   block.Open
	chunks []block.Chunk // closed in this round
	rows   block.Collected
	view   vector.Vector
}

func (l *leaf) reset() {
	for i := range l.chunks {
		l.chunks[i].Recycle(l.enc.Buffers())
	}
	l.chunks = nil
	l.enc.Reset(&l.open)
}

func resetAll(leaves []leaf) {
	for i := range leaves {
		leaves[i].reset()
	}
}

// output makes pieces from rounds of rows.
type output struct {
	m      *Merger
	leaves []leaf
	split  bool
	// pieceRows is the largest number of rows of a piece.
	pieceRows int64
	emit      Emit

	rows  int64  // in the open chunks
	path  []byte // path of their value
	first []byte // their sort keys
	last  []byte
	ended []ended // pieces closed in this round

	keys   order.Keys
	sorter order.Sorter
	all    []uint32
	paths  [][]byte // of the rows of the round, in the order of the keys
}

// ended is a closed piece.
type ended struct {
	path string
	span *order.Span
}

// sort determines the order of the rows of a round. Rows of one piece keep their order.
func (o *output) sort(parts []part) error {
	o.paths = o.paths[:0]
	sections := make([]order.Section, len(parts))
	for k, p := range parts {
		sections[k] = order.Section{Keys: &p.keys, From: p.from, To: p.to}
		if o.split {
			vals := &p.leaves[len(o.leaves)].vec.Values
			for i := p.from; i < p.to; i++ {
				o.paths = append(o.paths, vals.At(i))
			}
		}
	}
	if err := o.keys.Join(o.m.crew, sections); err != nil {
		return err
	}
	o.all = o.keys.Indices(o.all)
	o.sorter.SortWith(o.m.crew, &o.keys, o.all)
	return nil
}

// round gathers rows in the order of their keys.
func (o *output) round(parts []part) error {
	if err := o.sort(parts); err != nil {
		return err
	}
	cuts := o.cuts()
	for first, from := 0, 0; ; {
		n := min(len(cuts)-first, max(maxClosedChunks/len(o.leaves), 1))
		last := first+n == len(cuts)
		to := len(o.all)
		if !last {
			to = cuts[first+n-1]
		}
		err := o.m.crew.Each(len(o.leaves), func(i int) error {
			l := &o.leaves[i]
			return l.enc.Encode(o.m.crew, func(s block.Session) error {
				if first == 0 {
					if err := l.collect(s, i, parts, len(o.all)); err != nil {
						return err
					}
				}
				return l.gather(s, o.all[:to], from, cuts[first:first+n])
			})
		})
		if err == nil {
			err = o.flush(o.ended[first : first+n])
		}
		if err != nil || last {
			return err
		}
		first, from = first+n, to
	}
}

// maxClosedChunks limits the chunks that are closed before their pieces are passed on. A round can end a piece after
// every row, and a chunk takes about 700 bytes even with one value.
const maxClosedChunks = 4096

// cuts ends pieces among the rows of the round, and returns the rows before which they end.
func (o *output) cuts() (cuts []int) {
	o.ended = o.ended[:0]
	for i, row := range o.all {
		if o.rows > 0 && (o.rows == o.pieceRows || (o.split && !bytes.Equal(o.paths[row], o.path))) {
			if i > 0 {
				o.last = o.keys.AppendKey(o.last[:0], o.all[i-1])
			}
			o.end()
			cuts = append(cuts, i)
		}
		if o.rows == 0 {
			o.first = o.keys.AppendKey(o.first[:0], row)
			if o.split {
				o.path = append(o.path[:0], o.paths[row]...)
			}
		}
		o.rows++
	}
	if n := len(o.all); n > 0 {
		o.last = o.keys.AppendKey(o.last[:0], o.all[n-1])
	}
	return cuts
}

// end ends a piece.
func (o *output) end() {
	e := ended{}
	if o.split {
		e.path = string(o.path)
		if o.m.Keyer.Columns() > 1 {
			span := order.NewSpan(order.SkipText(o.first), order.SkipText(o.last))
			e.span = &span
		}
	} else {
		span := order.NewSpan(o.first, o.last)
		e.span = &span
	}
	o.ended = append(o.ended, e)
	o.rows = 0
}

// ManyLeaves is the number of leaves beyond which values that had no dictionary get none. Sorted values can repeat more
// often than before, but to find that out takes some 80 kB for each leaf.
const ManyLeaves = 256

// collect collects the rows of a round, of which leaf i of the parts has a number.
func (l *leaf) collect(s block.Session, i int, parts []part, rows int) error {
	all := s.Collect(&l.rows, rows)
	for _, p := range parts {
		if p.leaves[i].varied && len(p.leaves) > ManyLeaves {
			l.enc.GiveUp()
		}
		p.leaves[i].vec.Slice(&l.view, p.from, p.to)
		r, err := s.Rows(&l.view)
		if err != nil {
			return err
		}
		if err := all.AddAll(r); err != nil {
			return err
		}
	}
	return nil
}

// gather appends the collected rows in rows[from:] to the open chunk, and closes the chunk before those at cuts.
func (l *leaf) gather(s block.Session, rows []uint32, from int, cuts []int) error {
	r := s.Collected(&l.rows)
	for _, to := range cuts {
		if err := r.Append(&l.open, rows[from:to]); err != nil {
			return err
		}
		if err := l.cut(s); err != nil {
			return err
		}
		from = to
	}
	return r.Append(&l.open, rows[from:])
}

// cut closes the open chunk.
func (l *leaf) cut(s block.Session) error {
	c, err := s.Finish(&l.open)
	if err != nil {
		return err
	}
	l.chunks = append(l.chunks, c)
	return nil
}

// leafDictionaryBytes is what the dictionary of each leaf may take in addition to the limit of all.
const leafDictionaryBytes = 128 << 10

// isOversized reports whether the open piece has to end before it has all of its rows: because of its pages, or because
// the dictionaries, which grow from piece to piece, have to be emptied.
func (o *output) isOversized() bool {
	pages, dictionaries := int64(0), int64(0)
	for i := range o.leaves {
		pages += o.leaves[i].open.ClosedBytes()
		dictionaries += o.leaves[i].enc.DictionaryBytes() - leafDictionaryBytes
	}
	return o.m.MaxPieceBytes > 0 && (pages > o.m.MaxPieceBytes || dictionaries > o.m.MemoryBytes)
}

// finish ends the open piece.
func (o *output) finish() error {
	if o.rows == 0 {
		return nil
	}
	o.ended = o.ended[:0]
	o.end()
	if err := o.m.crew.Each(len(o.leaves), func(i int) error {
		return o.leaves[i].enc.Encode(nil, o.leaves[i].cut)
	}); err != nil {
		return err
	}
	return o.flush(o.ended)
}

// flush passes the closed pieces to emit.
func (o *output) flush(pieces []ended) error {
	m := o.m
	for k, e := range pieces {
		p := &block.Piece{Span: e.span, Chunks: make([]block.Chunk, len(o.leaves))}
		for i := range o.leaves {
			l := &o.leaves[i]
			p.Chunks[i], l.chunks[k] = l.chunks[k], block.Chunk{}
		}
		p.Rows = p.Chunks[0].Rows
		if err := o.emit(e.path, p, func() { m.recycle(p) }); err != nil {
			return err
		}
	}
	for i := range o.leaves {
		o.leaves[i].chunks = o.leaves[i].chunks[:0]
	}
	return nil
}
