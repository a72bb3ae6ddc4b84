package arrowlane

import (
	"fmt"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/model"
)

// ToParquet makes the Parquet schema for Arrow columns in the form of current writers: lists of three levels,
// decimals of up to 18 digits as numbers. (pqarrow's own schema stores 9 digits in 16 bytes, and adds a zone to
// TIME.) Names are those of UniqueNames.
//
// The schema can hold every Arrow value. Types that Parquet lacks are stored in another form, and Columns records the
// original type: a duration is a number, an interval is bytes, a union is a struct of its type code and its children.
// CheckParquet refuses the columns that other programs could not read. The error is a *model.Failure of ReasonUser that
// names the column.
func ToParquet(sc *arrow.Schema) (*schema.Schema, error) {
	fields := make(schema.FieldList, sc.NumFields())
	names := UniqueNames(sc.Fields())
	for i, f := range sc.Fields() {
		f.Name = names[i]
		n, err := toNode(f, f.Name)
		if err != nil {
			return nil, model.AsFailure(err, model.ReasonUser)
		}
		fields[i] = n
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "the columns make no Parquet schema: %w", err)
	}
	return schema.NewSchema(root), nil
}

func toNode(f arrow.Field, name string) (schema.Node, error) {
	repetition := parquet.Repetitions.Required
	if f.Nullable || f.Type.ID() == arrow.NULL {
		repetition = parquet.Repetitions.Optional
	}
	id := fieldID(f)
	switch dt := plainType(f.Type).(type) {
	case *arrow.StructType:
		children := make(schema.FieldList, dt.NumFields())
		names := UniqueNames(dt.Fields())
		for i, c := range dt.Fields() {
			c.Name = names[i]
			n, err := toNode(c, name+"."+c.Name)
			if err != nil {
				return nil, err
			}
			children[i] = n
		}
		if len(children) == 0 {
			return nil, fmt.Errorf("column %q: a struct without fields has no place in a Parquet file", name)
		}
		return schema.NewGroupNode(f.Name, repetition, children, id)
	case arrow.UnionType:
		return unionNode(f, dt, name, repetition, id)
	case *arrow.MapType:
		key, err := toNode(arrow.Field{Name: "key", Type: dt.KeyType()}, name+".key")
		if err != nil {
			return nil, err
		}
		value, err := toNode(dt.ItemField(), name+".value")
		if err != nil {
			return nil, err
		}
		return schema.MapOf(f.Name, key, value, repetition, id)
	case arrow.ListLikeType:
		element, err := toNode(dt.ElemField(), name+".element")
		if err != nil {
			return nil, err
		}
		return schema.ListOfWithName(f.Name, element, repetition, id)
	default:
		l, err := leafType(dt)
		if err != nil {
			return nil, fmt.Errorf("column %q: %w", name, err)
		}
		return schema.NewPrimitiveNodeLogical(f.Name, repetition, l.logical, l.physical, l.length, id)
	}
}

// plainType is a type without extension types, dictionaries and runs.
func plainType(dt arrow.DataType) arrow.DataType {
	switch t := dt.(type) {
	case *arrow.DictionaryType:
		return plainType(t.ValueType)
	case *arrow.RunEndEncodedType:
		return plainType(t.Encoded())
	case arrow.ExtensionType:
		if name := t.ExtensionName(); name != uuidName && name != jsonName {
			return plainType(t.StorageType())
		}
	}
	return dt
}

// The extension types that exist in Parquet.
const (
	uuidName = "arrow.uuid"
	jsonName = "arrow.json"
)

// fieldID is the Parquet field id that arrow-go stores in the metadata, -1 for none.
func fieldID(f arrow.Field) int32 {
	if v, ok := f.Metadata.GetValue("PARQUET:field_id"); ok {
		if id, err := strconv.ParseInt(v, 10, 32); err == nil && id >= 0 {
			return int32(id)
		}
	}
	return -1
}

// stored is the Parquet form of a leaf.
type stored struct {
	logical  schema.LogicalType
	physical parquet.Type
	length   int
}

var plainLeaves = map[arrow.Type]stored{
	arrow.NULL:    {schema.NullLogicalType{}, parquet.Types.Int32, 0},
	arrow.BOOL:    {schema.NoLogicalType{}, parquet.Types.Boolean, 0},
	arrow.INT8:    {schema.NewIntLogicalType(8, true), parquet.Types.Int32, 0},
	arrow.INT16:   {schema.NewIntLogicalType(16, true), parquet.Types.Int32, 0},
	arrow.INT32:   {schema.NoLogicalType{}, parquet.Types.Int32, 0},
	arrow.INT64:   {schema.NoLogicalType{}, parquet.Types.Int64, 0},
	arrow.UINT8:   {schema.NewIntLogicalType(8, false), parquet.Types.Int32, 0},
	arrow.UINT16:  {schema.NewIntLogicalType(16, false), parquet.Types.Int32, 0},
	arrow.UINT32:  {schema.NewIntLogicalType(32, false), parquet.Types.Int32, 0},
	arrow.UINT64:  {schema.NewIntLogicalType(64, false), parquet.Types.Int64, 0},
	arrow.FLOAT16: {schema.Float16LogicalType{}, parquet.Types.FixedLenByteArray, 2},
	arrow.FLOAT32: {schema.NoLogicalType{}, parquet.Types.Float, 0},
	arrow.FLOAT64: {schema.NoLogicalType{}, parquet.Types.Double, 0},
	arrow.DATE32:  {schema.DateLogicalType{}, parquet.Types.Int32, 0},
	arrow.DATE64:  {schema.DateLogicalType{}, parquet.Types.Int32, 0},

	arrow.DURATION:        {schema.NoLogicalType{}, parquet.Types.Int64, 0},
	arrow.INTERVAL_MONTHS: {schema.NoLogicalType{}, parquet.Types.Int32, 0},

	arrow.STRING:       {schema.StringLogicalType{}, parquet.Types.ByteArray, 0},
	arrow.LARGE_STRING: {schema.StringLogicalType{}, parquet.Types.ByteArray, 0},
	arrow.STRING_VIEW:  {schema.StringLogicalType{}, parquet.Types.ByteArray, 0},
	arrow.BINARY:       {schema.NoLogicalType{}, parquet.Types.ByteArray, 0},
	arrow.LARGE_BINARY: {schema.NoLogicalType{}, parquet.Types.ByteArray, 0},
	arrow.BINARY_VIEW:  {schema.NoLogicalType{}, parquet.Types.ByteArray, 0},
}

func leafType(dt arrow.DataType) (stored, error) {
	if l, ok := plainLeaves[dt.ID()]; ok {
		return l, nil
	}
	switch t := dt.(type) {
	case *arrow.FixedSizeBinaryType:
		if t.ByteWidth == 0 {
			break
		}
		return stored{schema.NoLogicalType{}, parquet.Types.FixedLenByteArray, t.ByteWidth}, nil
	case *arrow.DayTimeIntervalType, *arrow.MonthDayNanoIntervalType:
		return stored{schema.NoLogicalType{}, parquet.Types.FixedLenByteArray, dt.(arrow.FixedWidthDataType).Bytes()}, nil //nolint:errcheck // both have a fixed width
	case *arrow.Time32Type:
		return stored{schema.NewTimeLogicalType(false, schema.TimeUnitMillis), parquet.Types.Int32, 0}, nil
	case *arrow.Time64Type:
		return stored{schema.NewTimeLogicalType(false, parquetUnit(t.Unit)), parquet.Types.Int64, 0}, nil
	case *arrow.TimestampType:
		return stored{schema.NewTimestampLogicalType(t.TimeZone != "", parquetUnit(t.Unit)), parquet.Types.Int64, 0}, nil
	case arrow.DecimalType:
		return decimalType(t), nil
	case arrow.ExtensionType:
		if t.ExtensionName() == uuidName {
			return stored{schema.UUIDLogicalType{}, parquet.Types.FixedLenByteArray, 16}, nil
		}
		return stored{schema.JSONLogicalType{}, parquet.Types.ByteArray, 0}, nil
	}
	return stored{}, fmt.Errorf("%s has no place in a Parquet file; leave the column out or give it another type", dt)
}

// parquetUnit is the unit that holds every value of an Arrow unit; Parquet has no seconds.
func parquetUnit(u arrow.TimeUnit) schema.TimeUnitType {
	switch u {
	case arrow.Second, arrow.Millisecond:
		return schema.TimeUnitMillis
	case arrow.Nanosecond:
		return schema.TimeUnitNanos
	}
	return schema.TimeUnitMicros
}

// The largest precisions of decimals that Spark and DuckDB store as integers of 32 and 64 bits.
const (
	maxInt32Digits = 9
	maxInt64Digits = 18
)

func decimalType(t arrow.DecimalType) stored {
	digits := t.GetPrecision()
	s := stored{schema.NewDecimalLogicalType(digits, t.GetScale()), parquet.Types.FixedLenByteArray, 0}
	switch {
	case digits <= maxInt32Digits:
		s.physical = parquet.Types.Int32
	case digits <= maxInt64Digits:
		s.physical = parquet.Types.Int64
	default:
		s.length = decimal.Width(int(digits))
	}
	return s
}
