package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// PartitionerKind selects how the partition number of a row is determined.
type PartitionerKind string

// The partitioners. If PartitionBy has columns, a partition is the pair of number and values.
const (
	PartitionValue      PartitionerKind = "value"
	PartitionHash       PartitionerKind = "hash"
	PartitionRange      PartitionerKind = "range"
	PartitionRoundRobin PartitionerKind = "round_robin"
	PartitionNone       PartitionerKind = "none"
	// PartitionShuffled gives each row a random place among all rows of its directory, and each partition there an equal
	// number of places.
	PartitionShuffled  PartitionerKind = "shuffled"
	PartitionDirectory PartitionerKind = "directory" // the directory of the row's file, relative to the input
	// PartitionSparkBucket is PartitionDirectory for bucketed Spark tables: a partition has the files of one bucket in a
	// directory. It is a partitioner of its own so that executors that do not know it refuse the job instead of mixing the
	// buckets.
	PartitionSparkBucket PartitionerKind = "spark_bucket"
	// PartitionHiveBucket is PartitionSparkBucket that also finds the buckets of Hive, Trino, Presto and Athena.
	PartitionHiveBucket PartitionerKind = "hive_bucket"
	// PartitionFile gives each file one new file in its directory, with the same order, row groups and metadata.
	PartitionFile PartitionerKind = "file"
)

// Partitioning describes how rows are assigned to partitions.
type Partitioning struct {
	Kind PartitionerKind `json:"kind"`
	N    int             `json:"n,omitempty"`  // partitions of hash, range and round_robin
	By   []string        `json:"by,omitempty"` // columns of hash and range
	// Orders has an element for each of By if the ranges of one of them do not ascend with nulls first.
	Orders []SortOrder `json:"orders,omitempty"`
	// Long are columns of By whose integers are hashed as 64-bit ones, so that equal numbers of columns with different
	// types have the same partition.
	Long        []string `json:"long,omitempty"`
	PartitionBy []string `json:"partition_by,omitempty"` // columns that become directories
	// Fields are set for new rows of a table. They compute the values, and PartitionBy has only their names.
	Fields []PartitionField `json:"fields,omitempty"`
	// Periods are the frequencies of the columns of PartitionBy that are periods of pandas, "" for others. The names of
	// their directories contain the texts of pandas, such as 2024Q1, instead of numbers. Empty if there is none.
	Periods []string `json:"periods,omitempty"`
	// Spelled are names of existing directories, such as hour=2026-03-02T10%3A00%3A00, that their values get in place of
	// Sluice's own.
	Spelled []string `json:"spelled,omitempty"`
	// NullIfEmpty are the columns of PartitionBy whose empty texts go to the partition of null. In other columns they get
	// a directory such as team= if KeepsEmptyText is set, and otherwise fail the job. Iceberg always keeps them.
	NullIfEmpty    []string `json:"null_if_empty,omitempty"`
	KeepsEmptyText bool     `json:"keeps_empty_text,omitempty"`
	Buckets        int      `json:"buckets,omitempty"` // buckets of value
	// MaxValues is how many values have partitions of their own in a map task, 0 for all. The rows of
	// further ones are in one partition for each bucket, SharedPath, until they are written.
	MaxValues int `json:"max_values,omitempty"`
	// TwoLevels makes the plan decide which values share pages, in a staged job of the kind value: the values with the
	// paths in Own have partitions of their own in every map task, and no others. MaxValues is then 1, for executors
	// that ignore these fields.
	TwoLevels bool     `json:"two_levels,omitempty"`
	Own       [][]byte `json:"own,omitempty"`
	// OwnSlices states that all executors of the job follow Own, so that these values can be sliced.
	OwnSlices bool `json:"own_slices,omitempty"`
	// Band is the number of neighbouring buckets whose partitions share pages in a staged job, except those in Own; 0
	// means that there are no bands. A reduce task separates them, on scratch if they do not fit into its memory.
	Band int `json:"band,omitempty"`
	// Spread is the least number of buckets of a numbered partitioner with directories, in a shuffle. The bucket of a
	// partition then depends on its directory, too, so that more tasks than N can write; see Ring. 0 means that the
	// bucket is the number.
	Spread int `json:"spread,omitempty"`
	// KeepColumns says that the columns of PartitionBy stay in the files, too.
	KeepColumns bool `json:"keep_columns,omitempty"`
	// RowGroups says that round_robin puts all rows of a row group into one partition, so that its pages can be copied.
	RowGroups bool `json:"row_groups,omitempty"`
	// Coalesce permits to combine neighbouring partitions, and Rebalance to divide large ones.
	Coalesce  bool `json:"coalesce,omitempty"`
	Rebalance bool `json:"rebalance,omitempty"`
	// MinBytes is the size below which Coalesce always combines a partition with a neighbour.
	MinBytes int64 `json:"min_bytes,omitempty"`
	// Merges makes one partition of all buckets of hash or range in a directory, unless Divided has the directory.
	Merges  bool           `json:"merges,omitempty"`
	Divided []DividedValue `json:"divided,omitempty"`
	// Bounds are sort keys between the partitions of range, ascending. Partition i has the keys above bound i-1 and up
	// to bound i.
	Bounds [][]byte `json:"bounds,omitempty"`
	// Grid is set if the ranges are positions on a curve through all columns of By. It contains the bounds of the steps
	// of each column, and Bounds contains positions.
	Grid [][][]byte `json:"grid,omitempty"`
	// Curves divide the directories of a compaction that clusters by the columns By. Any other directory is one partition.
	Curves []Curve `json:"curves,omitempty"`
	// Parts is the number of buckets of each partition of range and shuffled, each small enough to be put into order in
	// memory. Map tasks then leave the rows of a bucket in the order of the input, and the bucket is sorted once, when
	// all of its rows have arrived. Bounds are the bounds of the buckets. 0 means that a partition is one bucket, of
	// which map tasks sort what they have, and merge it later.
	Parts int `json:"parts,omitempty"`
	// Seed and Rows determine the order of shuffled: that of the rows' numbers, 0 to Rows-1; see package permutation.
	Seed Seed  `json:"seed,omitempty"`
	Rows int64 `json:"rows,omitempty"`
	// Directories are set for shuffled with PartitionBy. N and Rows are then the sums over them.
	Directories []ShuffledDirectory `json:"directories,omitempty"`
}

// DividedValue is a directory whose rows fill several files. Neighbouring buckets are merged between its cuts.
type DividedValue struct {
	Path []byte `json:"path"`
	// Cuts are the first buckets of its partitions except the first one, ascending.
	Cuts []int `json:"cuts"`
}

// Limits of ranges. The bounds are part of the plan that every task receives. A bound has at most MaxBoundBytes, unless
// neighbouring keys begin with the same bytes; all bounds together have at most MaxAllBoundBytes.
const (
	MaxRanges         = 4096
	MaxClusterColumns = 6
	MaxBoundBytes     = 64
	MaxAllBoundBytes  = 1 << 20
)

// Dropped returns the columns that are not written to the files. They include all columns of a TimePart.
func (p Partitioning) Dropped() []string {
	if !p.KeepColumns {
		return p.PartitionBy
	}
	var out []string
	for _, name := range p.PartitionBy {
		if _, ok := ParseTimePart(name); ok && len(p.Fields) == 0 {
			out = append(out, name)
		}
	}
	return out
}

// Numbered reports whether partitions have numbers. The number is the bucket, except with Parts or Spread.
func (p Partitioning) Numbered() bool {
	return p.Kind == PartitionHash || p.Kind == PartitionRange || p.Kind == PartitionRoundRobin ||
		p.Kind == PartitionShuffled
}

// PartitionOf returns the number of the partition that a bucket of a numbered partitioner belongs to.
func (p Partitioning) PartitionOf(bucket uint32) uint32 { return bucket / uint32(max(p.Parts, 1)) }

// KeyOfPartition returns the key of the partition that a bucket belongs to.
func (p Partitioning) KeyOfPartition(k PartitionKey) PartitionKey {
	return PartitionKey{Bucket: p.PartitionOf(k.Bucket), Path: k.Path}
}

// WithParts returns the partitioning with fewer parts for each partition. 0 means that map tasks sort the rows.
func (p Partitioning) WithParts(parts int) Partitioning {
	if p.Parts == 0 || parts >= p.Parts {
		return p
	}
	var bounds [][]byte
	for i := range len(p.Bounds)/p.Parts + 1 {
		for k := 1; k <= max(parts, 1); k++ {
			if at := i*p.Parts + k*p.Parts/max(parts, 1) - 1; at < len(p.Bounds) {
				bounds = append(bounds, p.Bounds[at])
			}
		}
	}
	p.Bounds, p.Parts = bounds, parts
	return p
}

// Joins reports whether each reduce task writes one partition, which consists of one or several buckets or of a part of
// a bucket. With bands, a task combines the small partitions of each band by itself.
func (p Partitioning) Joins() bool { return p.Coalesce && len(p.PartitionBy) == 0 && p.Band == 0 }

// NumBuckets returns the number of buckets. PartitionKey.Bucket is always smaller.
func (p Partitioning) NumBuckets() int {
	switch {
	case p.Numbered():
		return max(p.N*max(p.Parts, 1), p.Spread)
	case p.Kind == PartitionValue, p.InPlace():
		return p.Buckets
	}
	return 1
}

// InPlace reports whether rows stay in the directory of their file.
func (p Partitioning) InPlace() bool {
	return p.Kind == PartitionDirectory || p.Kind == PartitionSparkBucket || p.Kind == PartitionHiveBucket
}

func (p Partitioning) String() string {
	var s string
	switch p.Kind {
	case PartitionHash:
		s = fmt.Sprintf("hash(%d, %s)", p.N, strings.Join(p.By, ", "))
	case PartitionRange:
		terms := slices.Clone(p.By)
		for i, o := range p.Orders {
			terms[i] = o.Term(terms[i])
		}
		s = fmt.Sprintf("range(%d, %s)", p.N, strings.Join(terms, ", "))
		if len(p.Grid) > 0 {
			s = fmt.Sprintf("cluster(%d, %s)", p.N, strings.Join(p.By, ", "))
		}
	case PartitionRoundRobin:
		s = fmt.Sprintf("round_robin(%d)", p.N)
	case PartitionShuffled:
		s = fmt.Sprintf("shuffled(seed %s)", p.Seed)
	case PartitionNone:
		s = "none"
	case PartitionDirectory, PartitionSparkBucket, PartitionHiveBucket:
		s = "as it was"
		if len(p.By) > 0 {
			s += ", clustered by " + strings.Join(p.By, ", ")
		}
	}
	if len(p.PartitionBy) > 0 {
		v := "value(" + strings.Join(p.PartitionBy, ", ") + ")"
		if s == "" {
			return v
		}
		return s + " x " + v
	}
	return s
}

// Partitioning returns the partitioner that the options describe. The bounds of ranges, and N if it was not given,
// depend on the data and are missing.
func (s *JobSpec) Partitioning() Partitioning {
	p := Partitioning{PartitionBy: s.PartitionBy, KeepColumns: s.WritePartitionColumns, NullIfEmpty: s.nullIf}
	if s.FileName.HasValue() { // both share one file, which has the column
		p.NullIfEmpty = s.PartitionBy
	}
	if len(s.PartitionBy) > 0 {
		p.MaxValues = s.MaxPartitionValues
	}
	switch {
	case s.Mode == ModeCompact:
		p.Kind, p.Buckets = PartitionDirectory, s.Buckets
	case s.NoShuffle:
		p.Kind = PartitionNone
	case len(s.By) > 0:
		p.Kind = PartitionHash
		p.By = s.By
		p.N = s.N
		if p.N == 0 {
			p.N = cmp.Or(s.InitialPartitionNum, DefaultInitialPartitionNum)
			p.Coalesce = true
			p.Rebalance = s.Rebalance
			p.MinBytes = int64(cmp.Or(s.MinPartitionSize, min(DefaultMinPartitionSize, s.TargetFileSize/4)))
		}
	case len(s.RangeBy) > 0:
		p.Kind = PartitionRange
		p.By, p.Orders = s.RangeBy, s.SortOrders(s.RangeBy)
		p.N = max(s.N, 1)
	case len(s.ClusterBy) > 0:
		p.Kind = PartitionRange
		p.By = s.ClusterBy
		p.N = max(s.N, 1)
	case s.ShuffleRows != "":
		p.Kind, p.N = PartitionShuffled, max(s.N, 1)
		p.Seed, p.Parts = s.ShuffleRows, 1
	case s.N > 0:
		p.Kind, p.N = PartitionRoundRobin, s.N
	case s.KeepsOrder():
		p.Kind, p.N = PartitionRoundRobin, 1
	default:
		p.Kind, p.Buckets = PartitionValue, s.Buckets
	}
	return p
}

// HasLayout reports whether the options select a partitioner.
func (s *JobSpec) HasLayout() bool {
	return s.NoShuffle || s.N > 0 || s.ShuffleRows != "" ||
		len(s.PartitionBy)+len(s.By)+len(s.RangeBy)+len(s.ClusterBy) > 0
}

// KeepsOrder reports whether all rows are one partition, which has them in the order of the input unless it is sorted.
// The plan can still give such a job the partition columns of its output.
func (s *JobSpec) KeepsOrder() bool {
	return !s.HasLayout() && len(s.Stages) == 0 && s.Mode != ModeCompact
}
