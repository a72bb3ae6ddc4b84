package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// findDeletes sets Deletes, and what else depends on the marks of the files. It returns warnings.
func (s *Survey) findDeletes(ctx context.Context, r *Request) (model.Notes, error) {
	marks, err := s.Schema.DeleteFilter(&s.Job)
	if err != nil {
		return nil, err
	}
	if marks != nil {
		s.Deletes = &model.FeedDeletes{Where: s.Schema.DeleteWhere(&s.Job)}
		if s.Table != nil {
			s.Deletes.Required = unify.RequiredColumns(s.Schema.Columns)
		}
		if records := s.Schema.Input.Records; records != nil {
			s.Deletes.Required = append(s.Deletes.Required, records.Required...)
		}
	}
	warnings, err := s.examineMarks(ctx, r, marks)
	if err == nil && marks != nil && s.Job.Where != "" {
		err = s.checkFilteredDeletes(ctx, s.Deletes, marks)
	}
	return warnings, err
}

// checkFilteredDeletes refuses a job whose filter is null for a delete, which often has nothing but its key. Leaving it
// out would keep a deleted row, and applying it could remove a row that another table of the feed has.
func (s *Survey) checkFilteredDeletes(ctx context.Context, d *model.FeedDeletes, marks *filter.Filter) error {
	e, err := filter.Parse(fmt.Sprintf("(%s) or not (%[1]s)", s.Job.Where))
	if err != nil {
		return err
	}
	e.ReadTimesAs(s.Job.DateFormat, s.Job.TimestampFormat)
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
			deletes, errMarks := marks.Select(b.Vectors[:n], b.Rows, 0, nil)
			decided, err := known.Select(b.Vectors[n:], b.Rows, 0, nil)
			if err := cmp.Or(errMarks, err); err != nil || len(sample.Without(deletes, decided)) == 0 {
				return err
			}
			return model.Failf(model.ReasonUser, "where: %s has a delete for which the condition is null, so its row "+
				"would stay: let the deletes pass with --where %s", f.Path,
				quote.Word(fmt.Sprintf("(%s) or (%s)", s.Job.Where, d.Where)))
		})
	})
}

// unlessDeletes returns the columns that a file lacks, or only those of the key if all its rows are deletes.
func (s *Survey) unlessDeletes(ctx context.Context, file int, lacked []schema.Node) ([]schema.Node, error) {
	if len(lacked) == 0 {
		return nil, nil
	}
	if deletes, err := s.hasOnlyDeletes(ctx, file); !deletes {
		return lacked, err
	}
	return lists.Filter(lacked, func(n schema.Node) bool { return slices.Contains(s.Job.UniqueBy, n.Path()) }), nil
}

// hasOnlyDeletes reports whether all rows of a file are deletes.
func (s *Survey) hasOnlyDeletes(ctx context.Context, file int) (bool, error) {
	f := &s.Files()[file]
	if s.Deletes == nil || slices.Contains(s.Deletes.Unmarked, f.Path) {
		return false, nil
	}
	marks, err := s.Schema.DeleteFilter(&s.Job)
	rows := s.Rows()
	for i := 0; i < len(f.RowGroups) && err == nil; i++ {
		err = rows.EachBatch(ctx, sample.RowGroup{File: file, Index: i}, marks.Leaves(), func(_ int, b *sample.Batch) error {
			deletes, err := marks.Select(b.Vectors, b.Rows, 0, nil)
			if err == nil && len(sample.Without(b.Selected, deletes)) > 0 {
				return sample.ErrEnough
			}
			return err
		})
	}
	if errors.Is(err, sample.ErrEnough) {
		return false, nil
	}
	return err == nil, err
}
