package compiled

import (
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// Receipts and tasks need these answers too, so package model computes them.

// Partitioning returns the partitioner, without the numbers and bounds that depend on the data.
func (j *Job) Partitioning() model.Partitioning { return j.Spec().Partitioning() }

// HasLayout reports whether the job names a partitioner.
func (j *Job) HasLayout() bool { return j.Spec().HasLayout() }

// MovesRows reports whether an option decides which rows share a file within a partition.
func (j *Job) MovesRows() bool {
	return j.N > 0 || j.ShuffleRows != "" || len(j.By)+len(j.RangeBy)+len(j.ClusterBy) > 0
}

// KeepsOrder reports whether all rows are one partition, in the order of the input.
func (j *Job) KeepsOrder() bool { return j.Spec().KeepsOrder() }

// DescribeLayout returns the partitioner and the order, for people.
func (j *Job) DescribeLayout() string { return j.Spec().Layout() }

// SortColumns returns SortWithin without the partition columns.
func (j *Job) SortColumns() []string { return j.Spec().SortColumns() }

// SortOrders returns the direction of each column; nil if all ascend.
func (j *Job) SortOrders(columns []string) []model.SortOrder { return j.given.SortOrders(columns) }

// Renames returns the columns that get other names. It is empty before Resolved.
func (j *Job) Renames() model.Renames { return j.given.Renames() }

// ExcludedColumns returns the columns of the input that Select leaves out by name. It is empty before Resolved.
func (j *Job) ExcludedColumns() []string { return j.given.ExcludedColumns() }

// UniqueByAll reports whether whole rows are compared in place of a key.
func (j *Job) UniqueByAll() bool { return j.Spec().UniqueByAll() }

// HasExpressions reports whether an option has a term such as "a as b".
func (j *Job) HasExpressions() bool { return j.Spec().HasExpressions() }

// ColumnOptions returns the options that list columns, except Select.
func (j *Job) ColumnOptions() []model.ColumnOption { return j.Spec().ColumnOptions() }

// HiveColumns returns HiveTypes by column.
func (j *Job) HiveColumns() (map[string]string, error) { return j.Spec().HiveColumns() }

// AddsColumns reports whether the user permits new columns in a table.
func (j *Job) AddsColumns() bool { return j.given.AddsColumns() }

// NullIfEmpty returns the partition columns whose empty texts the user has asked to store as null.
func (j *Job) NullIfEmpty() []string { return j.given.NullIfEmpty() }

// InheritsPartitions reports whether PartitionBy comes from the output.
func (j *Job) InheritsPartitions() bool { return j.given.InheritsPartitions() }

// PlansSplits reports whether the user leaves the sizes of tasks to the plan.
func (j *Job) PlansSplits() bool { return j.given.PlansSplits() }

// PlansSharing reports whether the user leaves the buckets of the shuffle to the plan.
func (j *Job) PlansSharing() bool { return j.given.PlansSharing() }

// PlansFileSize reports whether the user leaves the size of files to a table.
func (j *Job) PlansFileSize() bool { return j.Spec().PlansFileSize() }

// RowGroupBytes returns the size of row groups with a number of leaves.
func (j *Job) RowGroupBytes(leaves int) int64 { return j.Spec().RowGroupBytes(leaves) }

// DeltaWithoutFormat reports whether the user may have taken the encoding --delta for the table format.
func (j *Job) DeltaWithoutFormat() bool { return j.Spec().DeltaWithoutFormat() }

// InCatalog returns the name of the table if a path is one in the catalog.
func (j *Job) InCatalog(path string) (string, bool) { return j.given.InCatalog(path) }

// NamesOutTable reports whether the options alone show that the output is a table.
func (j *Job) NamesOutTable() bool { return j.Spec().NamesOutTable() }

// KeyHash returns what the output stores for Name and Key.
func (j *Job) KeyHash() string { return j.given.KeyHash() }

// AppendedBefore returns why a repeated job has nothing to do.
func (j *Job) AppendedBefore() string { return j.given.AppendedBefore() }

// SettleTime returns how long a new file must be unchanged before it is read.
func (j *Job) SettleTime() time.Duration { return j.given.SettleTime() }

// QuietTime returns how long a partition must be unchanged before a schedule merges it; false without a schedule.
func (j *Job) QuietTime() (time.Duration, bool) { return j.given.QuietTime() }

// Expires returns the age at which snapshots expire; false if none do.
func (j *Job) Expires() (time.Duration, bool) { return j.given.Expires() }

// ModeName returns the mode as the user has written it, for messages.
func (j *Job) ModeName() string { return string(j.given.Mode) }

// SparkCreateTable returns the statement that creates SparkTable.
func (j *Job) SparkCreateTable(location string, columns []string) string {
	return j.Spec().SparkCreateTable(location, columns)
}

// Operation returns what a table must permit for the job.
func (j *Job) Operation() table.Mode {
	switch {
	case j.From == SmallFiles:
		return table.Compact
	case j.From == StoredRows:
		return table.DeleteRows
	case j.Rule == NewestWins:
		return table.Upsert
	case j.Replaces == ReplacePartitions:
		return table.OverwritePartitions
	case j.Replaces == ReplaceAll:
		return table.Overwrite
	}
	return table.Append
}

// OverwritesByName reports whether the job replaces only the files that fit its pattern with {value} or {input}.
func (j *Job) OverwritesByName() bool { return j.Replaces == ReplaceAll && j.FileName.FromData() }

// DeletesInOneDataset reports whether the user states that all files of a delete are one dataset, although their
// columns differ.
func (j *Job) DeletesInOneDataset() bool { return j.Rule == RemoveMatches && j.MergeSchema }

// DeletesFiles reports whether the job expires snapshots or removes orphans.
func (j *Job) DeletesFiles() bool { return j.ExpireSnapshots != "" || j.RemoveOrphans != "" }

// LaterFileWins reports whether the job is an upsert without versions, in which only the order of the files shows which
// row of a key is newer.
func (j *Job) LaterFileWins() bool { return j.Rule == NewestWins && len(j.NewestBy) == 0 }

// KeepsFeedOrder reports whether a file could undo the changes of later ones if a job loaded it after them. Versions do
// not prevent that for deletes, since a deleted row has none.
func (j *Job) KeepsFeedOrder() bool { return j.LaterFileWins() || j.DeleteWhere != "" }
