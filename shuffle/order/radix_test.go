package order

import (
	"bytes"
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

// randomKeys returns keys that are numbers, and the indices of their rows.
func randomKeys(n int, draw func(*rand.Rand) uint64) (*Keys, []uint32) {
	r := rand.New(rand.NewPCG(1, uint64(n)))
	var keys Keys
	rows := make([]uint32, n)
	for i := range rows {
		keys.AppendNumber(draw(r))
		rows[i] = uint32(i)
	}
	return &keys, rows
}

func TestRadixIsAStableSort(t *testing.T) {
	for name, draw := range distributions {
		for _, n := range []int{1, 300, 20_000} {
			keys, rows := randomKeys(n, draw)
			want := slices.Clone(rows)
			slices.SortStableFunc(want, func(a, b uint32) int { return cmp.Compare(keys.number[a], keys.number[b]) })
			new(Sorter).Sort(keys, rows)
			if !slices.Equal(rows, want) {
				t.Errorf("%s, %d rows: the order is wrong", name, n)
			}
		}
	}
}

// More than radixRows keys have the same number, which is the first eight bytes of a text.
func TestRadixSortsKeysWithEqualNumbers(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var keys Keys
	var rows []uint32
	for row := range uint32(3000) {
		key := []byte{value, byte(r.IntN(2)), 0, 0, 0, 0, 0, 0, byte(r.IntN(2)), byte(r.IntN(100))}
		keys.data = append(keys.data, key...)
		keys.ends = append(keys.ends, uint32(len(keys.data)))
		keys.number = append(keys.number, head(key))
		rows = append(rows, row)
	}
	want := slices.Clone(rows)
	slices.SortStableFunc(want, func(a, b uint32) int { return bytes.Compare(keys.full(a), keys.full(b)) })
	new(Sorter).Sort(&keys, rows)
	if !slices.Equal(rows, want) {
		t.Error("the order is wrong")
	}
}

func TestFindAllFindsTheRangeOfEachRow(t *testing.T) {
	for name, draw := range distributions {
		keys, rows := randomKeys(2000, draw)
		for _, n := range []int{0, 1, 2, 70} {
			var limits [][]byte
			for _, row := range rows[:n] {
				limits = append(limits, keys.AppendKey(nil, row))
			}
			slices.SortFunc(limits, bytes.Compare)
			got := slices.Clone(rows)
			NewBounds(limits).FindAll(keys, got)
			for _, row := range rows {
				want, _ := slices.BinarySearchFunc(limits, keys.AppendKey(nil, row), bytes.Compare)
				if int(got[row]) != want {
					t.Fatalf("%s, %d bounds: row %d is in range %d, want %d", name, n, row, got[row], want)
				}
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
			keys, input := randomKeys(300_000, draw)
			rows := slices.Clone(input)
			var sorter Sorter
			for b.Loop() {
				copy(rows, input)
				sorter.Sort(keys, rows)
			}
		})
	}
}
