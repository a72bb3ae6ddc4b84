package layout

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// The rules in this file keep the pieces of a shuffle large. A piece has one chunk for each column, and a chunk costs
// about 10 µs and 300 bytes in addition to its values.
const (
	// smallChunk is the mean size of chunks below which sharing pages is cheaper, although it sorts all rows twice.
	smallChunk = 2 << 10
	// fewChunks is a number of chunks that costs too little to change the plan of a job.
	fewChunks = 8192
	// leastOpenCost limits a split to 8,192 files, whose list takes some megabytes in the assignment of the task.
	leastOpenCost = 64 << 10
)

// ShuffleOpenCost returns the open cost for the input of a shuffle, which has a number of files and bytes. Spark's cost
// limits a split to 128 files, however small they are. It is lowered as far as it would make more than largeSplits
// splits of the full size.
func ShuffleOpenCost(files, bytes int64) int64 {
	room := largeSplits*int64(model.DefaultSplitSize) - bytes
	return min(max(room/max(files, 1), leastOpenCost), int64(model.DefaultOpenCost))
}

const (
	// maxInitialPartitions limits the sizes that each map task reports to the coordinator.
	maxInitialPartitions = 10_000
	// sortedPerFile is the number of sorted partitions that are joined into a file of the target size.
	sortedPerFile = 16
)

// InitialPartitions returns the number of hash partitions, before small ones are joined, for an output with a size and
// a number of columns. There is one for each file, as far as their chunks in a full split are not small, and at least
// Spark's 200. Sorted partitions that are joined must be merged, so a small sorted output has fewer.
func InitialPartitions(bytes, targetFile int64, columns int, sorted bool) int {
	files := float64(bytes) / float64(max(targetFile, 1))
	if files <= model.DefaultInitialPartitionNum {
		if sorted {
			return int(min(max(math.Ceil(files*sortedPerFile), 1), model.DefaultInitialPartitionNum))
		}
		return model.DefaultInitialPartitionNum
	}
	most := min(int64(model.DefaultSplitSize)/int64(max(columns, 1))/smallChunk, maxInitialPartitions)
	return int(max(min(math.Ceil(files), float64(most)), model.DefaultInitialPartitionNum))
}

// Sharing describes the map stage of a job.
type Sharing struct {
	Bytes   int64 // of all map outputs
	Columns int
	// Segments is the number of map outputs and their spills, and Values the mean number of partitions in one.
	Segments, Values int64
	TargetFileBytes  int64
	// AllBytes and AllValues are Bytes and Values without the job's filter; 0 if they are the same.
	AllBytes, AllValues int64
	Threads             int // of all executors together
}

// unfiltered returns the figures that determine how many bands or buckets share pages. A sample can miss the rows that
// a filter selects, and too few of them would leave most threads without a reduce task.
func (s Sharing) unfiltered() Sharing {
	s.Bytes, s.Values = max(s.Bytes, s.AllBytes), max(s.Values, s.AllValues)
	return s
}

const (
	// A bucket is separated in the memory of a reduce task. It has at most largeBucket, as long as there are not more
	// buckets than the default. Up to manyBuckets there is one for each smallBucket, so that there are enough tasks.
	smallBucket = 2 << 20
	largeBucket = 32 << 20
	manyBuckets = 64
	// leastSharing is the mean number of values in a bucket from which sharing saves enough chunks.
	leastSharing = 4
	// Limits of the values with pages of their own, whose paths are in every assignment.
	maxOwn      = 256
	maxOwnBytes = 32 << 10
)

// Buckets returns the number of buckets for values that are separated in memory, which executors of all versions can
// do. It is 0 if every value should have its own pages, or if the job is so large that it needs Bands.
func (s Sharing) Buckets() int {
	if !s.hasSmallChunks() {
		return 0
	}
	all := s.unfiltered()
	n := all.inMemory()
	if n > model.DefaultBuckets || n*leastSharing > all.Values {
		return 0
	}
	return int(max(n, min(all.forThreads(), all.Values/leastSharing)))
}

func (s Sharing) hasSmallChunks() bool {
	chunks := s.Segments * s.Values * int64(s.Columns)
	return chunks >= fewChunks && s.Bytes/chunks < smallChunk
}

// withLargeChunks returns the number of partitions up to which chunks are not small.
func (s Sharing) withLargeChunks() int64 { return s.Bytes / s.Segments / int64(s.Columns) / smallChunk }

// inMemory returns a number of buckets of which each can be separated in memory.
func (s Sharing) inMemory() int64 {
	n := min(s.Bytes/smallBucket, manyBuckets, s.withLargeChunks(), s.Values/leastSharing)
	return max(n, s.Bytes/largeBucket, 1)
}

// forThreads returns the number of reduce tasks that gives each thread several, as far as tasks, pieces and chunks
// stay large.
func (s Sharing) forThreads() int64 {
	return min(waves*int64(s.Threads), s.Bytes/minReduceTaskBytes, s.Bytes/s.Segments/smallPiece, s.withLargeChunks())
}

// MayHaveLargeValues reports whether the sizes of values matter: not if all of them fit into one bucket and one file.
func (s Sharing) MayHaveLargeValues() bool { return s.Bytes > min(largeBucket, s.TargetFileBytes) }

// Own returns the paths of the values that have pages of their own, ascending: those whose chunks are large, and those
// that fill a file or half a bucket. sizes has the estimated bytes of values. sliced reports that a value may be large
// enough for several tasks.
func (s Sharing) Own(sizes map[string]int64) (paths [][]byte, sliced bool) {
	paths = largest(sizes, min(2*smallChunk*int64(s.Columns)*s.Segments, s.TargetFileBytes, largeBucket/2))
	fillsSlice := func(path []byte) bool { return sizes[string(path)] >= sliceFiles*s.TargetFileBytes }
	return paths, slices.ContainsFunc(paths, fillsSlice)
}

// largest returns the paths with at least some bytes, ascending. If there are too many, it returns the largest ones.
func largest(sizes map[string]int64, least int64) (paths [][]byte) {
	for path, n := range sizes {
		if n >= least {
			paths = append(paths, []byte(path))
		}
	}
	slices.SortFunc(paths, func(a, b []byte) int {
		return cmp.Or(cmp.Compare(sizes[string(b)], sizes[string(a)]), bytes.Compare(a, b))
	})
	n := 0
	for total := 0; n < min(len(paths), maxOwn) && total < maxOwnBytes; n++ {
		total += len(paths[n])
	}
	paths = paths[:n]
	slices.SortFunc(paths, bytes.Compare)
	return paths
}

// ExpectedValues estimates the number of different values in a number of rows from a sample of them, which has the rows
// of each value in counts. It extrapolates from the values with one and with two rows (Chao's estimator).
func ExpectedValues(counts map[string]int64, rows float64) int64 {
	var sampled, once, twice float64
	for _, n := range counts {
		sampled += float64(n)
		switch n {
		case 1:
			once++
		case 2:
			twice++
		}
	}
	seen := float64(len(counts))
	if once < 2 || rows <= sampled {
		return int64(min(seen, math.Ceil(rows)))
	}
	unseen := once * (once - 1) / (2 * (twice + 1))
	return int64(seen - unseen*math.Expm1(-(rows-sampled)/sampled*once/unseen))
}
