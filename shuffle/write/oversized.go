package write

import (
	"context"

	"github.com/sluice-engine/sluice/shuffle/resources"
)

// The plan sets the rows of a piece by the mean size of a row in the input files. Rows can be far larger in pages: if
// their texts repeat in the input but not within a partition, or if a few rows have most of the bytes. A piece is
// loaded, sent and written as a whole, so such a piece ends early.

// oversizedFactor is how many times larger than planned rows must be, so that the size of their pieces is checked.
const oversizedFactor = 4

// exceedsPlan reports whether the rows of a run can be far larger than the plan expects.
func (m *mapper) exceedsPlan(r *run) bool {
	planned := float64(m.Conf.PieceBytes()) * float64(r.rows) / float64(m.Conf.PieceRows)
	return planned > 0 && float64(r.expanded) > oversizedFactor*planned
}

// cutOversized closes the open pieces that are far larger than planned, and too large for the memory.
func (m *mapper) cutOversized(ctx context.Context) error {
	limit := resources.MaxPieceBytes(&m.Conf, m.WholeBytes)
	// Whether a piece ends must not depend on the threads, so the exact sizes decide. Waiting for them is rarely needed.
	if !m.oversized || m.replacer != nil || len(m.pages.OpenAbove(limit)) == 0 {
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
