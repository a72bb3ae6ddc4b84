// Package compiled translates a model.JobSpec into what the job means: where its rows come from, which of them stay,
// how they are typed and laid out, and what they replace. Verbs and modes end here. The steps of a plan ask for these
// properties instead, so a guard that holds for one verb holds for every verb with the same property.
package compiled

import (
	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
)

// Job is what a job means. It never changes: a step that learns more about it, such as the codec of a table, returns a
// copy. An option that the plan only passes on has the name and the meaning that it has in model.JobSpec.
type Job struct {
	Source
	Rows
	Typing
	Layout
	Files
	Target
	Result

	// given also has what no step needs, such as the pool of the job.
	given model.JobSpec
	// respelled are the terms in the options that were typed in another way.
	respelled []respelling
	// InputName is set if the job reads one of several inputs of a query.
	InputName string
	// WhereMoves states that Where has the time of the job, so that it selects other rows tomorrow.
	WhereMoves bool
}

// Origin is where the rows of a job come from.
type Origin int

// The origins of rows.
const (
	AllFiles   Origin = iota // all files of the input, which may be a table
	NewFiles                 // the files of the input that the read list of the output selects
	Queries                  // the result of the last stage
	SmallFiles               // the files of the output that are worth merging
	StoredRows               // the files of the output that lose rows
)

// Source selects the files that a job reads.
type Source struct {
	From                          Origin
	Input, Exclude                []string
	Catalog, AsOf, WriterTimeZone string
	PlainFiles                    bool
	OnBadFile                     model.OnBadFile
	// Partitions is a condition on partition columns that limits a job in place; "" selects all.
	Partitions string

	// For Queries.
	Inputs map[string]model.InputPaths
	Stages []model.StageSpec
	// Outgrown states that one task has not been enough for a query.
	Outgrown bool
	// NewInput is the input of which only new files are read. The options for NewFiles apply to it.
	NewInput string

	// For NewFiles.
	ReadList, MovedFrom, Settle            string
	FromNow, Again, AllowLoss, KeepOptions bool
	AsTheyAre                              []string
	Changed                                model.Changed
	Duplicates                             model.Duplicates

	// For SmallFiles.
	JobBytes           model.Size
	CompactAfter       string
	CompactBusy, Unify bool
	DropFileNames      bool
}

// Rule decides which rows the output has after a job.
type Rule int

// The rules for rows.
const (
	AllRows       Rule = iota // all that meet Where
	OnePerKey                 // of these, the newest row of each key
	StoredWins                // the same, unless the output has the key already
	NewestWins                // the same, and stored rows compete with the new ones
	RemoveMatches             // the stored rows except those that Where or Matching selects
)

// Rows selects the rows and columns that a job writes.
type Rows struct {
	Rule                       Rule
	Where, Matching            string
	DeleteWhere                string
	Limit                      int64
	Select, UniqueBy, NewestBy []string
	OnBadRecord                model.OnBadRecord
	// MaxScratch also limits the keys that the plan compares.
	MaxScratch model.Size
}

// Typing is how files and their paths become typed columns.
type Typing struct {
	// TextOptions has no Types. Text returns it with them.
	model.TextOptions
	// Types are the values of the option type, and those that steps have added.
	Types                        coltype.List
	InputFormat                  model.Format
	Schema, Base, FileNameColumn string
	HiveTypes                    []string
	Prefer                       model.Prefer
	MergeSchema, Widen           bool

	schemaFiles *schemaFiles
}

// Layout decides into which file each row goes, and in which order.
type Layout struct {
	PartitionBy, By, RangeBy, ClusterBy, SortWithin []string
	N, InitialPartitionNum                          int
	NoShuffle, Rebalance, WritePartitionColumns     bool
	ShuffleRows                                     model.Seed
	MinPartitionSize, SplitSize, OpenCost           model.Size
}

// Files is how the new files are written.
type Files struct {
	Format                       model.Format
	Compression, SparkTable      string
	TargetFileSize, RowGroupSize model.Size
	MaxRowsPerFile, RowGroupRows int64
	BloomFilter                  []string
	FileName                     model.FileName
	FileBuckets                  model.FileBuckets
	Verify                       model.VerifyLevel
	NoFsync                      bool
}

// Replacing is what becomes of the data that the output has. A Rule can remove single rows besides.
type Replacing int

// The ways to treat the data of an output.
const (
	RefuseData        Replacing = iota // the job fails if there is any
	YieldToData                        // the job does nothing if there is any
	ReplaceNothing                     // the new files join it
	ReplacePartitions                  // the partitions of ReplaceWhere go, or else those that get rows
	ReplaceAll                         // all of it goes
	ReplaceRead                        // the files go that the job reads and writes again
)

// Target is the output, and what the job may remove there.
type Target struct {
	Out, OutTable                string
	Replaces                     Replacing
	ReplaceWhere                 string
	ExpireSnapshots              string
	RemoveOrphans                string
	DropDirectoryNames, CleanLog bool
	// Glue is set by Locate if Out is the directory of a table in Glue.
	Glue *glue.Table
	// File is the path of the single file that gets the rows from Out afterwards, if it can have neighbours.
	File string
	// Once makes the output store Name and Key with the rows, so that a repetition adds nothing.
	Once, Refill bool
	Name, Key    string
}

// Result is how the result of queries reaches the output.
type Result struct {
	// OwnInputs are the keys of Inputs that are the output.
	OwnInputs []string
	// IsStaged states that the queries have run, and that Input has their result.
	IsStaged bool
	// OfEarlierState states that they have read tables as of some earlier time.
	OfEarlierState bool
	// CSVCells are the columns of the result that only copy cells of CSV files.
	CSVCells []string
}

// StagesResult reports whether the job stores the result of its queries in temporary files, from which it continues
// like a job without queries.
func (j *Job) StagesResult() bool {
	return j.From == Queries && (j.QueriesOutput() || j.Spec().NeedsWholeResult())
}

// QueriesOutput reports whether the new rows are computed from the stored ones.
func (j *Job) QueriesOutput() bool { return len(j.OwnInputs) > 0 }

// InPlace reports whether the job has no other input than its output.
func (j *Job) InPlace() bool { return j.Replaces == ReplaceRead }

// HasReadList reports whether the job publishes the list of the files that it has read, with or without queries.
func (j *Job) HasReadList() bool { return j.From == NewFiles || j.NewInput != "" }

// AddsFiles reports whether the job keeps files of its output, which its own files must fit.
func (j *Job) AddsFiles() bool {
	return j.Replaces == ReplaceNothing || j.Replaces == ReplacePartitions
}

// NeedsEmpty reports whether the job writes only to an output without data.
func (j *Job) NeedsEmpty() bool { return j.Replaces == RefuseData || j.Replaces == YieldToData }

// Removes reports whether the job is meant to remove whole files.
func (j *Job) Removes() bool { return !j.NeedsEmpty() && j.Replaces != ReplaceNothing }

// ChangesRows reports whether the plan must search for the rows that the job leaves out or removes.
func (j *Job) ChangesRows() bool { return j.Rule != AllRows }
