package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestLoopsOverLists(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		rep, src := make([]uint8, Steps+1+rng.IntN(900)), []uint32{}
		length := 1 << rng.IntN(9)
		from, most := rng.IntN(len(rep)), rng.IntN(len(rep))
		var want []uint32
		for i := range rep {
			rep[i], src = uint8(min(rng.IntN(length), 1)), append(src, rng.Uint32())
			if rep[i] == 0 && i >= from && len(want) < most {
				want = append(want, uint32(i))
			}
		}
		if got := AppendStarts(nil, rep, from, most); !slices.Equal(got, want) {
			t.Fatalf("got the starts %v, want %v", got, want)
		}
		other := 1 - rep[from]
		if got, want := RunLength(rep[from:]), slices.Index(append(rep[from:], other), other); got != want {
			t.Fatalf("got a run of %d, want %d", got, want)
		}
		starts := make([]uint32, rng.IntN(40))
		for i := range starts {
			starts[i] = uint32(rng.IntN(len(src) - Steps + 1))
		}
		dst := make([]uint32, Steps*len(starts))
		Transpose(dst, src, starts)
		for i, got := range dst {
			if want := src[int(starts[i%len(starts)])+i/len(starts)]; got != want {
				t.Fatalf("element %d of %d lists is %d, want %d", i, len(starts), got, want)
			}
		}
	}
}
