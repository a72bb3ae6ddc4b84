package siblings

import (
	"slices"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// keepDates corrects a difference between times and text. If the other partitions have text only because their dates
// fit several forms, and the input proves one, they are converted with this form. Directories with names, such as
// country=DE, can have other sources, so the input proves nothing about them.
func (c *comparison) keepDates(d *difference) {
	if d.common != "string" || !declared.IsTime(c.ownColumn(d.column)) || !c.schema.Input.IsText() {
		return
	}
	own := c.ownColumn(d.column)
	var form model.Spelling
	var null []string
	for _, o := range c.parts {
		n := o.column(d.column)
		if n == nil || !differ(own, n) || o.blank().All(n) {
			continue
		}
		found := textinfer.Contradictions(&o.Forms, &c.schema.Input.Records.Sample.Forms)
		at := slices.IndexFunc(found, func(k textinfer.Contradiction) bool {
			return k.Column == d.column && k.Read.Basis == model.BasisOpen && k.Other.Pattern != ""
		})
		if at < 0 || !declared.IsText(n) || c.Set.hasNames(o.level) || (form.Pattern != "" && form != found[at].Other) {
			return
		}
		form = found[at].Other
		for _, forms := range o.Forms.Columns {
			if forms.Name == d.column {
				null = append(null, forms.Null...)
			}
		}
	}
	if form.Pattern != "" {
		d.form, d.common = form, d.own
		d.null, d.fits = null, false
	}
}
