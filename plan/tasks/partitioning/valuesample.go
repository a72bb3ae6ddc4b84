package partitioning

import (
	"cmp"
	"context"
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
func (v *valueSampler) isEven() bool { return len(v.rule.By)+len(v.rule.PartitionBy) == 0 }

// valuesOfSegment estimates the mean number of values in a number of consecutive rows of a split, and the part of the
// rows that the filter selects.
func (v *valueSampler) valuesOfSegment(ctx context.Context, splits []model.Split,
	rows float64) (values int64, selected float64, err error) {
	if v.isEven() {
		selected = float64(cmp.Or(v.rule.Rows, v.in.Rows)) / float64(v.in.Rows)
		return min(int64(v.rule.NumBuckets()), int64(rows*selected)+1), selected, nil
	}
	files := v.in.IndexByPath()
	splits = sample.Spread(splits, countedSplits)
	for _, split := range splits {
		all := v.groupsOf(split, files)
		n := min(countedRows*int64(len(all))/max(split.Rows, 1)+2, countedGroups, max(int64(len(all))/countedShare, 1))
		groups := sample.Spread(all, int(n))
		counts, err := v.countValues(ctx, groups, countedRows/int64(max(len(groups), 1)))
		if err != nil {
			return 0, 0, err
		}
		sum := map[string]int64{}
		var read, taken int64
		for _, c := range counts {
			read += c.read
			for path, n := range c.rows {
				sum[path] += n
				taken += n
			}
		}
		share := float64(taken) / float64(max(read, 1))
		values += layout.ExpectedValues(sum, rows*share)
		selected += share
	}
	n := max(len(splits), 1)
	values /= int64(n)
	if len(v.rule.PartitionBy) == 0 {
		values = min(values, int64(v.rule.NumBuckets()))
	}
	return values, selected / float64(n), nil
}

// valueSizes estimates the bytes of the values that are not rare, of a total size. It reads the row groups at equal
// distances among all rows.
func (v *valueSampler) valueSizes(ctx context.Context, bytes int64) (map[string]int64, error) {
	marks := int64(weighedGroups)
	if v.in.Records != nil {
		marks = weighedRanges
	}
	var groups []sample.RowGroup
	var weights []int64 // marks in each row group
	rows, passed := int64(0), int64(0)
	for f := range v.in.Files {
		for rg, g := range v.in.Files[f].RowGroups {
			rows += g.Rows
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
	sizes := map[string]int64{}
	for from := 0; from < len(groups); from += countedGroups { // the counts of all would take too much memory
		counts, err := v.countValues(ctx, groups[from:min(from+countedGroups, len(groups))], rowsOfGroup)
		if err != nil {
			return nil, err
		}
		for i, c := range counts {
			perRow := float64(bytes) * float64(weights[from+i]) / float64(marks) / float64(max(c.read, 1))
			for path, n := range c.rows {
				if n*rareValue >= c.read {
					sizes[path] += int64(float64(n) * perRow)
				}
			}
		}
	}
	return sizes, nil
}

// groupsOf returns the row groups or ranges of a split. files has the index of each path.
func (v *valueSampler) groupsOf(split model.Split, files map[string]int) (refs []sample.RowGroup) {
	for _, c := range split.Chunks {
		file := files[c.Path]
		for _, rg := range c.RowGroups {
			refs = append(refs, sample.RowGroup{File: file, Index: rg})
		}
		ranges := lists.Set(c.Ranges)
		for rg, g := range v.in.Files[file].RowGroups {
			if ranges[model.ByteRange{Offset: g.Start, Length: g.Bytes}] {
				refs = append(refs, sample.RowGroup{File: file, Index: rg})
			}
		}
	}
	return refs
}

// valueCounts are the rows of each path among the first rows of a row group.
type valueCounts struct {
	rows map[string]int64
	read int64 // also those that the filter excludes
}

// countValues counts the values in about the first rows of each row group. A row group that cannot be read counts as
// far as it was read: the job itself reports or skips it.
func (v *valueSampler) countValues(ctx context.Context, groups []sample.RowGroup, rows int64) ([]valueCounts, error) {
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
		c.rows = map[string]int64{}
		var ids []uint32
		var byID []int64
		_ = reader.EachBatch(ctx, groups[i], assign.Leaves(), func(_ int, b *sample.Batch) error {
			ids = slices.Grow(ids[:0], b.Rows)[:b.Rows]
			if err := assign.Assign(partition.Source{}, b.Vectors, b.Rows, ids); err != nil {
				return err
			}
			byID = append(byID, make([]int64, assign.NumKeys()-len(byID))...)
			for _, row := range b.Selected {
				byID[ids[row]]++
			}
			c.read += int64(b.Rows)
			if c.read >= rows {
				return sample.ErrEnough
			}
			return nil
		})
		for id, n := range byID {
			if key := assign.Key(uint32(id)); n > 0 && !key.Shared() {
				c.rows[p.OwnText(key)] = n
			}
		}
		return context.Cause(ctx)
	})
	return counts, err
}
