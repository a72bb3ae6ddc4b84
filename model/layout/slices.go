package layout

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A task that writes a slice of a partition divides its rows evenly among its files. From 2.5 target sizes on, that
// leaves no remainder; see FileBytes.
const (
	// estimatedSliceFiles is sliceFiles for a slice whose size is estimated from a sample.
	estimatedSliceFiles = 4
	// sliceSamples is the least number of samples in a slice. Its size then has a standard error of at most a tenth.
	sliceSamples = 96
	// maxReaders limits the mean number of slices that fetch and decode the same piece.
	maxReaders = 3
	// maxCutReaders replaces it if the pieces were cut for the slices.
	maxCutReaders = 1.8
	// piecesPerSlice is how many pieces a sorted run has for each slice. A bound between two slices lies in only one of
	// them, so a row is fetched 1.5 times on average, wherever the bounds are.
	piecesPerSlice = 2
	// fewPieces is the number of pieces of a run that cost too little to matter, however small they are.
	fewPieces = 128
	// maxSamples limits the samples of a map output, which the journal contains.
	maxSamples = 256
)

// SampleDistance returns the bytes between two samples of the sort keys in a map output of a size. The coordinator
// keeps all samples, so they are farther apart in a large job.
func SampleDistance(outputBytes int64, c *model.JobConf) int64 {
	return max(sortedSliceBytes(c)/(sliceSamples*4/3), outputBytes/maxSamples)
}

// sortedSliceBytes returns the size of a slice of a sorted partition. A large job needs no more slices than bands.
func sortedSliceBytes(c *model.JobConf) int64 { return sliceOfSorted(c.SortedBytes, c.TargetFileBytes) }

func sliceOfSorted(all, target int64) int64 {
	return max(SliceBytes(target), min(all/usualBands, largestBand))
}

// FillsSlices reports whether some bytes of a sorted job with all bytes are enough for several slices.
func FillsSlices(bytes, all, target int64) bool { return bytes >= 2*sliceOfSorted(all, target) }

// CutsByKeys reports whether a sorted partition is expected to fill several slices.
func CutsByKeys(c *model.JobConf) bool {
	return c.SlicesAll && FillsSlices(c.LargestBytes, c.SortedBytes, c.TargetFileBytes)
}

// SlicedRows returns the most rows of a piece for a partition that has some of the rows of a sorted run. If they were
// one piece, it would have keys of every slice, and all tasks of the partition would fetch it. The run has runRows,
// which take columnBytes in a column on average.
func SlicedRows(c *model.JobConf, rows, runRows, columnBytes int64) int64 {
	share, slice := float64(rows)/float64(runRows), float64(sortedSliceBytes(c))
	numSlices := min(share*float64(c.SortedBytes), float64(c.LargestBytes)) / slice
	pieces := min(piecesPerSlice*numSlices, share*float64(max(fewPieces, columnBytes/smallChunk)))
	if numSlices < 1.5 || pieces < piecesPerSlice {
		return math.MaxInt64
	}
	return int64(math.Ceil(float64(rows) / pieces))
}

// SliceBytes returns the least size of a slice whose size is estimated.
func SliceBytes(target int64) int64 { return max(estimatedSliceFiles*target, minReduceTaskBytes) }

// AllowSlices sets model.JobConf.SlicesAll if the job may have a partition that needs it. Other jobs keep their shorter
// file names, and sample no keys.
func (j *Job) AllowSlices() {
	confs := []*model.JobConf{&j.Conf}
	if n := len(j.Stages); n > 0 {
		last := &j.Stages[n-1]
		if last.Program != nil || len(last.Needs) != 1 {
			return
		}
		confs = []*model.JobConf{&j.Stages[last.Needs[0]].Conf, &last.Conf}
	}
	c := confs[0]
	shuffles := c.Execution != model.ExecutionFused && c.Partitioning.Kind != model.PartitionNone
	// With a limit of rows, each slice would have a last file with fewer rows.
	if !shuffles || c.Slices() || j.Conf.Spec.MaxRowsPerFile > 0 || j.InputBytes < SliceBytes(c.TargetFileBytes) {
		return
	}
	for _, c := range confs {
		c.SlicesAll = true
	}
}

// EvenRuns divides a row of sizes into runs of similar sums, none of which is below least unless it is the only one. It
// returns the index after each run.
func EvenRuns(sizes []int64, least int64) (ends []int) {
	var left, sum int64
	for _, size := range sizes {
		left += size
	}
	least = max(least, left/model.MaxSlices+1)
	for i, size := range sizes {
		sum += size
		if sum >= left/max(left/least, 1) && left-sum >= least {
			ends = append(ends, i+1)
			left, sum = left-sum, 0
		}
	}
	return append(ends, len(sizes))
}

// sliceParts divides a range between its buckets, if these are the parts of one large partition.
func (p *ReduceInput) sliceParts(r model.ReduceRange) (ranges []model.ReduceRange) {
	at := func(bucket uint32) int {
		return sort.Search(len(p.Buckets), func(i int) bool { return p.Buckets[i].Bucket >= bucket })
	}
	buckets, parts := p.Buckets[at(r.Lo):at(r.Hi)], uint32(p.Parts)
	if !p.Slices || buckets[0].Bucket/parts != buckets[len(buckets)-1].Bucket/parts {
		return []model.ReduceRange{r}
	}
	sizes := lists.Of(buckets, func(b model.BucketSize) int64 { return b.Bytes })
	ends := EvenRuns(sizes, SliceBytes(p.TargetFileBytes)) // sorted rows can take less than the map outputs
	if len(ends) == 1 {
		return []model.ReduceRange{r}
	}
	from, lo := 0, r.Lo
	for i, to := range ends {
		slice := model.ReduceRange{Lo: lo, Hi: r.Hi, Slice: i, Slices: len(ends)}
		if to < len(buckets) {
			slice.Hi = buckets[to].Bucket
		}
		for _, b := range buckets[from:to] {
			slice.Rows += b.Rows
			slice.Bytes += b.Bytes
		}
		ranges = append(ranges, slice)
		from, lo = to, slice.Hi
	}
	return ranges
}

// place is a position among the rows of a sorted partition. Rows with the same key may have any order, so they are
// taken to be in that of their map tasks.
type place struct {
	key  []byte
	task int
}

// placeOf returns the place of a key in the output of a map task. Keys that may have been shortened need not be equal,
// so they have one place.
func placeOf(key []byte, task int) place {
	if len(key) >= model.MaxBoundBytes {
		task = 0
	}
	return place{key, task}
}

func (p place) compare(o place) int {
	return cmp.Or(bytes.Compare(p.key, o.key), cmp.Compare(p.task, o.task))
}

// places returns the different places of some samples, ascending, and the bytes of the rows at each.
func places(samples []model.KeySample) (all []place, sizes []int64) {
	of := func(s model.KeySample) place { return placeOf(s.Key, s.Task) }
	byPlace := func(a, b model.KeySample) int { return of(a).compare(of(b)) }
	for _, s := range slices.SortedFunc(slices.Values(samples), byPlace) {
		p := of(s)
		if n := len(all); n == 0 || p.compare(all[n-1]) != 0 {
			all, sizes = append(all, p), append(sizes, 0)
		}
		sizes[len(sizes)-1] += s.Bytes
	}
	return all, sizes
}

// sliceByKeys returns the tasks of a sorted partition. The rows that one map task has of one key are in one slice.
func (p *ReduceInput) sliceByKeys(v model.ValueSize) []model.ReduceRange {
	samples := p.Keys[v.Key]
	all, sizes := places(samples)
	var total int64
	least := SliceBytes(p.TargetFileBytes)
	for _, s := range samples {
		total += s.Bytes
		least = max(least, sliceSamples*s.Bytes)
	}
	whole := model.ReduceRange{Lo: v.Key.Bucket, Hi: v.Key.Bucket + 1, Only: &v.Key, Rows: v.Rows, Bytes: v.Bytes}
	readers := float64(maxReaders)
	if p.CutByKeys {
		readers = maxCutReaders
	}
	for ; ; least += least / 4 {
		ends := EvenRuns(sizes, least)
		if len(ends) == 1 {
			return []model.ReduceRange{whole}
		}
		bounds := lists.Of(ends[:len(ends)-1], func(end int) place {
			if !bytes.Equal(all[end-1].key, all[end].key) { // the slice begins with all rows of its first key
				return place{key: all[end].key}
			}
			return all[end]
		})
		if float64(numReads(samples, bounds)) > readers*float64(len(samples)) {
			continue
		}
		ranges := appendSlices(nil, v, int64(len(ends)))
		from := 0
		for i, to := range ends {
			var share float64
			for _, size := range sizes[from:to] {
				share += float64(size) / float64(total)
			}
			ranges[i].Rows, ranges[i].Bytes = max(int64(share*float64(v.Rows)), 1), int64(share*float64(v.Bytes))
			from = to
		}
		for i, b := range bounds {
			ranges[i].To, ranges[i].ToTask = b.key, b.task
			ranges[i+1].From, ranges[i+1].FromTask = b.key, b.task
		}
		return ranges
	}
}

// numReads returns how often the slices between some bounds fetch the pieces of the samples.
func numReads(samples []model.KeySample, bounds []place) (n int) {
	sliceOf := func(p place) int {
		return sort.Search(len(bounds), func(i int) bool { return bounds[i].compare(p) > 0 })
	}
	// A slice within one key fetches only from its own map tasks. So a piece that reaches beyond such slices is fetched
	// by at most one of them.
	inKey := make([]int, len(bounds)+1) // for each slice, how many earlier ones follow such a slice of their key
	for i := range bounds {
		inKey[i+1] = inKey[i]
		if i >= 2 && bytes.Equal(bounds[i-2].key, bounds[i].key) {
			inKey[i+1]++
		}
	}
	for _, s := range samples {
		first, last := sliceOf(place{s.Min, s.Task}), len(bounds)
		if len(s.Max) > 0 {
			last = sliceOf(place{s.Max, s.Task})
		}
		n += last - first + 1 - (inKey[last] - inKey[min(first+1, last)])
	}
	return n
}
