package merge

import (
	"bytes"
	"context"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// SpoolFileBytes returns store.Spool.FileBytes for the pieces of a merge with some memory. A merge reads a file of each
// of about 32 sequences, so the parts of them that it has read take about as much as that memory.
func SpoolFileBytes(memory int64) int64 { return memory / 16 }

// spill merges sequences into one on the disk. The decoded size of each piece is about bytes.
func (m *Merger) spill(ctx context.Context, to *store.Spool, chains [][]Piece, bytes int64) ([]Piece, error) {
	m.Spills++
	rows, all := int64(0), int64(1)
	for _, c := range chains {
		rows, all = rows+Rows(c), all+Bytes(c)
	}
	pieceRows := int64(max(float64(rows)*float64(bytes)/float64(all), 1))
	var pieces []Piece
	err := m.run(ctx, chains, false, pieceRows, func(_ string, b *block.Piece, release func()) error {
		defer release()
		p, err := Store(to, b, m.Leaves, m.Attempt)
		p.Bytes += KeyMemory(p.Rows, m.KeyBytes)
		pieces = append(pieces, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	return pieces, to.Flush()
}

// Store appends a sorted piece to a spool. The result can be loaded once, after the spool is flushed. from is the
// attempt that has made the piece.
func Store(s *store.Spool, b *block.Piece, leaves []*schema.Column, from model.AttemptID) (Piece, error) {
	parts, crc, err := b.Parts(nil)
	if err != nil {
		return Piece{}, err
	}
	at, err := s.Append(parts, crc)
	load := func() (*block.Piece, func(), error) {
		data, err := s.Take(at, nil)
		if err != nil {
			return nil, nil, err
		}
		p, err := block.DecodePiece(leaves, data)
		if err != nil {
			return nil, nil, model.Failf(model.ReasonCorruption, "scratch of attempt %s, from attempt %s: %w", s.Attempt,
				from, err)
		}
		return p, func() {}, nil
	}
	span := order.Span{Min: bytes.Clone(b.Span.Min), Max: bytes.Clone(b.Span.Max)}
	return Piece{Span: span, Rows: b.Rows, Bytes: DecodedPiece(b), Load: load}, err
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
