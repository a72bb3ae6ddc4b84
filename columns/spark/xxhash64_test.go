package spark

import (
	"math/rand/v2"
	"slices"
	"testing"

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
		wide, got := slices.Clip(decimal.AppendFixed(nil, digits, width)), []uint64{seed}
		xxHashDecimals(wide, width, got)
		if want := XXHashBytes(decimal.Bytes(decimal.FromBytes(wide)), seed); got[0] != want {
			t.Fatalf("the hash of the decimal %x is %x, want %x", wide, got[0], want)
		}
	}
}
