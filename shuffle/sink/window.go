package sink

import (
	"errors"
	"iter"
	"math"
	"slices"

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
	pieceBytes int64   // estimated size of the decoded piece
	ends       []int64 // of the ranges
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
	rows := (p.Rows + ranges - 1) / ranges
	w.ends = w.ends[:0]
	for from := int64(0); from < p.Rows; from += rows {
		w.addRanges(from, min(from+rows, p.Rows))
	}
	return w
}

// addRanges adds a range of rows. It is divided if long values lie together in it.
func (w *window) addRanges(from, to int64) {
	if to-from == 1 || w.pieceBytes <= 2*windowBytes || w.pageBytes(from, to) <= 2*windowBytes {
		w.ends = append(w.ends, to)
		return
	}
	w.addRanges(from, (from+to)/2)
	w.addRanges((from+to)/2, to)
}

// pageBytes estimates the size of some rows in their pages, without compression.
func (w *window) pageBytes(from, to int64) (bytes int64) {
	for i := range w.piece.Chunks {
		pages := w.piece.Chunks[i].Pages
		for k, first := 0, int64(0); k < len(pages) && first < to; k++ {
			rows := int64(pages[k].Rows)
			if shared := min(to, first+rows) - max(from, first); shared > 0 {
				bytes += int64(pages[k].Uncompressed) * shared / rows
			}
			first += rows
		}
	}
	return bytes
}

// rowsAfter returns the rows of the range that follows a number of rows.
func (w *window) rowsAfter(passed int64) int {
	i, _ := slices.BinarySearch(w.ends, passed+1)
	if i == len(w.ends) { // only a damaged chunk has further rows
		return math.MaxInt
	}
	return int(w.ends[i] - passed)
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
		passed := int64(0)
		nextRows := func() int {
			rows := w.rowsAfter(passed)
			passed += int64(rows)
			return rows
		}
		return block.DecodeRanges(&l.dec, w.a.w.records.leaves[leaf], &w.piece.Chunks[leaf], &l.batches, nextRows, do)
	}
	l.current = nil
	if len(w.ends) == 1 {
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
	rows := w.rowsAfter(passed)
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
