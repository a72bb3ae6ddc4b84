package input

import (
	"context"
	"errors"
	"io"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// Batches reads some leaves of row groups before the operator does. One goroutine at a time uses it; it keeps its
// buffers from one row group to the next.
type Batches struct {
	leaves  []int
	maxRows int64
	readers []LeafReader
	vecs    []*vector.Vector
}

// NewBatches returns a reader of some leaves, whose batches have at most maxRows.
func NewBatches(leaves []int, maxRows int64) *Batches {
	return &Batches{leaves: leaves, maxRows: maxRows, readers: make([]LeafReader, len(leaves)),
		vecs: make([]*vector.Vector, len(leaves))}
}

// Each calls do for one batch after another, with the index of its first row. The vectors are valid until do returns.
func (b *Batches) Each(ctx context.Context, g *RowGroup,
	do func(first int64, rows int, vecs []*vector.Vector) error) (err error) {
	for i, leaf := range b.leaves {
		if b.readers[i], err = g.Leaves.ReadLeaf(leaf, b.readers[i]); err != nil {
			return err
		}
	}
	all := Stepper{Leaves: g.Leaves, Rows: g.Rows}
	for at := int64(0); at < g.Rows; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		n := int(min(b.maxRows, g.Rows-at))
		for _, leaf := range b.leaves {
			n = all.Step(leaf, at, n)
		}
		for i, r := range b.readers {
			b.vecs[i], err = r.Next(n)
			if short := err == nil && b.vecs[i].Rows != n; short || errors.Is(err, io.EOF) {
				err = model.Failf(model.ReasonInput, "%s: row group %d, column %d: fewer than the stated %d rows", g.Path,
					g.Index, b.leaves[i], g.Rows)
			}
			if err != nil {
				return err
			}
		}
		if err := do(at, n, b.vecs); err != nil {
			return err
		}
		at += int64(n)
	}
	return nil
}

// LoadSome loads up to n row groups, as far as the memory of want allows. Its results are those of Source.Load.
func LoadSome(ctx context.Context, s Source, want Want, n int) (groups []*RowGroup, err error) {
	for held := int64(0); len(groups) == 0 || (len(groups) < n && held < want.Bytes); {
		more, err := s.Load(ctx, Want{Rows: want.Rows, Bytes: want.Bytes - held})
		groups = append(groups, more...)
		if err != nil || len(more) == 0 {
			return groups, err
		}
		for _, g := range more {
			held += g.Memory
		}
	}
	return groups, nil
}
