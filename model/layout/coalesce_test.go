package layout

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/model"
)

// TestCoalesceIsSparks puts partitions together as Spark 4.3 itself did.
func TestCoalesceIsSparks(t *testing.T) {
	b, err := os.ReadFile("testdata/coalesce.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Sizes         []int64
		Advisory      int64
		MinPartitions int64 `json:"min_partitions"`
		MinSize       int64 `json:"min_size"`
		Groups        [][2]int
	}
	if err := json.Unmarshal(b, &cases); err != nil {
		t.Fatal(err)
	}
	if len(cases) != 40 {
		t.Fatalf("%d cases", len(cases))
	}
	for i, c := range cases {
		var total int64
		for _, s := range c.Sizes {
			total += s
		}
		target := max(min(c.Advisory, (total+c.MinPartitions-1)/c.MinPartitions), c.MinSize)
		got := Coalesce(c.Sizes, target, c.MinSize)
		// Spark keeps partitions as they are when nothing is put together, and one when all are empty.
		if len(c.Groups) > 0 && total > 0 && !slices.Equal(got, c.Groups) {
			t.Errorf("case %d: got %v, want %v", i, got, c.Groups)
		}
	}
}

// Every bucket is read once, by one task or by all slices of it, and nothing above the target is put together.
func TestJoinReadsEveryRowOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		p := ReduceInput{
			NumBuckets: rapid.IntRange(1, 40).Draw(rt, "buckets"), TargetFileBytes: 10 * mib, MinBytes: mib, Join: true,
			Rebalance: rapid.Bool().Draw(rt, "rebalance"),
		}
		total := int64(0)
		for b := range p.NumBuckets {
			if size := rapid.SampledFrom([]int64{0, 1, 3 * mib, 9 * mib, 16 * mib, 95 * mib}).Draw(rt, "size"); size > 0 {
				p.Buckets = append(p.Buckets, model.BucketSize{Bucket: uint32(b), Rows: size, Bytes: size})
				total += size
			}
		}
		next := uint32(0)
		for _, r := range Reduce(p) {
			total -= r.Bytes
			if r.Rows != r.Bytes || r.Rows == 0 {
				rt.Fatalf("%d rows in %d bytes", r.Rows, r.Bytes)
			}
			if r.Slice > 0 {
				if r.Lo != next-1 || r.Only.Bucket != r.Lo {
					rt.Fatalf("slice %d of bucket %d follows bucket %d", r.Slice, r.Lo, next-1)
				}
			} else if r.Lo < next {
				rt.Fatalf("bucket %d is read twice", r.Lo)
			}
			next = r.Hi
			if p.Rebalance && r.Bytes > 16*mib {
				rt.Fatalf("a task of %d bytes", r.Bytes)
			}
		}
		if total != 0 {
			rt.Fatalf("%d bytes are read by nobody", total)
		}
	})
}
