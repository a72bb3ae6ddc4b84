package schemas

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// addFields adds a column for each field of a structure that the job selects.
func (b *builder) addFields() error {
	renames := b.Job.Renames()
	for _, r := range renames {
		field := unify.Origin(b.out.Schema, renames, r.To)
		if field == nil || b.out.Schema.Root().FieldIndexByName(r.To) >= 0 {
			continue
		}
		if b.needsArrowTypes(declared.Top(field).Name()) {
			return model.Failf(model.ReasonUser, "select: %s is in a column with durations, periods or other types that "+
				"only Arrow has, and would lose its type: select the whole column", r.From)
		}
		n, err := unify.Copy(field, arrowparquet.Repetitions.Optional)
		if err == nil {
			n, err = unify.Rename(n, r.To)
		}
		if err == nil {
			b.out.Schema, err = unify.Add(b.out.Schema, schema.FieldList{n})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// needsArrowTypes reports whether a column of Arrow files has values whose meaning its Parquet types do not show.
func (b *builder) needsArrowTypes(column string) bool {
	records := b.out.Input.Records
	isOwn := func(dt arrow.DataType) bool { return dt.ID() == arrow.DURATION || footers.IsArrowOnly(dt) }
	return records != nil && records.Arrow != nil && slices.ContainsFunc(records.Arrow.Schema.Fields(),
		func(f arrow.Field) bool {
			return f.Name == column && (footers.HasType(f.Type, isOwn) || footers.HasPeriods(f))
		})
}
