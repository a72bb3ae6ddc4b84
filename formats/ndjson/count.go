package ndjson

import (
	"context"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
)

// CountRows counts the objects of a file of a Writer without parsing them.
func CountRows(ctx context.Context, src record.Source, o Options) (n int64, err error) {
	set, err := o.check()
	if err != nil {
		return 0, model.Failf(model.ReasonUser, "ndjson: %w", err)
	}
	if n, err = textfile.CountEnds(ctx, src, 0, set.limits, o.Threads); err != nil {
		return 0, record.InputFailure(src.Name, err)
	}
	return n, nil
}
