package files

import (
	"context"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// A mask belongs to a unit: a row group, or a range of a file with records. A range has several row groups here, and
// the positions of one depend on how many rows of the earlier ones meet the condition of the job. So Load applies the
// masks, in the order of the input.

// masking applies the masks of a split. Only the goroutine of Load uses it.
type masking struct {
	file   *maskFile
	shared bool        // the file belongs to a Rewriting
	hasher *lostHasher // nil unless the lost rows are hashed

	unit int           // in the masks of the current part
	seen int64         // rows of the unit so far
	lost unify.Deleted // of the unit; nil until it is read
	left int64         // rows that all masks have left out
}

// apply returns the rows of the next row group that are not lost. If there are none, it releases the row group and
// returns nil.
func (m *masking) apply(ctx context.Context, p *part, g *input.RowGroup) (_ *input.RowGroup, err error) {
	if len(p.Ranges) == 0 {
		if err := m.endUnits(p, slices.Index(p.RowGroups, g.Index)); err != nil {
			return nil, err
		}
	}
	mask, first := p.Masks[m.unit], m.seen
	m.seen += g.Rows
	if m.seen > mask.Rows {
		return nil, m.otherRows(p, "more")
	}
	lost := min(mask.Lost, g.Rows)
	if hasBitmap(mask) {
		if m.lost == nil {
			if m.lost, err = m.file.lost(mask, p.Path); err != nil {
				return nil, err
			}
		}
		lost = m.lost.Count(first, m.seen)
	}
	if lost == 0 {
		return g, nil
	}
	m.left += lost
	leaves := &masked{Stepper: input.Stepper{Leaves: g.Leaves, Rows: g.Rows}, lost: m.lost, first: first,
		kept: g.Rows - lost, hash: m.hasher.begin(lost)}
	if leaves.kept > 0 {
		some := *g
		some.Rows, some.Leaves = leaves.kept, leaves
		return &some, nil
	}
	if g.Release != nil {
		defer g.Release()
	}
	return nil, m.hasher.addAll(ctx, g, leaves.hash)
}

// endUnits checks the rows of the units of a part before the one with an index, which becomes the current one.
func (m *masking) endUnits(p *part, index int) error {
	for ; m.unit < index; m.unit++ {
		if m.seen != p.Masks[m.unit].Rows {
			return m.otherRows(p, fmt.Sprint(m.seen))
		}
		m.seen, m.lost = 0, nil
	}
	return nil
}

// end checks the remaining units of a part.
func (m *masking) end(p *part) error {
	err := m.endUnits(p, len(p.Masks))
	m.unit = 0
	return err
}

// otherRows is the failure of a unit in which the positions of its mask would select other rows.
func (m *masking) otherRows(p *part, found string) error {
	var unit string
	if len(p.Ranges) == 0 {
		unit = fmt.Sprint("row group ", p.RowGroups[m.unit])
	} else {
		unit = fmt.Sprint("the range from byte ", p.Ranges[0].Offset)
		if p.text != nil {
			unit = fmt.Sprint("the range from byte ", p.within.Offset)
		}
	}
	return model.Failf(model.ReasonInput,
		"%s: the plan has found %d rows in %s, and the task %s, so the rows to leave out are not known: "+
			"run the job again while no program changes the file", p.Path, p.Masks[m.unit].Rows, unit, found)
}

func (m *masking) close() error {
	if m.shared {
		return nil
	}
	return m.file.close()
}
