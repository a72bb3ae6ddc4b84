package survey

import (
	"context"

	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/schemas"
	"github.com/sluice-engine/sluice/plan/siblings"
)

// footersFunc is the step footers.
type footersFunc func(context.Context, footers.Options, listing.Listing) (*footers.Input, error)

// runAmongSiblings is Run for an output that is a partition of a dataset.
func runAmongSiblings(ctx context.Context, r Request, l listing.Listing) (*Survey, error) {
	job := &siblings.Job{Set: r.Output.Siblings}
	s, err := run(ctx, r, l, job.Read)
	if err != nil && job.Follows { // an option can need the type that the sample shows, as --where 'zip > 5' does
		s, err = run(ctx, r, l, footers.Read)
	}
	if err != nil || r.OneOfMany {
		return s, err
	}
	s.around = job
	if r.Purpose == schemas.ForResult { // package stages adds the units of the result first
		return s, nil
	}
	return s.WithComparison(ctx)
}

// WithComparison returns the survey with the warnings about the other partitions, if its output is a partition.
func (s *Survey) WithComparison(ctx context.Context) (*Survey, error) {
	if s.around == nil {
		return s, nil
	}
	found, err := s.around.Compare(ctx, s.Rows(), s.purpose)
	next := s.WithNotes(found.Notes...)
	next.Schema = new(*s.Schema)
	next.Schema.Categories = found.Categories
	return next, err
}

// textInput is how the text of an input of a query was read.
type textInput struct {
	options footers.Options
	listing listing.Listing
}

// TypesOfInput is for the result of a query; see siblings.Set.TypesOfInput. An output that has files determines the
// types itself.
func (s *Survey) TypesOfInput(ctx context.Context, input *Survey, copies []siblings.Copy) []string {
	if s.around == nil || input.text == nil || s.Schema.Dataset != nil {
		return nil
	}
	return s.around.Set.TypesOfInput(ctx, s.Schema.Columns, copies, input.text.options, input.text.listing, input.footers)
}
