package page

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// Order is the order in which the values of a leaf are compared for the minimum and maximum: TypeDefinedOrder of
// ColumnOrder in parquet.thrift.
type Order uint8

const (
	orderNone Order = iota // INT96, INTERVAL and unknown types
	orderBool
	orderInt32
	orderUint32
	orderInt64
	orderUint64
	orderFloat16
	orderFloat
	orderDouble
	orderBytes   // unsigned byte by byte
	orderDecimal // two's complement, big endian
)

// OrderOf returns the order of a leaf's logical type.
func OrderOf(leaf *schema.Column) Order {
	sort := leaf.SortOrder()
	if sort == schema.SortUNKNOWN {
		return orderNone
	}
	unsigned := sort == schema.SortUNSIGNED
	pick := func(signed, other Order) Order {
		if unsigned {
			return other
		}
		return signed
	}
	switch leaf.PhysicalType() {
	case parquet.Types.Boolean:
		return orderBool
	case parquet.Types.Int32:
		return pick(orderInt32, orderUint32)
	case parquet.Types.Int64:
		return pick(orderInt64, orderUint64)
	case parquet.Types.Float:
		return orderFloat
	case parquet.Types.Double:
		return orderDouble
	case parquet.Types.ByteArray, parquet.Types.FixedLenByteArray:
		if _, ok := leaf.LogicalType().(schema.Float16LogicalType); ok {
			return orderFloat16
		}
		return pick(orderDecimal, orderBytes)
	}
	return orderNone
}

// MinMax returns copies of the smallest and the largest value of vals, which are in PLAIN form, except that booleans
// take a byte each. Byte arrays (width 0) are returned without their length. Both results are nil if there is no value,
// if the type has no order, or if a decimal or a value of a fixed width is longer than MaxBoundBytes. Of a text or a
// binary value, at most MaxExactBytes+1 bytes are returned: such a result is only the beginning of a value.
//
// nans is the number of floating point values that are NaN. If there is one, both bounds are nil: Spark and DuckDB
// order NaN above all numbers and skip by the maximum, so a maximum that ignores NaN would hide the row from x > 5. A
// zero is returned as -0 in the minimum and as +0 in the maximum, as parquet.thrift requires (ColumnOrder).
func MinMax(o Order, width int, vals []byte) (lo, hi []byte, nans int) {
	if len(vals) == 0 || width > MaxBoundBytes {
		return nil, nil, 0
	}
	switch o {
	case orderNone:
		return nil, nil, 0
	case orderBool:
		lo, hi = []byte{1}, []byte{0}
		if bytes.IndexByte(vals, 0) >= 0 {
			lo = []byte{0}
		}
		if bytes.IndexByte(vals, 1) >= 0 {
			hi = []byte{1}
		}
		return lo, hi, 0
	case orderInt32, orderUint32, orderFloat:
		return minMaxNumbers[uint32](o, vals, 0x7f800000)
	case orderInt64, orderUint64, orderDouble:
		return minMaxNumbers[uint64](o, vals, 0x7ff0000000000000)
	case orderFloat16:
		return minMaxNumbers[uint16](o, vals, 0x7c00)
	case orderDecimal:
		lo, hi = minMaxDecimals(width, vals)
		if max(len(lo), len(hi)) > MaxBoundBytes {
			return nil, nil, 0
		}
	default:
		if width > 0 {
			lo, hi = minMaxBytes(width, vals)
		} else {
			lo, hi = minMaxArrays(vals)
		}
	}
	lo, hi = pair(lo[:min(len(lo), MaxExactBytes+1)], hi[:min(len(hi), MaxExactBytes+1)])
	return lo, hi, 0
}

// pair copies two values into one allocation.
func pair(lo, hi []byte) ([]byte, []byte) {
	b := make([]byte, 0, len(lo)+len(hi))
	b = append(append(b, lo...), hi...)
	return b[:len(lo):len(lo)], b[len(lo):]
}

// minMaxNumbers compares keys: the bits of a number, changed so that the unsigned order of the keys is the order of the
// numbers. The loop is limited by the speed of memory, so it has no branches: the keys of NaN are the lowest and the
// highest, and NaN is only counted if one of them is an extreme. inf is positive infinity of the type; integers have
// none.
func minMaxNumbers[T uint16 | uint32 | uint64](o Order, vals []byte, inf T) (lo, hi []byte, nans int) {
	width := int(unsafe.Sizeof(inf))
	numbers := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(vals))), len(vals)/width)
	top := 8*width - 1
	sign := T(1) << top
	flip, negative := sign, T(0) // bits to invert in every number, and in numbers whose highest bit is set
	switch {
	case o == orderUint32 || o == orderUint64:
		flip = 0
	case o.Floating():
		negative = ^T(0)
	}
	key := func(x T) T { return x ^ (-(x>>top)&negative | flip) }
	kmin, kmax, n := extremes(numbers, flip, negative)
	if n == 0 {
		kmin, kmax = ^T(0), 0
	}
	for _, x := range numbers[n:] {
		k := key(x)
		kmin, kmax = min(kmin, k), max(kmax, k)
	}
	if o.Floating() && (kmin < ^(sign|inf) || kmax > sign|inf) {
		for _, x := range numbers {
			if x&^sign > inf {
				nans++
			}
		}
		return nil, nil, nans
	}
	number := func(k, zero T) uint64 { // returns the number that has key k
		x := k ^ (-(^k>>top)&negative | flip)
		if o.Floating() && x&^sign == 0 {
			x = zero
		}
		return uint64(x)
	}
	b := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), number(kmin, sign))
	b = binary.LittleEndian.AppendUint64(b, number(kmax, 0))
	return b[:width:width], b[8 : 8+width], 0
}

// minMaxBytes compares byte by byte. The eight bytes after those with which all values begin, as URLs do, decide most
// comparisons.
func minMaxBytes(width int, vals []byte) (lo, hi []byte) {
	lo, vals = nextPlain(width, vals)
	hi = lo
	common := lo[:min(max(len(lo)-8, 0), MaxBoundBytes)]
	loKey, hiKey := prefix(lo[len(common):]), prefix(lo[len(common):])
	for len(vals) > 0 {
		var v []byte
		v, vals = nextPlain(width, vals)
		for len(common) > 0 && !bytes.HasPrefix(v, common) {
			common = common[:len(common)-1]
			loKey, hiKey = prefix(lo[len(common):]), prefix(hi[len(common):])
		}
		k := prefix(v[len(common):])
		switch {
		case k < loKey || (k == loKey && bytes.Compare(v, lo) < 0):
			lo, loKey = v, k
		case k > hiKey || (k == hiKey && bytes.Compare(v, hi) > 0):
			hi, hiKey = v, k
		}
	}
	return lo, hi
}

func minMaxFunc(width int, vals []byte, compare func(a, b []byte) int) (lo, hi []byte) {
	lo, vals = nextPlain(width, vals)
	hi = lo
	for len(vals) > 0 {
		var v []byte
		v, vals = nextPlain(width, vals)
		if compare(v, lo) < 0 {
			lo = v
		} else if compare(v, hi) > 0 {
			hi = v
		}
	}
	return lo, hi
}

// nextPlain splits off the first of vals, which an encoder wrote.
func nextPlain(width int, vals []byte) (v, rest []byte) {
	if width > 0 {
		return vals[:width], vals[width:]
	}
	n := 4 + int(binary.LittleEndian.Uint32(vals))
	return vals[4:n], vals[n:]
}

// prefix returns the first eight bytes as a number, padded with zeros. If a sorts before b, then prefix(a) <=
// prefix(b).
func prefix(b []byte) uint64 {
	if len(b) >= 8 {
		return binary.BigEndian.Uint64(b)
	}
	var t [8]byte
	copy(t[:], b)
	return binary.BigEndian.Uint64(t[:])
}

// Compare compares two values that are not null: the result is negative if a comes first and 0 if they are equal.
// Values have the form in which MinMax returns them. NaN comes last, and both zeros are equal. Values of a type without
// an order are compared byte by byte.
func (o Order) Compare(a, b []byte) int {
	switch o {
	case orderBool:
		return int(a[0]) - int(b[0])
	case orderInt32:
		return cmp.Compare(int32(binary.LittleEndian.Uint32(a)), int32(binary.LittleEndian.Uint32(b)))
	case orderUint32:
		return cmp.Compare(binary.LittleEndian.Uint32(a), binary.LittleEndian.Uint32(b))
	case orderInt64:
		return cmp.Compare(int64(binary.LittleEndian.Uint64(a)), int64(binary.LittleEndian.Uint64(b)))
	case orderUint64:
		return cmp.Compare(binary.LittleEndian.Uint64(a), binary.LittleEndian.Uint64(b))
	case orderFloat16:
		return cmp.Compare(rank(uint64(binary.LittleEndian.Uint16(a)), 1<<15, math.MaxUint16, 0x7c00),
			rank(uint64(binary.LittleEndian.Uint16(b)), 1<<15, math.MaxUint16, 0x7c00))
	case orderFloat:
		return cmp.Compare(rank(uint64(binary.LittleEndian.Uint32(a)), 1<<31, math.MaxUint32, 0x7f800000),
			rank(uint64(binary.LittleEndian.Uint32(b)), 1<<31, math.MaxUint32, 0x7f800000))
	case orderDouble:
		return cmp.Compare(rank(binary.LittleEndian.Uint64(a), 1<<63, math.MaxUint64, 0x7ff0000000000000),
			rank(binary.LittleEndian.Uint64(b), 1<<63, math.MaxUint64, 0x7ff0000000000000))
	case orderDecimal:
		return compareDecimal(a, b)
	}
	return bytes.Compare(a, b)
}

// Floating reports whether the order is that of floating point numbers, which does not include NaN.
func (o Order) Floating() bool { return o == orderFloat16 || o == orderFloat || o == orderDouble }

// IsNaN reports whether a value with this order is NaN.
func (o Order) IsNaN(v []byte) bool {
	switch o {
	case orderFloat16:
		return binary.LittleEndian.Uint16(v)&^(1<<15) > 0x7c00
	case orderFloat:
		return binary.LittleEndian.Uint32(v)&^(1<<31) > 0x7f800000
	case orderDouble:
		return binary.LittleEndian.Uint64(v)&^(1<<63) > 0x7ff0000000000000
	}
	return false
}

// Floating point numbers that have several bit patterns: the two zeros, and the NaN that processors and languages
// produce.
var (
	specialFloats  = [][]byte{le32(0), le32(1 << 31), le32(0x7fc00000), le32(0xffc00000)}
	specialDoubles = [][]byte{le64(0), le64(1 << 63), le64(0x7ff8 << 48), le64(0xfff8 << 48)}
)

func le32(x uint32) []byte { return binary.LittleEndian.AppendUint32(nil, x) }
func le64(x uint64) []byte { return binary.LittleEndian.AppendUint64(nil, x) }

// Equal returns other bit patterns of v that readers may search for: both zeros for a zero, the common NaN for any NaN,
// and none for other values.
func (o Order) Equal(v []byte) [][]byte {
	var special [][]byte
	switch o {
	case orderFloat:
		special = specialFloats
	case orderDouble:
		special = specialDoubles
	default:
		return nil
	}
	switch {
	case o.IsNaN(v):
		return special[2:]
	case o.Compare(v, special[0]) == 0:
		return special[:2]
	}
	return nil
}

// AppendOtherZero appends the other zero to the entries of a dictionary that has only one of -0 and +0. Both zeros are
// equal, but parquet-java compares entries by their bits when it decides which rows to skip: if a dictionary has only
// -0, Spark finds no row with x >= 0.
func (o Order) AppendOtherZero(entries []byte) []byte {
	switch o {
	case orderFloat16:
		return appendOtherZero(entries, uint16(1<<15))
	case orderFloat:
		return appendOtherZero(entries, uint32(1<<31))
	case orderDouble:
		return appendOtherZero(entries, uint64(1<<63))
	}
	return entries
}

func appendOtherZero[T uint16 | uint32 | uint64](entries []byte, sign T) []byte {
	if len(entries) == 0 {
		return entries
	}
	width := int(unsafe.Sizeof(sign))
	numbers := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(entries))), len(entries)/width)
	positive, negative := slices.Contains(numbers, 0), slices.Contains(numbers, sign)
	if positive == negative {
		return entries
	}
	other := make([]byte, width)
	if positive {
		other[width-1] = 0x80
	}
	return append(entries, other...)
}

// Numbers returns the bounds of floating point values, as another writer stored them, in the form of MinMax. They are
// nil if one is NaN: then the writer included NaN in its comparisons, and the other bound may be wrong too.
func (o Order) Numbers(lo, hi []byte) (numberLo, numberHi []byte) {
	width := 8
	switch o {
	case orderFloat16:
		width = 2
	case orderFloat:
		width = 4
	}
	if len(lo) != width || len(hi) != width || o.IsNaN(lo) || o.IsNaN(hi) {
		return nil, nil
	}
	zero := make([]byte, width)
	if o.Compare(lo, zero) == 0 {
		lo = slices.Clone(zero)
		lo[width-1] = 0x80
	}
	if o.Compare(hi, zero) == 0 {
		hi = zero
	}
	return lo, hi
}

// BoundBytes returns the length of the longest exact bound of values with this order and a width.
func (o Order) BoundBytes(width int) int {
	if o == orderBytes && width == 0 {
		return MaxExactBytes
	}
	return MaxBoundBytes
}

// Known reports whether the type has an order.
func (o Order) Known() bool { return o != orderNone }

// rank maps floating point numbers to integers with the same order. Both zeros have the same rank, and NaN has the
// highest.
func rank(x, sign, all, inf uint64) uint64 {
	switch {
	case x&^sign > inf:
		return all
	case x&^sign == 0:
		return sign
	case x&sign != 0:
		return x ^ all
	}
	return x | sign
}
