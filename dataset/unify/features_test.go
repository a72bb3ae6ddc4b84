package unify

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// TestNewConversionsNeedAFeature compares all conversions between types with those of the first two releases, in
// testdata/conversions.txt.
func TestNewConversionsNeedAFeature(t *testing.T) {
	text, err := os.ReadFile("testdata/conversions.txt")
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Split(strings.TrimSpace(string(text)), "\n")
	var columns []*schema.Column
	add := func(physical parquet.Type, length int, types ...schema.LogicalType) {
		for _, l := range types {
			n, err := schema.NewPrimitiveNodeLogical("c", parquet.Repetitions.Required, l, physical, length, -1)
			if err != nil {
				t.Fatal(err)
			}
			root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{n}, -1)
			if err != nil {
				t.Fatal(err)
			}
			columns = append(columns, schema.NewSchema(root).Column(0))
		}
	}
	none := schema.NoLogicalType{}
	integer, number := schema.NewIntLogicalType, schema.NewDecimalLogicalType
	add(parquet.Types.Boolean, -1, none)
	add(parquet.Types.Int32, -1, none, integer(8, true), integer(16, true), integer(8, false), integer(16, false),
		integer(32, false), number(9, 1), number(9, 2),
		schema.DateLogicalType{}, schema.NewTimeLogicalType(false, schema.TimeUnitMillis))
	add(parquet.Types.Int64, -1, none, integer(64, false), number(18, 2), number(18, 4),
		schema.NewTimeLogicalType(false, schema.TimeUnitMicros),
		schema.NewTimestampLogicalType(false, schema.TimeUnitMillis),
		schema.NewTimestampLogicalType(false, schema.TimeUnitMicros),
		schema.NewTimestampLogicalType(true, schema.TimeUnitMicros),
		schema.NewTimestampLogicalType(true, schema.TimeUnitNanos))
	add(parquet.Types.Int96, -1, none)
	add(parquet.Types.Float, -1, none)
	add(parquet.Types.Double, -1, none)
	add(parquet.Types.ByteArray, -1, none, schema.StringLogicalType{}, schema.EnumLogicalType{}, schema.JSONLogicalType{},
		schema.BSONLogicalType{}, number(30, 2))
	add(parquet.Types.FixedLenByteArray, 16, none, schema.UUIDLogicalType{}, number(38, 2), number(38, 10))
	add(parquet.Types.FixedLenByteArray, 12, schema.IntervalLogicalType{})
	add(parquet.Types.FixedLenByteArray, 2, schema.Float16LogicalType{})
	for _, from := range columns {
		for _, to := range columns {
			c, ok := conversionOf(from, to)
			hasLaterFeature := c.feature != "" && c.feature != model.FeatureJoinedTypes
			if !ok || from == to || hasLaterFeature {
				continue
			}
			describe := func(c *schema.Column) string { return fmt.Sprintf("%s %s", c.PhysicalType(), c.LogicalType()) }
			line := strings.TrimSpace(fmt.Sprintf("%s -> %s %s", describe(from), describe(to), c.feature))
			if !slices.Contains(released, line) {
				t.Errorf("new conversion %q: released executors store such values unchanged. Add a model.Feature for it, and return it in featureOf", line)
			}
		}
	}
}
