package tableschema

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

func field(name string, kind table.Kind, parts ...table.Field) table.Field {
	return table.Field{Name: name, Type: table.Type{Kind: kind}, Fields: parts}
}

func decimalType(precision int) table.Type {
	return table.Type{Kind: table.Decimal, Precision: precision, Scale: 1}
}

func TestFieldsSurviveTheirParquetSchema(t *testing.T) {
	key := field("key", table.String)
	key.Required = true
	fields := []table.Field{
		field("m", table.Map, key, field("value", table.List, field("element", table.Struct, field("x", table.Long)))),
		{Name: "fixed", Type: table.Type{Kind: table.Fixed, Length: 3}}, {Name: "decimal", Type: decimalType(30)},
	}
	for _, kind := range []table.Kind{table.Boolean, table.Int, table.Float, table.Double, table.Date, table.Time,
		table.Timestamp, table.TimestampTZ, table.UUID, table.Binary} {
		fields = append(fields, field(string(kind), kind))
	}
	sc, err := Job(fields)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := parquet.EncodeSchema(sc, nil)
	if err != nil {
		t.Fatal(err)
	}
	if sc, _, err = parquet.DecodeSchema(encoded); err != nil {
		t.Fatal(err)
	}
	if got, err := FieldsOf(sc, model.TableIceberg); err != nil || !reflect.DeepEqual(got, fields) {
		t.Errorf("%+v and %v, want %+v", got, err, fields)
	}
	if _, err := FieldsOf(sc, model.TableDelta); err == nil || !strings.Contains(err.Error(), `"fixed"`) {
		t.Errorf("%v, want an error that names the column whose type Delta lacks", err)
	}
}

func TestFilesHaveThePhysicalNamesAndIDs(t *testing.T) {
	list := field("tags", table.List, field("item", table.String))
	list.ID, list.Physical = 4, "col-4"
	list.Fields[0].ID, list.Fields[0].NoID = 5, true
	sc, err := File([]table.Field{list})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(sc.Column(0).Path(), " ", sc.Root().Field(0).FieldID(), sc.Column(0).SchemaNode().FieldID())
	if want := "col-4.list.element 4 -1"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestDecimalsHaveTheWidthOfTheSpecification(t *testing.T) {
	for precision, width := range map[int]int{1: 4, 9: 4, 10: 8, 18: 8, 19: 9, 21: 9, 22: 10, 35: 15, 36: 16, 38: 16} {
		for _, v := range [][]byte{{0}, {0xff}, {0x00, 0x80}, {0xff, 0x7f}} {
			plain, err := Plain(decimalType(precision), v)
			if err != nil || len(plain) != width || !bytes.Equal(Single(decimalType(precision), plain), v) {
				t.Errorf("%x with %d digits is %x and %v, want %d bytes that give it back", v, precision, plain, err, width)
			}
		}
	}
	if got, err := Plain(decimalType(9), []byte{0xff, 0x01}); err != nil || string(got) != "\x01\xff\xff\xff" {
		t.Errorf("-255 is %x and %v, want little-endian order", got, err)
	}
	if _, err := Plain(decimalType(9), []byte{1, 0, 0, 0, 0}); err == nil {
		t.Error("no error for five bytes, want one")
	}
}

func TestDirShowsValues(t *testing.T) {
	spec := &table.Spec{Fields: []table.PartitionField{
		{Name: "ts_month", Transform: "month", Type: table.Type{Kind: table.Int}},
		{Name: "price", Transform: "truncate[5]", Type: decimalType(9)},
		{Name: "kind", Transform: "identity", Type: table.Type{Kind: table.String}},
	}}
	got := Dir(spec, []table.Value{{1, 0, 0, 0}, {0xfb}, nil})
	if want := "ts_month=1970-02/price=-0.5/kind=__HIVE_DEFAULT_PARTITION__"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
