package schemas

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// printVariants makes variants JSON if the rows become text.
func (b *builder) printVariants() (err error) {
	if b.Shown || (b.Purpose == ForFiles && formats.IsText(b.Job.Format)) {
		b.out.Schema, err = unify.VariantsAsJSON(b.out.Schema)
	}
	return err
}

// settleVariants unshreds the variants whose leaves cannot be copied. Only now are all files known, including those of
// the output that the job writes again.
func (c *completion) settleVariants() (err error) {
	files := lists.Of(c.out.Input.Kinds, func(k footers.Kind) *schema.Schema { return k.Schema })
	if c.out.reading != nil {
		if c.out.reading, err = unify.SettleVariants(c.out.reading, files); err != nil {
			return err
		}
	}
	c.out.Columns, err = unify.SettleVariants(c.out.Columns, files)
	return err
}
