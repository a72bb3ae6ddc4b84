package merge

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"sort"

	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// waves merges sequences if there is memory for all rows of a new piece. A wave decodes the rows of several new pieces,
// finds the rows at which they end, and sorts and encodes them side by side. Each new piece begins with empty encoders,
// so its bytes do not depend on the width of its wave.
type waves struct {
	*Merger
	cursors   []*cursor // in the order of their sequences, and of their pieces within a sequence
	sequences int
	pieceRows int64
	rowBytes  int64 // the least size of a row in the piece with the largest ones, which need not be decoded yet
	revises   bool
	emit      Emit

	outputs []*output      // one for each piece of a wave
	made    []*block.Piece // of the last wave; they are passed on during the next one
}

// rowCopies is how often a row of a wave is in memory: decoded, collected, and in the pages of two waves, which
// together count as one copy.
const rowCopies = 3

// width returns the number of new pieces for which there are threads and memory, by the size of the decoded pieces. At
// both ends of a wave, each sequence has a piece whose rows are only partly used.
func (w *waves) width() int {
	largest, rowBytes := int64(0), w.rowBytes
	for _, c := range w.cursors {
		largest, rowBytes = max(largest, c.bytes), max(rowBytes, c.bytes/int64(c.rows))
	}
	room := w.MemoryBytes - 2*int64(w.sequences)*largest
	each := w.pieceRows*(rowCopies*rowBytes+order.SortBytes) + int64(len(w.Leaves))*block.DefaultPageBytes
	if room < each {
		return 0
	}
	return int(min((room+w.SpareBytes)/each, int64(max(w.Threads, 1))))
}

// widestRows returns a lower bound of the mean size of a row in the piece in which it is highest.
func widestRows(chains [][]Piece) (bytes int64) {
	for _, chain := range chains {
		for _, p := range chain {
			bytes = max(bytes, p.Bytes/decodedFactor/max(p.Rows, 1))
		}
	}
	return bytes
}

// run merges all rows. The first piece of each sequence is decoded already.
func (w *waves) run(ctx context.Context) error {
	defer func() {
		for _, p := range w.made {
			w.recycle(p)
		}
	}()
	for len(w.cursors) > 0 {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		width := max(w.width(), 1)
		if err := w.loadAll(w.extend(int64(width) * w.pieceRows)); err != nil {
			return err
		}
		if err := w.encode(w.divide(width)); err != nil {
			return err
		}
		w.cursors = slices.DeleteFunc(w.cursors, func(c *cursor) bool {
			used := c.at == c.rows && len(c.pieces) == 0
			if used {
				w.spare = append(w.spare, c)
			}
			return used
		})
	}
	return w.passOn()
}

// extend adds cursors for the pieces that are needed next, so that about a number of rows will be ready. It returns the
// new cursors. Their pieces are not decoded yet, so spans take the place of last keys.
func (w *waves) extend(rows int64) (added []*cursor) {
	rows -= int64(numRows(ready(w.cursors)))
	for at := limiting(w.cursors); rows > 0 && at >= 0; at = w.endsFirst() {
		next := w.successor(w.cursors[at])
		rows -= next.piece.Rows
		w.cursors, added = slices.Insert(w.cursors, at+1, next), append(added, next)
	}
	return added
}

// endsFirst returns the first cursor whose span has the least end among those with further pieces; -1 if there is none.
// The result is also -1 if that end is shortened so much that it overlaps the next piece. All spans of a sequence can
// then be equal, and following them would decode the whole sequence.
func (w *waves) endsFirst() int {
	at := -1
	for i, c := range w.cursors {
		if len(c.pieces) > 0 && (at < 0 || bytes.Compare(c.piece.Span.Max, w.cursors[at].piece.Span.Max) < 0) {
			at = i
		}
	}
	if at >= 0 && !w.cursors[at].piece.Span.Before(w.cursors[at].pieces[0].Span) {
		return -1
	}
	return at
}

// divide takes the rows of at most a number of new pieces from the cursors. Only the last piece of a merge is not full.
func (w *waves) divide(most int) (pieces [][]part) {
	for len(pieces) < most {
		parts := ready(w.cursors)
		rows := int64(numRows(parts))
		if rows == 0 || (rows < w.pieceRows && limiting(w.cursors) >= 0) {
			break
		}
		pieces = append(pieces, w.take(firstRows(parts, int(min(rows, w.pieceRows)))))
	}
	return pieces
}

// firstRows shortens parts to the n rows that come first in their merged order. It is a quickselect in which binary
// searches divide the rows.
func firstRows(parts []part, n int) []part {
	open := slices.Clone(parts) // the rows before these are selected, and those after them are not
	cuts := make([]int, len(parts))
	random := rand.New(rand.NewPCG(1, 1))
	for n > 0 {
		of, row := 0, random.IntN(numRows(open))
		for ; row >= open[of].len(); of++ {
			row -= open[of].len()
		}
		row += open[of].from
		before := 0
		for i, p := range open {
			cuts[i] = p.from + sort.Search(p.len(), func(k int) bool {
				if i == of {
					return p.from+k >= row
				}
				c := p.keys.Compare(uint32(p.from+k), &open[of].keys, uint32(row))
				return c > 0 || (c == 0 && i > of)
			})
			before += cuts[i] - p.from
		}
		if before >= n {
			for i := range open {
				open[i].to = cuts[i]
			}
			continue
		}
		cuts[of]++
		n -= before + 1
		for i := range open {
			open[i].from = cuts[i]
		}
	}
	for i := range parts {
		parts[i].to = open[i].from
	}
	return slices.DeleteFunc(parts, func(p part) bool { return p.len() == 0 })
}

// encode makes the pieces of a wave, while one thread passes on those of the wave before.
func (w *waves) encode(pieces [][]part) error {
	for len(w.outputs) < len(pieces) {
		w.outputs = append(w.outputs, &output{m: w.Merger, leaves: w.newLeaves()})
	}
	made := make([]*block.Piece, len(pieces))
	err := w.crew.Each(1+len(pieces), func(i int) (err error) {
		if i == 0 {
			return w.passOn()
		}
		made[i-1], err = w.outputs[i-1].whole(pieces[i-1], w.revises)
		return err
	})
	w.made = append(w.made, slices.DeleteFunc(made, func(p *block.Piece) bool { return p == nil })...)
	return err
}

// whole makes one piece of all rows of parts. The caller releases the piece, also after an error.
func (o *output) whole(parts []part, revise bool) (*block.Piece, error) {
	defer resetAll(o.leaves)
	if err := o.sort(parts); err != nil {
		return nil, err
	}
	span := order.NewSpan(o.keys.AppendKey(nil, o.all[0]), o.keys.AppendKey(nil, o.all[len(o.all)-1]))
	p := &block.Piece{Rows: int64(len(o.all)), Span: &span, Chunks: make([]block.Chunk, len(o.leaves))}
	return p, o.m.crew.Each(len(o.leaves), func(i int) error {
		l := &o.leaves[i]
		return l.enc.Encode(o.m.crew, func(s block.Session) error {
			if err := l.collect(s, i, parts, len(o.all)); err != nil {
				return err
			}
			chunks, err := s.Collected(&l.rows).Chunks([]block.Whole{{Rows: o.all, Revise: revise}})
			copy(p.Chunks[i:], chunks)
			return err
		})
	})
}

// passOn passes the finished pieces to emit.
func (w *waves) passOn() error {
	for len(w.made) > 0 {
		p := w.made[0]
		w.made = w.made[1:]
		if err := w.emit("", p, func() { w.recycle(p) }); err != nil {
			return err
		}
	}
	return nil
}
