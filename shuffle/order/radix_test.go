package order

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/testpart"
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

// texts have common prefixes of any length, repeat, and differ only in zeros at their ends.
var texts = map[string]func(r *rand.Rand) string{
	"users": func(r *rand.Rand) string { return fmt.Sprint("user", r.IntN(30_000)) },
	"paths": func(r *rand.Rand) string {
		return fmt.Sprint("the/root/", r.IntN(50)/49, "/and/a/long/way/", r.IntN(900))
	},
	"zeros": func(r *rand.Rand) string { return strings.Repeat("\x00", r.IntN(20)) },
	"steps": func(r *rand.Rand) string { return strings.Repeat("a", r.IntN(400)) + "b" },
	"equal": func(*rand.Rand) string { return "the same in all rows" },
}

func randomTexts(n int, draw func(*rand.Rand) string) (*Keys, []uint32) {
	r := rand.New(rand.NewPCG(1, uint64(n)))
	var keys Keys
	for range n {
		key := append([]byte{value}, draw(r)...)
		keys.data = append(keys.data, key...)
		keys.ends = append(keys.ends, uint32(len(keys.data)))
		keys.number = append(keys.number, head(key))
	}
	return &keys, keys.Indices(nil)
}

// checkSort sorts rows on a number of threads, and checks their order and their repeats.
func checkSort(t *testing.T, name string, threads int, keys *Keys, rows []uint32) {
	t.Helper()
	var s Sorter
	err := parallel.EachCrew(t.Context(), threads, 1, func(_ int, crew *parallel.Crew) error {
		s.SortWith(crew, keys, rows)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	repeats := s.Repeats(keys, rows)
	for i := 1; i < len(rows); i++ {
		c := bytes.Compare(keys.AppendKey(nil, rows[i-1]), keys.AppendKey(nil, rows[i]))
		if cmp.Or(c, cmp.Compare(rows[i-1], rows[i])) >= 0 || repeats[i] != (c == 0) {
			t.Fatalf("%s, %d rows: position %d compares as %d, and repeats: %v", name, len(rows), i, c, repeats[i])
		}
	}
}

func TestRadixContinuesAfterCommonPrefixes(t *testing.T) {
	for name, draw := range texts {
		for _, n := range []int{2, 20, 3000} {
			keys, rows := randomTexts(n, draw)
			checkSort(t, name, 1, keys, rows)
		}
	}
}

func TestThreadsShareASort(t *testing.T) {
	testpart.Only(t, "slow", "race")
	for name, draw := range texts {
		keys, rows := randomTexts(3*stripeRows+1, draw)
		checkSort(t, name, 4, keys, rows)
	}
	for name, draw := range distributions {
		keys, rows := randomKeys(3*stripeRows+1, draw)
		checkSort(t, name, 4, keys, rows)
	}
}

func TestFindAllContinuesAfterCommonPrefixes(t *testing.T) {
	for name, draw := range texts {
		keys, rows := randomTexts(1000, draw)
		new(Sorter).Sort(keys, rows)
		for _, n := range []int{2, 3, 100} {
			limits, _ := keys.Divide(rows, n, Lengths{Usual: 64, Most: 64})
			got := slices.Clone(rows)
			NewBounds(limits).FindAll(keys, got)
			for _, row := range rows {
				if want, _ := slices.BinarySearchFunc(limits, keys.full(row), bytes.Compare); int(got[row]) != want {
					t.Fatalf("%s, %d ranges: row %d is in range %d, want %d", name, n, row, got[row], want)
				}
			}
		}
	}
}

func TestOnlyOneKeyMakesARangeTwiceAsLarge(t *testing.T) {
	const ranges, mean = 20, 50
	r := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		var keys Keys
		for key := uint64(0); keys.Len() < ranges*mean; key++ {
			for range min(1+r.IntN(2*mean), ranges*mean-keys.Len()) {
				keys.AppendNumber(key)
			}
		}
		limits, _ := keys.Divide(keys.Indices(nil), ranges, Lengths{Usual: 64, Most: 64})
		bounds, sizes := NewBounds(limits), make([]int, ranges)
		for row := range uint32(keys.Len()) {
			sizes[bounds.Find(&keys, row)]++
		}
		if slices.Max(sizes) > 2*mean {
			t.Fatalf("the ranges have %d rows", sizes)
		}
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
