package survey

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// checkHeader refuses to take the first rows of a dataset that Sluice has written without a header for names. Only
// files with nothing but words can be misread so, and other files cost no request for the description.
func (r *reading) checkHeader(ctx context.Context) error {
	job, rec := &r.Job, r.in.Records
	if rec == nil || rec.Format != model.FormatCSV || rec.Sample.Forms.Header != model.HeaderYes || rec.Sample.Schema == nil ||
		job.CSVHeader || job.CSVNoHeader || job.Schema != "" || len(job.Input) != 1 {
		return nil
	}
	fields := rec.Sample.Schema.Fields()
	if len(fields) == 0 || slices.ContainsFunc(fields, func(f arrow.Field) bool { return f.Type.ID() != arrow.STRING }) {
		return nil
	}
	d := readfs.DescriptionOf(ctx, r.FS, job.Input[0])
	if d == nil || d.Format != model.FormatCSV {
		return nil
	}
	stored := contract.Header(lists.Of(parquet.ColumnNames(d.Schema), strings.TrimSpace))
	if slices.ContainsFunc(fields, func(f arrow.Field) bool { return stored.Has(strings.TrimSpace(job.Renames().Stored(f.Name))) }) {
		return nil
	}
	return model.Failf(model.ReasonUser, "%s was written with the columns %s, and its files do not begin with these names: add "+
		"--csv-no-header if their first lines are rows, or --csv-header if they are names", job.Input[0], model.NameSome(stored))
}
