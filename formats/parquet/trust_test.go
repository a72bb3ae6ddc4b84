package parquet

import (
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

func TestWideDecimalsOfEarlyPolarsHaveNoBounds(t *testing.T) {
	optional := parquet.Repetitions.Optional
	wide := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("wide", optional, schema.NewDecimalLogicalType(19, 2),
		parquet.Types.FixedLenByteArray, 9, -1))
	narrow := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("narrow", optional, schema.NewDecimalLogicalType(18, 2),
		parquet.Types.Int64, -1, -1))
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{wide, narrow}, -1)))
	for writer, want := range map[string]bool{
		"Polars": true,
		"Arrow2 - Native Rust implementation of Arrow":    true,
		"Polars (python) version 2.0.0-rc.1 (build 1)":    true,
		"Polars (python) version 2.0.0 (build 22a147de)":  false,
		"Polars (python) version 10.1.0 (build 22a147de)": false,
		"parquet-cpp-arrow version 21.0.0":                false,
	} {
		if rules := boundsRules(sc, writer); rules[0].faulty != want || rules[1].faulty {
			t.Errorf("%s: got %+v, want the wide decimal to be faulty: %t", writer, rules, want)
		}
	}
}
