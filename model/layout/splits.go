package layout

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Packing contains the parameters of split planning. They correspond to Spark's spark.sql.files.maxPartitionBytes,
// openCostInBytes and minPartitionNum.
type Packing struct {
	SplitSize int64 // upper limit of a split in bytes
	OpenCost  int64 // cost of opening a file, expressed as bytes to read
	Slots     int   // number of tasks that can run at the same time
	Sorted    bool  // rows are sorted within partitions
	// Ordered packs files in the order in which they are given, so that their rows keep it.
	Ordered bool
	// FirstRows, if it is not nil, does so, too. It has model.SplitChunk.Numbers by file and row group.
	FirstRows [][]int64
	// Large makes fewer and larger splits than Spark, up to SplitSize, as a shuffle needs them; see limits.
	Large bool
	// PerFile makes one split of each file, whatever its size.
	PerFile bool
}

const (
	// largeSplits is how many splits of the full size the input of a shuffle has at least, unless they would be smaller
	// than smallSplit. Six can be divided evenly among one, two, three and six executors.
	largeSplits = 6
	smallSplit  = 128 << 20
	// manySplits keep a thousand slots busy. More of them would only make smaller pieces, and more reports.
	manySplits = 4 * usualBands
)

// ShuffleSlots returns the number of slots for which the input of a shuffle is packed on every cluster. The bytes of
// the output depend on the splits, so only Machine.Waves adapts them to the executors. Text and Arrow files take longer
// to read than Parquet files of their size, so their splits stay small until there are many.
func ShuffleSlots(inputBytes int64, records bool) int {
	if records {
		return int(min(max(largeSplits, inputBytes/smallSplit), manySplits))
	}
	return largeSplits
}

// limits returns the largest size of the first splits, and of those that read the last third of the input.
//
// A reduce task encodes the pieces of a partition together, so a shuffle costs less if it has few splits. To repeat one
// of 512 MiB takes seconds. The last splits have half the size, so that executors of different speed end at about the
// same time.
func (p Packing) limits(sizes []int64) (first, last int64) {
	first = p.MaxSplitBytes(sizes)
	if !p.Large {
		return first, first
	}
	first = min(first, max(p.total(sizes)/largeSplits, smallSplit))
	return first, min(first, max(first/2, smallSplit))
}

// MaxSplitBytes is min(SplitSize, max(OpenCost, total/Slots)), where total includes every file that is not empty and
// its open cost (Spark's FilePartition.maxSplitBytes).
func (p Packing) MaxSplitBytes(sizes []int64) int64 {
	return min(p.SplitSize, max(p.OpenCost, p.total(sizes)/int64(max(p.Slots, 1))))
}

func (p Packing) total(sizes []int64) (total int64) {
	for _, s := range sizes {
		if s > 0 {
			total += s + p.OpenCost
		}
	}
	return total
}

// Range is a byte range of a file. File is an index into the list of the caller.
type Range struct {
	File   int
	Start  int64
	Length int64
}

// CutFile divides a file of size bytes into ranges of at most maxSplit bytes. As in Spark, a file of maxSplit + 1 bytes
// has a second range of one byte. An empty file has no range.
func CutFile(file int, size, maxSplit int64) []Range {
	var rs []Range
	for start := int64(0); start < size; start += max(maxSplit, 1) {
		rs = append(rs, Range{File: file, Start: start, Length: min(max(maxSplit, 1), size-start)})
	}
	return rs
}

func longestFirst(ranges []Range) {
	slices.SortStableFunc(ranges, func(a, b Range) int { return cmp.Compare(b.Length, a.Length) })
}

// nextFit distributes ranges to bins in their order, as Spark does: a bin is closed when the next range does not fit.
// The open cost is added only for ranges that the bin already contains, so that a range of exactly limit bytes fits.
// The bins of the last third of all bytes have about the size last.
func nextFit(ranges []Range, limit, last, openCost int64) [][]Range {
	var bins [][]Range
	var bin []Range
	var size, left int64
	for _, r := range ranges {
		left += r.Length + openCost
	}
	third := left / 3
	for _, r := range ranges {
		if size+r.Length > limit && len(bin) > 0 {
			bins = append(bins, bin)
			bin, size = nil, 0
			if left-last <= third { // bins are not full, so some more bytes are left
				limit = min(limit, left/max(left/last, 1)+r.Length)
				third = 0
			}
		}
		bin = append(bin, r)
		size += r.Length + openCost
		left -= r.Length + openCost
	}
	if len(bin) > 0 {
		bins = append(bins, bin)
	}
	return bins
}

// File describes an input file for split planning.
type File struct {
	Path, RelPath string
	Size          int64
	ModTime       int64  // Unix nanoseconds
	ETag          string // of an object in an object store
	RowGroups     []RowGroup
	OtherColumns  bool     // a compaction must write the file again, because its dataset has other columns
	ManyDeletes   bool     // a compaction must write the file again, because its table has many deletes for it
	FromPath      []string // columns whose values are taken from RelPath although the file contains them
	// OtherCategories states that a compaction must write the file again, because its categories do not fit the others.
	OtherCategories bool
	// AmbiguousPath states that a compaction must write the file again, because writers spell its path differently.
	AmbiguousPath bool
	// LateCodes states that a compaction must write the file again, because a page of codes follows one without codes.
	LateCodes bool
	// Records reports that the file is not Parquet. Its row groups are byte ranges that can be read independently, and
	// their row counts are estimates.
	Records bool
	Dialect int // of a text file; see model.SplitChunk
	// Rewritten and KeepsName are those of model.SplitChunk.
	Rewritten, KeepsName bool
	// Table is set for a file of a table.
	Table *model.TableFile
}

// AnyKeepsName reports whether one of some files keeps its name.
func AnyKeepsName(files []File) bool {
	return slices.ContainsFunc(files, func(f File) bool { return f.KeepsName })
}

// RowGroup describes the position and the content of a row group.
type RowGroup struct {
	Start int64 // offset of its first page
	Bytes int64 // compressed
	Rows  int64
	// SortMin is a lower bound of the sort keys in the row group; nil if it is unknown or the job does not sort.
	SortMin []byte
	// Alone reports that no other row group seems to have rows of the same partition; false if that is unknown.
	Alone bool
}

// Splits packs files into splits. Files are cut and packed as Spark does it, with one difference: a split owns whole
// row groups, each by the midpoint rule (parquet-java's filterFileMetaDataByMidpoint: start <= middle < end). Ranges
// without row groups are removed before packing, so that no task is empty. With Packing.Large, splits are larger.
//
// With Packing.Sorted, files are packed in the order of their smallest sort keys, and files without known keys come
// first. The reader can then determine early that no smaller key follows.
func Splits(files []File, p Packing) []model.Split {
	if p.PerFile {
		return splitPerFile(files)
	}
	maxSplit, last := p.limits(lists.Of(files, func(f File) int64 { return f.Size }))
	var ranges []Range
	// Most files are one range. A map would take four times the memory for them.
	ofFile, ofPart := make([][]int, len(files)), map[Range][]int{}
	owned := func(r Range) []int {
		if groups := ofFile[r.File]; groups != nil {
			return groups
		}
		return ofPart[r]
	}
	for i, f := range files {
		cut := CutFile(i, f.Size, maxSplit)
		for rg, g := range f.RowGroups {
			if g.Rows == 0 {
				continue
			}
			n := int((g.Start + g.Bytes/2) / max(maxSplit, 1))
			r := cut[min(n, len(cut)-1)]
			if len(owned(r)) == 0 {
				ranges = append(ranges, r)
			}
			if len(cut) == 1 {
				ofFile[i] = append(ofFile[i], rg)
			} else {
				ofPart[r] = append(ofPart[r], rg)
			}
		}
	}
	switch {
	case p.Sorted:
		slices.SortStableFunc(ranges, func(a, b Range) int {
			return bytes.Compare(files[a.File].sortMin(owned(a)), files[b.File].sortMin(owned(b)))
		})
	case !p.Ordered && p.FirstRows == nil:
		longestFirst(ranges)
	}
	var splits []model.Split
	for i, bin := range nextFit(ranges, maxSplit, last, p.OpenCost) {
		s := model.Split{Index: i, Chunks: make([]model.SplitChunk, 0, len(bin))}
		for _, r := range bin {
			s.Chunks = append(s.Chunks, files[r.File].Chunk(owned(r)))
			if p.FirstRows != nil {
				c := &s.Chunks[len(s.Chunks)-1]
				for _, rg := range owned(r) {
					c.Numbers = append(c.Numbers, p.FirstRows[r.File][rg])
				}
			}
		}
		for _, c := range s.Chunks {
			s.Rows += c.Rows
			s.Bytes += c.Bytes
		}
		splits = append(splits, s)
	}
	return splits
}

// splitPerFile returns a split for each file that has rows.
func splitPerFile(files []File) (splits []model.Split) {
	for _, f := range files {
		var groups []int
		for rg, g := range f.RowGroups {
			if g.Rows > 0 {
				groups = append(groups, rg)
			}
		}
		if len(groups) > 0 {
			c := f.Chunk(groups)
			splits = append(splits,
				model.Split{Index: len(splits), Chunks: []model.SplitChunk{c}, Rows: c.Rows, Bytes: c.Bytes})
		}
	}
	return splits
}

// Chunk returns the part of the file with some row groups.
func (f File) Chunk(rowGroups []int) model.SplitChunk {
	c := model.SplitChunk{
		Path: f.Path, RelPath: f.RelPath, FromPath: f.FromPath, FileSize: f.Size, ModTime: f.ModTime, ETag: f.ETag,
		RowGroups: rowGroups, SortMin: f.sortMin(rowGroups),
		Dialect: f.Dialect, Rewritten: f.Rewritten, KeepsName: f.KeepsName, Table: f.Table,
	}
	for _, rg := range rowGroups {
		if f.RowGroups[rg].Alone {
			c.Alone = append(c.Alone, rg)
		}
		c.Rows += f.RowGroups[rg].Rows
		c.Bytes += f.RowGroups[rg].Bytes
		if f.Records {
			c.Ranges = append(c.Ranges, model.ByteRange{Offset: f.RowGroups[rg].Start, Length: f.RowGroups[rg].Bytes})
		}
	}
	if f.Records {
		c.RowGroups = nil
	}
	return c
}

// sortMin returns the smallest sort key of several row groups, nil if one of them has no known key.
func (f File) sortMin(rowGroups []int) []byte {
	least := f.RowGroups[rowGroups[0]].SortMin
	for _, rg := range rowGroups[1:] {
		if k := f.RowGroups[rg].SortMin; bytes.Compare(k, least) < 0 {
			least = k
		}
	}
	return least
}

// Fuses reports whether one task reads all splits of a job.
func Fuses(conf *model.JobConf) bool {
	independent := conf.Partitioning.Kind == model.PartitionNone || conf.Grouped
	return conf.Execution == model.ExecutionFused && !independent
}

// Fuse makes the splits of a job's tasks from the planned splits. A fused job has one task that reads all splits in
// their order. If the job shuffles nothing, its tasks stay independent.
func Fuse(conf model.JobConf, splits []model.Split) []model.Split {
	if !Fuses(&conf) || len(splits) < 2 {
		return splits
	}
	var all model.Split
	for _, s := range splits {
		all.Chunks = append(all.Chunks, s.Chunks...)
		all.Rows += s.Rows
		all.Bytes += s.Bytes
	}
	return []model.Split{all}
}
