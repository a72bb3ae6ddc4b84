package page

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

// Every number is between the bounds of its page, and the bounds are numbers of it. A page with NaN has no bounds.
func TestBoundsOfNumbers(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		order Order
		width int
		inf   uint64 // positive infinity; 0 for integers
	}{
		"int32": {orderInt32, 4, 0}, "uint32": {orderUint32, 4, 0}, "int64": {orderInt64, 8, 0},
		"uint64":  {orderUint64, 8, 0},
		"float16": {orderFloat16, 2, 0x7c00}, "float": {orderFloat, 4, 0x7f800000},
		"double": {orderDouble, 8, 0x7ff0000000000000},
	} {
		t.Run(name, func(t *testing.T) {
			sign := uint64(1) << (8*c.width - 1)
			special := []uint64{0, sign, c.inf, sign | c.inf, c.inf + 1, sign | c.inf + 1} // zeros, infinities, NaN
			zero, minusZero := make([]byte, c.width), binary.LittleEndian.AppendUint64(nil, sign)[:c.width]
			for range 4000 {
				var vals []byte
				for range 1 + rng.IntN(40) { // some are compared by vectors
					x := rng.Uint64()
					if rng.IntN(2) == 0 {
						x = special[rng.IntN(len(special))]
					}
					vals = append(vals, binary.LittleEndian.AppendUint64(nil, x)[:c.width]...)
				}
				lo, hi, nans := MinMax(c.order, c.width, vals)
				foundLo := lo == nil
				foundHi := hi == nil
				want := 0
				for i := 0; i < len(vals); i += c.width {
					v := vals[i : i+c.width]
					var x [8]byte
					copy(x[:], v)
					if nan := c.inf > 0 && binary.LittleEndian.Uint64(x[:])&^sign > c.inf; nan || nans > 0 {
						if nan {
							want++
						}
						continue
					}
					if lo == nil || c.order.Compare(v, lo) < 0 || c.order.Compare(v, hi) > 0 {
						t.Fatalf("%x of %x is outside of %x to %x", v, vals, lo, hi)
					}
					foundLo, foundHi = foundLo || c.order.Compare(v, lo) == 0, foundHi || c.order.Compare(v, hi) == 0
				}
				hasBounds := lo != nil || hi != nil
				if nans != want || (nans > 0 && hasBounds) {
					t.Fatalf("%x: %x to %x and %d NaN, want %d", vals, lo, hi, nans, want)
				}
				if c.inf > 0 && (bytes.Equal(lo, zero) || bytes.Equal(hi, minusZero)) {
					t.Fatalf("%x to %x: a zero is -0 as the minimum and +0 as the maximum", lo, hi)
				}
				if !foundLo || !foundHi {
					t.Fatalf("%x to %x are not both in %x", lo, hi, vals)
				}
			}
		})
	}
}

func TestBoundsOfTextsThatBeginAlike(t *testing.T) {
	rng := rand.New(rand.NewPCG(8, 9))
	for range 2000 {
		var vals []byte
		texts := make([]string, 1+rng.IntN(6))
		for i := range texts {
			text := make([]byte, rng.IntN(30))
			for range min(rng.IntN(3), len(text)) {
				text[rng.IntN(len(text))] = byte(rng.IntN(3))
			}
			texts[i] = string(text)
			vals = append(binary.LittleEndian.AppendUint32(vals, uint32(len(text))), text...)
		}
		if lo, hi, _ := MinMax(orderBytes, 0, vals); string(lo) != slices.Min(texts) || string(hi) != slices.Max(texts) {
			t.Fatalf("%q have the bounds %q and %q", texts, lo, hi)
		}
	}
}
