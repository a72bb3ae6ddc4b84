package partitioning

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// scratchUse estimates the scratch space of a job from the sizes of its partitions.
type scratchUse struct {
	conf       *model.JobConf
	machines   layout.MeanExecutor
	bytes      int64   // of all rows, as pieces
	partitions int64   // about how many there are
	large      []int64 // the bytes of the partitions that a sample has found, descending
	undivided  float64 // see layout.Job
}

// Scratch estimates the scratch space of a job that e explains. kept is the part of its rows that no key leaves out.
func Scratch(ctx context.Context, rows *sample.Reader, j *layout.Job, e *layout.Explanation, kept float64,
	m layout.MeanExecutor) (s layout.Scratch, err error) {
	if m.Slots == 1 { // the tasks of a job divide the slot of a large machine
		m.Slots = layout.Machine{Threads: m.Threads, Memory: m.Memory}.Tasks(j.Demand.Least)
	}
	u := scratchUse{conf: &j.Conf, machines: m, bytes: int64(kept * float64(e.ShuffleBytes.Value)),
		partitions: max(e.Partitions.Value, 1), undivided: j.Undivided}
	var peak int64
	switch {
	case j.Conf.Execution == model.ExecutionFused:
		u.bytes = int64(kept * float64(e.BytesOut.Value))
		peak, err = u.ofFused(ctx, rows, j)
	case j.Conf.Partitioning.Kind == model.PartitionNone: // each task has a map output until it ends
		u.bytes = int64(kept * float64(e.BytesOut.Value))
		peak = lists.Sum(u.ofRunningSplits(j), func(bytes int64) int64 { return bytes })
	default:
		if j.Conf.SortsRuns() && layout.TaskScratch(u.bytes, m.Memory/int64(m.Threads)) > 0 {
			err = u.samplePartitions(ctx, rows)
		}
		peak, s.ReduceTask = u.ofReduceTasks()
		peak += u.bytes * int64(min(max(j.Conf.Spec.Replicas, 1), m.Count))
	}
	if peak > 0 {
		s.Peak = layout.Figure{Value: peak, Kind: cmp.Or(e.BytesOut.Kind, layout.Estimate)}
	}
	return s, err
}

// LargestCollected estimates layout.Job.Collected, without reading rows.
func LargestCollected(j *layout.Job) layout.Figure {
	c, outputs := &j.Conf, j.ScratchBytes()
	p := &c.Partitioning
	if outputs.Value == 0 {
		return layout.Figure{}
	}
	u := scratchUse{conf: c, bytes: outputs.Value, partitions: 1, undivided: j.Undivided}
	switch {
	case c.LargestBytes > 0: // its rows grow like the others
		u.large = []int64{int64(float64(c.LargestBytes) / float64(c.SortedBytes) * float64(u.bytes))}
		u.partitions = u.bytes/max(u.large[0], 1) + 1
	case p.Numbered():
		u.partitions = int64(p.N)
	case c.SortsRuns() && p.Band == 0: // one value may have all rows
		outputs.Kind = layout.UpperBound
	}
	outputs.Value = slices.Max(append(u.collected(1), 0))
	return outputs
}

// samplePartitions finds the large partitions, if the values of the rows decide their sizes.
func (u *scratchUse) samplePartitions(ctx context.Context, rows *sample.Reader) error {
	p := u.conf.Partitioning
	if rows.Schema.Input.Rows == 0 || (!p.FindsDirectories() && len(p.By) == 0 && !p.InPlace()) {
		return nil
	}
	v := newValueSampler(rows, p)
	if p.InPlace() {
		largest := slices.Max(slices.Collect(maps.Values(v.directorySizes())))
		u.large = []int64{int64(float64(largest) / float64(max(v.in.Bytes, 1)) * float64(u.bytes))}
		return nil
	}
	sizes, err := v.valueSizes(ctx, u.bytes)
	u.large = slices.Sorted(maps.Values(sizes))
	slices.Reverse(u.large)
	return err
}

// largest returns the bytes of the n largest partitions, descending.
func (u *scratchUse) largest(n int) []int64 {
	sizes := slices.Clone(u.large[:min(n, len(u.large))])
	rest := u.bytes - lists.Sum(u.large, func(bytes int64) int64 { return bytes })
	others := u.partitions - int64(len(u.large))
	return append(sizes, evenly(rest, others, n-len(sizes))...)
}

// evenly divides bytes into equal parts, and returns at most n of them.
func evenly(bytes, parts int64, n int) []int64 {
	if bytes <= 0 || parts <= 0 {
		return nil
	}
	return slices.Repeat([]int64{bytes / parts}, int(min(parts, int64(n))))
}

// collected returns model.ReduceRange.Collected of the n reduce tasks that collect the most, descending.
func (u *scratchUse) collected(n int) (sizes []int64) {
	p := &u.conf.Partitioning
	shared := u.bytes
	switch {
	case !u.conf.SortsRuns():
	case p.Coalesce && len(p.PartitionBy) == 0 && p.Band == 0: // neighbours are sorted together
		target := max(u.conf.TargetFileBytes, 1)
		sizes = evenly(u.bytes, min(u.bytes/target+1, int64(p.N)), n)
		if !p.Rebalance {
			sizes = append(lists.Filter(u.large, func(bytes int64) bool { return bytes > target }), sizes...)
		}
	case p.Band == 0 && !p.TwoLevels:
		sizes = u.largest(n)
	default:
		sizes = slices.Clone(u.large[:min(len(u.large), len(p.Own))])
		shared -= lists.Sum(sizes, func(bytes int64) int64 { return bytes })
	}
	var tasks []int64
	for _, bytes := range sizes {
		tasks = append(tasks, evenly(bytes, layout.NumSortedSlices(u.conf, bytes), n)...)
	}
	switch {
	case p.Band > 0:
		tasks = append(tasks, evenly(shared, int64(p.NumBands()), n)...)
	case p.TwoLevels, p.Parts > 0 && len(u.conf.SortBy) > 0:
		tasks = append(tasks, evenly(shared, int64(p.NumBuckets()), n)...)
	}
	slices.Sort(tasks)
	slices.Reverse(tasks)
	if len(tasks) > 0 {
		undivided := int64(u.undivided * float64(u.bytes))
		if len(sizes) > 0 { // the rows of a sort key can be in many partitions
			undivided = min(undivided, slices.Max(sizes))
		}
		tasks[0] = max(tasks[0], undivided)
	}
	return tasks[:min(n, len(tasks))]
}

// ofReduceTasks returns the scratch space of the reduce tasks that run at a time, and that of the largest one. The
// largest tasks start first.
func (u *scratchUse) ofReduceTasks() (sum, largest int64) {
	m := u.machines
	for _, bytes := range u.collected(m.Count * min(m.Threads, m.Reducing)) {
		// A task gets the threads, and the memory, that the others do not need.
		share := int64(float64(bytes) / float64(u.bytes) * float64(m.Count*m.Threads))
		threads := max(min(share, bytes/layout.ThreadBytes, int64(m.Threads)), 1)
		need := layout.TaskScratch(bytes, m.Memory/int64(m.Threads)*threads)
		sum, largest = sum+need, max(largest, need)
	}
	return sum, largest
}

// ofRunningSplits returns the parts of all bytes that belong to the largest tasks with splits that run at a time.
func (u *scratchUse) ofRunningSplits(j *layout.Job) []int64 {
	sizes := lists.Of(layout.Fuse(j.Conf, j.Splits), func(s model.Split) int64 {
		return int64(float64(s.Bytes) / float64(max(j.InputBytes, 1)) * float64(u.bytes))
	})
	slices.Sort(sizes)
	return sizes[max(len(sizes)-u.machines.Count*u.machines.Slots, 0):]
}
