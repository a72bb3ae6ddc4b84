package sample

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Records reads files that are not Parquet. Unlike Reader it can be used before the schema of the job is complete.
type Records struct {
	FS    vfs.FS
	Job   *compiled.Job
	Input *footers.Input
	// Schema is nil until it is complete. The error for a value that does not fit then has no advice.
	Schema *schemas.Schema
}

func (r *Reader) records() Records {
	return Records{FS: r.FS, Job: r.Job, Input: r.Schema.Input, Schema: r.Schema}
}

// eachRecordRows does the same as EachBatch for a range of a file that is not Parquet.
func (r *Reader) eachRecordRows(ctx context.Context, ref RowGroup, leaves []int,
	do func(rg int, b *Batch) error) error {
	where, all, err := r.filterLeaves(leaves)
	if err != nil {
		return err
	}
	first := int64(0)
	f := &r.Schema.Input.Files[ref.File]
	m, err := r.Schema.Input.Kinds[r.Schema.Input.KindOf[ref.File]].Mapping(r.Schema.Reading(), f.RelPath, f.FromPath...)
	if err == nil {
		err = m.ToTable(r.Schema.Reading(), r.Schema.RulesForRows(), f.Path)
	}
	if err != nil {
		return err
	}
	m.Derive(r.Schema.Reading(), r.Schema.Derived, r.Schema.Recomputed)
	return r.records().EachBatch(ctx, ref, m, func(rows *recordfile.Batch) (more bool, err error) {
		b := &Batch{FirstRow: first, Rows: int(rows.Rows)}
		vecs := make([]*vector.Vector, len(all))
		for i, leaf := range all {
			if vecs[i], err = rows.ReadLeaf(leaf, nil).Next(b.Rows); err != nil && !errors.Is(err, io.EOF) {
				return false, err
			}
		}
		first += rows.Rows
		b.Vectors = vecs[:len(leaves)]
		if err := b.take(where, vecs[len(leaves):]); err != nil {
			return false, err
		}
		return true, do(ref.Index, b)
	})
}

// EachBatch reads a range of a file that is not Parquet with a mapping, and calls do for each batch until do
// returns false.
func (r Records) EachBatch(ctx context.Context, ref RowGroup, m *unify.Mapping,
	do func(*recordfile.Batch) (more bool, err error)) (err error) {
	f := &r.Input.Files[ref.File]
	open, err := recordfile.Open(r.FS, f.Path, r.Input.Records.Format)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, open.Close()) }()
	o := r.Input.Records.OptionsOf(f.Dialect)
	m.Apply(r.Job.Asked(), r.Input.Kinds[r.Input.KindOf[ref.File]].Declared)
	o.Unread = r.Input.Records.Unread(m)
	if o.Inferred = r.Schema != nil && r.Job.Schema == "" && r.Input.IsText(); o.Inferred {
		stored := r.Schema.StoredTypes(r.Job)
		o.TypesOf, o.Widen = stored.Of, stored.Widen
		o.NewColumns, o.ToTable = stored.NewColumns, r.Schema.ToTable()
		o.Wider = r.Job.Widen
	}
	span, err := r.Input.RangeOf(ctx, r.FS, ref.File, ref.Index)
	if err != nil || span.Length == 0 {
		return err
	}
	rd, err := open.Read(ctx, span, r.Input.Records.Lane, o, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rd.Close()) }()
	for {
		b, err := rd.NextBatch(m, nil)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if more, err := do(b); err != nil || !more {
			return err
		}
	}
}
