package arrowlane

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/period"
)

// NewText is New for text files: columns that are periods of pandas in known, which may be nil, get
// textvalue.PeriodType.
func NewText(sc *schema.Schema, known *Columns) (*Schema, error) {
	s, err := New(sc)
	if err != nil || known == nil {
		return s, err
	}
	fields := s.Arrow.Fields()
	found := false
	places := known.places()
	for i := range fields {
		if at, ok := places[sc.Root().Field(i).Name()]; ok {
			found = withPeriods(&fields[i], known.Schema.Field(at.index)) || found
		}
	}
	if !found {
		return s, nil
	}
	return NewAs(sc, NewColumns(arrow.NewSchema(fields, nil), nil))
}

// withPeriods changes the type of a field if the known one has periods, and reports whether it has.
func withPeriods(f *arrow.Field, known arrow.Field) bool {
	if name, is := textvalue.IsPeriod(known); is {
		frequency, ok := period.Parse(name)
		if ok && f.Type.ID() == arrow.INT64 {
			f.Type = textvalue.NewPeriodType(frequency)
		}
		return ok
	}
	like := storageOf(&known)
	switch t := f.Type.(type) {
	case *arrow.StructType:
		l, ok := like.(*arrow.StructType)
		if !ok || l.NumFields() != t.NumFields() {
			return false
		}
		fields := t.Fields()
		found := false
		for i := range fields {
			found = withPeriods(&fields[i], l.Field(i)) || found
		}
		f.Type = arrow.StructOf(fields...)
		return found
	case *arrow.MapType:
		l, ok := like.(*arrow.MapType)
		if !ok {
			return false
		}
		key, item := t.KeyField(), t.ItemField()
		found := withPeriods(&key, l.KeyField())
		found = withPeriods(&item, l.ItemField()) || found
		f.Type = arrow.MapOfFields(key, item)
		return found
	case *arrow.ListType:
		l, ok := like.(arrow.ListLikeType)
		if !ok {
			return false
		}
		element := t.ElemField()
		found := withPeriods(&element, l.ElemField())
		f.Type = arrow.ListOfField(element)
		return found
	}
	return false
}
