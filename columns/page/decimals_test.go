package page

import (
	"cmp"
	"encoding/binary"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/decimal"
)

func TestBoundsOfDecimalsOfEveryWidth(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		width := rng.IntN(20)
		var vals []byte
		var numbers []*big.Int
		for range 1 + rng.IntN(6) {
			size := cmp.Or(width, rng.IntN(20))
			digits := make([]byte, rng.IntN(size+1))
			for i := range digits {
				digits[i] = []byte{0, 1, 0x7f, 0x80, 0xff}[rng.IntN(5)]
			}
			if width == 0 {
				vals = binary.LittleEndian.AppendUint32(vals, uint32(size))
			}
			vals, numbers = decimal.AppendFixed(vals, digits, size), append(numbers, decimal.FromBytes(digits))
		}
		slices.SortFunc(numbers, (*big.Int).Cmp)
		lo, hi, _ := MinMax(orderDecimal, width, vals)
		if decimal.FromBytes(lo).Cmp(numbers[0]) != 0 || decimal.FromBytes(hi).Cmp(numbers[len(numbers)-1]) != 0 {
			t.Fatalf("width %d: the bounds of %v are %x and %x", width, numbers, lo, hi)
		}
	}
}
