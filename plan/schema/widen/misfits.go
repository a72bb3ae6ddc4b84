package widen

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// findMisfits reads the columns of the input whose values may not fit the types of the dataset, and returns an error
// for each column with such a value. For a job that neither has --widen nor fits its neighbours, these are only columns
// that may get their first values.
func (w *widening) findMisfits(ctx context.Context, fitted *schema.Schema) (map[string]error, error) {
	found := map[string]error{}
	valueless := w.Dataset.EmptyLeaves()
	wanted := make([]bool, fitted.NumColumns())
	for leaf := range wanted {
		wanted[leaf] = w.Job.Widen || w.Dataset.IsLent()
		if len(valueless) > 0 && !wanted[leaf] {
			old := w.Dataset.Column(fitted.ColumnRoot(leaf).Name())
			wanted[leaf] = old != nil && valueless.Any(old)
		}
	}
	if !slices.Contains(wanted, true) {
		return found, nil
	}
	asked := w.Job.Asked()
	var mu sync.Mutex // guards found
	record := func(leaf int, err error) error {
		if !model.IsDamage(err) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		found[fitted.ColumnRoot(leaf).Name()] = err
		return nil
	}
	err := parallel.Each(ctx, footers.FilesAtOnce, len(w.own.Input.Files), func(i int) error {
		k := &w.own.Input.Kinds[w.own.Input.KindOf[i]]
		m, err := k.Mapping(fitted, w.own.Input.Files[i].RelPath, w.own.Input.Files[i].FromPath...)
		if err != nil {
			return err
		}
		m.Dataset = unify.Dataset{Dir: w.Job.Out, Widen: schemas.WidenAdvice(w.Job), PartitionBy: w.Job.PartitionBy}
		if w.Dataset.IsLent() {
			m.Dataset.Dir, m.Dataset.Widen = w.Dataset.Dir, ""
		}
		if err := m.ToTable(fitted, w.Dataset.RowRules(fitted), w.own.Input.Files[i].Path); err != nil {
			return err
		}
		m.Apply(asked, k.Declared)
		var leaves []int
		for leaf := range fitted.NumColumns() {
			source, needsEmpty := m.NeedsEmpty(leaf)
			isEmpty := needsEmpty && w.own.Input.Records == nil && k.Values[source].Empty
			if wanted[leaf] && m.Checks(leaf) && !isEmpty {
				leaves = append(leaves, leaf)
			}
		}
		if len(leaves) == 0 {
			return nil
		}
		if w.own.Input.Records != nil {
			return w.checkRecords(ctx, i, m, leaves, record)
		}
		return w.checkFile(ctx, i, fitted, m, leaves, record)
	})
	return found, err
}

// checkFile reads leaves of a Parquet file, and passes the first error of each to record.
func (w *widening) checkFile(ctx context.Context, file int, fitted *schema.Schema, m *unify.Mapping, leaves []int,
	record func(leaf int, err error) error) (err error) {
	f, err := parquet.Open(w.fs, w.own.Input.Files[file].Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	as := &unify.File{File: f, Mapping: m}
	if table := w.own.Input.Table; table != nil {
		if as, err = table.Bind(f, w.own.Input.Files[file].Table); err != nil {
			return err
		}
		if err := table.LeaveDeleted(ctx, as); err != nil {
			return err
		}
		as = as.Through(m, fitted)
	}
	for _, leaf := range leaves {
		for rg := range f.NumRowGroups() {
			r, err := as.ReadLeaf(rg, leaf, nil)
			for err == nil && ctx.Err() == nil {
				_, err = r.Next(footers.BatchRows)
			}
			if err == nil {
				return ctx.Err()
			}
			if !errors.Is(err, io.EOF) {
				if err := record(leaf, err); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}

// checkRecords does the same for a file of another format.
func (w *widening) checkRecords(ctx context.Context, file int, m *unify.Mapping, leaves []int,
	record func(leaf int, err error) error) error {
	records := sample.Records{FS: w.fs, Job: w.Job, Input: w.own.Input}
	for rg := range w.own.Input.Files[file].RowGroups {
		ref := sample.RowGroup{File: file, Index: rg}
		err := records.EachBatch(ctx, ref, m, func(b *recordfile.Batch) (more bool, err error) {
			for _, leaf := range leaves {
				if _, err := b.ReadLeaf(leaf, nil).Next(int(b.Rows)); err != nil && !errors.Is(err, io.EOF) {
					if err := record(leaf, err); err != nil {
						return false, err
					}
				}
			}
			return true, nil
		})
		if model.IsDamage(err) {
			return nil // the job reports a damaged record, or leaves it out
		}
		if err != nil {
			return err
		}
	}
	return nil
}
