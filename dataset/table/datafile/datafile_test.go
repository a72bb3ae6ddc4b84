package datafile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestColumnsAreFoundByID(t *testing.T) {
	point := func(fields ...arrow.Field) arrow.DataType { return arrow.StructOf(fields...) }
	old := point(column(10, "x", integer), column(11, "y", integer))
	path := write(t, `{"a":"one","b":"two","c":"dropped","l":[{"x":1,"y":2},null],"m":[{"key":"k","value":{"x":3}}]},
		{"l":[]},{}`, column(1, "a", text), column(2, "b", text), column(3, "c", text),
		column(4, "l", arrow.ListOf(old)), column(5, "m", arrow.MapOf(text, point(column(12, "x", integer)))))
	r := iceberg(t, column(2, "a", text), column(1, "b", text), column(6, "c", text),
		column(4, "list", arrow.ListOf(point(column(11, "x", long), column(13, "y", long)))),
		column(5, "map", arrow.MapOf(text, point(column(12, "z", long)))))
	wantRows(t, r, path, model.TableFile{}, `
		{"a":"two","b":"one","c":null,"list":[{"x":2,"y":null},null],"map":[{"key":"k","value":{"z":3}}]},
		{"a":null,"b":null,"c":null,"list":[],"map":null},
		{"a":null,"b":null,"c":null,"list":null,"map":null}`)
}

func TestFilesWithoutIDsNeedAMappingOfNames(t *testing.T) {
	path := write(t, `{"Other":"x","label":"one"}`, column(noID, "Other", text), column(noID, "label", text))
	r := iceberg(t, column(2, "other", text), column(1, "title", text))
	_, err := read(t, r, path, model.TableFile{})
	wantDamage(t, err, "schema.name-mapping.default")

	r.ByName = true
	r.Columns.Fields[1].Names = []string{"title", "label"}
	wantRows(t, r, path, model.TableFile{}, `{"other":null,"title":"one"}`)
	r.Format = model.TableDelta
	wantRows(t, r, path, model.TableFile{}, `{"other":"x","title":"one"}`)
}

func TestAmbiguousFilesAreRefused(t *testing.T) {
	r := iceberg(t, column(1, "a", text), column(2, "b", text))
	r.ByName = true
	r.Columns.Fields[0].Names = []string{"a", "c"}
	for want, fields := range map[string][]arrow.Field{
		`field "b" has no field id`:         {column(1, "a", text), column(noID, "b", text)},
		`both "a" and "b" are the column`:   {column(1, "a", text), column(1, "b", text)},
		`both "a" and "c" are the column`:   {column(noID, "a", text), column(noID, "c", text)},
		`field "a" is INT64, which cannot`:  {column(1, "a", long)},
		`field "a" is LIST, which cannot b`: {column(1, "a", arrow.ListOf(text))},
	} {
		_, err := read(t, r, write(t, `{}`, fields...), model.TableFile{})
		wantDamage(t, err, want)
	}
	_, err := read(t, r, write(t, `{}`, column(1, "a", text)), model.TableFile{Rows: 2})
	wantDamage(t, err, "has 1 rows, but the table records 2")
}

func TestValuesGetTheCurrentType(t *testing.T) {
	decimal := func(p, s int32) arrow.DataType { return &arrow.Decimal128Type{Precision: p, Scale: s} }
	stamp := func(unit arrow.TimeUnit, zone string) arrow.DataType {
		return &arrow.TimestampType{Unit: unit, TimeZone: zone}
	}
	int96 := pqarrow.NewArrowWriterProperties(pqarrow.WithDeprecatedInt96Timestamps(true))
	for _, c := range []struct {
		from, to     arrow.DataType
		stored, want string
	}{
		{integer, long, `-7`, `-7`},
		{arrow.PrimitiveTypes.Int8, arrow.PrimitiveTypes.Float64, `-7`, `-7`},
		{integer, arrow.PrimitiveTypes.Int16, `-7`, `-7`},
		{arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64, `0.1`, `0.10000000149011612`},
		{decimal(8, 2), decimal(24, 2), `"-1.25"`, `"-1.25"`},
		{decimal(8, 2), decimal(12, 4), `"-1.25"`, `"-1.25"`},
		{integer, decimal(12, 2), `-7`, `"-7"`},
		{arrow.FixedWidthTypes.Date32, stamp(arrow.Microsecond, ""), `"1969-12-31"`, `"1969-12-31T00:00:00"`},
		{stamp(arrow.Millisecond, ""), stamp(arrow.Microsecond, "UTC"), `1500`, `"1970-01-01T00:00:01.5Z"`},
		{stamp(arrow.Nanosecond, ""), stamp(arrow.Microsecond, "UTC"), `1999`, `"1970-01-01T00:00:00.000001Z"`},
		{arrow.BinaryTypes.Binary, text, `"b25l"`, `"one"`},
	} {
		t.Run(c.from.String()+" to "+c.to.String(), func(t *testing.T) {
			path := writeWith(t, int96, nil, `{"v":`+c.stored+`},{}`, column(1, "v", c.from))
			wantRows(t, iceberg(t, column(1, "v", c.to)), path, model.TableFile{}, `{"v":`+c.want+`},{"v":null}`)
		})
	}
}

func TestOnlyDeltaConvertsTheCalendarOfSpark2(t *testing.T) {
	day := column(1, "d", arrow.FixedWidthTypes.Date32)
	path := writeWith(t, pqarrow.DefaultWriterProps(), map[string]string{"org.apache.spark.version": "2.4.8"},
		`{"d":"1000-01-06"}`, day)
	r := iceberg(t, day)
	wantRows(t, r, path, model.TableFile{}, `{"d":"1000-01-06"}`)
	r.Format = model.TableDelta
	wantRows(t, r, path, model.TableFile{}, `{"d":"1000-01-01"}`)
}

func TestMissingColumnsHaveTheirPartitionElseTheirDefault(t *testing.T) {
	path := write(t, `{"a":"stored","s":[{"x":1},null]},{}`, column(1, "a", text),
		column(2, "s", arrow.ListOf(arrow.StructOf(column(3, "x", long)))))
	r := iceberg(t, column(1, "a", text), column(4, "b", text), required(column(5, "c", text)), column(6, "d", text),
		column(8, "e", arrow.StructOf(column(9, "f", long), column(10, "g", long))),
		column(2, "s", arrow.ListOf(arrow.StructOf(column(7, "y", long)))))
	fields := r.Columns.Fields
	for f, v := range map[*model.TableField][]byte{&fields[1]: []byte("default"), &fields[2]: nil,
		&fields[3]: []byte("default"), &fields[4]: nil, &fields[4].Fields[0]: plainLong(5),
		&fields[5].Fields[0].Fields[0]: plainLong(6)} {
		f.Default, f.HasDefault = v, true
	}
	of := model.TableFile{Constants: []model.TableConstant{
		{ID: 1, Value: []byte("part")}, {ID: 4, Value: []byte("part")}, {ID: 6, Null: true},
	}}
	const rest = `"b":"part","c":"","d":null,"e":{"f":5,"g":null},"s":`
	wantRows(t, r, path, of, `{"a":"stored",`+rest+`[{"y":6},null]},{"a":null,`+rest+`null}`)
	r.Format = model.TableDelta
	wantRows(t, r, path, of, `{"a":"part",`+rest+`[{"y":6},null]},{"a":"part",`+rest+`null}`)
}

func TestRequiredColumnsRefuseNullUnlessItsRowIsDeleted(t *testing.T) {
	path := write(t, `{"a":1,"l":[1]},{"a":2},{"l":[]},{"a":4,"l":[1,null]}`, column(1, "a", long),
		column(2, "l", arrow.ListOf(long)))
	flat, nested := required(column(1, "a", long)), column(2, "l", arrow.ListOfNonNullable(long))
	_, err := read(t, iceberg(t, flat), path, model.TableFile{})
	wantDamage(t, err, `column "a" has null in row 3`)
	_, err = read(t, iceberg(t, nested), path, model.TableFile{})
	wantDamage(t, err, `has null in row 4`)
	_, err = read(t, iceberg(t, required(column(3, "b", long))), path, model.TableFile{})
	wantDamage(t, err, `requires a value in column "b"`)
	wantRows(t, iceberg(t, flat, nested), path, model.TableFile{Vector: inline(t, 2, 3)}, `{"a":1,"l":[1]},{"a":2,"l":null}`)
}

func TestListsOfOldWriters(t *testing.T) {
	repeated := arrowparquet.Repetitions.Repeated
	wrapped, err := schema.NewGroupNodeLogical("l", arrowparquet.Repetitions.Required,
		schema.FieldList{schema.NewInt32Node("array", repeated, -1)}, schema.NewListLogicalType(), 1)
	check(t, err)
	for _, list := range []schema.Node{wrapped, schema.NewInt32Node("l", repeated, 1)} {
		path := filepath.Join(t.TempDir(), "old.parquet")
		out, err := os.Create(path)
		check(t, err)
		w := file.NewParquetWriter(out,
			schema.MustGroup(schema.NewGroupNode("s", arrowparquet.Repetitions.Required, schema.FieldList{list}, -1)))
		group, err := w.AppendRowGroupChecked()
		check(t, err)
		chunk, err := group.NextColumn()
		check(t, err)
		numbers, _ := chunk.(*file.Int32ColumnChunkWriter)
		_, err = numbers.WriteBatch([]int32{1, 2}, []int16{1, 1, 0}, []int16{0, 1, 0})
		check(t, errors.Join(err, chunk.Close(), group.Close(), w.Close()))
		wantRows(t, iceberg(t, column(1, "l", arrow.ListOf(long))), path, model.TableFile{}, `{"l":[1,2]},{"l":[]}`)
	}
}

func TestRowsKeepOrInheritTheirIDs(t *testing.T) {
	r := iceberg(t, column(7, "id", long), column(8, "version", long))
	r.Columns.Fields[0].Lineage, r.Columns.Fields[1].Lineage = model.LineageRowID, model.LineageVersion
	of := model.TableFile{HasRowIDs: true, FirstRowID: 100, Sequence: 9, Vector: inline(t, 1)}
	fresh := write(t, `{},{},{}`, column(1, "a", long))
	wantRows(t, r, fresh, of, `{"id":100,"version":9},{"id":102,"version":9}`)
	wantRows(t, r, fresh, model.TableFile{Vector: inline(t, 0, 1)}, `{"id":null,"version":null}`)
	for _, ids := range [][2]int{{7, 8}, {noID, noID}} { // Iceberg and Delta
		stored := write(t, `{"id":5},{"id":6},{"version":2}`, column(1, "a", long), column(ids[0], "id", long),
			column(ids[1], "version", long))
		wantRows(t, r, stored, of, `{"id":5,"version":9},{"id":102,"version":2}`)
	}
}

func TestStatisticsHoldForTheRowsThatAreRead(t *testing.T) {
	path := write(t, `{"a":-3,"id":1},{},{"a":5}`, column(1, "a", integer), column(7, "id", long))
	r := iceberg(t, column(1, "n", long), column(2, "part", long), column(7, "id", long))
	r.Columns.Fields[2].Lineage = model.LineageRowID
	table, err := New(r)
	check(t, err)
	of := &model.TableFile{HasRowIDs: true, Vector: inline(t, 2),
		Constants: []model.TableConstant{{ID: 2, Value: plainLong(8)}}}
	check(t, withFile(vfs.OS, path, func(stored *parquet.File) error {
		f, err := table.BindAs(stored, of, table.Schema())
		check(t, err)
		check(t, table.Deletes([]File{{Path: path, Table: of}}, Options{FS: vfs.OS}).Apply(t.Context(), 0, f))
		for leaf, want := range []struct {
			min, max []byte
			nulls    int64
		}{{plainLong(-3), plainLong(5), -1}, {plainLong(8), plainLong(8), 0}, {nil, nil, 0}} {
			s := f.Stats(0, leaf)
			if string(s.Min) != string(want.min) || string(s.Max) != string(want.max) || s.Nulls != want.nulls || s.Rows != 2 {
				t.Errorf("leaf %d: %+v, want %+v for 2 rows", leaf, s, want)
			}
			if _, ok := f.AsStored(leaf); ok {
				t.Errorf("leaf %d can be copied, want it to be converted", leaf)
			}
		}
		return nil
	}))
}
