package widen

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// Directories returns the dataset in which the partition columns of text have the dates or timestamps that --widen and
// --type make of them. It precedes the other steps, because these compare the job with the directories.
func Directories(job *compiled.Job, d *existing.DataSet) (*existing.DataSet, error) {
	// A job with --again selects directories by their present names.
	if !job.Widen || job.Again || !d.HasFiles() || existing.CannotRewrite(job, d) != "" {
		return d, nil
	}
	for _, option := range job.GivenTypes() {
		column := option.Column
		dt, err := sqltype.Parse(option.Type)
		if err != nil || !slices.Contains(job.PartitionBy, column) || !d.HasTextDirectories(column) {
			continue // a later step reports a wrong type
		}
		if !textinfer.KindOf(dt).IsTime() {
			continue
		}
		rename := func(text, file string) (string, error) {
			value, err := directoryValue(job, dt, text)
			if err != nil {
				return "", &GivenTypeError{model.Failf(model.ReasonUser,
					"type: %s: partition column %q has the value %q in %s, which %v: state its form with --date-format or "+
						"--timestamp-format, or rename that directory", option, column, model.Value(text), file, err)}
			}
			return hive.Dir(column, []byte(value), value == "")
		}
		if d, err = d.WithDirectoriesAs(arrow.Field{Name: column, Type: dt, Nullable: true}, rename); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// directoryValue returns the text that a date or a timestamp has in the name of its directory; "" for null. The stored
// text is in a pattern of the job, or in ISO 8601.
func directoryValue(job *compiled.Job, dt arrow.DataType, text string) (string, error) {
	if textinfer.MeansNull(text) {
		return "", nil
	}
	var patterns textvalue.Formats
	if err := patterns.SetPatterns(job.DateFormat, job.TimestampFormat); err != nil {
		return "", err
	}
	value, err := readTime(dt, &patterns, text)
	if err == nil {
		return value, nil
	}
	if value, errISO := readTime(dt, &textvalue.Formats{}, text); errISO == nil {
		return value, nil
	}
	return "", err
}

func readTime(dt arrow.DataType, f *textvalue.Formats, text string) (string, error) {
	b := array.NewBuilder(memory.DefaultAllocator, dt)
	defer b.Release()
	add, err := textvalue.NewAppender(b, f)
	if err == nil {
		err = add([]byte(text))
	}
	if err != nil {
		return "", err
	}
	values := b.NewArray()
	defer values.Release()
	if stamps, ok := values.(*array.Timestamp); ok {
		unit := dt.(*arrow.TimestampType).Unit //nolint:errcheck // of this array
		return stamps.Value(0).ToTime(unit).UTC().Format("2006-01-02 15:04:05.999999999"), nil
	}
	return values.ValueStr(0), nil
}
