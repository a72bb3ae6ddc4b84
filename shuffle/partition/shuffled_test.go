package partition

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/permutation"
)

func TestShuffledRowsFillBucketsEvenly(t *testing.T) {
	for _, c := range []struct{ rows, n, parts int }{{1, 1, 1}, {10, 3, 1}, {1000, 7, 5}, {5, 2, 8}} {
		p := model.Partitioning{Kind: model.PartitionShuffled, Rows: int64(c.rows), N: c.n, Parts: c.parts, Seed: "3"}
		s := NewShuffled(&p, 0)
		buckets := make([]uint32, c.rows)
		if err := s.Buckets(Source{}, buckets); err != nil {
			t.Fatal(err)
		}
		var rows []uint64 // of all buckets, in their new order
		for b := range uint32(p.NumBuckets()) {
			var own []uint64 // in the order of the input
			for i, of := range buckets {
				if of == b {
					own = append(own, uint64(i))
				}
			}
			if n := int64(len(own)); n != s.Rows(b) || n < int64(c.rows/p.NumBuckets()) || n > int64(c.rows/p.NumBuckets()+1) {
				t.Errorf("%+v: bucket %d has %d rows, want %d", c, b, n, s.Rows(b))
			}
			order, err := s.Arrange(b, len(own), nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range order {
				rows = append(rows, own[row])
			}
		}
		places, want := permutation.New(uint64(c.rows), 3), make([]uint64, c.rows)
		for i := range want {
			want[i] = uint64(i)
		}
		places.Numbers(want)
		if !slices.Equal(rows, want) {
			t.Errorf("%+v: the order is %v, want %v", c, rows, want)
		}
	}
}

// TestChangedInputIsNoticed has other numbers of rows than the plan.
func TestChangedInputIsNoticed(t *testing.T) {
	s := NewShuffled(&model.Partitioning{Kind: model.PartitionShuffled, Rows: 10, N: 2, Parts: 1, Seed: "3"}, 0)
	if err := s.Buckets(Source{Number: 8}, make([]uint32, 3)); err == nil {
		t.Error("an eleventh row has a place")
	}
	if _, err := s.Arrange(0, 4, nil); err == nil {
		t.Error("a bucket of 5 rows has 4")
	}
}
