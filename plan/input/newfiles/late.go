package newfiles

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
)

// withOvertaken returns the survey of a selection with the files that come late, and with a survey of the selection
// together with their successors.
func (n *source) withOvertaken(ctx context.Context, s *survey.Survey, c *selection) (_ *survey.Survey, err error) {
	late, later, err := n.run.Overtaken(ctx, n)
	if err != nil || len(later) == 0 {
		return s, err
	}
	o := survey.Overtaken{Late: late, ReadBefore: lists.Set(listing.Paths(later))}
	if n.query == nil { // otherwise nothing shows which rows of the result come from which file
		o.With, err = n.surveyWith(ctx, c, later)
	}
	if err != nil && !isCausedByFiles(err) {
		return nil, err
	}
	if o.With == nil && n.job.DeleteWhere != "" { // the later files can need other options, or have another format
		s = s.WithNotes(o.WarnOfDeletes())
	}
	s.Overtaken = o
	return s, nil
}

// surveyWith returns the survey of a selection together with some files that were read before.
func (n *source) surveyWith(ctx context.Context, c *selection, read []parquet.Found) (*survey.Survey, error) {
	selected := lists.Of(n.run.New, func(f landing.File) parquet.Found { return f.Found })
	l, err := listing.Place(&c.request.Job, slices.SortedFunc(slices.Values(slices.Concat(selected, read)), byPath))
	if err != nil {
		return nil, err
	}
	all := selection{request: c.request, placing: l.Placing}
	return all.surveyOf(ctx, l.Files)
}
