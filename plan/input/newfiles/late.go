package newfiles

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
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
	o := survey.Overtaken{Late: late, ReadBefore: lists.Set(listing.Paths(later)),
		FirstLate: slices.Min(slices.Collect(maps.Keys(late))), FirstRead: slices.Min(listing.Paths(later))}
	if n.query == nil { // otherwise only the results of the queries can be compared
		o.With, err = n.surveyWith(ctx, c, later)
	}
	if err != nil && !isCausedByFiles(err) {
		return nil, err
	}
	if err != nil && n.job.DeleteWhere != "" { // the later files can need other options, or have another format
		s = s.WithNotes(o.WarnOfDeletes())
	}
	s.Overtaken = o
	return s, nil
}

// surveyWith returns the survey of a selection together with some files that were read before.
func (n *source) surveyWith(ctx context.Context, c *selection, read []parquet.Found) (*survey.Survey, error) {
	selected := foundOf(n.run.New)
	l, err := listing.Place(&c.request.Job, slices.SortedFunc(slices.Values(slices.Concat(selected, read)), byPath))
	if err != nil {
		return nil, err
	}
	all := selection{request: c.request, placing: l.Placing}
	return all.surveyOf(ctx, l.Files)
}

// Later describes the files that follow a late one and were read before, for the job that runs the queries on them once
// more. Its paths are results of model.TextOfPath.
type Later struct {
	Files []string `json:"files"`
	// FirstLate is a file that comes late, and Mixed states that some new files do not.
	FirstLate string `json:"first_late"`
	Mixed     bool   `json:"mixed,omitempty"`
	// Feed has the columns with which the queries read the new files, so that both results have the same types.
	Feed readlist.Query `json:"feed"`
}

// Overtaken returns the files as far as messages name them.
func (l *Later) Overtaken() survey.Overtaken {
	return survey.Overtaken{FirstLate: l.FirstLate, FirstRead: l.Files[0], Mixed: l.Mixed}
}

// LaterOf returns the successors of the late files in the survey of an input; nil if there are none. Query.Remember
// must have been called.
func LaterOf(s *survey.Survey, input string) *Later {
	o := s.Overtaken
	if len(o.ReadBefore) == 0 {
		return nil
	}
	return &Later{
		Files:     lists.Of(slices.Sorted(maps.Keys(o.ReadBefore)), model.TextOfPath),
		FirstLate: model.TextOfPath(o.FirstLate),
		Mixed:     slices.ContainsFunc(s.Landing.New, func(f landing.File) bool { return !o.Late[f.Path] }),
		Feed:      s.Landing.Queries[input],
	}
}

func foundOf(files []landing.File) []parquet.Found {
	return lists.Of(files, func(f landing.File) parquet.Found { return f.Found })
}

// surveyLater returns the survey of the files of Query.Later.
func (n *source) surveyLater(ctx context.Context) (*survey.Survey, error) {
	if unfit := slices.Sorted(maps.Keys(n.query.Unfit)); len(unfit) > 0 {
		return nil, n.query.Unfit[unfit[0]]
	}
	wanted := lists.Set(n.query.Later.Files)
	isWanted := func(f parquet.Found) bool { return wanted[model.TextOfPath(f.Path)] }
	files, err := n.List(ctx, n.job.Input, isWanted)
	if err != nil {
		return nil, err
	}
	if files = lists.Filter(files, isWanted); len(files) == 0 {
		return nil, model.Failf(model.ReasonInput, "%s has left the landing zone", n.query.Later.Files[0])
	}
	r := n.request()
	l, err := listing.Place(&r.Job, slices.SortedFunc(slices.Values(files), byPath))
	if err != nil {
		return nil, err
	}
	return (&selection{request: r, placing: l.Placing}).surveyOf(ctx, l.Files)
}
