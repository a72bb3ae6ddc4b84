package recordtest

import (
	"math"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/extensions"
	"github.com/apache/arrow-go/v18/arrow/float16"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// Sample is a column of one type, with its edges and a null.
type Sample struct {
	Name  string
	Type  arrow.DataType
	build func(testing.TB, memory.Allocator, arrow.DataType) arrow.Array
}

// Array builds the column. It is the caller's.
func (s Sample) Array(t testing.TB, mem memory.Allocator) arrow.Array {
	t.Helper()
	return s.build(t, mem, s.Type)
}

// Batch builds a batch with the single column "v", which is released when the test ends.
func (s Sample) Batch(t testing.TB, mem memory.Allocator) arrow.RecordBatch {
	t.Helper()
	a := s.Array(t, mem)
	defer a.Release()
	sc := arrow.NewSchema([]arrow.Field{{Name: "v", Type: s.Type, Nullable: true}}, nil)
	rec := array.NewRecordBatch(sc, []arrow.Array{a}, int64(a.Len()))
	t.Cleanup(rec.Release)
	return rec
}

// json builds an array from a JSON list.
func json(text string) func(testing.TB, memory.Allocator, arrow.DataType) arrow.Array {
	return func(t testing.TB, mem memory.Allocator, dt arrow.DataType) arrow.Array {
		t.Helper()
		a, _, err := array.FromJSON(mem, dt, strings.NewReader(text))
		if err != nil {
			t.Fatalf("%s: %v, want valid JSON for the type", dt, err)
		}
		return a
	}
}

// values builds an array of numbers.
func values[T any, B interface {
	array.Builder
	Append(T)
}](list ...T) func(testing.TB, memory.Allocator, arrow.DataType) arrow.Array {
	return func(t testing.TB, mem memory.Allocator, dt arrow.DataType) arrow.Array {
		t.Helper()
		b, ok := array.NewBuilder(mem, dt).(B)
		if !ok {
			t.Fatalf("%s is built by another builder", dt)
		}
		defer b.Release()
		for _, v := range list {
			b.Append(v)
		}
		b.AppendNull()
		return b.NewArray()
	}
}

func stamp(u arrow.TimeUnit, zone string) arrow.DataType {
	return &arrow.TimestampType{Unit: u, TimeZone: zone}
}

var jsonType = func() arrow.DataType {
	t, err := extensions.NewJSONType(arrow.BinaryTypes.String)
	if err != nil {
		panic(err)
	}
	return t
}()

// stamps are edges of timestamps that every unit and format holds.
func stamps(perSecond int64) func(testing.TB, memory.Allocator, arrow.DataType) arrow.Array {
	return values[arrow.Timestamp, *array.TimestampBuilder](0, 1, -1, arrow.Timestamp(1_700_000_000*perSecond+perSecond/3),
		arrow.Timestamp(-9_000_000_000*perSecond))
}

// Samples are columns of every type that Arrow has.
func Samples() []Sample {
	str := arrow.BinaryTypes.String
	i32 := arrow.PrimitiveTypes.Int32
	textJSON := `["", "a", "x,y", "\"q\"", "l\nm\r\n", " s ", "null", "ünïcödé €😀", "\\", "\t\u0001", null]`
	bytesJSON := `["", "AAH/", "//79", null]`
	ints := func(lo, hi string) string { return "[0, 1, " + lo + ", " + hi + ", null]" }
	list := `[[1, 2], [], null, [null], [-1]]`
	return []Sample{
		{"null", arrow.Null, json(`[null, null]`)},
		{"boolean", arrow.FixedWidthTypes.Boolean, json(`[true, false, null]`)},
		{"int8", arrow.PrimitiveTypes.Int8, json(ints("-128", "127"))},
		{"int16", arrow.PrimitiveTypes.Int16, json(ints("-32768", "32767"))},
		{"int32", i32, json(ints("-2147483648", "2147483647"))},
		{"int64", arrow.PrimitiveTypes.Int64,
			values[int64, *array.Int64Builder](0, 1, math.MinInt64, math.MaxInt64, 1<<53+1)},
		{"uint8", arrow.PrimitiveTypes.Uint8, json(ints("2", "255"))},
		{"uint16", arrow.PrimitiveTypes.Uint16, json(ints("2", "65535"))},
		{"uint32", arrow.PrimitiveTypes.Uint32, json(ints("2", "4294967295"))},
		{"uint64", arrow.PrimitiveTypes.Uint64, values[uint64, *array.Uint64Builder](0, 1, math.MaxUint64, 1<<53+1)},
		{"float16", arrow.FixedWidthTypes.Float16,
			values[float16.Num, *array.Float16Builder](float16.FromBits(0), float16.FromBits(0x8000), float16.FromBits(1),
				float16.FromBits(0x7bff), float16.FromBits(0x3555), float16.Inf(), float16.FromBits(0xfc00),
				float16.FromBits(0x7e00))},
		{"float32", arrow.PrimitiveTypes.Float32,
			values[float32, *array.Float32Builder](0, float32(math.Copysign(0, -1)), 1, 0.1, 1e10, math.MaxFloat32,
				math.SmallestNonzeroFloat32, float32(math.Inf(1)), float32(math.Inf(-1)), float32(math.NaN()))},
		{"float64", arrow.PrimitiveTypes.Float64,
			values[float64, *array.Float64Builder](0, math.Copysign(0, -1), 1, 0.1, 1e21, -1e-7, 123456.789, math.MaxFloat64,
				math.SmallestNonzeroFloat64, math.Inf(1), math.Inf(-1), math.NaN())},
		{"decimal32(9,2)", &arrow.Decimal32Type{Precision: 9, Scale: 2}, json(`["0.00", "-0.01", "9999999.99", null]`)},
		{"decimal64(18,0)", &arrow.Decimal64Type{Precision: 18}, json(`["0", "-1", "999999999999999999", null]`)},
		{"decimal128(38,10)", &arrow.Decimal128Type{Precision: 38, Scale: 10},
			json(`["0.0000000000", "-0.0000000001", "9999999999999999999999999999.9999999999", "12.3400000000", null]`)},
		{"decimal256(76,38)", &arrow.Decimal256Type{Precision: 76, Scale: 38},
			json(`["0.00000000000000000000000000000000000000", "-12345678901234567890123456789012345678.12345678901234567890123456789012345678", null]`)},
		{"string", str, json(textJSON)},
		{"large_string", arrow.BinaryTypes.LargeString, json(textJSON)},
		{"string_view", arrow.BinaryTypes.StringView, json(textJSON)},
		{"binary", arrow.BinaryTypes.Binary, json(bytesJSON)},
		{"large_binary", arrow.BinaryTypes.LargeBinary, json(bytesJSON)},
		{"binary_view", arrow.BinaryTypes.BinaryView, json(`["", "AAH/", "QUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFB", null]`)},
		{"fixed_size_binary(3)", &arrow.FixedSizeBinaryType{ByteWidth: 3}, json(`["AAH/", "AAAA", null]`)},
		{"date32", arrow.FixedWidthTypes.Date32,
			values[arrow.Date32, *array.Date32Builder](0, -1, 19_000, -719_528, 2_932_896, math.MaxInt32, math.MinInt32)},
		{"date64", arrow.FixedWidthTypes.Date64,
			values[arrow.Date64, *array.Date64Builder](0, -86_400_000, 19_000*86_400_000)},
		{"time32(s)", arrow.FixedWidthTypes.Time32s, values[arrow.Time32, *array.Time32Builder](0, 1, 86_399)},
		{"time32(ms)", arrow.FixedWidthTypes.Time32ms, values[arrow.Time32, *array.Time32Builder](0, 1, 86_399_999)},
		{"time64(us)", arrow.FixedWidthTypes.Time64us, values[arrow.Time64, *array.Time64Builder](0, 1, 86_399_999_999)},
		{"time64(ns)", arrow.FixedWidthTypes.Time64ns, values[arrow.Time64, *array.Time64Builder](0, 1, 86_399_999_999_999)},
		{"timestamp(s)", stamp(arrow.Second, ""), stamps(1)},
		{"timestamp(ms)", stamp(arrow.Millisecond, ""), stamps(1000)},
		{"timestamp(us)", stamp(arrow.Microsecond, ""), stamps(1_000_000)},
		{"timestamp(ns)", stamp(arrow.Nanosecond, ""),
			values[arrow.Timestamp, *array.TimestampBuilder](0, 1, -1, math.MinInt64, math.MaxInt64)},
		{"timestamp(us, UTC)", stamp(arrow.Microsecond, "UTC"), stamps(1_000_000)},
		{"timestamp(ns, UTC)", stamp(arrow.Nanosecond, "UTC"),
			values[arrow.Timestamp, *array.TimestampBuilder](0, 1, -1, math.MinInt64, math.MaxInt64)},
		{"timestamp(ms, Europe/Berlin)", stamp(arrow.Millisecond, "Europe/Berlin"), stamps(1000)},
		{"duration(us)", arrow.FixedWidthTypes.Duration_us,
			values[arrow.Duration, *array.DurationBuilder](0, -1, math.MaxInt64)},
		{"interval(months)", arrow.FixedWidthTypes.MonthInterval,
			values[arrow.MonthInterval, *array.MonthIntervalBuilder](0, -1, 12)},
		{"interval(day, time)", arrow.FixedWidthTypes.DayTimeInterval,
			values[arrow.DayTimeInterval, *array.DayTimeIntervalBuilder](arrow.DayTimeInterval{Days: 1, Milliseconds: -2})},
		{"interval(month, day, nano)", arrow.FixedWidthTypes.MonthDayNanoInterval,
			values[arrow.MonthDayNanoInterval,
				*array.MonthDayNanoIntervalBuilder](arrow.MonthDayNanoInterval{Months: 1, Days: -2, Nanoseconds: 3})},
		{"list<int32>", arrow.ListOf(i32), json(list)},
		{"large_list<int32>", arrow.LargeListOf(i32), json(list)},
		{"fixed_size_list<int32>[2]", arrow.FixedSizeListOf(2, i32), json(`[[1, 2], null, [null, 3]]`)},
		{"list_view<int32>", arrow.ListViewOf(i32), json(list)},
		{"large_list_view<int32>", arrow.LargeListViewOf(i32), json(list)},
		{"struct<a: int32, b: string>",
			arrow.StructOf(arrow.Field{Name: "a", Type: i32, Nullable: true}, arrow.Field{Name: "b", Type: str, Nullable: true}),
			json(`[{"a": 1, "b": "x"}, {"a": null, "b": ""}, null]`)},
		{"map<string, int32>", arrow.MapOf(str, i32),
			json(`[[{"key": "a", "value": 1}, {"key": "", "value": null}], [], null]`)},
		{"map<int32, string>", arrow.MapOf(i32, str), json(`[[{"key": -1, "value": "a"}], [], null]`)},
		{"map<struct, int32>", arrow.MapOf(arrow.StructOf(arrow.Field{Name: "a", Type: i32}), i32),
			json(`[[{"key": {"a": 1}, "value": 1}], null]`)},
		{"list<struct<list<string>>>",
			arrow.ListOf(arrow.StructOf(arrow.Field{Name: "l", Type: arrow.ListOf(str), Nullable: true})),
			json(`[[{"l": ["a", null]}, null, {"l": null}], null, []]`)},
		{"dictionary<int8, string>", &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: str},
			json(`["a", "b", null, "a"]`)},
		{"run_end_encoded<int32, string>", arrow.RunEndEncodedOf(i32, str), json(`["a", "a", null, "b"]`)},
		{"sparse_union<int32, string>",
			arrow.SparseUnionOf([]arrow.Field{{Name: "i", Type: i32, Nullable: true}, {Name: "s", Type: str, Nullable: true}},
				[]arrow.UnionTypeCode{0, 1}), json(`[[0, 1], [1, "x"], [0, null]]`)},
		{"dense_union<int32, string>",
			arrow.DenseUnionOf([]arrow.Field{{Name: "i", Type: i32, Nullable: true}, {Name: "s", Type: str, Nullable: true}},
				[]arrow.UnionTypeCode{0, 1}), json(`[[0, 1], [1, "x"], [0, null]]`)},
		{"uuid", extensions.NewUUIDType(), json(`["6ba7b810-9dad-11d1-80b4-00c04fd430c8", null]`)},
		{"json", jsonType, json(`["{\"a\":[1,2]}", "\"s\"", null]`)},
	}
}
