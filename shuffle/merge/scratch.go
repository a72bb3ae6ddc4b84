package merge

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// scratch is a file of sorted pieces.
type scratch struct {
	fs     vfs.FS
	seg    model.Segment
	reader *store.Reader
	pieces []Piece
}

// spill merges sequences into a file, and returns it as one sequence. The decoded size of each piece is about bytes. If
// a file is returned, it must be removed, also after an error.
func (m *Merger) spill(ctx context.Context, chains [][]Piece, bytes int64) (_ *scratch, err error) {
	m.Spills++
	w, err := store.NewWriter(m.FS, m.Dir, m.Attempt, m.NextFile())
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.Abort())
		}
	}()
	rows, all := int64(0), int64(1)
	for _, c := range chains {
		rows, all = rows+Rows(c), all+Bytes(c)
	}
	pieceRows := int64(max(float64(rows)*float64(bytes)/float64(all), 1))
	var buf []byte
	var decoded []int64
	err = m.run(ctx, chains, false, pieceRows, func(_ string, p *block.Piece, release func()) (err error) {
		defer release()
		decoded = append(decoded, DecodedPiece(p))
		if buf, err = block.AppendPiece(buf[:0], p); err != nil {
			return err
		}
		return w.Append(model.PartitionKey{}, buf, p.Rows, p.Span)
	})
	if err != nil {
		return nil, err
	}
	f := &scratch{fs: m.FS}
	if f.seg, err = w.Seal(); err != nil {
		return nil, err
	}
	if f.reader, err = store.Open(m.FS, f.seg); err != nil {
		return f, err
	}
	for i, e := range f.reader.Entries() {
		p := Stored(f.reader, e, decoded[i], m.Leaves, fmt.Sprintf("scratch of attempt %s", m.Attempt))
		p.Bytes += KeyMemory(p.Rows, m.KeyBytes)
		f.pieces = append(f.pieces, p)
	}
	return f, nil
}

// Stored returns a piece in a file. decoded is its Bytes, and what describes the piece in errors.
func Stored(r *store.Reader, e store.Entry, decoded int64, leaves []*schema.Column, what string) Piece {
	return Piece{Span: *e.Span, Rows: e.Rows, Bytes: decoded, Load: func() (*block.Piece, func(), error) {
		data, err := r.Read(e, nil)
		if err != nil {
			return nil, nil, err
		}
		p, err := block.DecodePiece(leaves, data)
		if err != nil {
			return nil, nil, model.Failf(model.ReasonCorruption, "%s: %w", what, err)
		}
		return p, func() {}, nil
	}}
}

// Decoded estimates the decoded size of a piece by its stored size and its block.Piece.ExpandedSize.
func Decoded(stored, expanded int64) int64 { return max(decodedFactor*stored, expanded) }

// decodedFactor is how much larger than a stored piece the decoded one is assumed to be.
const decodedFactor = 4

// DecodedPiece is Decoded for a piece in memory.
func DecodedPiece(p *block.Piece) int64 { return Decoded(p.Size(), p.ExpandedSize()) }

// KeyMemory estimates what the long keys of some rows add to Decoded while the rows are sorted; keyBytes is that of
// model.Writing. A key is in memory as a decoded value, as a sort key, and as a collected value.
func KeyMemory(rows, keyBytes int64) int64 { return 3 * rows * keyBytes }

// remove closes and deletes the file. If that fails, the file is removed with the attempt's directory.
func (f *scratch) remove() error {
	var err error
	if f.reader != nil {
		err = f.reader.Close()
	}
	return errors.Join(err, store.Remove(f.fs, f.seg))
}
