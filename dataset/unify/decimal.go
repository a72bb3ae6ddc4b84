package unify

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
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
		t.length = max(a.length, b.length, integerBytes(a), integerBytes(b), decimalBytes(precision))
	case either(parquet.Types.Int64) || precision > 9:
		t.physical = parquet.Types.Int64
	default:
		t.physical = parquet.Types.Int32
	}
	return t, true
}

// decimalBytes returns the number of bytes that a precision needs.
func decimalBytes(precision int32) int {
	return int(math.Ceil((float64(float64(precision)*math.Log2(10)) + 1) / 8))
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
	ten := big.NewInt(10)
	r := &rescaling{from: a, to: b, big: new(big.Int).Exp(ten, big.NewInt(int64(sb-sa)), nil),
		limit: new(big.Int).Exp(ten, big.NewInt(int64(pb)), nil)}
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
		fill := byte(0)
		if len(v) > 0 && v[0]&0x80 != 0 {
			fill, x = 0xff, -1
		}
		for len(v) > 8 && v[0] == fill {
			v = v[1:]
		}
		if len(v) > 8 || (len(v) == 8 && (v[0]^fill)&0x80 != 0) { // the sign needs a ninth byte
			return 0, false
		}
		for _, c := range v {
			x = x<<8 | int64(c)
		}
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
		x.SetBytes(v)
		if len(v) > 0 && v[0]&0x80 != 0 {
			x.Sub(x, new(big.Int).Lsh(big.NewInt(1), uint(8*len(v))))
		}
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
	return appendSigned(dst, binary.BigEndian.AppendUint64(nil, uint64(x)), t.width())
}

// appendLarge does the same for a number that an int64 cannot store.
func (t leafType) appendLarge(dst []byte, x *big.Int) []byte {
	switch t.physical {
	case parquet.Types.Int32, parquet.Types.Int64:
		return t.appendNumber(dst, int64(x.Uint64()))
	}
	return appendSigned(dst, twosComplement(x), t.width())
}

// width returns the number of bytes of a decimal; 0 for byte arrays, whose length is variable.
func (t leafType) width() int {
	if t.physical == parquet.Types.FixedLenByteArray {
		return t.length
	}
	return 0
}

// twosComplement returns a number in big-endian two's complement, with room for its sign.
func twosComplement(x *big.Int) []byte {
	n := x.BitLen()/8 + 1
	if x.Sign() < 0 {
		x = new(big.Int).Add(x, new(big.Int).Lsh(big.NewInt(1), uint(8*n)))
	}
	return x.FillBytes(make([]byte, n))
}

// appendSigned appends a number in big-endian two's complement, with width bytes, or with the length of v if width is
// 0.
func appendSigned(dst, v []byte, width int) []byte {
	if width == 0 {
		return append(dst, v...)
	}
	if len(v) > width {
		return append(dst, v[len(v)-width:]...)
	}
	fill := byte(0)
	if len(v) > 0 && v[0]&0x80 != 0 {
		fill = 0xff
	}
	dst = slices.Grow(dst, width)
	for range width - len(v) {
		dst = append(dst, fill)
	}
	return append(dst, v...)
}
