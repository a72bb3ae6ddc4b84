package unify

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/decimal"
)

// maxPrecision is the largest number of digits in a decimal that Spark, DuckDB and Arrow can read.
const maxPrecision = 38

// decimalOf returns the precision and scale of a decimal or an integer type; ok is false for other types.
func decimalOf(t leafType) (precision, scale int32, ok bool) {
	if d, ok := t.logical.(schema.DecimalLogicalType); ok {
		return d.Precision(), d.Scale(), true
	}
	switch bits, signed := integer(t); {
	case bits == 0:
		return 0, 0, false
	case bits == 64 && !signed:
		return 20, 0, true
	default:
		return map[int]int32{8: 3, 16: 5, 32: 10, 64: 19}[bits], 0, true
	}
}

// widestDecimal returns a decimal type with the greater scale, and with as many digits before the point as either type
// has. If both could use an integer or bytes, bytes are used.
func widestDecimal(a, b leafType) (leafType, bool) {
	pa, sa, _ := decimalOf(a)
	pb, sb, _ := decimalOf(b)
	scale := max(sa, sb)
	precision := max(pa-sa, pb-sb) + scale
	if precision > maxPrecision {
		return a, false
	}
	t := leafType{logical: schema.NewDecimalLogicalType(precision, scale), length: -1}
	either := func(p parquet.Type) bool { return a.physical == p || b.physical == p }
	switch {
	case either(parquet.Types.ByteArray):
		t.physical = parquet.Types.ByteArray
	case either(parquet.Types.FixedLenByteArray) || precision > 18:
		t.physical = parquet.Types.FixedLenByteArray
		t.length = max(a.length, b.length, integerBytes(a), integerBytes(b), decimal.Width(int(precision)))
	case either(parquet.Types.Int64) || precision > 9:
		t.physical = parquet.Types.Int64
	default:
		t.physical = parquet.Types.Int32
	}
	return t, true
}

// integerBytes returns the number of bytes of an integer type, 0 for others.
func integerBytes(t leafType) int {
	switch t.physical {
	case parquet.Types.Int32:
		return 4
	case parquet.Types.Int64:
		return 8
	}
	return 0
}

// rescaling converts decimals or integers to another scale, precision or physical type.
type rescaling struct {
	from, to leafType
	unsigned bool
	factor   int64    // 0 if it is larger than an int64
	big      *big.Int // the factor
	limit    *big.Int // the first number with too many digits
}

func decimalConversion(a, b leafType) (conversion, bool) {
	pa, sa, _ := decimalOf(a)
	pb, sb, _ := decimalOf(b)
	if sa > sb {
		return conversion{}, false
	}
	if _, isDecimal := a.logical.(schema.DecimalLogicalType); isDecimal && sa == sb && pa <= pb &&
		a.physical == b.physical && a.length == b.length {
		return conversion{}, true
	}
	r := &rescaling{from: a, to: b, big: tenTo(sb - sa), limit: tenTo(pb)}
	if r.big.IsInt64() {
		r.factor = r.big.Int64()
	}
	if n, signed := integer(a); n > 0 {
		r.unsigned = !signed
	}
	return conversion{convert: r.convert, fits: r.fits}, true
}

// small returns a converted number if an int64 can store it, as is usual.
func (r *rescaling) small(v []byte) (int64, bool) {
	var x int64
	switch r.from.physical {
	case parquet.Types.Int32:
		x = int32At(v, !r.unsigned)
	case parquet.Types.Int64:
		x = int64(binary.LittleEndian.Uint64(v))
		if r.unsigned && x < 0 {
			return 0, false
		}
	default:
		v = decimal.Shortest(v)
		if len(v) > 8 {
			return 0, false
		}
		x = decimal.Int64(v)
	}
	size := uint64(x)
	if x < 0 {
		size = -size
	}
	high, low := bits.Mul64(size, uint64(r.factor))
	return x * r.factor, r.factor > 0 && high == 0 && low <= math.MaxInt64
}

// large returns a converted number of any size.
func (r *rescaling) large(v []byte) *big.Int {
	x := new(big.Int)
	switch r.from.physical {
	case parquet.Types.Int32:
		x.SetInt64(int32At(v, !r.unsigned))
	case parquet.Types.Int64:
		if n := binary.LittleEndian.Uint64(v); r.unsigned {
			x.SetUint64(n)
		} else {
			x.SetInt64(int64(n))
		}
	default:
		x = decimal.FromBytes(v)
	}
	return x.Mul(x, r.big)
}

func (r *rescaling) fits(v []byte) bool {
	if x, ok := r.small(v); ok && r.limit.IsInt64() {
		limit := r.limit.Int64()
		return x < limit && x > -limit
	} else if ok {
		return true
	}
	return r.large(v).CmpAbs(r.limit) < 0
}

// convert keeps the low bytes of a number that does not fit. Only slots without a value contain such numbers.
func (r *rescaling) convert(dst, v []byte) []byte {
	if x, ok := r.small(v); ok || r.to.physical == parquet.Types.Int32 || r.to.physical == parquet.Types.Int64 {
		return r.to.appendNumber(dst, x)
	}
	return r.to.appendLarge(dst, r.large(v))
}

// appendNumber appends the digits of a decimal or integer of the type.
func (t leafType) appendNumber(dst []byte, x int64) []byte {
	switch t.physical {
	case parquet.Types.Int32:
		return binary.LittleEndian.AppendUint32(dst, uint32(x))
	case parquet.Types.Int64:
		return binary.LittleEndian.AppendUint64(dst, uint64(x))
	}
	return t.appendBytes(dst, binary.BigEndian.AppendUint64(nil, uint64(x)))
}

// appendLarge does the same for a number that an int64 cannot store.
func (t leafType) appendLarge(dst []byte, x *big.Int) []byte {
	switch t.physical {
	case parquet.Types.Int32, parquet.Types.Int64:
		return t.appendNumber(dst, int64(x.Uint64()))
	}
	return t.appendBytes(dst, decimal.Bytes(x))
}

// appendBytes appends a number in big-endian two's complement, with the length of the type if it has one.
func (t leafType) appendBytes(dst, v []byte) []byte {
	if t.physical == parquet.Types.FixedLenByteArray {
		return decimal.AppendFixed(dst, v, t.length)
	}
	return append(dst, v...)
}
