package unify

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func field(name string, t arrow.DataType) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: true}
}

func must(f arrow.Field) arrow.Field {
	f.Nullable = false
	return f
}

var (
	i8, i32, i64 = arrow.PrimitiveTypes.Int8, arrow.PrimitiveTypes.Int32, arrow.PrimitiveTypes.Int64
	u32, u64     = arrow.PrimitiveTypes.Uint32, arrow.PrimitiveTypes.Uint64
	f32, f64     = arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64
	text         = arrow.BinaryTypes.String
)

func decimalType(p, s int32) arrow.DataType { return &arrow.Decimal128Type{Precision: p, Scale: s} }

// write creates a Parquet file with rows from JSON.
func write(t *testing.T, rows string, fields ...arrow.Field) *pq.File {
	t.Helper()
	sc := arrow.NewSchema(fields, nil)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, sc, strings.NewReader(rows))
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "a.parquet")
	out, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	w, err := pqarrow.NewFileWriter(sc, out, parquet.NewWriterProperties(), pqarrow.DefaultWriterProps())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Write(rec), w.Close()); err != nil {
		t.Fatal(err)
	}
	f, err := pq.Open(vfs.OS, name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

// content returns every slot of every leaf, with its levels.
func content(t *testing.T, f *File, leaves int) (out []string) {
	t.Helper()
	var r Reader
	for leaf := range leaves {
		s := ""
		var err error
		if r, err = f.ReadLeaf(0, leaf, r); err != nil {
			t.Fatal(err)
		}
		for {
			v, err := r.Next(2)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			if err := v.Check(); err != nil {
				t.Fatal(err)
			}
			for row := range v.Rows {
				s += "|"
				from, to := v.LevelRange(row)
				for i := from; i < to; i++ {
					if len(v.Rep) > 0 {
						s += fmt.Sprintf(" r%d", v.Rep[i])
					}
					if len(v.Def) > 0 {
						s += fmt.Sprintf(" d%d", v.Def[i])
					}
					if v.Present(i) {
						s += fmt.Sprintf(" %x", v.Values.At(i))
					}
				}
			}
		}
		out = append(out, s)
	}
	return out
}

// TestFilesAreReadAsTheMergedSchema checks that a file that is read with the merged schema equals one that was written
// with it.
func TestFilesAreReadAsTheMergedSchema(t *testing.T) {
	pair := func(fields ...arrow.Field) arrow.DataType { return arrow.StructOf(fields...) }
	for _, c := range []struct {
		name         string
		a, b, merged []arrow.Field
		rowsA, rowsB string
	}{
		{
			"widened", []arrow.Field{field("i", i32), field("f", f32), field("u", u32), field("s", i8),
				field("d", decimalType(12, 2))},
			[]arrow.Field{field("i", i64), field("f", f64), field("u", u64), field("s", i32), field("d", decimalType(20, 2))},
			[]arrow.Field{field("i", i64), field("f", f64), field("u", u64), field("s", i32), field("d", decimalType(20, 2))},
			`[{"i": -1, "f": 0.5, "u": 4294967295, "s": -128, "d": "-1.50"}, {}, {"i": -1, "f": 3.25, "u": 1, "s": 1, "d": "1234567890.12"}]`,
			`[{"i": 4294967296, "f": 0.1, "u": 18446744073709551615, "s": 100000, "d": "123456789012345678.90"}]`,
		},
		{
			"numbers of other kinds",
			[]arrow.Field{field("i", i64), field("j", i32), field("u", u32), field("s", i8), field("d", decimalType(10, 2)),
				field("k", i64)},
			[]arrow.Field{field("i", f64), field("j", f32), field("u", i32), field("s", arrow.PrimitiveTypes.Uint8),
				field("d", decimalType(12, 4)), field("k", decimalType(20, 3))},
			[]arrow.Field{field("i", f64), field("j", f64), field("u", i64), field("s", arrow.PrimitiveTypes.Int16),
				field("d", decimalType(12, 4)), field("k", decimalType(22, 3))},
			`[{"i": -9007199254740992, "j": -2147483648, "u": 4294967295, "s": -128, "d": "-99999999.99", "k": 9223372036854775807}, {}, {"i": 3, "d": "0.01", "k": -9223372036854775808}]`,
			`[{"i": 0.5, "j": 0.5, "u": -1, "s": 255, "d": "-1.0001", "k": "-12345678901234567.890"}, {}]`,
		},
		{
			"days and local times", []arrow.Field{field("t", arrow.FixedWidthTypes.Date32)},
			[]arrow.Field{field("t", &arrow.TimestampType{Unit: arrow.Microsecond})},
			[]arrow.Field{field("t", &arrow.TimestampType{Unit: arrow.Microsecond})}, `[{"t": "1969-12-31"}, {}]`,
			`[{"t": "2021-08-28 01:02:03"}]`,
		},
		{
			"without a value", []arrow.Field{field("t", arrow.Null), field("l", arrow.ListOf(arrow.Null)),
				field("s", arrow.Null), field("m", arrow.Null), field("id", i32)},
			[]arrow.Field{field("t", text), field("l", arrow.ListOf(text)),
				field("s", pair(field("x", i32), field("y", arrow.ListOf(i32)))), field("m", arrow.ListOf(i32)), field("id", i32)},
			[]arrow.Field{field("t", text), field("l", arrow.ListOf(text)),
				field("s", pair(field("x", i32), field("y", arrow.ListOf(i32)))), field("m", arrow.ListOf(i32)), field("id", i32)},
			`[{"id": 1, "l": []}, {"id": 2}, {"id": 3, "l": [null, null]}]`,
			`[{"t": "x", "l": ["a", null], "s": {"x": 1, "y": [1, 2]}, "m": [3]}, {}]`,
		},
		{
			"times in other units",
			[]arrow.Field{field("utc", arrow.FixedWidthTypes.Timestamp_ms),
				field("local", &arrow.TimestampType{Unit: arrow.Nanosecond}), field("of day", arrow.FixedWidthTypes.Time32ms)},
			[]arrow.Field{field("utc", arrow.FixedWidthTypes.Timestamp_us),
				field("local", &arrow.TimestampType{Unit: arrow.Microsecond}), field("of day", arrow.FixedWidthTypes.Time64ns)},
			[]arrow.Field{field("utc", arrow.FixedWidthTypes.Timestamp_us),
				field("local", &arrow.TimestampType{Unit: arrow.Nanosecond}), field("of day", arrow.FixedWidthTypes.Time64ns)},
			`[{"utc": "1969-12-31 23:59:59.999Z", "local": "2021-08-28 01:02:03.123456789", "of day": "10:00:00.123"}, {}, {"utc": "2021-08-28 01:02:03.5Z"}]`,
			`[{"utc": "2021-08-28 01:02:03.123456Z", "local": "1700-01-01 00:00:00"}, {"local": "2021-08-28 01:02:03.000001"}, {}]`,
		},
		{
			"missing and in another order", []arrow.Field{field("a", i32), must(field("b", text))},
			[]arrow.Field{field("c", arrow.ListOf(i32)), field("b", text), field("d", arrow.FixedWidthTypes.Boolean)},
			[]arrow.Field{field("a", i32), field("b", text), field("c", arrow.ListOf(i32)),
				field("d", arrow.FixedWidthTypes.Boolean)},
			`[{"a": 1, "b": "x"}, {"b": "y"}, {"a": 3, "b": ""}]`,
			`[{"c": [1, null], "b": "z", "d": true}, {"c": [], "d": false}, {"b": "q"}]`,
		},
		{
			"in structs", []arrow.Field{field("s", pair(field("x", i32), field("y", text)))},
			[]arrow.Field{field("s", pair(field("y", text), field("z", pair(field("deep", f32)))))},
			[]arrow.Field{field("s", pair(field("x", i32), field("y", text), field("z", pair(field("deep", f32)))))},
			`[{"s": {"x": 1, "y": "a"}}, {"s": null}, {"s": {}}]`,
			`[{"s": {"y": "b", "z": {"deep": 1.5}}}, {"s": {"z": null}}, {}]`,
		},
		{
			"in lists of structs", []arrow.Field{field("l", arrow.ListOf(pair(field("x", arrow.ListOf(i32)))))},
			[]arrow.Field{field("l", arrow.ListOf(pair(field("y", i64))))},
			[]arrow.Field{field("l", arrow.ListOf(pair(field("x", arrow.ListOf(i32)), field("y", i64))))},
			`[{"l": [{"x": [1, 2, 3]}, {"x": []}, null, {"x": null}]}, {"l": []}, {}, {"l": [{"x": [4, 5]}]}]`,
			`[{"l": [{"y": 1}, {"y": null}, null]}, {"l": []}, {}]`,
		},
		{
			"required in one", []arrow.Field{must(field("s", pair(must(field("x", i32)))))},
			[]arrow.Field{field("s", pair(field("x", i32), field("y", i32)))},
			[]arrow.Field{field("s", pair(field("x", i32), field("y", i32)))},
			`[{"s": {"x": 1}}, {"s": {"x": 2}}]`, `[{"s": {"x": 1, "y": 2}}, {"s": null}, {"s": {}}]`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := write(t, c.rowsA, c.a...), write(t, c.rowsB, c.b...)
			merged, err := Merge(a.Schema(), b.Schema())
			if err != nil {
				t.Fatal(err)
			}
			for i, f := range []*pq.File{a, b} {
				want := write(t, []string{c.rowsA, c.rowsB}[i], c.merged...)
				if err := pq.Compatible(want.Schema(), merged); err != nil {
					t.Fatal(err)
				}
				as, err := NewFile(f, merged, "a.parquet")
				if err != nil {
					t.Fatal(err)
				}
				got, expected := content(t, as, merged.NumColumns()),
					content(t, &File{File: want, Mapping: &Mapping{}}, merged.NumColumns())
				for leaf := range got {
					if got[leaf] != expected[leaf] {
						t.Errorf("file %d, %s:\n%s, want\n%s", i, merged.Column(leaf).Path(), got[leaf], expected[leaf])
					}
				}
			}
		})
	}
}

func TestDirectoriesAreColumns(t *testing.T) {
	f := write(t, `[{"a": 1}, {"a": 2}, {"a": 3}]`, field("a", i32))
	var more schema.FieldList
	for _, c := range []struct {
		name    string
		typ     parquet.Type
		logical schema.LogicalType
	}{{"day", parquet.Types.Int32, schema.DateLogicalType{}}, {"ok", parquet.Types.Boolean, nil},
		{"type", parquet.Types.ByteArray, schema.StringLogicalType{}}, {"none", parquet.Types.Int64, nil}} {
		n, err := schema.NewPrimitiveNodeLogical(c.name, parquet.Repetitions.Optional, c.logical, c.typ, -1, -1)
		if err != nil {
			t.Fatal(err)
		}
		more = append(more, n)
	}
	want, err := Add(f.Schema(), more)
	if err != nil {
		t.Fatal(err)
	}
	as, err := NewFile(f, want, "day=1970-01-02/ok=true/type=a%2Fb/none=__HIVE_DEFAULT_PARTITION__/f.parquet")
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(content(t, as, want.NumColumns())[1:], "\n")
	if want := "| d1 01000000| d1 01000000| d1 01000000\n| d1 01| d1 01| d1 01\n| d1 612f62| d1 612f62| d1 612f62\n| d0| d0| d0"; got != want {
		t.Errorf("%s, want\n%s", got, want)
	}
	if _, err := NewFile(f, want, "day=yesterday/f.parquet"); err == nil {
		t.Error("a directory that is no date became one")
	}
}

// TestLengthsOfTypesWithoutLengthAreIgnored covers the lengths of types without a length: DuckDB writes 0, other
// writers write none.
func TestLengthsOfTypesWithoutLengthAreIgnored(t *testing.T) {
	var both []*schema.Schema
	for _, length := range []int{-1, 0} {
		day, err := schema.NewPrimitiveNodeLogical("day", parquet.Repetitions.Optional, schema.DateLogicalType{},
			parquet.Types.Int32, length, -1)
		if err != nil {
			t.Fatal(err)
		}
		both = append(both, schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
			schema.FieldList{day}, -1))))
	}
	if _, err := Merge(both[0], both[1]); err != nil {
		t.Error(err)
	}
}

// TestOldTimestamps covers INT96 timestamps of Spark and Impala together with newer files.
func TestOldTimestamps(t *testing.T) {
	int96, err := schema.NewPrimitiveNode("t", parquet.Repetitions.Optional, parquet.Types.Int96, -1, -1)
	if err != nil {
		t.Fatal(err)
	}
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{int96}, -1))
	for _, of := range []*arrow.TimestampType{{Unit: arrow.Millisecond, TimeZone: "UTC"},
		{Unit: arrow.Microsecond, TimeZone: "UTC"}, {Unit: arrow.Millisecond}} {
		other := write(t, `[]`, field("t", of))
		micros := write(t, `[]`, field("t", &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: of.TimeZone}))
		for _, pair := range [][2]*schema.Schema{{schema.NewSchema(root), other.Schema()},
			{other.Schema(), schema.NewSchema(root)}} {
			merged, err := Merge(pair[0], pair[1])
			if err != nil || pq.Compatible(merged, micros.Schema()) != nil {
				t.Fatalf("%v, %v; want the schema with microseconds", merged, err)
			}
			c96, ok := conversionOf(schema.NewSchema(root).Column(0), merged.Column(0))
			if !ok {
				t.Fatal("no conversion")
			}
			for _, c := range []struct {
				days  uint32
				nanos uint64
				want  int64
				ok    bool
			}{
				{spark.JulianEpoch, 0, 0, true}, {spark.JulianEpoch - 1, 86_399_999_999_000, -1, true},
				{spark.JulianEpoch + 1, 1_000, 86_400_000_001, true},
				{spark.JulianEpoch, 1, 0, false}, {spark.JulianEpoch, 86_400_000_000_000, 0, false}, {math.MaxUint32, 0, 0, false},
			} {
				v := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, c.nanos), c.days)
				got := int64(binary.LittleEndian.Uint64(c96.convert(nil, v)))
				if c96.fits(v) != c.ok || (c.ok && got != c.want) {
					t.Errorf("day %d and %d ns became %d, fits: %v", c.days, c.nanos, got, c96.fits(v))
				}
			}
		}
	}
}

// TestTimesOutOfRange covers times after 2262, which nanoseconds cannot store. The error names the file; nulls
// are never refused.
func TestTimesOutOfRange(t *testing.T) {
	f := write(t, `[{"t": "2021-01-01"}, {}, {"t": "9999-12-31"}]`,
		field("t", &arrow.TimestampType{Unit: arrow.Microsecond}))
	want := write(t, `[]`, field("t", &arrow.TimestampType{Unit: arrow.Nanosecond}))
	as, err := NewFile(f, want.Schema(), "a.parquet")
	if err != nil {
		t.Fatal(err)
	}
	r, err := as.ReadLeaf(0, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Next(2); err != nil {
		t.Error(err)
	}
	_, err = r.Next(1)
	if failure := (*model.Failure)(nil); !errors.As(err, &failure) || failure.Reason != model.ReasonInput ||
		!strings.Contains(err.Error(), f.Name()+`: column "t"`) {
		t.Errorf("a time in 9999 in nanoseconds: %v", err)
	}
	if s := as.Stats(0, 0); s.Max != nil || s.Min == nil {
		t.Errorf("bounds: %v", s)
	}
}

func TestSchemasThatDoNotFitAreRefused(t *testing.T) {
	for _, c := range []struct {
		a, b arrow.DataType
		want string
	}{
		{i32, text, "INT32 in one file but STRING in the other"},
		{decimalType(38, 2), decimalType(38, 4), "DECIMAL(38,2) in one file but DECIMAL(38,4)"}, // 40 digits
		{decimalType(10, 2), f64, "DECIMAL(10,2)"},
		{arrow.ListOf(i32), i32, "LIST"},
		{arrow.ListOf(i32), arrow.StructOf(field("x", i32)), "LIST"},
		{arrow.StructOf(field("x", i32)), arrow.StructOf(field("x", text)), `column "c.x"`},
		{arrow.FixedWidthTypes.Timestamp_ms, &arrow.TimestampType{Unit: arrow.Millisecond}, "TIMESTAMP(millis, UTC)"},
		{arrow.FixedWidthTypes.Timestamp_ms, arrow.FixedWidthTypes.Date32, "TIMESTAMP(millis, UTC)"},
	} {
		a, b := write(t, `[]`, field("c", c.a)), write(t, `[]`, field("c", c.b))
		_, err := Merge(a.Schema(), b.Schema())
		var m *pq.Mismatch
		if !errors.As(err, &m) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s and %s: %v, want a mismatch with %q", c.a, c.b, err, c.want)
		}
	}
}

// TestListsOfDifferentWriters checks that lists are matched by their form, not by the names in them.
func TestListsOfDifferentWriters(t *testing.T) {
	leaf := func(name string, rep parquet.Repetition) schema.Node {
		return schema.NewInt32Node(name, rep, -1)
	}
	list := func(middle schema.Node) *schema.Schema {
		g, err := schema.NewGroupNodeLogical("l", parquet.Repetitions.Optional, schema.FieldList{middle},
			schema.ListLogicalType{}, -1)
		if err != nil {
			t.Fatal(err)
		}
		return schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
			schema.FieldList{g}, -1)))
	}
	group := func(name string, fields ...schema.Node) schema.Node {
		return schema.MustGroup(schema.NewGroupNode(name, parquet.Repetitions.Repeated, fields, -1))
	}
	opt, rep := parquet.Repetitions.Optional, parquet.Repetitions.Repeated
	modern, hive := list(group("list", leaf("element", opt))), list(group("bag", leaf("array_element", opt)))
	if m, err := Merge(modern, hive); err != nil || m.Column(0).Path() != "l.list.element" {
		t.Errorf("%v, %v; want the path l.list.element", m, err)
	}
	for _, other := range []*schema.Schema{list(leaf("array", rep)), list(group("array", leaf("x", opt))),
		list(group("list", leaf("a", opt), leaf("b", opt)))} {
		if m, err := Merge(modern, other); err == nil {
			t.Errorf("%v and %v became %v", modern, other, m)
		}
	}
}

// TestColumnsWithoutAValueTakeAnyType checks that the merge uses the statistics, and that a value that contradicts them
// is reported.
func TestColumnsWithoutAValueTakeAnyType(t *testing.T) {
	a, b := write(t, `[{"c": 1.5}]`, field("c", f64)), write(t, `[{"c": "x"}]`, field("c", text))
	if _, err := Merge(a.Schema(), b.Schema()); err == nil {
		t.Error("text and numbers were joined")
	}
	m, err := Join(Input{Schema: a.Schema(), Empty: []bool{true}}, Input{Schema: b.Schema()})
	if err != nil || pq.Compatible(m.Schema, b.Schema()) != nil || m.Empty[0] {
		t.Fatalf("%v, %v; want the type of the column that has values", m, err)
	}
	as, err := NewFile(a, m.Schema, "a.parquet")
	if err != nil {
		t.Fatal(err)
	}
	r, err := as.ReadLeaf(0, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Next(1); err == nil || !strings.Contains(err.Error(), `column "c" has the value "1.5" in row 1`) {
		t.Errorf("a value was read as text: %v", err)
	}
}

func TestNamesThatDifferInCase(t *testing.T) {
	fields := func(names ...string) Input {
		var f []arrow.Field
		for _, n := range names {
			f = append(f, field(n, i32))
		}
		return Input{Schema: write(t, `[]`, f...).Schema()}
	}
	for _, c := range []struct {
		a, b []string
		want string
	}{
		{[]string{"UserId"}, []string{"userid"}, "UserId"},
		{[]string{"a", "A"}, []string{"a"}, "a A"},
		{[]string{"a"}, []string{"A", "a"}, "a A"},
		{[]string{"ab", "AB"}, []string{"Ab"}, "ab AB Ab"}, // two columns are possible
	} {
		m, err := Join(fields(c.a...), fields(c.b...))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for i := range m.Schema.NumColumns() {
			got = append(got, m.Schema.Column(i).Name())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%v and %v became %v", c.a, c.b, got)
		}
		if (len(m.Spellings) > 0) != (len(c.a)+len(c.b) == 2) {
			t.Errorf("%v and %v: spellings %v", c.a, c.b, m.Spellings)
		}
	}
}

// TestTimesOfOldWriters: the type of a column that only a ConvertedType describes takes the zone of the other files.
func TestTimesOfOldWriters(t *testing.T) {
	column := func(l schema.LogicalType) *schema.Schema {
		n := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("opens", parquet.Repetitions.Required, l,
			parquet.Types.Int64, -1, -1))
		return schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
			schema.FieldList{n}, -1)))
	}
	utc, _ := schema.NewTimeLogicalType(true, schema.TimeUnitMicros).(schema.TimeLogicalType)
	old := column(pq.OldTime{TimeLogicalType: utc})
	for _, c := range []struct {
		with schema.LogicalType
		want string
	}{
		{pq.OldTime{TimeLogicalType: utc}, "TIME(micros, UTC)"},
		{schema.NewTimeLogicalType(false, schema.TimeUnitMicros), "TIME(micros, local)"},
		{schema.NewTimeLogicalType(false, schema.TimeUnitNanos), "TIME(nanos, local)"},
	} {
		for _, pair := range [][2]*schema.Schema{{old, column(c.with)}, {column(c.with), old}} {
			got, err := Merge(pair[0], pair[1])
			if err != nil {
				t.Fatal(err)
			}
			if d := pq.Describe(got.Root().Field(0)); d != c.want {
				t.Errorf("joined with %s: %s, want %s", c.with, d, c.want)
			}
			if _, err := NewMapping(got, old, ""); err != nil {
				t.Error(err)
			}
		}
	}
}
