package sink

import (
	"errors"
	"iter"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// windowBytes is how much of a piece is decoded at a time. A whole piece of codes can take ten times its stored size.
const windowBytes = 8 << 20

// window decodes a piece in consecutive ranges of rows.
type window struct {
	a          *assembler
	piece      Piece
	pieceBytes int64 // estimated size of the decoded piece
	rows       int   // of each range but the last
	leaves     []windowLeaf
}

type windowLeaf struct {
	decoder
	current *vector.Vector
	view    vector.Vector
	// pull and stop control the decoding of a piece with several ranges, which is paused after each of them.
	pull func() (*vector.Vector, error, bool)
	stop func()
}

// openWindow returns a window before the first range of a piece. The caller must close it.
func (r *records) openWindow(a *assembler, p Piece) *window {
	w, ok := r.idle.Get().(*window)
	if !ok {
		w = &window{leaves: make([]windowLeaf, len(p.Chunks))}
	}
	w.a, w.piece = a, p
	w.pieceBytes = 1
	for i := range p.Chunks {
		c := &p.Chunks[i]
		slot := int64(4) // a code, or the position of a byte array
		if !c.HasDictionary() {
			slot = max(slot, int64(vector.Width(r.leaves[i])))
		}
		w.pieceBytes += c.Levels*(slot+1) + c.UncompressedSize()
	}
	ranges := (w.pieceBytes + windowBytes - 1) / windowBytes
	w.rows = int((p.Rows + ranges - 1) / ranges)
	return w
}

func (r *records) closeWindow(w *window) {
	for i := range w.leaves {
		if l := &w.leaves[i]; l.stop != nil {
			l.stop()
			l.pull, l.stop = nil, nil
		}
	}
	w.a, w.piece = nil, Piece{}
	r.idle.Put(w)
}

// memory estimates the bytes of the window. The decoder keeps the rest of a page in a second vector.
func (w *window) memory() int64 { return min(w.pieceBytes, 2*windowBytes) }

// errStopped ends the decoding of a piece whose other rows are not needed.
var errStopped = errors.New("sink: the window was closed")

// next decodes the next range of a leaf. Different leaves may be decoded at the same time.
func (w *window) next(leaf int) (_ *vector.Vector, err error) {
	l := &w.leaves[leaf]
	decode := func(do func(*vector.Vector) error) error {
		return block.DecodeBatches(&l.dec, w.a.w.records.leaves[leaf], &w.piece.Chunks[leaf], &l.batches, w.rows, do)
	}
	l.current = nil
	if int64(w.rows) == w.piece.Rows {
		err = decode(func(v *vector.Vector) error {
			if l.current != nil {
				return block.ErrCorrupt
			}
			l.current = v
			return nil
		})
		return l.current, w.a.corruption(err, w.piece, leaf)
	}
	if l.pull == nil {
		l.pull, l.stop = iter.Pull2(func(yield func(*vector.Vector, error) bool) {
			err := decode(func(v *vector.Vector) error {
				if !yield(v, nil) {
					return errStopped
				}
				return nil
			})
			if !errors.Is(err, errStopped) {
				yield(nil, err)
			}
		})
	}
	l.current, err, _ = l.pull()
	if l.current == nil && err == nil {
		err = block.ErrCorrupt // the chunk has fewer rows than its piece
	}
	return l.current, w.a.corruption(err, w.piece, leaf)
}

// numRows returns the rows of the range, after all leaves were decoded. passed rows of the piece precede it.
func (w *window) numRows(passed int64) (int, error) {
	rows := int(min(int64(w.rows), w.piece.Rows-passed))
	for i := range w.leaves {
		if w.leaves[i].current.Rows != rows || w.piece.Chunks[i].Rows != w.piece.Rows {
			return 0, model.Failf(model.ReasonCorruption, "map output %s: column %s has other rows than its piece",
				w.piece.From, w.a.w.records.leaves[i].Path())
		}
	}
	return rows, nil
}

// slice returns a view of some rows of the range.
func (w *window) slice(from, to int) []*vector.Vector {
	views := make([]*vector.Vector, len(w.leaves))
	for i := range w.leaves {
		views[i] = &w.leaves[i].view
		w.leaves[i].current.Slice(views[i], from, to)
	}
	return views
}
