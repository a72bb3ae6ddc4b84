package survey

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// deletesOf returns how the deletes among the rows of an upsert are found; nil if it has none.
func deletesOf(ctx context.Context, r *Request, s *Survey) (*model.FeedDeletes, error) {
	marks, err := s.Schema.DeleteFilter(&s.Job)
	if marks == nil || err != nil {
		return nil, err
	}
	d, in := &model.FeedDeletes{Where: s.Schema.DeleteWhere(&s.Job)}, s.Schema.Input
	if s.Table != nil {
		d.Required = unify.RequiredColumns(s.Schema.Columns)
	}
	if in.Records != nil {
		d.Required = append(d.Required, in.Records.Required...)
	}
	if marks.TakesNulls() { // otherwise the nulls of a file that lacks the columns are no deletes
		d.Unmarked, err = unmarkedFiles(ctx, r, s)
	}
	if err == nil && s.Job.Where != "" {
		err = s.checkFilteredDeletes(ctx, d, marks)
	}
	return d, err
}

// firstLoads returns Survey.FirstLoads. A JSON file never looks like one, since writers leave out fields that are null.
func firstLoads(ctx context.Context, r *Request, s *Survey) ([]string, error) {
	records := s.Schema.Input.Records
	if s.Deletes == nil || len(s.Job.NewestBy) > 0 || (records != nil && records.Format == model.FormatNDJSON) {
		return nil, nil
	}
	return unmarkedFiles(ctx, r, s)
}

// unmarkedFiles returns the sorted paths of the files that lack all columns of the condition for deletes.
func unmarkedFiles(ctx context.Context, r *Request, s *Survey) ([]string, error) {
	in := s.Schema.Input
	names, paths := s.Job.MarkColumns(), make([]string, len(in.Files))
	o := footers.Options{FS: r.FS, Job: &r.Job, Dataset: r.Output.Dataset, DatasetFooters: r.Output.Footers}
	err := parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		f := &in.Files[i]
		if f.Rewritten || len(lists.Without(names, hive.Names(f.RelPath))) < len(names) {
			return nil
		}
		lacked, _, err := in.Lacked(ctx, o, i, names)
		if len(lacked) == len(names) {
			paths[i] = f.Path
		}
		return err
	})
	return slices.Sorted(slices.Values(lists.Without(paths, []string{""}))), err
}

// checkFilteredDeletes refuses a job whose filter is null for a delete, which often has nothing but its key. Leaving it
// out would keep a deleted row, and applying it could remove a row that another table of the feed has.
func (s *Survey) checkFilteredDeletes(ctx context.Context, d *model.FeedDeletes, marks *filter.Filter) error {
	e, err := filter.Parse(fmt.Sprintf("(%s) or not (%[1]s)", s.Job.Where))
	if err != nil {
		return err
	}
	known, err := e.Bind(s.Schema.Reading())
	if err != nil {
		return err
	}
	rows, n := s.Rows(), len(marks.Leaves())
	groups := rows.RowGroups()
	return parallel.Each(ctx, rows.Goroutines(runtime.GOMAXPROCS(0)), len(groups), func(i int) error {
		f := &s.Files()[groups[i].File]
		if f.Rewritten || slices.Contains(d.Unmarked, f.Path) {
			return nil
		}
		return rows.EachBatch(ctx, groups[i], append(marks.Leaves(), known.Leaves()...), func(_ int, b *sample.Batch) error {
			deletes := marks.Select(b.Vectors[:n], b.Rows, 0, nil)
			if len(sample.Without(deletes, known.Select(b.Vectors[n:], b.Rows, 0, nil))) == 0 {
				return nil
			}
			return model.Failf(model.ReasonUser, "where: %s has a delete for which the condition is null, so its row "+
				"would stay: let the deletes pass with --where %s", f.Path,
				quote.Word(fmt.Sprintf("(%s) or (%s)", s.Job.Where, d.Where)))
		})
	})
}

// unlessDeletes returns the columns that a file lacks, or only those of the key if all its rows are deletes.
func (s *Survey) unlessDeletes(ctx context.Context, file int, lacked []schema.Node) ([]schema.Node, error) {
	f := &s.Files()[file]
	if len(lacked) == 0 || s.Deletes == nil || slices.Contains(s.Deletes.Unmarked, f.Path) {
		return lacked, nil
	}
	marks, err := s.Schema.DeleteFilter(&s.Job)
	rows := s.Rows()
	for i := 0; i < len(f.RowGroups) && err == nil; i++ {
		err = rows.EachBatch(ctx, sample.RowGroup{File: file, Index: i}, marks.Leaves(), func(_ int, b *sample.Batch) error {
			if len(sample.Without(b.Selected, marks.Select(b.Vectors, b.Rows, 0, nil))) > 0 {
				return sample.ErrEnough
			}
			return nil
		})
	}
	if errors.Is(err, sample.ErrEnough) {
		return lacked, nil
	}
	return lists.Filter(lacked, func(n schema.Node) bool { return slices.Contains(s.Job.UniqueBy, n.Path()) }), err
}
