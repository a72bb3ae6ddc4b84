package layout

import (
	"cmp"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

func larger(a, b model.ValueSize) int {
	return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), a.Key.Compare(b.Key))
}

// LargestHot returns the n hot values with the most bytes, largest first.
func (s *Sizes) LargestHot(n int) (values []model.ValueSize) {
	for _, v := range s.hot { // the result does not depend on the order
		values = lists.InsertFirst(values, v, n, larger)
	}
	return values
}

// HotPartitions returns the sizes of Hot under the keys that users know: those of a numbered partition have its number
// as their bucket. The keys are in no order, and the parts of a partition have the same one.
func (s *Sizes) HotPartitions(p model.Partitioning) []model.ValueSize {
	values := make([]model.ValueSize, 0, len(s.hot))
	for _, v := range s.hot {
		v.Key = p.WithNumber(p.KeyOfPartition(v.Key))
		values = append(values, v)
	}
	return values
}

// Largest returns the n partitions with the most bytes, largest first, and the rows of all partitions. The sizes of
// numbered partitions are exact unless they share bands, and their keys have the number as the bucket. The others are
// those of Hot.
func (s *Sizes) Largest(p model.Partitioning, n int) (values []model.ValueSize, rows int64) {
	var sums []model.ValueSize
	for _, b := range s.Buckets() {
		rows += b.Rows
		if number := p.PartitionOf(b.Bucket); len(sums) == 0 || sums[len(sums)-1].Key.Bucket != number {
			sums = append(sums, model.ValueSize{Key: model.PartitionKey{Bucket: number}})
		}
		sums[len(sums)-1].Rows += b.Rows
		sums[len(sums)-1].Bytes += b.Bytes
	}
	if !p.Numbered() || len(p.PartitionBy) > 0 || p.Band > max(p.Parts, 1) {
		var whole Sizes
		whole.Add(nil, s.HotPartitions(p))
		return whole.LargestHot(n), rows
	}
	for _, v := range sums {
		values = lists.InsertFirst(values, v, n, larger)
	}
	return values, rows
}
