package order

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

// distributions of the numbers of keys: even, in clusters of every size, and with few different values.
var distributions = map[string]func(r *rand.Rand) uint64{
	"even":     func(r *rand.Rand) uint64 { return r.Uint64() },
	"any size": func(r *rand.Rand) uint64 { return r.Uint64() >> r.IntN(64) },
	"clusters": func(r *rand.Rand) uint64 { return r.Uint64N(300)<<50 | r.Uint64N(3)<<25 | r.Uint64N(1000) },
	"extremes": func(r *rand.Rand) uint64 { return r.Uint64N(5) - 2 },
	"narrow":   func(r *rand.Rand) uint64 { return 1<<40 + r.Uint64N(100_000) },
	"equal":    func(*rand.Rand) uint64 { return 7 },
}

func randomRows(n int, draw func(*rand.Rand) uint64) []keyed {
	r := rand.New(rand.NewPCG(1, uint64(n)))
	rows := make([]keyed, n)
	for i := range rows {
		rows[i] = keyed{number: draw(r), row: uint32(i)}
	}
	return rows
}

func TestRadixIsAStableSort(t *testing.T) {
	for name, draw := range distributions {
		for _, n := range []int{1, 300, 20_000} {
			rows := randomRows(n, draw)
			want := slices.Clone(rows)
			slices.SortStableFunc(want, func(a, b keyed) int { return cmp.Compare(a.number, b.number) })
			radix(rows, make([]keyed, n))
			if !slices.Equal(rows, want) {
				t.Errorf("%s, %d rows: the order is wrong", name, n)
			}
		}
	}
}

func TestBelowCountsSmallerHeads(t *testing.T) {
	var b Bounds
	for size := range uint64(40) {
		for n := range size + 2 {
			if want, _ := slices.BinarySearch(b.heads, n); b.below(n) != want {
				t.Fatalf("%d heads of %v are below %d, got %d", want, b.heads, n, b.below(n))
			}
		}
		b.heads = append(b.heads, size/3*2)
	}
}

func BenchmarkRadix(b *testing.B) {
	for name, draw := range distributions {
		b.Run(name, func(b *testing.B) {
			input := randomRows(300_000, draw)
			rows, other := slices.Clone(input), slices.Clone(input)
			for b.Loop() {
				copy(rows, input)
				radix(rows, other)
			}
		})
	}
}
