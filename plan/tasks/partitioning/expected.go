package partitioning

import (
	"context"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// leastWeighedBytes is the size of an input from which the sizes of partitions can change the number of reduce tasks.
const leastWeighedBytes = 4 << 20

// SamplePartitions measures the partitions of a job with a shuffle, so that a plan can state its reduce tasks.
func SamplePartitions(ctx context.Context, rows *sample.Reader, j *layout.Job) (s layout.PartitionSample, err error) {
	p, in := j.Conf.Partitioning, rows.Schema.Input
	if !isShuffle(rows, j) || in.Bytes < leastWeighedBytes {
		return s, nil
	}
	v := newValueSampler(rows, p)
	var sizes map[string]int64
	switch {
	case p.Kind == model.PartitionShuffled:
		s.Selected = float64(p.Rows) / float64(in.Rows)
	case p.InPlace():
		sizes = v.directorySizes()
	case !v.isEven() || j.Conf.Where != "" || in.HasDeletes():
		w, err := v.weigh(ctx, in.Bytes)
		if err != nil {
			return s, err
		}
		s.Selected = w.selected
		if !v.isEven() {
			sizes = w.measured()
		}
	}
	s.Shares = make(map[model.PartitionKey]float64, len(sizes))
	for text, size := range sizes {
		key := model.PartitionKey{Bucket: partition.BucketOf(text, p.Buckets), Path: text}
		if p.Numbered() {
			if key, err = partition.GroupedKey(text); err != nil {
				return s, err
			}
		}
		s.Shares[key] = float64(size) / float64(in.Bytes)
	}
	return s, nil
}
