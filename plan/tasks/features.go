package tasks

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// features returns the features that executors need because of the input files. Package layout derives the others from
// the plan.
func (m *maker) features() ([]model.Feature, error) {
	in, reading := m.schema.Input, m.schema.Reading()
	asked := declared.AskedBy(m.job.Spec())
	var found []model.Feature
	for _, k := range in.Kinds {
		mapping, err := k.Mapping(reading, "")
		if err != nil {
			return nil, err
		}
		mapping.Apply(asked, k.Declared)
		found = append(found, mapping.Features(k.EmptyLeaves())...)
	}
	if in.Records != nil {
		found = append(found, in.Records.Sample.Features...)
	}
	where, err := m.schema.Filter(m.job)
	if err != nil {
		return nil, err
	}
	converts := false
	for leaf := range reading.NumColumns() {
		converts = converts || in.Metadata.Converts(m.schema.Target, leaf)
	}
	countsInText := in.IsText() && slices.ContainsFunc(asked.Times(), func(t declared.Time) bool { return t.Step > 0 })
	dropsColumns := len(m.partitioning.Rule.Dropped()) > 0
	for feature, needed := range map[model.Feature]bool{
		model.FeatureDeclaredTypes: countsInText || len(asked.Unions) > 0 || in.Remarks.IgnoredTypes,
		model.FeatureNestedCSV:     len(m.schema.NestedInCSV(m.job)) > 0,
		model.FeatureUnpaddedDates: m.readsUnpaddedDates(),
		model.FeatureRewrites:      in.Rewrites(), // also if the files have no rows, and so no split
		model.FeatureFeedForms:     m.readsTextAsNumbers(),
		model.FeatureFileColumns:   in.Placing.FileColumns,
		model.FeatureTypeMetadata:  converts || (dropsColumns && filemeta.Refines(reading, m.schema.KeyValue)),
		model.FeatureTextNumbers:   where != nil && where.ComparesTextNumbers(),
		model.FeatureTextDates:     where != nil && len(where.TextDates()) > 0,
		model.FeatureConditions:    where != nil && where.IsExtended(),
		model.FeatureVariants:      in.Table != nil && len(unify.Variants(in.Table.Schema().Root())) > 0,
		model.FeatureSortOrders:    m.job.SortOrders(m.job.SortColumns()) != nil,
	} {
		if needed {
			found = append(found, feature)
		}
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}

// readsTextAsNumbers reports whether the sample has text in a column of numbers whose type the user has not set.
// Released executors would read a code in it as a number. The same holds for local times among points in time.
func (m *maker) readsTextAsNumbers() bool {
	if !m.schema.Input.IsText() || m.job.Schema != "" {
		return false
	}
	blank := m.schema.Input.Records.Sample.Blank()
	return slices.ContainsFunc(m.schema.Input.Records.Lane.Arrow.Fields(), func(f arrow.Field) bool {
		seen, ok := m.schema.Input.Records.Sample.Schema.FieldsByName(f.Name)
		return ok && !slices.Contains(blank, f.Name) && textAsNumbers(seen[0].Type, f.Type)
	})
}

// readsUnpaddedDates reports whether the sample has a time such as 3/7/2024 that released executors refuse for its
// pattern, in a column that is not read as text.
func (m *maker) readsUnpaddedDates() bool {
	records := m.schema.Input.Records
	return records != nil && slices.ContainsFunc(records.Sample.Patterns.Unpadded, func(name string) bool {
		read, _ := records.Lane.Arrow.FieldsByName(name)
		return len(read) > 0 && read[0].Type.ID() != arrow.STRING
	})
}

func hasZone(dt arrow.DataType) bool {
	stamp, ok := dt.(*arrow.TimestampType)
	return ok && stamp.TimeZone != ""
}

func textAsNumbers(seen, read arrow.DataType) bool {
	from, nestedFrom := seen.(arrow.NestedType)
	to, nestedTo := read.(arrow.NestedType)
	if !nestedFrom || !nestedTo {
		codes := seen.ID() == arrow.STRING && textinfer.KindOf(read) == textinfer.KindNumber
		return codes || (hasZone(read) && !hasZone(seen))
	}
	return slices.ContainsFunc(from.Fields(), func(a arrow.Field) bool {
		return slices.ContainsFunc(to.Fields(), func(b arrow.Field) bool {
			return (a.Name == b.Name || seen.ID() != arrow.STRUCT) && textAsNumbers(a.Type, b.Type)
		})
	})
}
