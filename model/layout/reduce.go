package layout

import (
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Limits of the bytes that one reduce task reads (see ReduceTaskBytes), and of the number of hot values that get their
// own tasks.
const (
	minReduceTaskBytes = 4 << 20
	// waves is the number of tasks for each thread.
	waves = 4
	// maxHotTasks limits ReduceRange.Except, which lists the hot values, so that it fits into one journal entry. More
	// values than this exceed the task size only if that is far below the target file size.
	maxHotTasks = 512
	// sliceFiles is the minimum number of files of a slice of a hot value. A slice divides its rows evenly among its
	// files, so that their sizes are right even if the reported bytes differ from the encoded size.
	sliceFiles = 3
)

// Sizes sums up the sizes that map outputs report. The zero value is empty. It contains sums per bucket and per hot
// value, not sizes per map task.
type Sizes struct {
	buckets []model.BucketSize // by bucket, up to the last bucket with rows; zero for empty buckets
	hot     map[model.PartitionKey]model.ValueSize
}

// Add adds the output of one map task. Each task must be added once: a repeated attempt has the same rows in the same
// buckets.
func (s *Sizes) Add(buckets []model.BucketSize, hot []model.ValueSize) {
	for _, b := range buckets {
		if more := int(b.Bucket) + 1 - len(s.buckets); more > 0 {
			s.buckets = append(s.buckets, make([]model.BucketSize, more)...)
		}
		sum := &s.buckets[b.Bucket]
		sum.Bucket = b.Bucket
		sum.Rows += b.Rows
		sum.Bytes += b.Bytes
	}
	if s.hot == nil {
		s.hot = map[model.PartitionKey]model.ValueSize{}
	}
	for _, v := range hot {
		sum := s.hot[v.Key]
		s.hot[v.Key] = model.ValueSize{Key: v.Key, Rows: sum.Rows + v.Rows, Bytes: sum.Bytes + v.Bytes}
	}
}

// Buckets returns the sums per bucket, ascending, without empty ones.
func (s *Sizes) Buckets() []model.BucketSize {
	empty := func(b model.BucketSize) bool { return b.Rows == 0 && b.Bytes == 0 }
	return slices.DeleteFunc(slices.Clone(s.buckets), empty)
}

// Hot returns the sums per hot value, ascending by key. Only map tasks in which a value is hot report it, so the sums
// are lower bounds.
func (s *Sizes) Hot() []model.ValueSize {
	out := make([]model.ValueSize, 0, len(s.hot))
	for _, v := range s.hot {
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b model.ValueSize) int { return a.Key.Compare(b.Key) })
	return out
}

// LargestValues orders hot values by bytes in descending order, then by key, and returns the first model.MaxHotKeys,
// with paths for people. It changes its argument.
func LargestValues(values []model.ValueSize) []model.ValueSize {
	slices.SortFunc(values, func(a, b model.ValueSize) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), a.Key.Compare(b.Key))
	})
	values = values[:min(len(values), model.MaxHotKeys)]
	for i := range values {
		values[i].Key.Path = model.ReadablePath(values[i].Key.Path)
	}
	return values
}

// ReduceInput is the input of reduce planning after the map stage.
type ReduceInput struct {
	NumBuckets      int                // of the partitioner; every bucket number is smaller
	Buckets         []model.BucketSize // ascending, without empty ones
	Hot             []model.ValueSize  // ascending by key
	TargetFileBytes int64
	// MaxTaskBytes limits the bytes that a task reads, except that a bucket is never divided; 0 means TargetFileBytes.
	MaxTaskBytes int64
	Threads      int // of all executors together
	// Slices allows several tasks to write one partition.
	Slices bool
	// Sorted states that slices must be ranges of sort keys. Keys has the samples of all map outputs.
	Sorted bool
	Keys   map[model.PartitionKey][]model.KeySample
	// Join makes a task for each partition that is written. A partition is one bucket or several or, with Rebalance, a
	// part of a bucket.
	Join, Rebalance bool
	// Parts is the number of buckets of a partition, if it has several; see model.Partitioning.Parts.
	Parts int
	// Band is that of model.Partitioning. No task reads a part of a band.
	Band int
	// CutByKeys states that map tasks have cut the pieces of large sorted partitions; see SlicedRows.
	CutByKeys bool
	// MinBytes is the size below which Join always adds a bucket to a neighbour.
	MinBytes int64
	// Even makes Join give its groups similar sizes, in place of a small last one. Each pass would leave one.
	Even bool
	// Divided states that other passes have rows of the same partition. Only a task of its own knows how many rows a
	// partition has, and can write them without a remainder.
	Divided bool
}

// ReduceInputOf returns the input for the tasks that write the files of a shuffle, without Keys.
func ReduceInputOf(c *model.JobConf, sizes *Sizes, threads int) ReduceInput {
	p := &c.Partitioning
	return ReduceInput{
		NumBuckets: p.NumBuckets(), Buckets: sizes.Buckets(), Hot: sizes.Hot(), Parts: p.Parts, Band: p.Band,
		TargetFileBytes: c.TargetFileBytes, Threads: threads,
		Slices: c.Slices(), Sorted: c.SortsRuns(), CutByKeys: CutsByKeys(c),
		Join: p.Joins(), Rebalance: p.Rebalance, MinBytes: p.MinBytes,
	}
}

// ReduceTaskBytes returns how many of total bytes a reduce task should read: a quarter of a thread's share, so that all
// threads end at about the same time. The upper limit is a target file, which limits the work that a failed attempt
// loses. The lower limit is 4 MiB, because opening every map output costs more than smaller tasks gain.
func ReduceTaskBytes(total, targetFile int64, threads int) int64 {
	return max(minReduceTaskBytes, min(total/int64(waves*max(threads, 1)), targetFile))
}

// TaskBytes is ReduceTaskBytes of the input.
func (p ReduceInput) TaskBytes() int64 {
	if p.MaxTaskBytes > 0 && p.MaxTaskBytes < minReduceTaskBytes {
		return p.MaxTaskBytes // tests divide small data
	}
	return ReduceTaskBytes(p.totalBytes(), cmp.Or(p.MaxTaskBytes, p.TargetFileBytes), p.Threads)
}

func (p ReduceInput) totalBytes() int64 {
	return lists.Sum(p.Buckets, func(b model.BucketSize) int64 { return b.Bytes })
}

// Reduce divides the output of a map stage into tasks. First it makes ranges of neighbouring buckets of about
// ReduceTaskBytes each. Then it makes tasks for each hot value that is larger than that, one task or one for each
// slice; the range of the value excludes it. Buckets are not divided in any other way. Empty ranges make no task, and
// the remaining ranges are extended to cover all buckets, so that exactly one task reads each row even if a map output
// did not report it.
func Reduce(p ReduceInput) []model.ReduceRange {
	switch {
	case p.Join:
		return p.join()
	case p.Parts > 0:
		return p.whole()
	}
	taskBytes := p.TaskBytes()
	hotBytes := taskBytes
	if p.Divided {
		hotBytes = min(taskBytes, p.TargetFileBytes)
	}
	hot := hotTasks(p.Hot, hotBytes)
	var ranges []model.ReduceRange
	full := true
	for _, b := range p.inBands() {
		rest := without(b, uint32(max(p.Band, 1)), hot)
		if rest.Rows <= 0 {
			continue
		}
		last := len(ranges) - 1
		// The range ends before or after this bucket, whichever sum is nearer to the target.
		if full || ranges[last].Bytes+rest.Bytes-taskBytes > taskBytes-ranges[last].Bytes {
			ranges = append(ranges, model.ReduceRange{Lo: b.Bucket})
			last++
		}
		ranges[last].Rows += rest.Rows
		ranges[last].Bytes += rest.Bytes
		full = ranges[last].Bytes >= taskBytes
	}
	tile(ranges, hot, uint32(p.NumBuckets))
	for _, v := range hot {
		ranges = p.appendHot(ranges, v)
	}
	return ranges
}

// whole makes the tasks for partitions that consist of several buckets. A task reads whole partitions, or some buckets
// of a large one.
func (p ReduceInput) whole() []model.ReduceRange {
	parts := uint32(p.Parts)
	var sums []model.BucketSize
	for _, b := range p.Buckets {
		if n := len(sums); n == 0 || sums[n-1].Bucket != b.Bucket/parts {
			sums = append(sums, model.BucketSize{Bucket: b.Bucket / parts})
		}
		last := &sums[len(sums)-1]
		last.Rows += b.Rows
		last.Bytes += b.Bytes
	}
	summed := p
	summed.Buckets, summed.Hot = sums, nil
	summed.NumBuckets, summed.Parts = p.NumBuckets/p.Parts, 0
	summed.Band = p.Band / p.Parts
	var ranges []model.ReduceRange
	for _, r := range Reduce(summed) {
		r.Lo *= parts
		r.Hi *= parts
		ranges = append(ranges, p.sliceParts(r)...)
	}
	return ranges
}

// appendHot adds the tasks of a hot value. A slice has about the size of other tasks and a whole number of files.
func (p *ReduceInput) appendHot(ranges []model.ReduceRange, v model.ValueSize) []model.ReduceRange {
	if p.Slices && p.Sorted {
		return append(ranges, p.sliceByKeys(v)...)
	}
	n := min(v.Bytes/max(p.TaskBytes(), sliceFiles*p.TargetFileBytes), model.MaxSlices)
	for files := NumFiles(v.Bytes, p.TargetFileBytes); n > 1; n-- {
		// Each slice divides its rows into files separately. Together they must make about as many files as one task
		// would.
		if off := n*NumFiles(v.Bytes/n, p.TargetFileBytes) - files; max(off, -off) <= max(files/20, 1) {
			break
		}
	}
	if !p.Slices || n < 2 {
		return append(ranges,
			model.ReduceRange{Lo: v.Key.Bucket, Hi: v.Key.Bucket + 1, Only: &v.Key, Rows: v.Rows, Bytes: v.Bytes})
	}
	return appendSlices(ranges, v, n)
}

// appendSlices adds n tasks that divide the rows of a partition among them.
func appendSlices(ranges []model.ReduceRange, v model.ValueSize, n int64) []model.ReduceRange {
	share := func(total, i int64) int64 { return total*(i+1)/n - total*i/n }
	for i := range n {
		ranges = append(ranges, model.ReduceRange{
			Lo: v.Key.Bucket, Hi: v.Key.Bucket + 1, Only: &v.Key, Slice: int(i), Slices: int(n),
			Rows: share(v.Rows, i), Bytes: share(v.Bytes, i),
		})
	}
	return ranges
}

// without returns a band of a width without its hot values.
func without(b model.BucketSize, width uint32, hot []model.ValueSize) model.BucketSize {
	for _, v := range hot[firstIn(hot, b.Bucket):firstIn(hot, b.Bucket+width)] {
		b.Rows -= v.Rows
		b.Bytes -= v.Bytes
	}
	b.Bytes = max(b.Bytes, 0)
	return b
}

// firstIn returns the index of the first hot value in the bucket or after it.
func firstIn(hot []model.ValueSize, bucket uint32) int {
	i, _ := slices.BinarySearchFunc(hot, bucket, func(v model.ValueSize, b uint32) int {
		return cmp.Or(cmp.Compare(v.Key.Bucket, b), 1) // never equal: a bucket may have several
	})
	return i
}

// tile extends the ranges, whose Lo is their first bucket with rows, to cover all buckets, and lists the hot values in
// each range.
func tile(ranges []model.ReduceRange, hot []model.ValueSize, numBuckets uint32) {
	for i := range ranges {
		r := &ranges[i]
		if i == 0 {
			r.Lo = 0
		}
		r.Hi = numBuckets
		if i+1 < len(ranges) {
			r.Hi = ranges[i+1].Lo
		}
		for _, v := range hot[firstIn(hot, r.Lo):firstIn(hot, r.Hi)] {
			r.Except = append(r.Except, v.Key)
		}
	}
}

// hotTasks returns the values that are larger than a task, ascending by key.
func hotTasks(values []model.ValueSize, taskBytes int64) []model.ValueSize {
	hot := lists.Filter(values, func(v model.ValueSize) bool { return v.Bytes > taskBytes })
	if len(hot) > maxHotTasks {
		slices.SortFunc(hot, func(a, b model.ValueSize) int {
			return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), a.Key.Compare(b.Key))
		})
		hot = hot[:maxHotTasks]
		slices.SortFunc(hot, func(a, b model.ValueSize) int { return a.Key.Compare(b.Key) })
	}
	return hot
}
