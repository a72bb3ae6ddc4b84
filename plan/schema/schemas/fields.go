package schemas

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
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
		if b.sampleLacks(r.To) {
			b.out.unseen = append(b.out.unseen, r.To)
		}
	}
	return nil
}

// sampleLacks reports whether no row of a JSON input has a selected field. Such files are read with the fields that
// the files of earlier jobs had, too.
func (b *builder) sampleLacks(name string) bool {
	in := b.out.Input
	if !in.IsText() || !in.Records.Sample.Whole || b.Job.Schema != "" {
		return false
	}
	seen, err := arrowlane.ToParquet(in.Records.Sample.Schema)
	return err == nil && unify.Origin(seen, b.Job.Renames(), name) == nil
}

// addComparedFields gives a column the fields that it had in earlier jobs, if a condition compares one that the input
// lacks. It is null in these rows.
func (b *builder) addComparedFields() error {
	if b.Dataset == nil {
		return nil
	}
	for _, path := range b.Job.ComparedFields() {
		all := b.out.Schema
		isField := func(c *schema.Column) bool { return slices.Equal(c.ColumnPath(), path) }
		if all.Root().FieldIndexByName(path[0]) < 0 || slices.ContainsFunc(parquet.Leaves(all), isField) {
			continue
		}
		known, err := b.Dataset.Known(path[0])
		if err != nil {
			return err
		}
		if known == nil {
			continue
		}
		own := all.Root().Field(all.Root().FieldIndexByName(path[0]))
		if !filemeta.IsNull(own) {
			known, err = unify.Blend(known, own, func(_, own schema.Node) schema.Node { return own })
		}
		if err != nil {
			continue // the column has another kind today, so the condition is refused
		}
		if b.out.Schema, err = unify.Replace(all, path[0], known); err != nil {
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
