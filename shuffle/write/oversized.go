package write

import (
	"context"

	"github.com/sluice-engine/sluice/shuffle/resources"
)

// The plan sets the rows of a piece by the mean size of a row in the input files. Rows can be far larger in pages: if
// their texts repeat in the input but not within a partition, or if a few rows have most of the bytes. A piece is
// loaded, sent and written as a whole, so such a piece ends early.

// Expanded rows are usually larger than planned, because the plan counts compressed bytes. From largeExcess times the
// planned size on, the pieces are checked. From hugeExcess on they end earlier, because one run can add a whole piece.
const (
	largeExcess = 4
	hugeExcess  = 16
)

// leastOversized is the size below which a piece is harmless with any memory limit.
const leastOversized = 4 << 20

// excess returns how many times larger than planned the rows of a run can be.
func (m *mapper) excess(r *run) float64 {
	if m.Conf.PieceBytes() == 0 {
		return 0
	}
	return float64(r.expanded) / float64(r.rows) * float64(m.Conf.PieceRows) / float64(m.Conf.PieceBytes())
}

// cutOversized closes the open pieces that are far larger than planned, and too large for the memory.
func (m *mapper) cutOversized(ctx context.Context) error {
	limit := resources.MaxPieceBytes(&m.Conf, m.WholeBytes)
	if m.mostExcess >= hugeExcess {
		limit = max(m.Conf.PieceBytes()/2, resources.Piece.Of(m.WholeBytes))
	}
	limit = max(limit, leastOversized)
	// Whether a piece ends must not depend on the threads, so the exact sizes decide. Waiting for them is rarely needed.
	if m.mostExcess < largeExcess || m.replacer != nil || len(m.pages.OpenAbove(limit)) == 0 {
		return nil
	}
	if err := m.pages.Settle(); err != nil {
		return err
	}
	ids := m.pages.OpenAbove(limit)
	if err := m.pages.Close(ctx, ids); err != nil {
		return err
	}
	m.pages.Measure()
	return nil
}
