package filemeta

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
)

func field(name string, t arrow.DataType) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: true}
}

// storedAs returns the Parquet schema of Arrow fields.
func storedAs(t *testing.T, fields ...arrow.Field) *schema.Schema {
	t.Helper()
	sc, err := arrowlane.ToParquet(arrow.NewSchema(plain(fields), nil))
	if err != nil {
		t.Fatal(err)
	}
	return sc
}

// plain replaces types that Parquet lacks by their storage types.
func plain(fields []arrow.Field) []arrow.Field {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		switch d := f.Type.(type) {
		case *arrow.DurationType:
			f.Type = arrow.PrimitiveTypes.Int64
		case *arrow.DictionaryType:
			f.Type = d.ValueType
		}
		out[i] = field(f.Name, f.Type)
	}
	return out
}

// arrowFile is a file with an Arrow schema and other metadata.
func arrowFile(t *testing.T, name string, more pairs, fields ...arrow.Field) *source {
	t.Helper()
	p := pairs{keyArrow: encodeArrow(arrow.NewSchema(fields, nil))}
	for key, v := range more {
		p[key] = v
	}
	return fileOf(name, storedAs(t, fields...), p)
}

func fileOf(name string, sc *schema.Schema, p pairs) *source {
	var geo extents
	if v, ok := p[keyGeo]; ok {
		p[keyGeo], geo = separateExtents(v)
	}
	s := newSource(name, sc, p)
	s.extent = geo
	return s
}

func merged(t *testing.T, from ...*source) *schema.Schema {
	t.Helper()
	out := from[0].schema
	for _, s := range from[1:] {
		var err error
		if out, err = unify.Merge(out, s.schema); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

var (
	text32   = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
	text8    = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}
	berlin   = &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "Europe/Berlin"}
	tokyo    = &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "Asia/Tokyo"}
	seconds0 = arrow.FixedWidthTypes.Duration_s
)

func TestArrowTypesAreJoined(t *testing.T) {
	polars := field("c", text32)
	polars.Metadata = arrow.NewMetadata([]string{"_PL_ENUM_VALUES2"}, []string{"1;a"})
	others := polars
	others.Metadata = arrow.NewMetadata([]string{"_PL_ENUM_VALUES2"}, []string{"1;b"})
	for _, c := range []struct {
		name string
		a, b arrow.Field
		want arrow.DataType
	}{
		{"equal", field("c", text32), field("c", text32), text32},
		{"the finer unit", field("c", seconds0), field("c", arrow.FixedWidthTypes.Duration_us),
			arrow.FixedWidthTypes.Duration_us},
		{"zones that differ", field("c", berlin), field("c", tokyo), arrow.FixedWidthTypes.Timestamp_us},
		{"a dictionary in one file", field("c", text32), field("c", arrow.BinaryTypes.String), arrow.BinaryTypes.String},
		{"a dictionary with more values", field("c", text8), field("c", text32), text32},
		{"other categories", polars, others, arrow.BinaryTypes.String},
		{"equal categories", polars, polars, text32},
		{"a wider number", field("c", arrow.PrimitiveTypes.Int32), field("c", arrow.PrimitiveTypes.Int64),
			arrow.PrimitiveTypes.Int64},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := arrowFile(t, "a", nil, c.a), arrowFile(t, "b", nil, field("more", seconds0), c.b)
			p, err := join(merged(t, a, b), []*source{a, b}, nil)
			if err != nil {
				t.Fatal(err)
			}
			got := decodeArrow(p[keyArrow])
			if f, _ := got.field("c"); !arrow.TypeEqual(f.Type, c.want) {
				t.Errorf("%s and %s became %s, want %s", c.a.Type, c.b.Type, f.Type, c.want)
			}
			if f, _ := got.field("more"); !arrow.TypeEqual(f.Type, seconds0) {
				t.Errorf("a column of one file became %s", f.Type)
			}
		})
	}
}

func TestOtherMeaningsAreRefused(t *testing.T) {
	period := func(freq string) arrow.Field {
		f := field("c", arrow.PrimitiveTypes.Int64)
		f.Metadata = arrow.NewMetadata([]string{"ARROW:extension:name", "ARROW:extension:metadata"},
			[]string{"pandas.period", `{"freq": "` + freq + `"}`})
		return f
	}
	geo := func(crs string) pairs {
		return pairs{keyGeo: `{"version":"1.1.0","primary_column":"c","columns":{"c":{"encoding":"WKB","geometry_types":["Point"]` + crs + `}}}`}
	}
	number, binary := field("c", arrow.PrimitiveTypes.Int64), field("c", arrow.BinaryTypes.Binary)
	for _, c := range []struct {
		name string
		a, b *source
		want string
	}{
		{"a number and a duration", arrowFile(t, "a", nil, number), arrowFile(t, "b", nil, field("c", seconds0)),
			"a number (INT64) in a but a duration in seconds in b"},
		{"a duration and a file without metadata", arrowFile(t, "a", nil, field("c", seconds0)),
			fileOf("b", storedAs(t, number), pairs{}), "a duration in seconds in a"},
		{"periods", arrowFile(t, "a", nil, period("M")), arrowFile(t, "b", nil, period("D")),
			`pandas.period {"freq": "M"} in a`},
		{"reference systems", arrowFile(t, "a", geo(`,"crs":{"id":{"authority":"EPSG","code":3857}}`), binary),
			arrowFile(t, "b", geo(""), binary), "EPSG:3857 in a but OGC:CRS84 in b"},
		{"edges", arrowFile(t, "a", geo(`,"edges":"spherical"`), binary), arrowFile(t, "b", geo(""), binary),
			"edges spherical in a but planar in b"},
		{"geometries and bytes", arrowFile(t, "a", geo(""), binary), arrowFile(t, "b", nil, binary), "b has no geo metadata"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := join(merged(t, c.a, c.b), []*source{c.a, c.b}, nil)
			if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), `"c"`) {
				t.Errorf("%v, want %q", err, c.want)
			}
		})
	}
}

func TestGeoDescribesTheOutput(t *testing.T) {
	geo := func(box, crs string) pairs {
		return pairs{keyGeo: `{"version":"1.1.0","primary_column":"g","columns":{"g":{"encoding":"WKB","geometry_types":["Point"],"bbox":` + box + crs +
			`,"covering":{"bbox":{"xmin":["box","xmin"]}}},"h":{"encoding":"WKB","geometry_types":["Polygon"]}}}`}
	}
	g := field("g", arrow.BinaryTypes.Binary)
	h := field("h", arrow.BinaryTypes.Binary)
	box := field("box", arrow.PrimitiveTypes.Int64)
	a := arrowFile(t, "a", geo("[1,2,3,4]", ""), g, h, box)
	b := arrowFile(t, "b", geo("[-1,3,2,9]", `,"crs":{"name":"WGS 84","id":{"authority":"EPSG","code":4326}}`), g, h, box)
	for _, c := range []struct {
		columns []arrow.Field
		want    string
	}{
		{[]arrow.Field{g, h, box},
			`{"columns":{"g":{"bbox":[-1,2,3,9],"covering":{"bbox":{"xmin":["box","xmin"]}},"encoding":"WKB","geometry_types":["Point"]},"h":{"encoding":"WKB","geometry_types":["Polygon"]}},"primary_column":"g","version":"1.1.0"}`},
		{[]arrow.Field{g}, `{"columns":{"g":{"bbox":[-1,2,3,9],"encoding":"WKB","geometry_types":["Point"]}},"primary_column":"g","version":"1.1.0"}`},
		{[]arrow.Field{h}, `{"columns":{"h":{"encoding":"WKB","geometry_types":["Polygon"]}},"primary_column":"h","version":"1.1.0"}`},
		{[]arrow.Field{box}, ""},
	} {
		p, err := join(storedAs(t, c.columns...), []*source{a, b}, nil)
		if err != nil || p[keyGeo] != c.want {
			t.Errorf("%v\n%s, want\n%s", err, p[keyGeo], c.want)
		}
	}
}

func TestSparkSchemaNamesEveryColumn(t *testing.T) {
	row := func(fields string) pairs { return pairs{keySparkRow: `{"type":"struct","fields":[` + fields + `]}`} }
	number, text := field("n", arrow.PrimitiveTypes.Int64), field("s", arrow.BinaryTypes.String)
	n := `{"metadata":{},"name":"n","nullable":true,"type":"interval day to second"}`
	s := `{"metadata":{"comment":"why"},"name":"s","nullable":true,"type":"string"}`
	a := fileOf("a", storedAs(t, number, text), row(n+","+s))
	day := field("day", arrow.FixedWidthTypes.Date32)
	p, err := join(storedAs(t, text, number, day), []*source{a}, nil)
	want := `{"fields":[` + s + "," + n + `,{"metadata":{},"name":"day","nullable":true,"type":"date"}],"type":"struct"}`
	if err != nil || p[keySparkRow] != want {
		t.Errorf("%v\n%s, want\n%s", err, p[keySparkRow], want)
	}
	plain := fileOf("b", storedAs(t, number, text), pairs{})
	if _, err := join(a.schema, []*source{a, plain}, nil); err == nil ||
		!strings.Contains(err.Error(), "microseconds in a") {
		t.Errorf("an interval and a number: %v", err)
	}
}

func TestAvroSchemaIsEditedOrLeftOut(t *testing.T) {
	avro := pairs{keyModel: "avro",
		keyAvro: `{"type":"record","name":"E","fields":[{"name":"a","type":{"type":"enum","name":"K","symbols":["x"]}},{"name":"b","type":"long"},{"name":"c","type":"K"}]}`}
	col := func(names ...string) (out []arrow.Field) {
		for _, n := range names {
			out = append(out, field(n, arrow.PrimitiveTypes.Int64))
		}
		return out
	}
	f := fileOf("a", storedAs(t, col("a", "b", "c")...), avro)
	for columns, want := range map[string]string{
		"b":      `{"fields":[{"name":"b","type":"long"}],"name":"E","type":"record"}`,
		"c":      "", // its type is defined in column a
		"b more": "",
	} {
		p, err := join(storedAs(t, col(strings.Fields(columns)...)...), []*source{f}, nil)
		if _, model := p[keyModel]; err != nil || p[keyAvro] != want || model != (want != "") {
			t.Errorf("%s: %v, %v; want the Avro schema %q, and the model only with a schema", columns, p, err, want)
		}
	}
}

// TestColumnsWithoutValues covers the null type, which pandas writes for columns without any value. It does not affect
// the other files.
func TestColumnsWithoutValues(t *testing.T) {
	none, err := schema.NewPrimitiveNodeLogical("c", parquet.Repetitions.Optional, schema.NullLogicalType{},
		parquet.Types.Int32, -1, -1)
	if err != nil {
		t.Fatal(err)
	}
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{none}, -1)))
	a, b := fileOf("a", sc, pairs{}), arrowFile(t, "b", nil, field("c", seconds0))
	p, err := join(b.schema, []*source{a, b}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if unit := NewTarget(b.schema, p.list(nil)).Unit("c"); unit != "a duration in seconds" {
		t.Errorf("the column is %q", unit)
	}
}

func TestPandasDtypes(t *testing.T) {
	pandas := func(dtype, index string) pairs {
		p, _ := withoutRange(
			fmt.Sprintf(`{"index_columns":[%s],"column_indexes":[{"name":null}],"columns":[{"name":"n","field_name":"n","pandas_type":"int64","numpy_type":%q,"metadata":null}]}`, index, dtype))
		return pairs{keyPandas: p}
	}
	number, id := field("n", arrow.PrimitiveTypes.Int64), field("id", arrow.PrimitiveTypes.Int64)
	for _, c := range []struct{ a, b, index, want string }{
		{"Int64", "int64", `{"kind":"range","start":0,"stop":2,"step":1}`, `"index_columns":[]`},
		{"Int64", "int64", `"id"`, `"numpy_type":"Int64"`},
		{"int64", "Int64", `"id"`, `"numpy_type":"Int64"`},
		{"int64", "Int64", `"id"`, `"index_columns":["id"]`},
		{"int64", "object", `"id"`, `"columns":[]`},
	} {
		a, b := fileOf("a", storedAs(t, id, number), pandas(c.a, c.index)),
			fileOf("b", storedAs(t, id, number), pandas(c.b, c.index))
		p, err := join(a.schema, []*source{a, b}, nil)
		if err != nil || !strings.Contains(p[keyPandas], c.want) {
			t.Errorf("%v: %s, %v; want metadata with %s", c, p[keyPandas], err, c.want)
		}
	}
}

func TestKeysWithSeveralValuesAreNamed(t *testing.T) {
	c := Collector{files: [2]int{0, 2}, others: map[string]*other{
		"owner": {value: "x", same: true, files: [2]int{0, 2}}, "batch": {value: "1", files: [2]int{0, 2}},
		"host": {value: "h", same: true, files: [2]int{0, 1}},
	}}
	if notes := c.Notes(); len(notes) != 1 || !strings.HasSuffix(notes[0], ": batch, host") {
		t.Errorf("got %q, want one note that names batch and host", notes)
	}
	sc := storedAs(t, field("c", arrow.PrimitiveTypes.Int64))
	a, b := pairs{"owner": "x", "batch": "1"}.list(nil), pairs{"owner": "x"}.list(nil)
	if d := Compare(Side{sc, a}, Side{sc, b}); len(d.Keys) != 1 || d.Keys[0] != (Difference{Column: "batch", A: "1"}) {
		t.Errorf("got %v, want one difference, in the key batch", d.Keys)
	}
}
