package tasks

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// keyPandas is a key in the metadata of Arrow schemas. Its value contains the names of the columns, so it is wrong if
// one of them was left out.
const keyPandas = "pandas"

// describeArrow stores the Arrow columns in the job's configuration if the job reads or writes Arrow files.
func (m *maker) describeArrow(conf *model.JobConf, out *schema.Schema) (err error) {
	var columns *arrowlane.Columns
	if conf.RecordOutput() && conf.Format != model.FormatArrow {
		if columns, err = m.textColumns(out); err != nil {
			return err
		}
	}
	switch {
	case columns != nil: // periods are written as text
	case m.schema.Input.Records != nil && m.schema.Input.Records.Arrow != nil:
		columns = m.schema.Input.Records.Arrow
	case conf.Format == model.FormatArrow:
		columns = footers.ArrowColumnsOf(context.Background(), m.schema.KeyValue)
	}
	if conf.Format == model.FormatArrow && len(m.job.PartitionBy) > 0 && columns == nil {
		columns = arrowlane.NewColumns(arrow.NewSchema(nil, nil), nil)
	}
	if columns == nil {
		return nil
	}
	if conf.Format == model.FormatArrow {
		meta := filemeta.CopyPartitions(columns.Schema.Metadata(), m.schema.KeyValue)
		columns = arrowlane.NewColumns(arrow.NewSchema(columns.Schema.Fields(), &meta), m.withOrders(columns))
	}
	if slices.ContainsFunc(arrowlane.UniqueNames(columns.Schema.Fields()),
		func(name string) bool { return out.Root().FieldIndexByName(name) < 0 }) {
		columns = without(columns, keyPandas)
	}
	conf.ArrowSchema, err = columns.Encode()
	return err
}

// withOrders returns the dictionaries of some columns, with those that the plan has decided for ordered categories.
func (m *maker) withOrders(columns *arrowlane.Columns) map[int]arrow.Array {
	dictionaries := map[int]arrow.Array{}
	maps.Copy(dictionaries, columns.Dictionaries)
	names := arrowlane.UniqueNames(columns.Schema.Fields())
	for _, c := range m.schema.Categories {
		i := slices.Index(names, c.Path[0])
		if i < 0 || !c.Ordered || len(c.Values) == 0 {
			continue
		}
		d, ok := columns.Schema.Field(i).Type.(*arrow.DictionaryType)
		if !ok {
			continue
		}
		b := array.NewBuilder(memory.DefaultAllocator, d.ValueType)
		if texts, ok := b.(interface{ Append(string) }); ok {
			for _, v := range c.Values {
				texts.Append(string(v))
			}
			dictionaries[i] = b.NewArray()
		}
		b.Release()
	}
	return dictionaries
}

// without removes a key from the metadata of the schema.
func without(c *arrowlane.Columns, key string) *arrowlane.Columns {
	left := filemeta.WithoutKeys(c.Schema.Metadata(), func(k string) bool { return k == key })
	return arrowlane.NewColumns(arrow.NewSchema(c.Schema.Fields(), &left), c.Dictionaries)
}

// checkArrow refuses columns of Arrow files whose values keep their meaning neither in the output files nor in
// directory names.
func (m *maker) checkArrow(conf *model.JobConf, out *schema.Schema) error {
	if m.schema.Input.Records == nil || m.schema.Input.Records.Arrow == nil {
		return nil
	}
	fields := m.schema.Input.Records.Arrow.Schema.Fields()
	for i, name := range arrowlane.UniqueNames(fields) {
		dt := fields[i].Type
		arrowOnly, durations := footers.HasType(dt, footers.IsArrowOnly), footers.HasType(dt, isDuration)
		if slices.Contains(m.job.PartitionBy, name) && (arrowOnly || durations) {
			return model.Failf(model.ReasonUser,
				"partition_by: column %q is %s, which a directory name cannot contain; partition by another column", name, dt)
		}
		writesArrow := conf.RecordOutput() && conf.Format == model.FormatArrow
		if out.Root().FieldIndexByName(name) < 0 || writesArrow {
			continue
		}
		durationAsText := conf.RecordOutput() && durations
		if arrowOnly || durationAsText {
			return model.Failf(model.ReasonUser,
				"column %q is %s, which %s files cannot store: write --format arrow, or select other columns with --select", name,
				dt, m.job.Format)
		}
	}
	return nil
}

func isDuration(dt arrow.DataType) bool { return dt.ID() == arrow.DURATION }

// textColumns returns the Arrow columns of a job that writes text files, nil if no column that it writes has periods.
func (m *maker) textColumns(out *schema.Schema) (*arrowlane.Columns, error) {
	columns := m.schema.ArrowColumns()
	if columns == nil {
		return nil, nil
	}
	fields := columns.Schema.Fields()
	anyPeriods := false
	for i, name := range arrowlane.UniqueNames(fields) {
		if out.Root().FieldIndexByName(name) < 0 || !footers.HasPeriods(fields[i]) {
			continue
		}
		anyPeriods = true
		if frequency, flat := textvalue.IsPeriod(fields[i]); flat {
			if _, ok := period.Parse(frequency); !ok {
				return nil, schemas.UnknownPeriods(name, frequency)
			}
			if m.schema.Dataset != nil && m.schema.Dataset.NumbersInText(name) && !schemas.PeriodsAreYears(frequency) {
				fields[i].Metadata = arrow.Metadata{} // the output keeps its numbers
			}
		}
	}
	if !anyPeriods {
		return nil, nil
	}
	meta := columns.Schema.Metadata()
	return arrowlane.NewColumns(arrow.NewSchema(fields, &meta), columns.Dictionaries), nil
}
