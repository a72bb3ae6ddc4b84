package variant

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
)

// encoder appends the variant for a value of a typed column, which is in PLAIN form.
type encoder func(dst, v []byte) []byte

// primitives has the types of shredded columns, by their descriptions.
var primitives = map[string]byte{
	"BOOLEAN": typeFalse, "INT(8)": typeInt8, "INT(16)": typeInt16, "INT32": typeInt32, "INT64": typeInt64,
	"FLOAT": typeFloat, "DOUBLE": typeDouble, "BYTE_ARRAY": typeBinary, "STRING": typeString, "UUID": typeUUID,
	"DATE": typeDate, "TIME(micros, local)": typeTime,
	"TIMESTAMP(micros, UTC)": typeMicros, "TIMESTAMP(micros, local)": typeLocalMicros,
	"TIMESTAMP(nanos, UTC)": typeNanos, "TIMESTAMP(nanos, local)": typeLocalNanos,
}

// encoderOf returns nil if variants do not have the type of a column.
func encoderOf(n *schema.PrimitiveNode) encoder {
	if t, ok := n.LogicalType().(schema.DecimalLogicalType); ok {
		isInteger := n.PhysicalType() == parquet.Types.Int32 || n.PhysicalType() == parquet.Types.Int64
		return decimalEncoder(int(t.Precision()), int(t.Scale()), isInteger)
	}
	switch t, ok := primitives[pq.Describe(n)]; {
	case !ok:
		return nil
	case t == typeFalse:
		return func(dst, v []byte) []byte { return append(dst, (typeFalse-v[0])<<2) }
	case t == typeString:
		return appendString
	case t == typeBinary:
		return func(dst, v []byte) []byte { return appendBytes(dst, t, v) }
	default:
		return func(dst, v []byte) []byte { return append(append(dst, t<<2), v[:widths[t]]...) }
	}
}

func appendString(dst, v []byte) []byte {
	if len(v) <= maxShortString {
		return append(append(dst, byte(len(v))<<2|basicShortString), v...)
	}
	return appendBytes(dst, typeString, v)
}

func appendBytes(dst []byte, primitive byte, v []byte) []byte {
	return append(appendUnsigned(append(dst, primitive<<2), len(v), widths[primitive]), v...)
}

// maxDigits is the precision of the widest decimal.
const maxDigits = 38

func decimalEncoder(digits, scale int, littleEndian bool) encoder {
	var primitive byte
	switch {
	case digits <= 9:
		primitive = typeDecimal4
	case digits <= 18:
		primitive = typeDecimal8
	case digits <= maxDigits:
		primitive = typeDecimal16
	default:
		return nil
	}
	return func(dst, v []byte) []byte {
		dst = append(dst, primitive<<2, byte(scale))
		var b byte
		for i := range widths[primitive] - 1 {
			switch {
			case i >= len(v):
				b = byte(int8(b) >> 7) // the sign
			case littleEndian:
				b = v[i]
			default:
				b = v[len(v)-1-i]
			}
			dst = append(dst, b)
		}
		return dst
	}
}
