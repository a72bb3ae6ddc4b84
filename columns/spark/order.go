package spark

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/model"
)

// NumberKeyBytes is the length of the sort keys of types with a NumberKey.
const NumberKeyBytes = 8

// nanosPerDay is the length of a day without a leap second.
const nanosPerDay = 86_400_000_000_000

// Sortable returns nil if the values of the leaf have an order, else a *model.Failure of ReasonUser that names the
// column.
func (l *Leaf) Sortable() error {
	if l.kind == kindInterval {
		return model.Failf(model.ReasonUser, "column %s of type INTERVAL has no order; choose another column to sort by",
			l.column.Path())
	}
	return nil
}

// NumberKeyed reports whether the sort key of the leaf is a number; see NumberKey.
func (l *Leaf) NumberKeyed() bool {
	switch l.kind {
	case kindInt96, kindBytes, kindUUID, kindInterval:
		return false
	case kindDecimal:
		return l.form != formBigInt || l.column.PhysicalType() == parquet.Types.Int32 ||
			l.column.PhysicalType() == parquet.Types.Int64
	}
	return true
}

// NumberKey maps a value of a leaf that is NumberKeyed to a number. The unsigned order of these numbers is Spark's
// order of the values: -0.0 equals 0.0, and NaN equals itself and is greater than all other numbers.
func (l *Leaf) NumberKey(b []byte) uint64 {
	const sign = 1 << 63
	switch l.kind {
	case kindBool:
		return uint64(b[0])
	case kindUint64:
		return binary.LittleEndian.Uint64(b)
	case kindInt8, kindInt16, kindUint8:
		return uint64(int64(l.int32At(b))) ^ sign
	case kindFloat, kindFloat16:
		return floatKey(float64(l.float32At(b)))
	case kindDouble:
		return floatKey(math.Float64frombits(binary.LittleEndian.Uint64(b)))
	}
	return uint64(l.integer(b)) ^ sign
}

// NumberKeys sets keys to the NumberKey of the slots of vals from first on. The key of a slot without a value is
// arbitrary.
func (l *Leaf) NumberKeys(keys []uint64, vals *vector.Values, first int) {
	const sign = 1 << 63
	physical := l.column.PhysicalType()
	isLong := physical == parquet.Types.Int64 && l.kind != kindUint64
	switch {
	case isLong || l.kind == kindDouble:
		if vals.Dict != nil {
			kernel.Gather(keys, kernel.Values[uint64](vals.Dict.Values.Data), vals.Codes[first:][:len(keys)])
		} else {
			copy(keys, kernel.Values[uint64](vals.Data)[first:][:len(keys)])
		}
		if isLong {
			for i := range keys {
				keys[i] ^= sign
			}
			return
		}
		for i, bits := range keys {
			keys[i] = floatKey(math.Float64frombits(bits))
		}
	case vals.Dict != nil && (l.kind == kindInt32 || l.kind == kindDate):
		entries := kernel.Values[int32](vals.Dict.Values.Data)
		for i, c := range vals.Codes[first:][:len(keys)] {
			keys[i] = uint64(entries[c]) ^ sign
		}
	case l.kind == kindInt32 || l.kind == kindDate:
		data := vals.Data[4*first:]
		for i := range keys {
			keys[i] = uint64(int32(binary.LittleEndian.Uint32(data[4*i:]))) ^ sign
		}
	default:
		for i := range keys {
			keys[i] = l.NumberKey(vals.At(first + i))
		}
	}
}

// IsNumber reports whether the leaf has whole numbers, decimals or floating point numbers.
func (l *Leaf) IsNumber() bool { return l.kind >= kindInt8 && l.kind <= kindDecimal }

// Scale returns the digits after the point of a decimal; 0 for other types.
func (l *Leaf) Scale() int { return max(l.scale, 0) }

// FloatBits returns the width of floating point numbers; 0 for other types.
func (l *Leaf) FloatBits() int {
	return map[kind]int{kindFloat16: 16, kindFloat: 32, kindDouble: 64}[l.kind]
}

// FloatKey returns the NumberKey of a floating point number of any width.
func FloatKey(f float64) uint64 { return floatKey(f) }

// floatKey inverts the bits of negative numbers and the sign of others, so that their order is that of integers.
func floatKey(f float64) uint64 {
	bits := doubleBits(f)
	if bits>>63 != 0 {
		return ^bits
	}
	return bits | 1<<63
}

// AppendKey appends the sort key of a value. The order of keys by bytes.Compare is Spark's order of the values. Unless
// last is set, no key of the leaf is a prefix of another one, so that further keys may follow it.
func (l *Leaf) AppendKey(dst, b []byte, last bool) []byte {
	switch {
	case l.NumberKeyed():
		return binary.BigEndian.AppendUint64(dst, l.NumberKey(b))
	case l.kind == kindInt96:
		nanos := int64(binary.LittleEndian.Uint64(b))
		day := int32(binary.LittleEndian.Uint32(b[8:])) + int32(civil.FloorDiv(nanos, nanosPerDay))
		dst = binary.BigEndian.AppendUint32(dst, uint32(day)^1<<31)
		return binary.BigEndian.AppendUint64(dst, uint64(nanos-civil.FloorDiv(nanos, nanosPerDay)*nanosPerDay))
	case l.kind == kindDecimal:
		return appendBigKey(dst, l.bigInt(b, new([9]byte)))
	case last || l.column.PhysicalType() == parquet.Types.FixedLenByteArray:
		return append(dst, b...)
	}
	return appendTextKey(dst, b)
}

// appendBigKey appends the key for the shortest two's complement form of a number. Of two positive numbers the longer
// one is greater; of two negative ones it is smaller.
func appendBigKey(dst, v []byte) []byte {
	length := uint16(min(len(v), math.MaxInt16))
	if v[0]&0x80 != 0 {
		length = math.MaxInt16 - length
	} else {
		length |= 1 << 15
	}
	return append(binary.BigEndian.AppendUint16(dst, length), v...)
}

// appendTextKey appends bytes and a terminator that sorts before every continuation.
func appendTextKey(dst, b []byte) []byte {
	for zero := bytes.IndexByte(b, 0); zero >= 0; zero = bytes.IndexByte(b, 0) {
		dst, b = append(append(dst, b[:zero+1]...), 0xff), b[zero+1:]
	}
	return append(append(dst, b...), 0, 0)
}
