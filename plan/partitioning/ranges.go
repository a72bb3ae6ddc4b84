package partitioning

import (
	"context"
	"math/rand/v2"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Limits of the sample that determines the ranges. With 2,000 keys for each range, the sizes of ranges differ by about
// two percent.
const (
	keysPerRange = 2000
	// partsPerRange is how many parts of a range need as many keys as a range, because the sizes of parts may differ
	// more.
	partsPerRange = 4
	minRangeKeys  = 100_000
	maxRangeKeys  = 2_000_000
	// leastKeysPerRange applies to long keys, of which more would take too much memory.
	leastKeysPerRange = 32
	rangeRows         = 32 << 20 // the most rows that are read, except for the first rangeGroups row groups
	rangeGroups       = 16       // the least number of row groups that are read, if there are as many
	rangeReaders      = 8        // row groups that are read at a time
	longKeyReaders    = 2
)

// ranges completes a partitioner of ranges with their number and their bounds.
func (d *decider) ranges(ctx context.Context, p model.Partitioning) (model.Partitioning, error) {
	if d.spec.N == 0 {
		bytes, err := d.schema.OutBytes(d.spec)
		if err != nil {
			return p, err
		}
		target := int64(d.spec.TargetFileSize)
		p.N = int(min(max((bytes+target/2)/target, 1), model.MaxRanges))
	}
	all, err := partition.NewSample(d.schema.Columns, p.By, len(d.spec.ClusterBy) > 0, p.N)
	if err != nil {
		return p, err
	}
	if d.sortsParts() {
		if p.Parts, err = d.out.parts(d.spec, d.schema, &p, partBytes); err != nil {
			return p, err
		}
	}
	groups, share := d.rangeSample(max(p.N, p.N*p.Parts/partsPerRange))
	var mu sync.Mutex // guards all
	g, ctx := parallel.WithContext(ctx)
	readers := d.rows.Goroutines(rangeReaders)
	if d.out.KeyBytes > 0 || d.rows.HasLargeTexts(all.Leaves()) { // each reader has a page of keys, and their dictionary
		readers = longKeyReaders
	}
	g.SetLimit(readers)
	for _, ref := range groups {
		g.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return d.sampleKeys(ctx, ref, share, all, &mu)
		})
	}
	if err := g.Wait(); err != nil {
		return p, err
	}
	if p.Parts > 0 && all.InOrder(d.leastKeys()) {
		p.Parts = 0 // map tasks append rows in their order, and nothing is merged
	}
	if all.Lay(&p) {
		d.note("many keys in %s begin with the same hundreds of bytes, more than the bounds of %d ranges can store: "+
			"there are fewer and larger ranges; choose fewer with -n, or a column without the common beginning",
			strings.Join(p.By, ", "), p.N)
	}
	return p, nil
}

// rangeSample selects row groups, spread evenly over the input, and returns the share of their rows that the sample
// takes.
func (d *decider) rangeSample(ranges int) (groups []sample.RowGroup, share float64) {
	all := d.rows.RowGroups()
	n := len(all)
	if d.schema.Input.Rows > rangeRows {
		n = min(n, max(rangeGroups, int(int64(n)*rangeRows/d.schema.Input.Rows)))
	}
	rows := int64(0)
	for i := range n {
		ref := all[i*len(all)/n]
		groups = append(groups, ref)
		rows += d.schema.Input.Files[ref.File].RowGroups[ref.Index].Rows
	}
	want := min(max(ranges*keysPerRange, minRangeKeys), maxRangeKeys)
	if d.out.KeyBytes > 0 {
		want = min(want, max(int(sampleKeyBytes/d.out.KeyBytes), ranges*leastKeysPerRange))
	}
	return groups, min(float64(want)/float64(max(rows, 1)), 1)
}

// sampleKeys adds a share of the rows of a row group to a sample, which mu guards. The selection of rows depends on the
// row group alone.
func (d *decider) sampleKeys(ctx context.Context, ref sample.RowGroup, share float64, into *partition.Sample,
	mu *sync.Mutex) error {
	halving := rand.NewPCG(^uint64(ref.File), uint64(ref.Index))
	random := rand.New(rand.NewPCG(uint64(ref.File), uint64(ref.Index)))
	add := func(_ int, b *sample.Batch) error {
		rows := b.Selected[:0]
		for _, row := range b.Selected {
			if share == 1 || random.Float64() < share {
				rows = append(rows, row)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		into.Add(b.Vectors, rows, halving)
		return nil
	}
	reader := d.rows
	reader.SmallBatches = true
	if err := reader.EachBatch(ctx, ref, into.Leaves(), add); !d.rows.Skips(err) {
		return err
	}
	return nil
}

// sortsParts reports whether the order of ranges is also that of the rows within them, so that the parts of a range can
// be sorted one after another.
func (d *decider) sortsParts() bool {
	by, within := d.spec.RangeBy, d.spec.SortColumns()
	for i := range min(len(by), len(within)) {
		if by[i] != within[i] {
			return false
		}
	}
	return len(by) > 0 && len(within) > 0 && len(d.schema.Partitioning(d.spec).PartitionBy) == 0
}

// leastKeys returns the least sort key of each row group, nil where it is not known.
func (d *decider) leastKeys() (keys [][]byte) {
	for i := range d.schema.Input.Files {
		for _, g := range d.schema.Input.Files[i].RowGroups {
			keys = append(keys, g.SortMin)
		}
	}
	return keys
}
