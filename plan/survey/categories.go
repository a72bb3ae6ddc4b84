package survey

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/categories"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/schema/widen"
)

// withCategories decides the dictionaries of the columns with categories. If they do not fit those of the dataset, the
// survey starts again with the files of the dataset in its input.
func (v *surveyor) withCategories(ctx context.Context, s *Survey) (*Survey, error) {
	r, isRecoded := &v.Request, len(v.recoded.Changes) > 0
	if !r.Purpose.Writes() || r.OneOfMany {
		return s, nil
	}
	request := categories.Request{Rows: s.Rows(), Purpose: r.Purpose, Kept: r.Kept,
		Files: cmp.Or(r.Categories, &category.Reader{FS: r.FS})}
	dataset := r.Output.Dataset.Own()
	if dataset != nil && s.Table == nil && !isRecoded {
		read := s.Schema.Input.IndexByPath()
		request.Kept = slices.DeleteFunc(dataset.SamplePaths(), func(path string) bool {
			i, isRead := read[path]
			return isRead && s.Schema.Input.Files[i].Rewritten
		})
	}
	result, err := categories.Decide(ctx, request)
	if err != nil {
		return nil, err
	}
	// A compaction has no dataset: it has chosen the files that would conflict.
	if len(result.Conflicts) > 0 && dataset != nil && !isRecoded {
		if err := refuseConflict(r, result.Conflicts[0]); err != nil {
			return nil, err
		}
		changes := lists.Of(result.Conflicts, func(c categories.Conflict) string { return c.Text })
		v.recoded = widen.Recoded{Columns: result.Columns, Changes: changes}
		return nil, errRestart
	}
	s = s.WithNotes(result.Notes...)
	s.Schema = result.Schema
	return s, nil
}

// checkOrderOfCategories refuses the conditions of a job that compare ordered categories by another order.
func (v *surveyor) checkOrderOfCategories(ctx context.Context, s *Survey) error {
	if v.OneOfMany {
		return nil
	}
	files := cmp.Or(v.Categories, &category.Reader{FS: v.FS})
	where, errWhere := s.Schema.Filter(&s.Job)
	marks, errMarks := s.Schema.DeleteFilter(&s.Job)
	if err := cmp.Or(errWhere, errMarks); err != nil {
		return err
	}
	return cmp.Or(categories.CheckCondition(ctx, files, &s.Job, s.Schema.Input, "where", where),
		categories.CheckCondition(ctx, files, &s.Job, s.Schema.Input, "delete_where", marks))
}

// refuseConflict returns an error if the job cannot write the files of the dataset again.
func refuseConflict(r *Request, c categories.Conflict) error {
	why := existing.CannotRewrite(&r.Job, r.Output.Dataset)
	if r.Purpose == schemas.ForResult {
		why = "a query writes no old file again"
	}
	if why == "" {
		return nil
	}
	advice := model.Phrasef("run `%s`, and then this job again",
		model.Command("sluice compact "+quote.Word(r.Job.Out)+" --unify"))
	// The values of a query's result are not known, so it is the files of the dataset that disagree about the order.
	if (c.Order && r.Purpose != schemas.ForResult) || r.Job.Format != model.FormatParquet {
		advice = model.Phrase{Text: "give the column the categories of the dataset, or choose another --out"}
	}
	// The error is not that of a file, which a job with --new would set aside.
	return widen.NewGivenTypeError(model.Failf(model.ReasonUser,
		"%s, so that pandas could not read the files of %s together, and %s: %s", c.Text, r.Job.Out, why, advice))
}
