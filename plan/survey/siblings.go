package survey

import (
	"context"

	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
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
	warnings, err := job.Warnings(ctx, &s.Spec, s.Schema)
	return s.WithNotes(warnings...), err
}
