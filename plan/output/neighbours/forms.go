package neighbours

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// Forms returns the forms in which a query reads the text of its inputs.
func (s *Set) Forms(ctx context.Context) (model.Forms, error) {
	d, err := s.Choose(ctx, &s.job, nil).Stored(ctx)
	if d == nil || err != nil {
		return model.Forms{}, err
	}
	return d.Description.Forms, nil
}

// forms returns the forms of the neighbours, whose columns d has. Units belong to the types, so all neighbours lend them.
// Only the other days of the same source lend their spellings, since country=DE and country=US may spell dates
// differently. The job stores the result with its own forms, so the next day needs no other neighbour for them.
func (c *Choice) forms(ctx context.Context, d *existing.DataSet) (all model.Forms) {
	s, parts := c.set, c.parts
	above := s.above(ctx)
	if above != nil && c.sharesMost(above) { // partitions that were written together have no description of their own
		parts = append(slices.Clip(parts), above)
	}
	// Text in the dataset has the standard form, whatever the forms of its source were.
	readsFeed := !slices.ContainsFunc(s.job.Input, s.contains)
	all.Declared = map[string]model.Declaration{}
	for _, p := range slices.Backward(parts) {
		theirs := p.Description.Forms
		maps.Copy(all.Declared, theirs.Declared)
		all.Computations = model.WithComputations(all.Computations, theirs.Computations)
		all.AddsColumns = all.AddsColumns || theirs.AddsColumns
		all.Distinct = append(all.Distinct, lists.Without(theirs.Distinct, all.Distinct)...)
		if readsFeed && (p.isDay || (p == above && !s.hasNames(c.parts[0].level))) {
			all = description.WithSpellings(all, theirs)
			all.Types = declared.Overlay(all.Types, theirs.Types)
		}
	}
	// A repair converts the text that a day has kept, and leaves the description of that day as it is.
	for i, f := range all.Columns {
		if n := d.Column(f.Name); n != nil && !declared.IsText(n) {
			all.Columns[i].Forms = slices.DeleteFunc(slices.Clone(f.Forms),
				func(k model.KnownForm) bool { return k.Basis == model.BasisOpen })
		}
	}
	return all
}
