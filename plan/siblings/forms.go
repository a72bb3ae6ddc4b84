package siblings

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// Forms returns the forms of the description above the output, for the inputs of a query. Guesses are left out, because
// a file that contradicts one would be refused.
func (s *Set) Forms(ctx context.Context) (forms model.Forms) {
	above := s.described(ctx)
	if above == nil {
		return forms
	}
	forms.Given, forms.JSONRows = above.Forms.Given, above.Forms.JSONRows
	for _, c := range above.Forms.Columns {
		c.Forms = slices.DeleteFunc(slices.Clone(c.Forms), func(k model.KnownForm) bool { return !k.Basis.Certain() })
		forms.Columns = append(forms.Columns, c)
	}
	return forms
}
