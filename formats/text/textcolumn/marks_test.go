package textcolumn

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestMark compares both versions with a search byte by byte.
func TestMark(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	chars := [4]byte{',', '\n', '"', '\\'}
	low := byte(0x1f)
	for n := range 300 {
		b := make([]byte, n)
		ascii := n%3 > 0
		for i := range b {
			b[i] = byte(rng.UintN(256))
			if ascii {
				b[i] &= 0x7f
			}
			if rng.IntN(3) == 0 {
				b[i] = chars[rng.IntN(4)]
			}
		}
		want := make(Marks, (n+63)/64)
		high := false
		for i, c := range b {
			if c <= low || slices.Contains(chars[:], c) {
				want[i/64] |= 1 << (i % 64)
			}
			high = high || c >= 0x80
		}
		got, plain := Mark(nil, b, chars, low)
		if !slices.Equal(got, want) || plain == high {
			t.Fatalf("%q: got %x, %t, want %x, %t", b, got, plain, want, !high)
		}
		whole := n / 64
		generic := make(Marks, whole)
		markGeneric(generic, b[:whole*64], chars, low)
		if !slices.Equal(generic, want[:whole]) {
			t.Fatalf("%q: got %x without vectors, want %x", b, generic, want)
		}
	}
}
