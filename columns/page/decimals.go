package page

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/sluice-engine/sluice/internal/decimal"
)

// minMaxDecimals returns the smallest and the largest of some decimals. Those of a fixed width up to 16 bytes, which is
// 38 digits, are compared as two numbers: their first and their last eight bytes, which may overlap.
func minMaxDecimals(width int, vals []byte) (lo, hi []byte) {
	if width == 0 || width > 16 {
		return minMaxFunc(width, vals, compareDecimal)
	}
	type key struct {
		high int64
		low  uint64
	}
	var least, most key
	for at := 0; at < len(vals); at += width {
		var k key
		switch v := vals[at:]; {
		case width >= 8:
			k = key{int64(binary.BigEndian.Uint64(v)), binary.BigEndian.Uint64(v[width-8:])}
		case len(v) >= 8:
			k.high = int64(binary.BigEndian.Uint64(v)) >> (64 - 8*width)
		default:
			k.high = int64(prefix(v)) >> (64 - 8*width)
		}
		if at == 0 || k.high < least.high || (k.high == least.high && k.low < least.low) {
			least, lo = k, vals[at:at+width]
		}
		if at == 0 || k.high > most.high || (k.high == most.high && k.low > most.low) {
			most, hi = k, vals[at:at+width]
		}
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
