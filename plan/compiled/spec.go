package compiled

import (
	"cmp"

	"github.com/sluice-engine/sluice/model"
)

// StatedEncryption returns the rules of the submitter for new objects.
func (j *Job) StatedEncryption() []model.Encryption { return j.given.Encryption }

// Spec returns the job in the form of the wire and the command line, for tasks, publishers and messages. A step passes
// the result on, and reads nothing from it.
func (j *Job) Spec() *model.JobSpec {
	spec := j.given
	j.copyOptions(&spec)
	return &spec
}

// ForTasks returns Spec without the queries, as layout.Job.Options of a job that has another input or output than its
// user has named.
func (j *Job) ForTasks() *model.JobSpec {
	spec := j.Spec()
	spec.Inputs, spec.Stages = nil, nil
	return spec
}

// copyOptions does without eachOption, since it runs for each file: reflection took a tenth of a plan's time.
// TestSpecHasEveryOption keeps the list complete.
func (j *Job) copyOptions(s *model.JobSpec) {
	s.Input = j.Input
	s.Catalog = j.Catalog
	s.AsOf = j.AsOf
	s.WriterTimeZone = j.WriterTimeZone
	s.JobBytes = j.JobBytes
	s.Inputs = j.Inputs
	s.Stages = j.Stages
	s.Outgrown = j.Outgrown
	s.NewInput = j.NewInput
	s.Exclude = j.Exclude
	s.ReadList = j.ReadList
	s.FromNow = j.FromNow
	s.Changed = j.Changed
	s.Duplicates = j.Duplicates
	s.Settle = j.Settle
	s.MovedFrom = j.MovedFrom
	s.Again = j.Again
	s.AsTheyAre = j.AsTheyAre
	s.AllowLoss = j.AllowLoss
	s.KeepOptions = j.KeepOptions
	s.OnBadFile = j.OnBadFile
	s.PlainFiles = j.PlainFiles
	s.CompactAfter = j.CompactAfter
	s.CompactBusy = j.CompactBusy
	s.Unify = j.Unify
	s.DropFileNames = j.DropFileNames

	s.Select = j.Select
	s.Limit = j.Limit
	s.UniqueBy = j.UniqueBy
	s.NewestBy = j.NewestBy
	s.DeleteWhere = j.DeleteWhere
	s.Matching = j.Matching
	s.OnBadRecord = j.OnBadRecord
	s.MaxScratch = j.MaxScratch

	s.Base = j.Base
	s.Prefer = j.Prefer
	s.FileNameColumn = j.FileNameColumn
	s.MergeSchema = j.MergeSchema
	s.HiveTypes = j.HiveTypes
	s.Widen = j.Widen
	s.InputFormat = j.InputFormat
	s.Schema = j.Schema
	s.TextOptions = j.Text()
	s.LateTypes = j.Types.Late().Texts()

	s.PartitionBy = j.PartitionBy
	s.By = j.By
	s.N = j.N
	s.RangeBy = j.RangeBy
	s.ClusterBy = j.ClusterBy
	s.NoShuffle = j.NoShuffle
	s.SortWithin = j.SortWithin
	s.ShuffleRows = j.ShuffleRows
	s.Rebalance = j.Rebalance
	s.InitialPartitionNum = j.InitialPartitionNum
	s.MinPartitionSize = j.MinPartitionSize
	s.WritePartitionColumns = j.WritePartitionColumns
	s.SplitSize = j.SplitSize
	s.OpenCost = j.OpenCost

	s.TargetFileSize = j.TargetFileSize
	s.MaxRowsPerFile = j.MaxRowsPerFile
	s.RowGroupSize = j.RowGroupSize
	s.Compression = j.Compression
	s.RowGroupRows = j.RowGroupRows
	s.Verify = j.Verify
	s.BloomFilter = j.BloomFilter
	s.NoFsync = j.NoFsync
	s.FileName = j.FileName
	s.SparkTable = j.SparkTable
	s.FileBuckets = j.FileBuckets
	s.Format = j.Format

	s.Name = j.Name
	s.Key = j.Key
	s.Out = j.Out
	s.OutTable = j.OutTable
	s.ExpireSnapshots = j.ExpireSnapshots
	s.RemoveOrphans = j.RemoveOrphans
	s.CleanLog = j.CleanLog
	s.DropDirectoryNames = j.DropDirectoryNames
	s.ReplaceWhere = j.ReplaceWhere
	s.Refill = j.Refill

	s.Where = cmp.Or(j.Where, j.Partitions)
}
