package model

import "strings"

// TablePrefix precedes the name of a table in a catalog where a job otherwise has a path: "table:db.events".
const TablePrefix = "table:"

// TableName returns the name of the table in an input or an output. ok is false for a path or a URL.
func TableName(path string) (name string, ok bool) { return strings.CutPrefix(path, TablePrefix) }

// TableFormat is a format of tables that jobs can read and write.
type TableFormat string

// The formats of tables.
const (
	TableIceberg TableFormat = "iceberg"
	TableDelta   TableFormat = "delta"
	// TableHive is a directory of files whose columns and partitions are in Glue.
	TableHive TableFormat = "hive"
)

// TableReading specifies how a task reads the files of a table. Here and in the other types for tasks, a value is in
// Parquet's encoding PLAIN, without a length, and has the current type of its column. Paths are absolute, or URLs.
type TableReading struct {
	// Columns are the columns of the table, with the names that they have in the job.
	Columns TableColumns `json:"columns"`
	// Keys are the columns that Equality refers to, inside their structs. The table may have dropped them.
	Keys TableColumns `json:"keys,omitzero"`
	// ByID reads a file that has field ids by these. ByName reads other files by TableField.Names. A file to which neither
	// applies is refused.
	ByID   bool `json:"by_id,omitempty"`
	ByName bool `json:"by_name,omitempty"`
	// Format selects the rules in which the readers of the formats differ.
	Format TableFormat `json:"format"`
	// Equality are the equality delete files that may apply to a file of the job.
	Equality []EqualityDelete `json:"equality,omitempty"`
}

// TableColumns describes columns of a table.
type TableColumns struct {
	// Schema is encoded like JobConf.InputSchema. Lists and maps have three levels. Its field ids have no meaning.
	Schema []byte `json:"schema,omitempty"`
	// Fields has an element for each column of Schema.
	Fields []TableField `json:"fields,omitempty"`
}

// TableField states how a column, or a part of one, is found in the files of a table.
type TableField struct {
	ID int `json:"id"` // unique in the table
	// Names are the names that the field can have in files.
	Names []string `json:"names,omitempty"`
	// Default is the value in files that lack the field, if HasDefault is set. The values of a struct are in its Fields.
	Default    []byte  `json:"default,omitempty"`
	HasDefault bool    `json:"has_default,omitempty"`
	Lineage    Lineage `json:"lineage,omitempty"`
	// Fields are the fields of a struct, the element of a list, or the key and the value of a map.
	Fields []TableField `json:"fields,omitempty"`
}

// Lineage marks a column whose missing values follow from the file of a row. It is empty for other columns.
type Lineage string

// The columns that identify a row, and the commit that changed it last.
const (
	LineageRowID   Lineage = "row_id"  // TableFile.FirstRowID plus the position of the row
	LineageVersion Lineage = "version" // TableFile.Sequence
)

// TableFile is what a table records about a data file that a task reads.
type TableFile struct {
	// Name is the path as position delete files spell it; empty if there are no Positions.
	Name string `json:"name,omitempty"`
	// Rows includes deleted rows. It is 0 if the table does not record it.
	Rows int64 `json:"rows,omitempty"`
	// Sequence is Iceberg's data sequence number, or Delta's default commit version of rows.
	Sequence int64 `json:"sequence,omitempty"`
	// Partition is equal for two files if they have the same spec and the same partition values.
	Partition string `json:"partition,omitempty"`
	// Constants are the values of columns that follow from the partition.
	Constants []TableConstant `json:"constants,omitempty"`
	// FirstRowID is the id of the first row, if HasRowIDs is set.
	FirstRowID int64 `json:"first_row_id,omitempty"`
	HasRowIDs  bool  `json:"has_row_ids,omitempty"`
	// Positions are the position delete files that apply; none if there is a Vector.
	Positions []DeleteFile    `json:"positions,omitempty"`
	Vector    *DeletionVector `json:"vector,omitempty"`
}

// TableConstant is the value that a field has in all rows of a file.
type TableConstant struct {
	ID    int    `json:"id"`
	Value []byte `json:"value,omitempty"`
	Null  bool   `json:"null,omitempty"`
}

// DeleteFile is a Parquet file with the positions of deleted rows.
type DeleteFile struct {
	Path string `json:"path"`
	Size int64  `json:"size"`
}

// DeletionVector is a bitmap of the deleted rows of one file. It is Inline, or a part of the file at Path: a length of
// four bytes at Offset, a magic number and the bitmap, which have Bytes together, and a checksum of four bytes.
type DeletionVector struct {
	Path   string `json:"path,omitempty"`
	Offset int64  `json:"offset,omitempty"`
	Bytes  int64  `json:"bytes,omitempty"`
	Inline []byte `json:"inline,omitempty"` // the magic number and the bitmap
	Rows   int64  `json:"rows"`             // number of deleted rows
}

// EqualityDelete is a Parquet file with the keys of deleted rows. It applies to the data files with a lower Sequence
// that have its Partition, or any partition if it is Global.
type EqualityDelete struct {
	Path      string `json:"path"`
	Size      int64  `json:"size"`
	Rows      int64  `json:"rows"`
	Sequence  int64  `json:"sequence"`
	Partition string `json:"partition,omitempty"`
	Global    bool   `json:"global,omitempty"`
	IDs       []int  `json:"ids"` // of the key fields
}

// TableWriting specifies the files that a job adds to a table.
type TableWriting struct {
	// Record is the location of the job's record in the table, from which its commit is continued. Tasks do not read it.
	Record string `json:"record,omitempty"`
	// FileSchema is the schema in the footers, encoded like JobConf.InputSchema. It has the leaves of InputSchema that are
	// written, with their order, types and levels, but with the names and field ids of the table's files. If it is empty,
	// InputSchema applies.
	FileSchema []byte `json:"file_schema,omitempty"`
	// Metrics has an element for each leaf of the files.
	Metrics []MetricsMode `json:"metrics,omitempty"`
	// Defaults are the values of the leaves that new rows lack.
	Defaults []LeafDefault `json:"defaults,omitempty"`
	// Omitted are the columns of the table that the job does not select. New rows lack them even if the input has them.
	Omitted []string `json:"omitted,omitempty"`
	// PlainNames limits the paths of the files to characters that a URI contains without an escape.
	PlainNames bool `json:"plain_names,omitempty"`
	// Tag distinguishes this plan from other plans of the job. If it is set, each attempt writes its files under final
	// names that contain an OwnID, and nothing is written outside of the table. If it is "", and on an executor that
	// does not know it, files are staged as for a directory.
	Tag string `json:"tag,omitempty"`
	// Staged makes the attempts of a plan with a Tag stage their files nevertheless, inside the table.
	Staged bool `json:"staged,omitempty"`
	// Private makes attempts create the files on a disk for their owner only. They get their access before the commit.
	Private bool `json:"private,omitempty"`
	// Hashed is set if the paths of files with an OwnID begin with a hash.
	Hashed *HashedPaths `json:"hashed,omitempty"`
	// Lengths are the limits for texts in new rows.
	Lengths []LeafLength `json:"lengths,omitempty"`
	// AnyZone states that the table has one type for timestamps with and without a zone, and takes the latter for UTC.
	AnyZone bool `json:"any_zone,omitempty"`
	// HasDeletes lets new rows be null in required top-level columns, where they are then read as zeros. The search has
	// shown that these rows are deletes, so masks leave them out.
	HasDeletes bool `json:"has_deletes,omitempty"`
	// BloomFilters are those that the table specifies, in addition to JobSpec.BloomFilter. GroupRows is its limit for the
	// rows of a row group, or 0. StatedGroupBytes reports that it specifies their size.
	BloomFilters     []LeafBloom `json:"bloom_filters,omitempty"`
	GroupRows        int64       `json:"group_rows,omitempty"`
	StatedGroupBytes bool        `json:"stated_group_bytes,omitempty"`
	// Derived is Reading.Derived for the result of a program, because the Reading of such a task is that of its input.
	Derived []string `json:"derived,omitempty"`
	// Encryption applies to all objects that the job writes in the table, not only to the data files.
	Encryption []Encryption `json:"encryption,omitempty"`
}

// ShapesGroups reports whether the table specifies anything for row groups. t may be nil.
func (t *TableWriting) ShapesGroups() bool {
	return t != nil && (len(t.BloomFilters) > 0 || t.GroupRows > 0 || t.StatedGroupBytes)
}

// LeafBloom specifies the Bloom filters of a leaf of the files. Zero values select the defaults.
type LeafBloom struct {
	Leaf int `json:"leaf"`
	// Rate is the share of missing values for which a filter reports that they may exist.
	Rate float64 `json:"rate,omitempty"`
	// Values is the number of different values for which a filter is made; by default that in its row group.
	Values   int64 `json:"values,omitempty"`
	MaxBytes int64 `json:"max_bytes,omitempty"`
}

// LeafLength is the most characters that a value in a leaf of JobConf.InputSchema may have.
type LeafLength struct {
	Leaf int `json:"leaf"`
	Max  int `json:"max"`
}

// MetricsMode selects what a table records about a leaf of each file.
type MetricsMode struct {
	Counts bool `json:"counts,omitempty"`
	Bounds bool `json:"bounds,omitempty"`
	// Length limits a bound to a number of characters, or of bytes if it is not text; 0 means no limit.
	Length int `json:"length,omitempty"`
}

// LeafDefault is the value of a leaf of JobConf.InputSchema in rows that lack it.
type LeafDefault struct {
	Leaf  int    `json:"leaf"`
	Value []byte `json:"value"`
}

// SortOrder is the direction of a sort column. The zero value is ascending, with nulls first.
type SortOrder struct {
	Descending bool `json:"descending,omitempty"`
	NullsLast  bool `json:"nulls_last,omitempty"`
}

// PartitionField computes a partition value of a table from a leaf.
type PartitionField struct {
	Source []string `json:"source"` // path of the leaf in JobConf.InputSchema
	// Transform is identity, bucket[N], truncate[W], year, month, day, hour or void.
	Transform string `json:"transform"`
	// EmptyIsNull makes an empty text null.
	EmptyIsNull bool `json:"empty_is_null,omitempty"`
}

// FileMetrics is what a task reports about a file that it has staged for a table.
type FileMetrics struct {
	// Partition is the PartitionKey.Path of the rows. In a compaction it is the directory in SplitChunk.RelPath.
	Partition string `json:"partition"`
	// Rewritten reports that the file replaces one of the table; see PartitionFile. Partition is then as in a compaction.
	Rewritten bool `json:"rewritten,omitempty"`
	// Original is the path of the file that it replaces then.
	Original string `json:"original,omitempty"`
	// Values has the value of each of Partitioning.Fields; nil is null.
	Values [][]byte `json:"values,omitempty"`
	// Splits are the offsets of the row groups.
	Splits []int64 `json:"splits,omitempty"`
	// Columns has an element for each leaf of the file.
	Columns []LeafMetrics `json:"columns,omitempty"`
}

// LeafMetrics describes the values of a leaf in a file, as far as its MetricsMode selects them.
type LeafMetrics struct {
	Bytes  int64 `json:"bytes"`
	Values int64 `json:"values"` // includes nulls and NaN
	Nulls  int64 `json:"nulls"`
	NaNs   int64 `json:"nans"`
	// Lower and Upper are bounds of the values other than NaN; nil if there is none. An empty slice is an empty text.
	Lower []byte `json:"lower"`
	Upper []byte `json:"upper"`
}

// TableReceipt describes the table that a job has changed.
type TableReceipt struct {
	Format TableFormat `json:"format"`
	Name   string      `json:"name"` // in the catalog, or the directory
	// Location is the directory that the metadata of the table names.
	Location string `json:"location,omitempty"`
	// Before is the snapshot or version that the job has read, and After the one that it has committed; "" for none. They
	// are texts because many readers of JSON lose digits of numbers above 2^53.
	Before string `json:"snapshot_before,omitempty"`
	After  string `json:"snapshot_after,omitempty"`
	// DeleteFiles is the number of delete files and deletion vectors that the commit has removed from the table.
	DeleteFiles int64 `json:"delete_files_removed,omitempty"`
	// Expired is the number of snapshots that were expired, or of the commits that were removed from the log of Delta.
	// ExpiredFiles and ExpiredBytes are all removed files.
	Expired      int64 `json:"snapshots_expired,omitempty"`
	ExpiredFiles int64 `json:"expired_files,omitempty"`
	ExpiredBytes int64 `json:"expired_bytes,omitempty"`
	// OrphanFiles and OrphanBytes are the files that JobSpec.RemoveOrphans has removed.
	OrphanFiles int64 `json:"orphan_files,omitempty"`
	OrphanBytes int64 `json:"orphan_bytes,omitempty"`
	// LaterFiles is the number of files that a compaction has left to the next job: because of their number
	// or total size, or because another writer has changed their partitions.
	LaterFiles int64 `json:"files_left,omitempty"`
	// CreatedIn is the location of the table if the job has created it. CreatedCatalog is set if the job has also created
	// its SQL catalog, and has the form "NAME in DATABASE".
	CreatedIn      string `json:"created_in,omitempty"`
	CreatedCatalog string `json:"created_catalog,omitempty"`
}
