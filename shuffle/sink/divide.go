package sink

import (
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// Row groups usually end between pieces, whose rows the plan has only estimated. If a table specifies their size, or
// the job or its table limits their rows, a piece that does not fit is divided. That encodes its rows once more.
//
// Files end between pieces, too. So a piece is also divided if it has over 1/coarseShare of a file, as if text shrinks
// less than the plan expects. Below minCoarseBytes, its parts would mostly consist of headers.
const (
	coarseShare    = 3
	minCoarseBytes = 128 << 10
)

// partRows returns the rows of the parts into which a piece must be divided; nil if it fits.
func (a *assembler) partRows(p Piece) (parts []int64) {
	conf := &a.w.cfg.Conf
	size, n := a.w.sizeOf(p), int64(1)
	if target := conf.RowGroupBytes; conf.ToTable != nil && conf.ToTable.StatedGroupBytes {
		n = max((size+target/2)/target, 1)
	}
	if target := conf.TargetFileBytes; a.w.records == nil && size > max(target/coarseShare, minCoarseBytes) {
		n = max(n, size/max(target/model.PiecesPerUnit, minCoarseBytes/model.PiecesPerUnit))
	}
	each := (p.Rows + n - 1) / n
	rows := each
	if limit := conf.GroupRows(); limit > 0 {
		rows, each = min(each, limit-a.groupRows), min(each, limit)
	}
	if rows == p.Rows {
		return nil
	}
	for left := p.Rows; left > 0; rows = min(each, left) {
		parts = append(parts, rows)
		left -= rows
	}
	return parts
}

// hasAllRows reports whether the open row group has reached its limit of rows.
func (a *assembler) hasAllRows() bool {
	limit := a.w.cfg.Conf.GroupRows()
	return limit > 0 && a.groupRows >= limit
}

// endsBySize reports whether row groups end at a size, and not only at a number of rows.
func (w *Writer) endsBySize() bool { return w.cfg.Conf.Spec.RowGroupRows == 0 }

// appendDivided appends a piece in parts with some numbers of rows. They do not refer to the bytes of the piece.
func (a *assembler) appendDivided(p Piece, rows []int64) error {
	a.enter()
	parts := make([]*block.Piece, len(rows))
	for i := range parts {
		parts[i] = &block.Piece{Rows: rows[i], Chunks: make([]block.Chunk, len(p.Chunks))}
	}
	err := a.crew.Each(len(p.Chunks), func(leaf int) error {
		return a.corruption(a.w.divideChunk(&p.Chunks[leaf], leaf, parts), p, leaf)
	})
	if err != nil {
		return err
	}
	left := p.Left
	for i, part := range parts {
		parts[i] = nil // its memory is free when its row group is written
		if _, err := a.append(Piece{Piece: part, From: p.From, Left: left}); err != nil {
			return err
		}
		left = max(left-part.Rows, 0)
	}
	return nil
}

// divideChunk encodes the rows of a chunk as the chunks of a leaf in some parts.
func (w *Writer) divideChunk(c *block.Chunk, leaf int, parts []*block.Piece) error {
	spec := &w.cfg.Conf.Spec
	enc := block.NewEncoder(w.leaves[leaf], block.Options{
		Codec: w.codec, Level: spec.CompressionLevel, DictionaryBytes: dictionaryBytes, Delta: spec.Delta,
	})
	var open block.Open
	var view vector.Vector
	return enc.Encode(nil, func(s block.Session) error {
		divide := func(v *vector.Vector) error {
			for from := 0; from < v.Rows; from += view.Rows {
				if len(parts) == 0 {
					return block.ErrCorrupt
				}
				v.Slice(&view, from, min(v.Rows, from+int(parts[0].Rows-open.Rows())))
				rows, err := s.Rows(&view)
				if err == nil {
					err = rows.AppendAll(&open)
				}
				if err == nil && open.Rows() == parts[0].Rows {
					parts[0].Chunks[leaf], err = s.Finish(&open)
					parts = parts[1:]
				}
				if err != nil {
					return err
				}
			}
			return nil
		}
		return block.DecodeBatches(new(page.Decoder), w.leaves[leaf], c, new(block.Batches), decodedRows, divide)
	})
}
