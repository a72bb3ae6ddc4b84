package partitioning

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

const (
	// The sample has mergeGroups row groups and mergeRows rows at least, and mergeGroupsPerFile for each file of the
	// output, so that it also finds the large values of an input that is ordered by them.
	mergeGroups        = 64
	mergeRows          = 4 << 20
	mergeGroupsPerFile = 8
	// mergeKeys limits the pairs of a value and a bucket that are counted in a row group.
	mergeKeys = 128 << 10
	// A value that would fill less than 1/minorShare of a file if all row groups were like this one is not counted.
	minorShare = 8
	// mergedFill is the part of a file that a partition should fill. One that exceeds the target a little would get a
	// second file with its last few rows.
	mergedFill = 0.9
	// hashBuckets is the number of buckets for each file of the largest value, so that its files differ by little.
	// maxHashBuckets limits that, because a task has a table of the buckets for each divided value.
	hashBuckets    = 16
	maxHashBuckets = 4096
)

// Merged returns the partitioning of a job in which each directory gets as many partitions of hash or range as its rows
// fill files, unless the user has chosen their number. The sizes come from a sample, and not from the map outputs, so
// that rows are merged before they become pages, and one process needs no shuffle.
func (r *Result) Merged(ctx context.Context, rows *sample.Reader, conf *model.JobConf) (model.Partitioning, error) {
	p := conf.Partitioning
	if len(p.By) == 0 || len(p.PartitionBy) == 0 || rows.Job.N > 0 || p.N < 2 {
		return p, nil
	}
	bytes, err := rows.Schema.OutBytes(rows.Job)
	target := conf.TargetFileBytes
	var sizes map[string]map[uint32]float64
	if err == nil && layout.NumFiles(bytes, target) > 1 {
		sizes, err = bucketSizes(ctx, rows, r.Rule, bytes, target)
	}
	if err != nil {
		return p, err
	}
	files := map[string]int{}
	for path, buckets := range sizes {
		size := 0.0
		for _, bytes := range buckets {
			size += bytes
		}
		if layout.NumFiles(int64(size), target) > 1 {
			files[path] = int(math.Ceil(size / (mergedFill * float64(target))))
		}
		if p.Kind == model.PartitionHash {
			p.N = max(p.N, min(hashBuckets*files[path], maxHashBuckets))
		}
	}
	p.Merges = true
	for _, path := range slices.Sorted(maps.Keys(files)) {
		weights := slices.Repeat([]float64{1}, p.N) // a hash spreads keys evenly, and a heavy key cannot be divided
		for i := 0; p.Kind == model.PartitionRange && i < p.N; i++ {
			weights[i] = sizes[path][uint32(i)]
		}
		if cuts := evenCuts(weights, files[path]); len(cuts) > 0 {
			p.Divided = append(p.Divided, model.DividedValue{Path: []byte(path), Cuts: cuts})
		}
	}
	return p, nil
}

// evenCuts divides weights into at most n runs of similar sums, and returns where each one but the first begins.
func evenCuts(weights []float64, n int) (cuts []int) {
	var total, before float64
	for _, w := range weights {
		total += w
	}
	last := -1
	for i, w := range weights {
		if w == 0 {
			continue
		}
		run := min(int((before+w/2)/total*float64(n)), n-1)
		if last >= 0 && run > last {
			cuts = append(cuts, i)
		}
		last, before = run, before+w
	}
	return cuts
}

// bucketSizes estimates the bytes of the values that may be large, by path and range, of a total size. A row group
// that cannot be read counts as far as it was read: the job itself reports or skips it.
func bucketSizes(ctx context.Context, rows *sample.Reader, p model.Partitioning,
	bytes, target int64) (map[string]map[uint32]float64, error) {
	if p.Kind == model.PartitionHash {
		p.Kind, p.Buckets = model.PartitionValue, 1
	}
	p.MaxValues = mergeKeys
	files, inputRows := bytes/target+1, float64(max(rows.Schema.Input.Rows, 1))
	groups := rows.Draw(max(mergeGroups, mergeGroupsPerFile*int(files)), rows.Effort(mergeRows), 0)
	var mu sync.Mutex // guards sizes
	sizes := map[string]map[uint32]float64{}
	receiver := func(i int) func(*keyCounts) error {
		return func(counts *keyCounts) error {
			mu.Lock()
			defer mu.Unlock()
			for key, n := range *counts {
				if sizes[key.Path] == nil {
					sizes[key.Path] = map[uint32]float64{}
				}
				// Sums of sixteenths are exact, so the order in which the answers arrive does not matter.
				sizes[key.Path][key.Bucket] += math.Round(16*float64(n)/groups[i].Chance*float64(bytes)/inputRows) / 16
			}
			return nil
		}
	}
	err := KeyCounts.Each(ctx, rows, rows.Goroutines(valueReaders), groups, keyCounting{p, files}, receiver)
	return sizes, cmp.Or(err, context.Cause(ctx))
}

// KeyCounts counts the rows of each partition in a row group, for the values that have at least some rows in it.
var KeyCounts = sample.NewQuestion("key_counts", countKeys)

type keyCounting struct {
	rule  model.Partitioning
	files int64 // of the whole output
}

type keyCounts = map[model.PartitionKey]int64

func countKeys(g *sample.Group, c *keyCounting, emit func(*keyCounts) error) error {
	assign, err := partition.New(c.rule, g.Columns)
	if err != nil {
		return err
	}
	var ids []uint32
	var byID []int64
	_ = g.EachBatch(assign.Leaves(), func(b *sample.Batch) error {
		ids = slices.Grow(ids[:0], b.Rows)[:b.Rows]
		if err := assign.Assign(partition.Source{}, b.Vectors, b.Rows, ids); err != nil {
			return err
		}
		byID = append(byID, make([]int64, assign.NumKeys()-len(byID))...)
		for _, row := range b.Selected {
			byID[ids[row]]++
		}
		return nil
	})
	counts, byPath := keyCounts{}, map[string]int64{}
	for id, n := range byID {
		key := assign.Key(uint32(id))
		counts[key] = n
		byPath[key.Path] += n
	}
	maps.DeleteFunc(counts, func(key model.PartitionKey, n int64) bool {
		return n == 0 || key.Shared() || byPath[key.Path] < g.Rows/c.files/minorShare
	})
	return emit(&counts)
}
