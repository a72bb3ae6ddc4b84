package block

import (
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/columns/vector"
)

// The arrays have only the bytes 0 and 1, so many differ in nothing but their length or their last byte.
func TestArraysGetCodesInTheOrderOfTheirFirstUse(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	d := newDictionary(0)
	want := map[string]uint32{}
	for range 2000 {
		var batch vector.Values
		var slots []uint32
		for i := range 1 + rng.IntN(150) {
			value := make([]byte, rng.IntN(shortBytes+4))
			for k := range value {
				value[k] = byte(rng.IntN(4) / 3)
			}
			batch.Append(value)
			slots = append(slots, uint32(i))
		}
		for i, code := range d.codes(nil, &batch, slots) {
			value := string(batch.At(i))
			if _, ok := want[value]; !ok {
				want[value] = uint32(len(want))
			}
			if code != want[value] {
				t.Fatalf("%q has code %d, want %d", value, code, want[value])
			}
		}
	}
	if d.n != len(want) || d.bytes() < farBytes {
		t.Errorf("%d values in %d bytes, want %d in more than %d", d.n, d.bytes(), len(want), farBytes)
	}
}
