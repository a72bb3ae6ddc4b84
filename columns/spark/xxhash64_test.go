package spark

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// Without spare capacity, XXHashBytes takes one byte at a time.
func TestShortcutsForShortValuesGiveTheSameHash(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		width, seed := 9+rng.IntN(8), rng.Uint64()
		digits := make([]byte, rng.IntN(width+1), 32)
		for i := range digits {
			digits[i] = []byte{0, 0x7f, 0x80, 0xff, byte(rng.Uint32())}[rng.IntN(5)]
		}
		if XXHashBytes(digits, seed) != XXHashBytes(slices.Clip(digits), seed) {
			t.Fatalf("the hash of %x depends on its capacity", digits)
		}
	}
}

func TestDecimalsAreHashedAsTheirShortestBytes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		width := 8 + rng.IntN(9)
		l := Leaf{form: formBigInt, kind: kindUint64}
		node := schema.NewInt64Node("n", parquet.Repetitions.Required, -1)
		if width > 8 {
			l.kind, node = kindDecimal, schema.NewFixedLenByteArrayNode("n", parquet.Repetitions.Required, int32(width), -1)
		}
		l.column = schema.NewColumn(node, 0, 0)
		vals, longest := vector.Values{Width: width}, []int{7, 8, width}[rng.IntN(3)]
		var got, want []uint64
		for range rng.IntN(300) {
			digits := make([]byte, rng.IntN(longest+1))
			for i := range digits {
				digits[i] = []byte{0, 0x7f, 0x80, 0xff, byte(rng.Uint32())}[rng.IntN(5)]
			}
			if width == 8 {
				digits = append([]byte{0}, digits...)
				vals.Data = binary.LittleEndian.AppendUint64(vals.Data, decimal.FromBytes(digits).Uint64())
			} else {
				vals.Data = decimal.AppendFixed(vals.Data, digits, width)
			}
			seed := rng.Uint64()
			got, want = append(got, seed), append(want, XXHashBytes(decimal.Bytes(decimal.FromBytes(digits)), seed))
		}
		l.XXHash64(&vals, 0, got)
		if !slices.Equal(got, want) {
			t.Fatalf("the hashes of the %d-byte numbers %x are %x, want %x", width, vals.Data, got, want)
		}
	}
}
