package unify

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
)

// leafType is the type of a leaf.
type leafType struct {
	logical  schema.LogicalType
	physical parquet.Type
	length   int // of FIXED_LEN_BYTE_ARRAY
	name     string
}

func typeOf(n *schema.PrimitiveNode) leafType {
	t := leafType{logical: n.LogicalType(), physical: n.PhysicalType(), length: -1, name: pq.Describe(n)}
	if t.physical == parquet.Types.FixedLenByteArray { // some writers set a length for other types as well
		t.length = n.TypeLength()
	}
	return t
}

func typeOfColumn(c *schema.Column) leafType {
	return typeOf(c.SchemaNode().(*schema.PrimitiveNode)) //nolint:errcheck // a column is always a leaf
}

func (t leafType) same(o leafType) bool {
	return t.name == o.name && t.physical == o.physical && t.length == o.length
}

// describes reports whether a column has the same values as a result of widest, which has no name.
func (t leafType) describes(column *schema.PrimitiveNode) bool {
	n, err := t.node("", parquet.Repetitions.Optional, -1)
	return err == nil && pq.Describe(n) == pq.Describe(column)
}

func isNull(t leafType) bool {
	_, ok := t.logical.(schema.NullLogicalType)
	return ok
}

// Widest returns a leaf with the name of a, and with the type that stores the values of two leaves; see widest. It is
// the only rule for that, in all formats.
func Widest(a, b schema.Node) (_ schema.Node, ok bool) {
	x, isLeaf := a.(*schema.PrimitiveNode)
	y, isLeafToo := b.(*schema.PrimitiveNode)
	if !isLeaf || !isLeafToo {
		return nil, false
	}
	t, ok := widest(typeOf(x), typeOf(y))
	if !ok {
		return nil, false
	}
	n, err := t.node(a.Name(), parquet.Repetitions.Optional, -1)
	return n, err == nil
}

// widest returns the type that the values of both types are converted to; ok is false if no type can store the values
// of both. In three cases a few values cannot be stored: integers beyond 2^53 as DOUBLE, UINT(64) above the maximum of
// INT64 as INT64, and very distant times in a finer unit. Reading such a value returns an error; see leafReader.check.
// The table in docs/internals/details-columns.md lists all pairs.
func widest(a, b leafType) (t leafType, ok bool) {
	if a.same(b) {
		return a, true
	}
	bitsA, signedA := integer(a)
	bitsB, signedB := integer(b)
	_, _, decimalA := decimalOf(a)
	_, _, decimalB := decimalOf(b)
	switch {
	case bitsA > 0 && bitsB > 0:
		return widestInteger(a, b, bitsA, bitsB, signedA, signedB), true
	case floatOf(a) > floatOf(b) && floatOf(b) > 0:
		return a, true
	case floatOf(b) > floatOf(a) && floatOf(a) > 0:
		return b, true
	case floatOf(a) > 0 && bitsB > 0, bitsA > 0 && floatOf(b) > 0:
		return leafType{physical: parquet.Types.Double, logical: schema.NoLogicalType{}, length: -1}, true
	case decimalA && decimalB:
		return widestDecimal(a, b)
	case isText(a) && isText(b):
		return leafType{physical: parquet.Types.ByteArray, logical: schema.StringLogicalType{}, length: -1}, true
	}
	return widestMoment(a, b)
}

// widestInteger returns the smallest type for both; for UINT(64) and a signed type this is INT64.
func widestInteger(a, b leafType, bitsA, bitsB int, signedA, signedB bool) leafType {
	if signedA == signedB {
		if bitsB > bitsA {
			return b
		}
		return a
	}
	if signedB {
		a = b
		bitsA, bitsB = bitsB, bitsA
	}
	if bitsA > bitsB { // a is the signed type
		return a
	}
	t := leafType{physical: parquet.Types.Int32, logical: schema.NoLogicalType{}, length: -1}
	switch bitsB {
	case 8:
		t.logical = schema.NewIntLogicalType(16, true)
	case 32, 64:
		t.physical = parquet.Types.Int64
	}
	return t
}

// integer returns the number of bits of an integer type, 0 for others.
func integer(t leafType) (bits int, signed bool) {
	if l, ok := t.logical.(schema.IntLogicalType); ok {
		return int(l.BitWidth()), l.IsSigned()
	}
	if !unannotated(t) {
		return 0, false
	}
	switch t.physical {
	case parquet.Types.Int32:
		return 32, true
	case parquet.Types.Int64:
		return 64, true
	}
	return 0, false
}

func unannotated(t leafType) bool {
	switch t.logical.(type) {
	case nil, schema.NoLogicalType, schema.UnknownLogicalType:
		return true
	}
	return false
}

func isFloat(t leafType) bool {
	return unannotated(t) && (t.physical == parquet.Types.Float || t.physical == parquet.Types.Double)
}

// isText reports whether a type is text, or bytes that can be text, because old writers do not annotate it.
func isText(t leafType) bool {
	switch t.logical.(type) {
	case schema.StringLogicalType, schema.EnumLogicalType, schema.JSONLogicalType:
		return true
	}
	return unannotated(t) && t.physical == parquet.Types.ByteArray
}

// converter appends a value converted to another type.
type converter func(dst, v []byte) []byte

// conversion converts the values of one leaf to the type of another.
type conversion struct {
	convert converter           // nil if both types store values in the same way
	fits    func(v []byte) bool // reports whether a value can be converted; nil if all can
}

// conversionOf returns the conversion of a leaf to a type that widest has chosen, or that a dataset has to which the
// rows are added. ok is false if there is none: then the leaf was merged on the assumption that it has no values.
func conversionOf(from, to *schema.Column) (c conversion, ok bool) {
	a, b := typeOfColumn(from), typeOfColumn(to)
	if a.same(b) {
		return conversion{}, true
	}
	if c, ok = widening(a, b); ok {
		return c, true
	}
	return narrowing(a, b)
}

// widening returns the conversion to a type that widest has chosen.
func widening(a, b leafType) (c conversion, ok bool) {
	bitsA, signedA := integer(a)
	bitsB, signedB := integer(b)
	_, _, decimalA := decimalOf(a)
	_, isDecimal := b.logical.(schema.DecimalLogicalType)
	switch {
	case bitsA > 0 && bitsB > 0:
		return integerConversion(a, b, bitsA, bitsB, signedA, signedB)
	case (isFloat(a) || bitsA > 0) && isFloat(b) && b.physical == parquet.Types.Double:
		return toDouble(a, bitsA, signedA), true
	case decimalA && isDecimal:
		return decimalConversion(a, b)
	case isText(a) && isText(b) && !unannotated(b):
		if unannotated(a) {
			return conversion{fits: utf8.Valid}, true
		}
		return conversion{}, true
	}
	return momentConversion(a, b)
}

func integerConversion(a, b leafType, bitsA, bitsB int, signedA, signedB bool) (conversion, bool) {
	switch {
	case signedA && !signedB, bitsB < bitsA, bitsB == bitsA && signedB != signedA && bitsA != 64:
		return conversion{}, false
	case a.physical == b.physical && bitsA == 64 && signedA != signedB:
		return conversion{fits: func(v []byte) bool { return binary.LittleEndian.Uint64(v) <= math.MaxInt64 }}, true
	case a.physical == b.physical:
		return conversion{}, true
	}
	return conversion{convert: func(dst, v []byte) []byte {
		return binary.LittleEndian.AppendUint64(dst, uint64(int32At(v, signedA)))
	}}, true
}

func int32At(v []byte, signed bool) int64 {
	x := binary.LittleEndian.Uint32(v)
	if signed {
		return int64(int32(x))
	}
	return int64(x)
}

// maxExactDouble is the greatest integer up to which a double can store every integer.
const maxExactDouble = 1 << 53

func toDouble(a leafType, bits int, signed bool) conversion {
	double := func(dst []byte, f float64) []byte { return binary.LittleEndian.AppendUint64(dst, math.Float64bits(f)) }
	switch {
	case a.physical == parquet.Types.Float:
		return conversion{convert: func(dst, v []byte) []byte {
			return double(dst, float64(math.Float32frombits(binary.LittleEndian.Uint32(v))))
		}}
	case bits <= 32:
		return conversion{convert: func(dst, v []byte) []byte { return double(dst, float64(int32At(v, signed))) }}
	}
	return conversion{
		convert: func(dst, v []byte) []byte { return double(dst, float64(int64(binary.LittleEndian.Uint64(v)))) },
		fits: func(v []byte) bool {
			x := binary.LittleEndian.Uint64(v)
			if x <= maxExactDouble {
				return true
			}
			return signed && int64(x) < 0 && int64(x) >= -maxExactDouble
		},
	}
}
