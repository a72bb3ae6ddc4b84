package survey

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// Limits of the values that select the advice on a column without times.
const (
	adviceRowGroups = 8
	adviceValues    = 4096 // of each row group
)

// addValues completes a *schemas.NoTimes with values of its column. If they cannot be read, the advice stays general.
func addValues(ctx context.Context, r *Request, l listing.Listing, failure error) {
	var e *schemas.NoTimes
	if !errors.As(failure, &e) || e.Column == "" {
		return
	}
	rows, err := readAsText(ctx, r, l, r.Job.Renames().Stored(e.Column), cmp.Or(e.Nested, "string"))
	if err != nil {
		return
	}
	leaf := slices.IndexFunc(parquet.Leaves(rows.Schema.Reading()), func(c *schema.Column) bool {
		return strings.TrimPrefix(declared.Path(c.SchemaNode()), c.ColumnPath()[0]) == e.Field
	})
	if leaf < 0 {
		return
	}
	for _, ref := range sample.Spread(rows.RowGroups(), adviceRowGroups) {
		most := len(e.Values) + adviceValues
		err := rows.EachBatch(ctx, ref, []int{leaf}, func(_ int, b *sample.Batch) error {
			for v, slot := b.Vectors[0], 0; slot < v.NumLevels() && len(e.Values) < most; slot++ {
				if v.Present(slot) {
					e.Values = append(e.Values, string(v.Values.At(slot)))
				}
			}
			if len(e.Values) == most {
				return sample.ErrEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, sample.ErrEnough) {
			return
		}
	}
}

// readAsText returns a reader of the input whose only column is one of the files as text.
func readAsText(ctx context.Context, r *Request, l listing.Listing, column, typ string) (*sample.Reader, error) {
	job := new(r.Job.ColumnAsText(column, typ))
	in, err := footers.Read(ctx, footers.Options{FS: r.FS, Job: job, Known: r.Known, Table: r.Table}, l)
	if err != nil {
		return nil, err
	}
	o := schemas.Options{Job: job}
	own, err := schemas.Join(o, in)
	if err != nil {
		return nil, err
	}
	sc, err := schemas.Complete(o, own, nil)
	return &sample.Reader{FS: r.FS, Job: job, Schema: sc, FirstRows: true}, err
}
