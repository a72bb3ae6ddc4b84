package page

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestPickedCodesEqualDecodedOnes alternates between picking and reading in runs of both kinds and of all widths.
func TestPickedCodesEqualDecodedOnes(t *testing.T) {
	for seed := range uint64(640) {
		rng := rand.New(rand.NewPCG(seed, 1))
		width := 1 + int(seed%32)
		var codes []uint32
		for range 1 + rng.IntN(300) {
			codes = append(codes, slices.Repeat([]uint32{rng.Uint32() >> (32 - width)}, 1+rng.IntN(1<<rng.IntN(8)))...)
		}
		r := runs[uint32]{src: AppendHybrid(nil, codes, width), width: width}
		for len(codes) > 0 {
			n, gap := 1+rng.IntN(len(codes)), 1<<rng.IntN(10)
			var indices, want []uint32
			for i := rng.IntN(gap); i < n; i += 1 + rng.IntN(gap) {
				indices, want = append(indices, uint32(i)), append(want, codes[i])
			}
			got := make([]uint32, len(want))
			var err error
			if gap == 1 {
				err = r.read(got)
			} else {
				err = r.pick(got, indices, n)
			}
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("seed %d: %v, %v; want %v", seed, got, err, want)
			}
			codes = codes[n:]
		}
	}
}
