package partitioning

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// The number of keys in a sample. With 2,000 keys for each range, the sizes of ranges differ by about two percent.
const (
	keysPerRange = 2000
	// partsPerRange is how many parts of a range need as many keys as a range, because the sizes of parts may differ
	// more.
	partsPerRange = 4
	minRangeKeys  = 100_000
	maxRangeKeys  = 2_000_000
	// leastKeysPerRange applies to long keys, of which more would take too much memory.
	leastKeysPerRange = 32
	// A sample is repeated with more rows if a filter leaves less than 1/sparseFactor of its keys,
	// and less than sparseKeysPerRange.
	sparseFactor       = 8
	sparseKeysPerRange = 256
)

// The row groups that are read. Their number depends on the number of ranges, and not on the size of the input.
const (
	// The small sample has at least smallGroups row groups and smallRows rows.
	smallGroups = 16
	smallRows   = maxRangeKeys
	// probesPerRange row groups are compared with the small sample. Files with other keys that would fill a range are
	// then missed once in 3,000 jobs, and never if they are neighbours.
	probesPerRange = 8
	probedRows     = 1024
	// The large sample has at least groupsPerRange row groups for each range, and largeRows rows. Even if each row group
	// has keys of its own and the files are in no order, less than 1 of 100,000 ranges then has twice the mean.
	groupsPerRange = 32
	largeRows      = 32 << 20
)

// The number of row groups that are read at a time.
const (
	rangeReaders   = 8
	longKeyReaders = 2
	// readerBytes is the part of the memory limit for each reader, if there are more than rangeReaders.
	readerBytes = 64 << 20
)

// keySampler takes the sample from which the ranges of a partitioning are chosen.
type keySampler struct {
	*decider
	p      *model.Partitioning
	ranges int // or the equivalent of their parts
	keys   int // the wanted size of the sample
}

// sampleKeys returns a sample that represents all rows. A few row groups suffice if all have the same distribution of
// keys. Otherwise, as with files in the order of time, each range needs row groups of its own.
func (d *decider) sampleKeys(ctx context.Context, p *model.Partitioning) (*partition.Sample, error) {
	s := keySampler{decider: d, p: p, ranges: max(p.N, p.N*p.Parts/partsPerRange)}
	s.keys = min(s.ranges*keysPerRange, maxRangeKeys)
	if p.N > 1 { // the sizes of files depend on the sample
		s.keys = max(s.keys, minRangeKeys)
	}
	if d.out.KeyBytes > 0 {
		s.keys = min(s.keys, max(int(sampleKeyBytes/d.out.KeyBytes), s.ranges*leastKeysPerRange))
	}
	if small, err := s.small(ctx); small != nil || err != nil {
		return small, err
	}
	for scale := 1; ; {
		share := s.shareOf(scale * s.keys)
		groups := d.rows.Draw(scale*groupsPerRange*s.ranges, max(d.rows.Effort(scale*largeRows), share), 0)
		large, err := s.read(ctx, groups, share)
		if err != nil || share >= 1 || !s.isSparse(large) {
			return large, err
		}
		if len(groups) < len(d.rows.RowGroups()) { // all rows of the others may pass the filter
			scale *= sparseFactor
		} else {
			scale *= max(s.keys/(large.Added()+1), sparseFactor)
		}
	}
}

// shareOf returns a number of rows divided by the rows of the input.
func (s *keySampler) shareOf(rows int) float64 {
	return float64(rows) / float64(max(s.schema.Input.Rows, 1))
}

func (s *keySampler) isSparse(keys *partition.Sample) bool {
	return s.p.NumBuckets() > 1 && keys.Added() < min(s.keys/sparseFactor, s.ranges*sparseKeysPerRange)
}

// errOtherKeys ends the probes at the first row group that differs from the sample.
var errOtherKeys = errors.New("the keys of a row group differ from the sample")

// small returns the sample of a few row groups, if the first rows of many others have the same distribution. It returns
// nil otherwise, and if the input is too small to save time in this way.
func (s *keySampler) small(ctx context.Context) (*partition.Sample, error) {
	groups := s.rows.Draw(smallGroups, max(s.rows.Effort(smallRows), s.shareOf(s.keys)), 0)
	rows := lists.Sum(groups, func(g sample.Drawn) int64 { return g.Rows })
	if 2*rows >= s.schema.Input.Rows {
		return nil, nil
	}
	keys, err := s.read(ctx, groups, s.shareOf(s.keys))
	if err != nil || s.isSparse(keys) {
		return nil, err
	}
	cells := max(s.p.NumBuckets(), smallGroups)
	profile := keys.Profile(cells)
	reader := s.rows
	reader.SmallBatches, reader.FirstRows = true, true
	probes := s.rows.Draw(max(probesPerRange*s.p.N, cells), 0, 1)
	pick := sample.Pick{Leaves: keys.Leaves(), Spread: probedRows}
	err = sample.Picks.Each(ctx, &reader, s.readers(pick.Leaves), probes, pick, func(int) func(*sample.Picked) error {
		return func(p *sample.Picked) error {
			if !profile.Fits(p.Batch(s.schema.Columns, pick.Leaves)) {
				return errOtherKeys
			}
			return nil
		}
	})
	if errors.Is(err, errOtherKeys) {
		return nil, nil
	}
	return keys, err
}

// read returns a sample of some row groups, which contains each row of the input with the probability share. The
// selection of rows depends on the row group alone.
func (s *keySampler) read(ctx context.Context, groups []sample.Drawn, share float64) (*partition.Sample, error) {
	keys, err := partition.NewSample(s.schema.Columns, s.p.By, len(s.job.ClusterBy) > 0, s.p.N, s.p.Orders...)
	if err != nil {
		return nil, err
	}
	return keys, s.add(ctx, keys, groups, share)
}

// add is read for a sample of any columns.
func (s *keySampler) add(ctx context.Context, keys *partition.Sample, groups []sample.Drawn, share float64) error {
	var mu sync.Mutex // guards keys
	reader := s.rows
	reader.SmallBatches = true
	pick := sample.Pick{Leaves: keys.Leaves(), Share: share}
	return sample.Picks.Each(ctx, &reader, s.readers(pick.Leaves), groups, pick, func(i int) func(*sample.Picked) error {
		halving := rand.NewPCG(^uint64(groups[i].File), uint64(groups[i].Index))
		return func(p *sample.Picked) error {
			vecs, rows := p.Batch(s.schema.Columns, pick.Leaves)
			mu.Lock()
			defer mu.Unlock()
			keys.Add(vecs, rows, halving)
			return nil
		}
	})
}

// readers returns the number of row groups of which this process reads some leaves at a time.
func (s *keySampler) readers(leaves []int) int {
	if s.out.KeyBytes > 0 || s.rows.HasLargeTexts(leaves) { // each reader has a page of keys, and their dictionary
		return longKeyReaders
	}
	return s.rows.Goroutines(max(affordableReaders(), rangeReaders))
}

// affordableReaders returns the number of readers for which the process has cores and memory.
func affordableReaders() int {
	return int(max(min(int64(runtime.GOMAXPROCS(0)), debug.SetMemoryLimit(-1)/readerBytes), 1))
}
