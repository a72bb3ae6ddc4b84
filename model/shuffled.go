package model

import "sort"

// A job that shuffles rows into directories numbers the rows of each directory apart, and permutes these numbers. The
// plan has counted them, so it knows every partition. The partitions of all directories have consecutive numbers.

// ShuffledDirectory is a directory whose rows have a random order of their own.
type ShuffledDirectory struct {
	// Path is the result of Partitioning.OfDirectories. The output can spell it differently.
	Path []byte `json:"path"`
	Rows int64  `json:"rows"`
	// First is the number of its first partition, and Files the number of its partitions.
	First int `json:"first"`
	Files int `json:"files"`
	// Parts is the number of buckets that each of its partitions uses, of Partitioning.Parts. The others stay empty.
	Parts int `json:"parts"`
}

// DirectoryRows is a number of rows of one of Partitioning.Directories.
type DirectoryRows struct {
	Directory int   `json:"directory"`
	Rows      int64 `json:"rows"`
}

// ShufflesDirectories reports whether each directory gets its rows in a random order.
func (p *Partitioning) ShufflesDirectories() bool {
	return p.Kind == PartitionShuffled && len(p.PartitionBy) > 0
}

// FindsDirectories reports whether only the tasks learn which directories, and so how many partitions, the job has.
func (p *Partitioning) FindsDirectories() bool {
	return len(p.PartitionBy) > 0 && !p.ShufflesDirectories()
}

// OfDirectories returns the partitioning that has one partition for each directory, in Sluice's own spelling.
func (p *Partitioning) OfDirectories() Partitioning {
	return Partitioning{Kind: PartitionValue, Buckets: 1, PartitionBy: p.PartitionBy, Fields: p.Fields, Periods: p.Periods,
		NullIfEmpty: p.NullIfEmpty, KeepColumns: p.KeepColumns}
}

// DirectoryOf returns the index in Directories for the number of a partition; 0 if there are none.
func (p *Partitioning) DirectoryOf(number uint32) int {
	return max(sort.Search(len(p.Directories), func(i int) bool { return p.Directories[i].First > int(number) })-1, 0)
}

// NumUsedBuckets returns NumBuckets without those that the plan leaves empty.
func (p *Partitioning) NumUsedBuckets() (n int) {
	if len(p.Directories) == 0 {
		return p.NumBuckets()
	}
	for _, d := range p.Directories {
		n += d.Files * d.Parts
	}
	return n
}

// WithNumber returns the key of a whole partition as users know it: with its number in its directory as the bucket.
func (p *Partitioning) WithNumber(k PartitionKey) PartitionKey {
	if len(p.Directories) == 0 {
		return p.Ring().WithNumber(k)
	}
	k.Bucket -= uint32(p.Directories[p.DirectoryOf(k.Bucket)].First)
	return k
}
