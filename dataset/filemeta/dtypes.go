package filemeta

import (
	"fmt"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// retyped returns pandas' description of a column whose values were converted to the type of n. pandas casts a column
// to the dtype in its description, which fails or cuts values if that is the old type. Numbers stay nullable, or backed
// by Arrow, if they were. Most other types get the dtype object, for which pandas uses the type of the column.
func retyped(c object, n schema.Node) object {
	old := text(c, "numpy_type")
	out := clone(c)
	out["pandas_type"], out["numpy_type"] = "object", "object"
	out["metadata"] = nil
	switch t := n.LogicalType().(type) {
	case schema.TimestampLogicalType:
		out["pandas_type"] = "datetime"
		if text(c, "pandas_type") == "datetimetz" {
			out["pandas_type"], out["metadata"] = "datetimetz", c["metadata"]
		}
		out["numpy_type"] = "datetime64[" + numpyUnits[t.TimeUnit()] + "]"
	case schema.DecimalLogicalType:
		out["pandas_type"], out["metadata"] = "decimal", object{"precision": t.Precision(), "scale": t.Scale()}
	case schema.StringLogicalType:
		out["pandas_type"] = "unicode"
	}
	number := numpyNumber(n)
	if number == "" {
		return out
	}
	out["pandas_type"], out["numpy_type"] = number, number
	if kind, bits := splitDtype(old); bits > 0 && kind != strings.ToLower(kind) {
		out["numpy_type"] = nullableDtypes.Replace(number)
	}
	if strings.HasSuffix(old, "[pyarrow]") {
		out["numpy_type"] = number + "[pyarrow]"
	}
	return out
}

var (
	numpyUnits = map[schema.TimeUnitType]string{
		schema.TimeUnitMillis: "ms", schema.TimeUnitMicros: "us", schema.TimeUnitNanos: "ns",
	}
	nullableDtypes = strings.NewReplacer("uint", "UInt", "int", "Int", "float", "Float")
)

// numpyNumber returns the dtype of a column of integers or floating-point numbers, "" for other columns.
func numpyNumber(n schema.Node) string {
	p, flat := n.(*schema.PrimitiveNode)
	if !flat {
		return ""
	}
	switch t := p.LogicalType().(type) {
	case schema.IntLogicalType:
		if t.IsSigned() {
			return fmt.Sprint("int", t.BitWidth())
		}
		return fmt.Sprint("uint", t.BitWidth())
	case nil, schema.NoLogicalType:
		return map[arrowparquet.Type]string{
			arrowparquet.Types.Int32: "int32", arrowparquet.Types.Int64: "int64",
			arrowparquet.Types.Float: "float32", arrowparquet.Types.Double: "float64",
		}[p.PhysicalType()]
	}
	return ""
}

// sameDtype reports whether the description of a column is also valid for another one. Some writers annotate signed
// integers, and others do not.
func sameDtype(a, b schema.Node) bool {
	number := numpyNumber(a)
	return sameType(a, b) || (number != "" && number == numpyNumber(b))
}
