package footers

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// keepOffsets reads times with offsets as text where their spelling must survive: on the way from one text format to
// another, and for a dataset that stores them as text. An instant could not be converted back to that text.
func (r *recordReader) keepOffsets(rec *Records) {
	fields := rec.Sample.Schema.Fields()
	changesFormat := formats.IsText(r.Job.Format) && r.Job.Format != rec.Format
	for _, o := range rec.Sample.Offsets {
		i := r.inferredWithOffsets(rec, o)
		if i < 0 {
			continue
		}
		stored := r.storedField(o.Column)
		switch {
		case stored != nil:
			fields[i].Type = withStoredTexts(o.Type, o.AsText, stored)
		case changesFormat && !r.laysOutBy(o.Column) && r.Job.TimestampFormat == "":
			fields[i].Type = o.AsText
		}
	}
	meta := rec.Sample.Schema.Metadata()
	rec.Sample.Schema = arrow.NewSchema(fields, &meta)
}

// inferredWithOffsets returns the index of a column that still has its inferred type; otherwise -1.
func (r *recordReader) inferredWithOffsets(rec *Records, o textinfer.Offsets) int {
	at := rec.Sample.Schema.FieldIndices(o.Column)
	if len(at) != 1 || r.hasGivenType(o.Column) || !arrow.TypeEqual(rec.Sample.Schema.Field(at[0]).Type, o.Type) {
		return -1
	}
	return at[0]
}

// storedField returns the type with which the dataset stores the values of a column, in its files or directories; nil if
// it has none.
func (r *recordReader) storedField(column string) arrow.DataType {
	if r.Dataset == nil || (r.Dataset.Column(column) != nil && !r.Dataset.Description.HasValue(column)) {
		return nil
	}
	n := r.Dataset.Column(column)
	if n == nil && slices.Contains(r.Dataset.DirectoryNames(), column) {
		n, _ = r.Dataset.Known(column) // the step that fits the partitions reports the error
	}
	if n == nil {
		return nil
	}
	f, _ := description.ArrowField(n)
	return f.Type
}

// withStoredTexts returns the type own with the texts of asText that a stored type has, too.
func withStoredTexts(own, asText, stored arrow.DataType) arrow.DataType {
	var texts []arrow.Field // asText has the shape of own
	if nested, ok := asText.(arrow.NestedType); ok {
		texts = nested.Fields()
	}
	switch own := own.(type) {
	case *arrow.TimestampType:
		if stored.ID() == arrow.STRING {
			return asText
		}
	case *arrow.ListType:
		if list, ok := stored.(*arrow.ListType); ok {
			return arrow.ListOf(withStoredTexts(own.Elem(), texts[0].Type, list.Elem()))
		}
	case *arrow.MapType:
		text, isMap := asText.(*arrow.MapType)
		if m, ok := stored.(*arrow.MapType); ok && isMap {
			return arrow.MapOf(own.KeyType(), withStoredTexts(own.ItemType(), text.ItemType(), m.ItemType()))
		}
	case *arrow.StructType:
		fields := own.Fields()
		s, ok := stored.(*arrow.StructType)
		for i := 0; ok && i < len(fields); i++ {
			if f, has := s.FieldByName(fields[i].Name); has {
				fields[i].Type = withStoredTexts(fields[i].Type, texts[i].Type, f.Type)
			}
		}
		return arrow.StructOf(fields...)
	}
	return own
}

// laysOutBy reports whether the job sorts by a column, or makes directories of its days or other parts.
func (r *recordReader) laysOutBy(column string) bool {
	hasPart := func(entry string) bool {
		part, ok := model.ParseTimePart(entry)
		return ok && isInColumn(part.Column, column)
	}
	sorts := func(entry string) bool { return isInColumn(entry, column) }
	return slices.ContainsFunc(r.Job.PartitionBy, hasPart) ||
		slices.ContainsFunc(slices.Concat(r.Job.RangeBy, r.Job.ClusterBy, r.Job.SortWithin), sorts)
}

// noteOffsets adds a note for the times that lose their offsets. It is no news to a dataset that has them already.
func (r *recordReader) noteOffsets(rec *Records) {
	for _, o := range rec.Sample.Offsets {
		keepsSpelling := rec.Copies(o.Column) && !r.laysOutBy(o.Column)
		if r.inferredWithOffsets(rec, o) >= 0 && !keepsSpelling {
			r.in.Notes = append(r.in.Notes, model.CodeInferredType.Note(o.Note()).QuietIf(r.storedField(o.Column) != nil))
		}
	}
}
