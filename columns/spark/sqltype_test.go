package spark

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/extensions"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

func TestSQLType(t *testing.T) {
	for _, c := range []struct {
		of   arrow.DataType
		want string // a text in < > is the error
	}{
		{arrow.FixedWidthTypes.Boolean, "BOOLEAN"},
		{arrow.PrimitiveTypes.Int8, "TINYINT"},
		{arrow.PrimitiveTypes.Uint8, "SMALLINT"},
		{arrow.PrimitiveTypes.Uint16, "INT"},
		{arrow.PrimitiveTypes.Uint32, "BIGINT"},
		{arrow.PrimitiveTypes.Uint64, "DECIMAL(20,0)"},
		{arrow.PrimitiveTypes.Float32, "FLOAT"},
		{&arrow.Decimal128Type{Precision: 12, Scale: 2}, "DECIMAL(12,2)"},
		{arrow.BinaryTypes.String, "STRING"},
		{arrow.BinaryTypes.Binary, "BINARY"},
		{arrow.PrimitiveTypes.Date32, "DATE"},
		{&arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}, "TIMESTAMP"},
		{&arrow.TimestampType{Unit: arrow.Millisecond}, "TIMESTAMP_NTZ"},
		{&arrow.TimestampType{Unit: arrow.Nanosecond}, "<microseconds>"},
		{arrow.FixedWidthTypes.Time64us, "<cannot be read by Spark>"},
		{extensions.NewUUIDType(), "<cannot be read by Spark>"},
		{arrow.ListOf(arrow.ListOf(arrow.PrimitiveTypes.Int32)), "ARRAY<ARRAY<INT>>"},
		{arrow.MapOf(arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int64), "MAP<STRING, BIGINT>"},
		{arrow.StructOf(arrow.Field{Name: "a`b", Type: arrow.PrimitiveTypes.Int32, Nullable: true}), "STRUCT<`a``b`: INT>"},
	} {
		sc, err := pqarrow.ToParquet(arrow.NewSchema([]arrow.Field{{Name: "x", Type: c.of, Nullable: true}}, nil), nil,
			pqarrow.DefaultWriterProps())
		if err != nil {
			t.Fatal(err)
		}
		got, err := SQLType(sc.Root().Field(0))
		if reason, refused := strings.CutPrefix(c.want, "<"); refused {
			if err == nil || !strings.Contains(err.Error(), strings.TrimSuffix(reason, ">")) ||
				!strings.Contains(err.Error(), "column x") {
				t.Errorf("%s: %q, %v, want the error %s", c.of, got, err, c.want)
			}
		} else if got != c.want || err != nil {
			t.Errorf("%s: %q, %v, want %q", c.of, got, err, c.want)
		}
	}
}

// Old writers omit the annotation of lists, or the group of the element.
func TestSQLTypeOfOldLists(t *testing.T) {
	plain := schema.NewInt32Node("x", parquet.Repetitions.Repeated, -1)
	two := schema.MustGroup(schema.NewGroupNodeLogical("x", parquet.Repetitions.Optional,
		schema.FieldList{schema.NewInt32Node("array", parquet.Repetitions.Repeated, -1)}, schema.NewListLogicalType(), -1))
	for _, n := range []schema.Node{plain, two} {
		if got, err := SQLType(n); got != "ARRAY<INT>" || err != nil {
			t.Errorf("%v: %q, %v; want ARRAY<INT>", n, got, err)
		}
	}
}
