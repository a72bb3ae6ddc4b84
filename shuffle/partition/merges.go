package partition

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// merges joins the neighbouring buckets of each directory; see model.Partitioning.Merges.
type merges struct {
	cuts map[string][]int // by path
	// stored has the buckets of the stored path numbers, and batch those of the temporary ones.
	stored [][]uint32
	batch  map[uint32][]uint32
}

func newMerges(divided []model.DividedValue) *merges {
	m := &merges{cuts: make(map[string][]int, len(divided)), batch: map[uint32][]uint32{}}
	for _, v := range divided {
		m.cuts[string(v.Path)] = v.Cuts
	}
	return m
}

// bucketsOf returns the bucket that stands for each of n buckets in a directory, or a single one that stands for all.
// The path chooses it among the merged ones, so that small directories do not all meet in the first reduce task.
func (m *merges) bucketsOf(path string, n int) []uint32 {
	cuts := m.cuts[path]
	if len(cuts) == 0 {
		return []uint32{BucketOf(path, n)}
	}
	buckets := make([]uint32, n)
	from := 0
	for _, to := range append(slices.Clip(cuts), n) {
		fill(buckets[from:to], uint32(from)+BucketOf(path, to-from))
		from = to
	}
	return buckets
}

// merge replaces the bucket of each row by that of its partition. paths are the numbers of the rows' paths.
func (a *Assigner) merge(numbers, paths []uint32) {
	clear(a.merges.batch)
	for i, path := range paths {
		buckets := a.mergedBuckets(path)
		numbers[i] = buckets[min(int(numbers[i]), len(buckets)-1)]
	}
}

func (a *Assigner) mergedBuckets(path uint32) []uint32 {
	m := a.merges
	if path >= temporary {
		if m.batch[path] == nil {
			m.batch[path] = m.bucketsOf(a.join(len(a.dirs)-1, path), a.n)
		}
		return m.batch[path]
	}
	for int(path) >= len(m.stored) {
		m.stored = append(m.stored, nil)
	}
	if m.stored[path] == nil {
		m.stored[path] = m.bucketsOf(a.path(path), a.n)
	}
	return m.stored[path]
}
