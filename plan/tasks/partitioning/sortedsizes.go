package partitioning

import (
	"context"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// undividedKeys is the size of the sample in which a frequent sort key is looked for.
const undividedKeys = 4000

// WithSortedSizes returns a job with model.JobConf.SortedBytes, LargestBytes and layout.Job.Undivided, if its reduce
// tasks sort.
func (r *Result) WithSortedSizes(ctx context.Context, rows *sample.Reader, j layout.Job) (_ layout.Job, err error) {
	c := &j.Conf
	if !isShuffle(rows, &j) || len(c.SortBy) == 0 {
		return j, nil
	}
	if !c.SortsRuns() { // the rows of a key are in one part
		j.Undivided = r.commonestKey
		return j, nil
	}
	// A large target keeps a partition in one task, whose scratch space then matters all the more.
	usual := min(c.TargetFileBytes, int64(model.DefaultTargetFileSize))
	if c.SortedBytes, err = rows.Schema.OutBytes(rows.Job); err != nil || c.SortedBytes < 2*layout.SliceBytes(usual) {
		return j, err
	}
	if c.LargestBytes, err = largestPartition(ctx, rows, c); err != nil || !layout.CutsByKeys(c) {
		return j, err
	}
	j.Undivided, err = r.undivided(ctx, rows, &j)
	return j, err
}

// largestPartition estimates the bytes of the largest partition, of SortedBytes in all.
func largestPartition(ctx context.Context, rows *sample.Reader, c *model.JobConf) (largest int64, err error) {
	v := newValueSampler(rows, c.Partitioning)
	var sizes map[string]int64
	if len(v.rule.PartitionBy) == 0 && v.rule.Numbered() && v.rule.Kind != model.PartitionHash {
		largest = c.SortedBytes / int64(v.rule.N)
	}
	switch {
	case v.rule.InPlace():
		sizes = v.directorySizes()
	case largest == 0, len(v.rule.Bounds) > 0: // a frequent key makes its range as large as its hash partition
		sizes, err = v.valueSizes(ctx, c.SortedBytes)
	}
	for _, size := range sizes {
		largest = max(largest, size)
	}
	return largest, err
}

// undivided returns the part of the rows that stays together because it has the most frequent sort key: what one map
// task has of it, or all long keys that begin like it.
func (r *Result) undivided(ctx context.Context, rows *sample.Reader, j *layout.Job) (float64, error) {
	keys, err := partition.NewSample(rows.Schema.Columns, j.Conf.SortBy, false, 1, j.Conf.SortOrders...)
	if err != nil {
		return 0, err
	}
	s := keySampler{decider: &decider{job: rows.Job, schema: rows.Schema, rows: *rows, out: *r}}
	share := s.shareOf(undividedKeys)
	if err := s.add(ctx, keys, rows.Draw(smallGroups, max(rows.Effort(smallRows), share), 0), share); err != nil {
		return 0, err
	}
	part, isLong := keys.CommonestBeginning()
	if !isLong {
		part /= float64(len(j.Splits))
	}
	return part, nil
}
