package partitioning

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Limits of the two samples of partition values. The first one counts the values in a few splits. The second one is
// spread over the whole input and finds large values; only a job with two levels needs it.
const (
	countedSplits = 3
	countedGroups = 32       // of each split
	countedRows   = 32 << 10 // of each split
	// countedShare is the part of a split's row groups that is read at most. In an object store each one takes requests.
	countedShare  = 4
	weighedGroups = 256
	// weighedRanges replaces weighedGroups for other formats than Parquet, where all columns must be parsed.
	weighedRanges = 16
	weighedRows   = 4 << 20
	// rareValue is the part of a row group below which a value does not count as a part of a large one.
	rareValue = 1024
	// countedValues is how many values of a row group are counted. Rows of further ones are left out.
	countedValues = 16 << 10
	valueReaders  = 2
	// loadedBytes is the size of an input up to which remote column chunks are loaded whole, which takes fewer requests.
	loadedBytes = 32 << 30
)

// valueSampler estimates how rows are distributed among partitions. A value is a partition here, also if it has a
// number, and its path is that of model.Partitioning.OwnText.
type valueSampler struct {
	rows *sample.Reader
	in   *footers.Input
	rule model.Partitioning
}

func newValueSampler(rows *sample.Reader, rule model.Partitioning) *valueSampler {
	rule.TwoLevels, rule.Band = false, 0
	return &valueSampler{rows: rows, in: rows.Schema.Input, rule: rule}
}

// isEven reports whether the rows of every split are spread evenly over all partitions, whatever their values are.
func (v *valueSampler) isEven() bool { return len(v.rule.By) == 0 && !v.rule.FindsDirectories() }

// segment describes some consecutive rows of a split.
type segment struct {
	values    int64   // among the rows that the filter selects
	allValues int64   // among all rows
	selected  float64 // the part of the rows that the filter selects
}

// valuesOfSegment estimates the mean of the segments with a number of rows.
func (v *valueSampler) valuesOfSegment(ctx context.Context, splits []model.Split,
	rows float64) (s segment, err error) {
	most := int64(math.MaxInt64)
	if !v.rule.FindsDirectories() {
		most = int64(v.rule.NumUsedBuckets())
	}
	if v.isEven() {
		s.selected = float64(cmp.Or(v.rule.Rows, v.in.Rows)) / float64(v.in.Rows)
		s.values, s.allValues = min(most, int64(rows*s.selected)+1), min(most, int64(rows)+1)
		return s, nil
	}
	splits = sample.Spread(splits, countedSplits)
	bySplit, err := v.countSplits(ctx, splits)
	if err != nil {
		return s, err
	}
	for _, counts := range bySplit {
		sum, unfiltered := map[string]int64{}, map[string]int64{}
		var read, taken int64
		for _, c := range counts {
			read += c.read
			for path, n := range c.rows {
				unfiltered[path] += n.all
				if n.selected > 0 {
					sum[path] += n.selected
					taken += n.selected
				}
			}
		}
		share := float64(taken) / float64(max(read, 1))
		s.values += layout.ExpectedValues(sum, rows*share)
		s.allValues += layout.ExpectedValues(unfiltered, rows)
		s.selected += share
	}
	n := int64(max(len(splits), 1))
	return segment{values: min(s.values/n, most), allValues: min(s.allValues/n, most),
		selected: s.selected / float64(n)}, nil
}

// countSplits counts the values in some row groups of each split. All are read at the same time, which saves
// round trips to a store.
func (v *valueSampler) countSplits(ctx context.Context, splits []model.Split) ([][]valueCounts, error) {
	files := v.in.IndexByPath()
	var groups []sample.RowGroup
	var rows []int64 // to read from each
	var numGroups []int
	for _, split := range splits {
		all := groupsOf(v.in, split, files)
		n := min(countedRows*int64(len(all))/max(split.Rows, 1)+2, countedGroups, max(int64(len(all))/countedShare, 1))
		own := sample.Spread(all, int(n))
		groups, numGroups = append(groups, own...), append(numGroups, len(own))
		rows = append(rows, slices.Repeat([]int64{countedRows / int64(max(len(own), 1))}, len(own))...)
	}
	counts, err := v.countValues(ctx, groups, func(i int) int64 { return rows[i] })
	if err != nil {
		return nil, err
	}
	bySplit := make([][]valueCounts, len(splits))
	for i, n := range numGroups {
		bySplit[i], counts = counts[:n], counts[n:]
	}
	return bySplit, nil
}

// valueSizes estimates the bytes of the values that are not rare, of a total size.
func (v *valueSampler) valueSizes(ctx context.Context, bytes int64) (map[string]int64, error) {
	w, err := v.weigh(ctx, bytes)
	return w.sizes, err
}

// weighing is the result of a sample from the whole input.
type weighing struct {
	sizes    map[string]int64 // of the values that are not rare
	groups   map[string]int   // the number of row groups in which each of them is not rare
	complete bool             // the sample has rows of every row group
	selected float64          // the part of the rows that the filter selects
}

// measured returns the sizes without those of values that only one of the sampled row groups has. In an ordered input,
// such a value also stands for the values of the row groups that were left out.
func (w weighing) measured() map[string]int64 {
	sizes := maps.Clone(w.sizes)
	maps.DeleteFunc(sizes, func(path string, _ int64) bool { return !w.complete && w.groups[path] < 2 })
	return sizes
}

// weigh reads the row groups at equal distances among all rows, which have a total size.
func (v *valueSampler) weigh(ctx context.Context, bytes int64) (weighing, error) {
	marks := int64(weighedGroups)
	if v.in.Records != nil {
		marks = weighedRanges
	}
	var groups []sample.RowGroup
	var weights []int64 // marks in each row group
	rows, passed := int64(0), int64(0)
	numGroups := 0
	for f := range v.in.Files {
		for rg, g := range v.in.Files[f].RowGroups {
			rows += g.Rows
			numGroups++
			if n := min((rows*marks+v.in.Rows/2)/v.in.Rows, marks) - passed; n > 0 {
				groups, weights = append(groups, sample.RowGroup{File: f, Index: rg}), append(weights, n)
				passed += n
			}
		}
	}
	rowsOfGroup := weighedRows / int64(max(len(groups), 1))
	if v.in.Records != nil {
		rowsOfGroup = footers.BatchRows
	}
	w := weighing{sizes: map[string]int64{}, groups: map[string]int{}, complete: len(groups) == numGroups}
	for from := 0; from < len(groups); from += countedGroups { // the counts of all would take too much memory
		counts, err := v.countValues(ctx, groups[from:min(from+countedGroups, len(groups))],
			func(int) int64 { return rowsOfGroup })
		if err != nil {
			return weighing{}, err
		}
		for i, c := range counts {
			perRow := float64(weights[from+i]) / float64(marks) / float64(max(c.read, 1))
			w.selected += float64(c.selected) * perRow
			for path, n := range c.rows {
				if n.selected*rareValue >= c.read {
					w.sizes[path] += int64(float64(n.selected) * perRow * float64(bytes))
					w.groups[path]++
				}
			}
		}
	}
	return w, nil
}

// groupsOf returns the row groups or ranges of a split. files has the index of each path.
func groupsOf(in *footers.Input, split model.Split, files map[string]int) (refs []sample.RowGroup) {
	for _, c := range split.Chunks {
		file := files[c.Path]
		for _, rg := range c.RowGroups {
			refs = append(refs, sample.RowGroup{File: file, Index: rg})
		}
		ranges := lists.Set(c.Ranges)
		for rg, g := range in.Files[file].RowGroups {
			if ranges[model.ByteRange{Offset: g.Start, Length: g.Bytes}] {
				refs = append(refs, sample.RowGroup{File: file, Index: rg})
			}
		}
	}
	return refs
}

// valueCounts are the rows of each path among the first rows of a row group.
type valueCounts struct {
	rows map[string]valueRows
	// read also counts the rows that the filter excludes. Both count the rows of values beyond countedValues.
	read, selected int64
}

// valueRows are the rows of a value before and after the filter.
type valueRows struct{ all, selected int64 }

// countValues counts the values in about the first rows of each row group. A row group that cannot be read counts as
// far as it was read: the job itself reports or skips it.
func (v *valueSampler) countValues(ctx context.Context, groups []sample.RowGroup,
	rows func(group int) int64) ([]valueCounts, error) {
	p := v.rule
	p.MaxValues = countedValues
	reader := *v.rows
	reader.FirstRows = v.in.Bytes > loadedBytes
	counts := make([]valueCounts, len(groups))
	err := parallel.Each(ctx, v.rows.Goroutines(valueReaders), len(groups), func(i int) error {
		assign, err := partition.New(p, v.rows.Schema.Columns)
		if err != nil {
			return err
		}
		c := &counts[i]
		c.rows = map[string]valueRows{}
		var ids []uint32
		var byID []valueRows
		_ = reader.EachBatch(ctx, groups[i], assign.Leaves(), func(_ int, b *sample.Batch) error {
			ids = slices.Grow(ids[:0], b.Rows)[:b.Rows]
			if err := assign.Assign(partition.Source{}, b.Vectors, b.Rows, ids); err != nil {
				return err
			}
			byID = append(byID, make([]valueRows, assign.NumKeys()-len(byID))...)
			for _, id := range ids {
				byID[id].all++
			}
			for _, row := range b.Selected {
				byID[ids[row]].selected++
			}
			c.selected += int64(len(b.Selected))
			c.read += int64(b.Rows)
			if c.read >= rows(i) {
				return sample.ErrEnough
			}
			return nil
		})
		for id, n := range byID {
			if key := assign.Key(uint32(id)); n.all > 0 && !key.Shared() {
				c.rows[p.OwnText(key)] = n
			}
		}
		return context.Cause(ctx)
	})
	return counts, err
}
