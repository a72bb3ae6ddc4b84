package layout

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// PartitionSample has what a sample shows of the sizes of partitions.
type PartitionSample struct {
	// Shares has the part of the input's bytes that each partition gets, as far as the sample could measure it.
	Shares map[model.PartitionKey]float64
	// Selected is the part of the input that the job writes; 0 if it is not known.
	Selected float64
}

// likelyTasks estimates the reduce tasks for map outputs of about some bytes. Slices have whole numbers of files, so a
// few bytes more can halve their number. The median over similar sizes is nearer to the job than any single result.
func likelyTasks(in *ExplainInput, bytes, partitions int64) int64 {
	c := &in.Job.Conf
	if change := in.Job.Change; change != nil && change.Rows.LeftOut() > 0 { // rows that lose are not shuffled
		kept := float64(change.Rows.Inserted + change.Rows.Replaced + change.WithInput)
		bytes = int64(float64(bytes) * kept / (kept + float64(change.Rows.LeftOut())))
	}
	factors := []float64{1}
	if c.Slices() && bytes >= sliceFiles*c.TargetFileBytes {
		factors = append(factors, 0.94, 0.97, 1.03, 1.06)
	}
	var tasks []int64
	for _, factor := range factors {
		sizes := expectedSizes(c.Partitioning, in.Sample, int64(factor*float64(bytes)), partitions)
		tasks = append(tasks, expectedTasks(c, &sizes, in.Threads))
	}
	slices.Sort(tasks)
	return max(tasks[len(tasks)/2], 1)
}

// expectedSizes returns what the map tasks of a job will report, if all rows of the input would take some bytes. The
// partitions that the sample has not measured are taken to be equal.
func expectedSizes(p model.Partitioning, sample PartitionSample, bytes, partitions int64) (sizes Sizes) {
	own := map[string]bool{}
	for _, text := range p.Own {
		own[string(text)] = true
	}
	add := func(k model.PartitionKey, bytes int64, isPartition bool) {
		v := model.ValueSize{Key: k, Rows: bytes + 1, Bytes: bytes} // only an empty bucket has no rows
		var hot []model.ValueSize
		if shares := p.TwoLevels || p.Band > 0; isPartition && (!shares || own[p.OwnText(k)]) {
			hot = append(hot, v)
		}
		sizes.Add([]model.BucketSize{{Bucket: k.Bucket, Rows: v.Rows, Bytes: v.Bytes}}, hot)
	}
	rest := bytes
	if sample.Selected > 0 {
		rest = int64(float64(bytes) * sample.Selected)
	}
	for k, share := range sample.Shares { // the sums do not depend on the order
		size := int64(float64(bytes) * share)
		add(k, size, true)
		rest -= size
	}
	buckets := int64(max(p.NumBuckets(), 1))
	others := max(partitions-int64(len(sample.Shares)), 1)
	if !p.FindsDirectories() {
		others = buckets
	}
	n := min(others, buckets)
	for i := int64(0); i < n && rest >= n; i++ {
		add(model.PartitionKey{Bucket: uint32(i * buckets / n)}, rest/n, n == others && float64(n) < 1/model.HotFraction)
	}
	return sizes
}

// expectedTasks returns the number of reduce tasks that the coordinator makes of some sizes.
func expectedTasks(c *model.JobConf, sizes *Sizes, threads int) (tasks int64) {
	in := ReduceInputOf(c, sizes, threads)
	for _, r := range Reduce(in) {
		tasks++
		// Without samples of the keys, Reduce leaves sorted partitions whole.
		if in.Slices && in.Sorted && !in.Join && r.Only != nil {
			tasks += max(r.Bytes/sortedSliceBytes(c), 1) - 1
		}
	}
	return tasks
}
