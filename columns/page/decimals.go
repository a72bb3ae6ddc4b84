package page

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// minMaxDecimals returns the smallest and the largest of some decimals. Those of a fixed width up to 16 bytes, which is
// 38 digits, are compared as two numbers: their first and their last eight bytes, which may overlap.
func minMaxDecimals(width int, vals []byte) (lo, hi []byte) {
	if width == 0 || width > 16 {
		return minMaxFunc(width, vals, compareDecimal)
	}
	if width == 16 {
		lo, hi = minMaxSmall(kernel.Values[kernel.Wide](vals))
		if lo != nil {
			return lo, hi
		}
	}
	if width >= 8 {
		return minMaxWide(width, vals)
	}
	var least, most int64
	for at := 0; at < len(vals); at += width {
		key := int64(prefix(vals[at:])) >> ((64 - 8*width) & 63)
		if at == 0 || key < least {
			least, lo = key, vals[at:at+width]
		}
		if at == 0 || key > most {
			most, hi = key, vals[at:at+width]
		}
	}
	return lo, hi
}

// minMaxSmall is minMaxDecimals for 16 bytes of which eight suffice, as for all amounts of money. It returns nil for
// other values.
func minMaxSmall(vals []kernel.Wide) (lo, hi []byte) {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	for _, v := range vals {
		n := int64(bits.ReverseBytes64(v.Second))
		if int64(v.First) != n>>63 {
			return nil, nil
		}
		least, most = min(least, n), max(most, n)
	}
	both := make([]byte, 0, 32)
	for _, word := range []int64{least >> 63, least, most >> 63, most} {
		both = binary.BigEndian.AppendUint64(both, uint64(word))
	}
	return both[:16:16], both[16:]
}

// minMaxWide is minMaxDecimals for 8 to 16 bytes. One subtraction tells whether a value is within the bounds so far.
func minMaxWide(width int, vals []byte) (lo, hi []byte) {
	key := func(v []byte) (high, low uint64) {
		return binary.BigEndian.Uint64(v) ^ 1<<63, binary.BigEndian.Uint64(v[width-8:])
	}
	lo, hi = vals[:width], vals[:width]
	leastHigh, leastLow := key(lo)
	var spanHigh, spanLow uint64
	for ; len(vals) >= width; vals = vals[width:] {
		high, low := key(vals)
		low, borrow := bits.Sub64(low, leastLow, 0)
		high, _ = bits.Sub64(high, leastHigh, borrow)
		_, borrow = bits.Sub64(spanLow, low, 0)
		if _, outside := bits.Sub64(spanHigh, high, borrow); outside == 0 {
			continue
		}
		if v := vals[:width]; compareDecimal(v, lo) < 0 {
			lo = v
		} else {
			hi = v
		}
		leastHigh, leastLow = key(lo)
		high, low = key(hi)
		spanLow, borrow = bits.Sub64(low, leastLow, 0)
		spanHigh, _ = bits.Sub64(high, leastHigh, borrow)
	}
	return lo, hi
}

// compareDecimal compares big-endian two's complement numbers, which may differ in length. An empty number is 0.
func compareDecimal(a, b []byte) int {
	fill := decimal.Sign(a)
	if other := decimal.Sign(b); fill != other {
		return cmp.Compare(int8(fill), int8(other))
	}
	for ; len(a) > len(b); a = a[1:] {
		if a[0] != fill {
			return cmp.Compare(a[0], fill)
		}
	}
	for ; len(b) > len(a); b = b[1:] {
		if b[0] != fill {
			return cmp.Compare(fill, b[0])
		}
	}
	return bytes.Compare(a, b)
}
