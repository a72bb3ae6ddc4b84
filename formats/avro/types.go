package avro

import (
	"fmt"
	"math"
	"math/big"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	library "github.com/twmb/avro"

	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/internal/lists"
)

// leafType is the Parquet type of a leaf, and the node that decodes its values at any place.
type leafType struct {
	physical parquet.Type
	logical  schema.LogicalType // nil for none
	length   int                // of FIXED_LEN_BYTE_ARRAY
	node     node
}

const correctIt = "; correct the file, or leave it out with --on-bad-file skip"

// primitives are the types without attributes.
var primitives = map[string]leafType{
	"null":    {physical: parquet.Types.Int32, logical: schema.NullLogicalType{}, node: node{kind: kindAbsent}},
	"boolean": {physical: parquet.Types.Boolean, node: node{kind: kindBoolean}},
	"int": {physical: parquet.Types.Int32,
		node: node{kind: kindNumber, min: math.MinInt32, max: math.MaxInt32, outside: "is too large for an int" + correctIt}},
	"long":   {physical: parquet.Types.Int64, node: node{kind: kindNumber, min: math.MinInt64, max: math.MaxInt64}},
	"float":  {physical: parquet.Types.Float, node: node{kind: kindRaw, size: 4}},
	"double": {physical: parquet.Types.Double, node: node{kind: kindRaw, size: 8}},
	"bytes":  {physical: parquet.Types.ByteArray, node: node{kind: kindBytes, size: -1}},
	"string": {physical: parquet.Types.ByteArray, logical: schema.StringLogicalType{}, node: node{kind: kindString}},
}

// leafOf returns the type of a leaf. A UUID in a string stays text, and an unknown logical type is ignored.
func (b *builder) leafOf(t *library.SchemaNode) (leafType, error) {
	l, primitive := primitives[t.Type]
	switch {
	case t.Type == "fixed":
		l = primitives["bytes"]
		l.node.size = int64(t.Size)
	case t.Type == "enum":
		l = primitives["string"]
		l.node.kind = kindEnum
		if b.symbols[t] == nil {
			b.symbols[t] = lists.Of(t.Symbols, func(s string) []byte { return []byte(s) })
		}
		l.node.symbols = b.symbols[t]
	case t.Type == "record" || t.Type == "error":
		l = primitives["string"]
		l.node.kind = kindEmptyGroup
	case !primitive:
		return l, fmt.Errorf("the Avro type %.100q is not defined", t.Type)
	}
	switch {
	case !t.OkLogicalType():
		return l, nil
	case t.LogicalType == "decimal":
		return decimalOf(t.Precision, t.Scale, l.node.size)
	case t.LogicalType == "duration":
		return fixedOf(schema.IntervalLogicalType{}, t.Size), nil
	case t.LogicalType == "uuid" && t.Type == "fixed":
		return fixedOf(schema.UUIDLogicalType{}, t.Size), nil
	}
	return b.withTime(l, t.LogicalType), nil
}

// fixedOf returns a type of a fixed size whose values have the same bytes in Avro and in Parquet.
func fixedOf(logical schema.LogicalType, size int) leafType {
	return leafType{physical: parquet.Types.FixedLenByteArray, logical: logical, length: size,
		node: node{kind: kindRaw, size: int64(size)}}
}

// The first values that have the same meaning in the Julian and the Gregorian calendar, in every time zone.
const (
	firstDay    = -141_427       // 1582-10-15
	firstSecond = -2_208_988_800 // 1900-01-01T00:00:00Z
)

// withTime returns a number with the logical type of a date, a time or a timestamp. Other types stay unchanged.
func (b *builder) withTime(l leafType, logical string) leafType {
	const secondsOfDay = 24 * 60 * 60
	stamp := func(unit schema.TimeUnitType, perSecond int64) {
		l.logical = schema.NewTimestampLogicalType(true, unit)
		b.refuseJulian(&l.node, firstSecond*perSecond)
	}
	timeOfDay := func(unit schema.TimeUnitType, perSecond int64) {
		l.logical = schema.NewTimeLogicalType(false, unit)
		l.node.min, l.node.max = 0, secondsOfDay*perSecond
		l.node.outside = "is no time of a day" + correctIt
	}
	switch logical {
	case "date":
		l.logical = schema.DateLogicalType{}
		b.refuseJulian(&l.node, firstDay)
	case "time-millis":
		timeOfDay(schema.TimeUnitMillis, 1e3)
	case "time-micros":
		timeOfDay(schema.TimeUnitMicros, 1e6)
	case "timestamp-millis":
		stamp(schema.TimeUnitMillis, 1e3)
	case "timestamp-micros":
		stamp(schema.TimeUnitMicros, 1e6)
	case "timestamp-nanos":
		l.logical = schema.NewTimestampLogicalType(true, schema.TimeUnitNanos)
	case "local-timestamp-millis":
		l.logical = schema.NewTimestampLogicalType(false, schema.TimeUnitMillis)
	case "local-timestamp-micros":
		l.logical = schema.NewTimestampLogicalType(false, schema.TimeUnitMicros)
	case "local-timestamp-nanos":
		l.logical = schema.NewTimestampLogicalType(false, schema.TimeUnitNanos)
	}
	return l
}

// refuseJulian makes a node refuse the values before first if they have another meaning in the calendar of the file.
func (b *builder) refuseJulian(n *node, first int64) {
	if b.julian {
		n.min = first
		n.outside = "is a date before 1582 or a timestamp before 1900 in the legacy calendar of Spark 2; " +
			"write the file again with Spark 3 or later"
	}
}

// The largest precisions of decimals that Spark stores as integers of 32 and 64 bits, and of all decimals.
const (
	maxInt32Digits = 9
	maxInt64Digits = 18
	maxDigits      = 1000
)

// maxArrowDigits is the precision of the widest decimal of Arrow.
const maxArrowDigits = 76

// decimalOf returns the type of a decimal whose values have a size in the file; see node.size.
func decimalOf(precision, scale int, size int64) (leafType, error) {
	if precision > maxDigits {
		return leafType{}, fmt.Errorf("a decimal of %d digits is above the limit of %d", precision, maxDigits)
	}
	if precision == maxArrowDigits+1 && scale <= maxArrowDigits {
		precision = maxArrowDigits // BigQuery exports BIGNUMERIC with 77 digits, and Arrow opens no file with such a column
	}
	l := leafType{physical: parquet.Types.Int64, logical: schema.NewDecimalLogicalType(int32(precision), int32(scale))}
	l.node = node{kind: kindDecimal, size: size,
		outside: fmt.Sprintf("has more digits than decimal(%d,%d)%s", precision, scale, correctIt)}
	greatest := decimal.PowerOfTen(precision)
	greatest.Sub(greatest, big.NewInt(1))
	if precision <= maxInt64Digits {
		l.node.min, l.node.max = -greatest.Int64(), greatest.Int64()
		if precision <= maxInt32Digits {
			l.physical = parquet.Types.Int32
		}
		return l, nil
	}
	l.physical, l.length = parquet.Types.FixedLenByteArray, decimal.Width(precision)
	l.node.least = decimal.AppendFixed(nil, decimal.Bytes(new(big.Int).Neg(greatest)), l.length)
	l.node.greatest = decimal.AppendFixed(nil, decimal.Bytes(greatest), l.length)
	return l, nil
}

// slotBytes is about the memory of a slot in a vector: its levels, and a number or the position and length of a string.
const slotBytes = 10

// leaf adds a leaf.
func (b *builder) leaf(l leafType, at place, repetition parquet.Repetition) (schema.Node, *node, error) {
	if b.leaves == b.maxLeaves {
		return nil, nil, fmt.Errorf("its Avro schema has more than %d columns and fields, which is the limit", b.maxLeaves)
	}
	n := l.node
	n.leaf, n.end = b.leaves, b.leaves+1
	n.def, n.repeated = at.def, at.rep > 0
	n.path = at.path
	if repetition == parquet.Repetitions.Optional && n.kind != kindAbsent {
		n.def++
	}
	longest := l.length
	for _, s := range n.symbols {
		longest = max(longest, len(s))
	}
	b.leaves++
	b.bytes += slotBytes + uint64(longest)
	if l.logical == nil {
		l.logical = schema.NoLogicalType{}
	}
	column, err := schema.NewPrimitiveNodeLogical(at.name, repetition, l.logical, l.physical, l.length, -1)
	return column, &n, err
}
