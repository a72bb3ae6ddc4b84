package verify

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// batchRows is the number of rows of a leaf that are decoded at a time.
const batchRows = 16 << 10

// reader hashes the rows of one side.
type reader struct {
	columns []pair
	side    int
	hasher  *contenthash.Hasher
	where   *filter.Filter // nil for all rows
	// spares has readers whose buffers are used again. It may be nil.
	spares *parallel.Spares[unify.Reader]
}

// start adds a goroutine for every unit of one side of a matching to g. The hasher has the sum when they have ended.
func (d *dataset) start(ctx context.Context, fsys vfs.FS, g *parallel.Group, m *matching, side int,
	p *progress) (_ *contenthash.Hasher, err error) {
	r := &reader{columns: m.columns, side: side}
	if r.hasher, err = m.hasher(side); err != nil {
		return nil, err
	}
	var leaves []int
	for _, c := range m.columns {
		if leaf := c.side[side].leaf; leaf >= 0 {
			leaves = append(leaves, leaf)
		}
	}
	if d.where != nil {
		if r.where, err = d.where.Bind(d.Schema); err != nil {
			return nil, err
		}
		leaves = append(leaves, r.where.Leaves()...)
	}
	hash := func(rows group) error {
		defer p.add(rows.rows+rows.deleted, d.Records == nil)
		return r.hash(ctx, rows)
	}
	for _, u := range d.units() {
		g.Go(func() error { return Advise(d.eachGroup(ctx, fsys, u, leaves, hash), d.Advice) })
	}
	return r.hasher, nil
}

// Advise adds advice, which may be empty, to an error that is due to the content of a file.
func Advise(err error, advice string) error {
	if f, ok := errors.AsType[*model.Failure](err); ok && f.Reason == model.ReasonInput && advice != "" {
		return model.Failf(f.Reason, "%w; %s", err, advice).WithCode(f.Code)
	}
	return err
}

// batch has the hashes of the rows of a part of a group.
type batch struct {
	*contenthash.Batch
	kept []uint32 // the rows that meet the condition, if there is one
}

// hash reads one leaf after another, so that only one column chunk is in memory. The hashes of the rows are kept in
// batches until the last leaf has been added.
func (r *reader) hash(ctx context.Context, g group) error {
	batches, err := r.batches(g)
	if err != nil {
		return err
	}
	lr := new(unify.Reader)
	if r.spares != nil {
		lr = r.spares.Take()
		defer r.spares.Put(lr, 0)
	}
	for i := range r.columns {
		if err := ctx.Err(); err != nil {
			return err
		}
		if leaf := r.columns[i].side[r.side].leaf; leaf < 0 {
			err = r.addDir(g, i, batches)
		} else if *lr, err = g.readLeaf(leaf, *lr); err == nil {
			err = r.addLeaf(*lr, g, i, batches)
		}
		if err != nil {
			return err
		}
	}
	for _, b := range batches {
		if err := b.Done(); err != nil {
			return err
		}
	}
	return nil
}

// batches divides a group, and finds the rows that meet the condition.
func (r *reader) batches(g group) (all []batch, err error) {
	var readers []unify.Reader
	if r.where != nil {
		readers = make([]unify.Reader, len(r.where.Leaves()))
		for i, leaf := range r.where.Leaves() {
			if readers[i], err = g.readLeaf(leaf, nil); err != nil {
				return nil, err
			}
		}
	}
	vectors := make([]*vector.Vector, len(readers))
	for left := g.rows; left > 0; left -= batchRows {
		b, rows := batch{}, int(min(left, batchRows))
		for i := range readers {
			if vectors[i], err = readers[i].Next(rows); err != nil {
				return nil, err
			}
		}
		if r.where != nil {
			if b.kept, err = r.where.Select(vectors, rows, 0, nil); err != nil {
				return nil, err
			}
			rows = len(b.kept)
		}
		b.Batch = r.hasher.Batch(rows)
		all = append(all, b)
	}
	return all, nil
}

func (r *reader) addLeaf(lr unify.Reader, g group, i int, batches []batch) error {
	var kept vector.Vector
	for _, b := range batches {
		v, err := lr.Next(batchRows)
		if err != nil {
			return err
		}
		if r.where != nil {
			kept.SetLeaf(v.Leaf)
			kept.AppendRows(v, b.kept, 0)
			kept.Index()
			v = &kept
		}
		if err := b.Add(i, r.columns[i].side[r.side].convert(v)); err != nil {
			return err
		}
	}
	// The reader must report the end itself: only then it has checked the chunk to its last page.
	_, err := lr.Next(batchRows)
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err == nil:
		return model.Failf(model.ReasonInternal, "%s: a row group returns more rows than its footer states", g.file.Path)
	}
	return err
}

func (r *reader) addDir(g group, i int, batches []batch) (err error) {
	text, null, ok := hive.Value(g.file.RelPath, r.columns[i].name)
	hasTexts := vector.Width(r.columns[i].side[r.side].column) == 0
	null = null || !ok || (text == "" && !hasTexts)
	var value []byte
	if !null {
		if value, err = r.columns[i].side[r.side].value(text); err != nil {
			return fmt.Errorf("%s: %w", g.file.Path, err)
		}
	}
	for _, b := range batches {
		if err := b.AddConstant(i, value, null); err != nil {
			return err
		}
	}
	return nil
}
