package arrowlane

import (
	"encoding/binary"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// storageOf is the type of a field without extension types, dictionaries and runs; nil for no field.
func storageOf(f *arrow.Field) arrow.DataType {
	if f == nil {
		return nil
	}
	dt := f.Type
	for {
		switch t := dt.(type) {
		case arrow.ExtensionType:
			dt = t.StorageType()
		case *arrow.DictionaryType:
			dt = t.ValueType
		case *arrow.RunEndEncodedType:
			dt = t.Encoded()
		default:
			return dt
		}
	}
}

// wrapped returns storage inside the extension types and run-end encodings that like has. encodeAs adds dictionaries.
func wrapped(like, storage arrow.DataType) arrow.DataType {
	switch l := like.(type) {
	case arrow.ExtensionType:
		if in := wrapped(l.StorageType(), storage); !arrow.TypeEqual(in, l.StorageType()) {
			return in
		}
		return l
	case *arrow.DictionaryType:
		return wrapped(l.ValueType, storage)
	case *arrow.RunEndEncodedType:
		return arrow.RunEndEncodedOf(l.RunEnds(), wrapped(l.Encoded(), storage))
	}
	return storage
}

// elementOf is the field of a list's elements; nil if like is not a list.
func elementOf(like *arrow.Field) *arrow.Field {
	l, ok := storageOf(like).(arrow.ListLikeType)
	if _, isMap := l.(*arrow.MapType); !ok || isMap {
		return nil
	}
	f := l.ElemField()
	return &f
}

// childrenOf returns the fields of like; nil if like is not a struct with the same names as the group.
func childrenOf(g *schema.GroupNode, like *arrow.Field) []arrow.Field {
	t, ok := storageOf(like).(*arrow.StructType)
	if !ok || t.NumFields() != g.NumFields() {
		return nil
	}
	for i, name := range UniqueNames(t.Fields()) {
		if g.Field(i).Name() != name {
			return nil
		}
	}
	return t.Fields()
}

// listOf is a list of the same kind as like.
func listOf(element arrow.Field, like *arrow.Field) arrow.DataType {
	switch t := storageOf(like).(type) {
	case *arrow.LargeListType:
		return arrow.LargeListOfField(element)
	case *arrow.ListViewType:
		return arrow.ListViewOfField(element)
	case *arrow.LargeListViewType:
		return arrow.LargeListViewOfField(element)
	case *arrow.FixedSizeListType:
		return arrow.FixedSizeListOfField(t.Len(), element)
	}
	return arrow.ListOfField(element)
}

const millisPerDay = 86_400_000

// convertedTo returns the form that converts the values of a leaf to another type that holds the same values. If there
// is no such conversion, the form is unchanged.
func (f form) convertedTo(want arrow.DataType) form {
	plain := f.typ
	if e, ok := plain.(arrow.ExtensionType); ok {
		plain = e.StorageType()
	}
	same := arrow.TypeEqual(plain, want)
	switch w := want.(type) {
	case *arrow.LargeStringType, *arrow.StringViewType:
		same = plain.ID() == arrow.STRING
	case *arrow.LargeBinaryType, *arrow.BinaryViewType:
		same = plain.ID() == arrow.BINARY
	case *arrow.DurationType:
		same = plain.ID() == arrow.INT64
	case *arrow.MonthIntervalType:
		same = plain.ID() == arrow.INT32
	case *arrow.DayTimeIntervalType, *arrow.MonthDayNanoIntervalType:
		width := want.(arrow.FixedWidthDataType).Bytes() //nolint:errcheck // both types have a fixed width
		same = same || (plain.ID() == arrow.FIXED_SIZE_BINARY && f.width == width)
	case *arrow.Date64Type:
		if plain.ID() == arrow.DATE32 {
			return form{typ: want, plain: f.plain, width: 8, convert: toDate64}
		}
	case *arrow.Time32Type:
		if w.Unit == arrow.Second && plain.ID() == arrow.TIME32 {
			return form{typ: want, plain: f.plain, width: 4, convert: toSeconds}
		}
	case *arrow.TimestampType:
		return f.asTimestamp(w)
	case arrow.DecimalType:
		if d, ok := plain.(arrow.DecimalType); ok && d.GetPrecision() == w.GetPrecision() && d.GetScale() == w.GetScale() {
			f.typ, f.width = want, want.(arrow.FixedWidthDataType).Bytes() //nolint:errcheck // decimals have a fixed width
		}
		return f
	}
	if same {
		f.typ = want
	}
	return f
}

// asTimestamp gives a timestamp its zone, and the unit of seconds, which Parquet does not have.
func (f form) asTimestamp(want *arrow.TimestampType) form {
	has, ok := f.typ.(*arrow.TimestampType)
	if !ok || (has.TimeZone == "") != (want.TimeZone == "") {
		return f
	}
	if want.Unit == arrow.Second && has.Unit == arrow.Millisecond {
		return form{typ: want, plain: f.plain, width: 8, convert: toSeconds}
	}
	f.typ = &arrow.TimestampType{Unit: has.Unit, TimeZone: want.TimeZone}
	return f
}

func toDate64(dst, src []byte) error {
	binary.LittleEndian.PutUint64(dst, uint64(int64(int32(binary.LittleEndian.Uint32(src)))*millisPerDay))
	return nil
}

// toSeconds converts milliseconds of 4 or 8 bytes to seconds.
func toSeconds(dst, src []byte) error {
	v := int64(int32(binary.LittleEndian.Uint32(src)))
	if len(src) == 8 {
		v = int64(binary.LittleEndian.Uint64(src))
	}
	if v%1000 != 0 {
		return fmt.Errorf("%d milliseconds are no whole seconds, which its type requires", v)
	}
	if len(src) == 8 {
		binary.LittleEndian.PutUint64(dst, uint64(v/1000))
	} else {
		binary.LittleEndian.PutUint32(dst, uint32(v/1000))
	}
	return nil
}
