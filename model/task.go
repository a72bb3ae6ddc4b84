package model

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
)

// TaskKind selects the operator that a task runs.
type TaskKind string

// A map task writes a map output: it reads a split or, in a job with programs, a range of partitions. A reduce task
// reads a range of partitions from all map outputs and stages files. A direct task reads a split and stages files
// without a shuffle.
const (
	TaskMap    TaskKind = "map"
	TaskReduce TaskKind = "reduce"
	TaskDirect TaskKind = "direct"
)

// SplitChunk is a part of one input file that consists of whole row groups.
type SplitChunk struct {
	Path    string `json:"path"`     // absolute
	RelPath string `json:"rel_path"` // relative to the input; the start of round robin depends on it
	// FromPath are columns whose values are taken from the directories in RelPath, although the file contains the
	// columns.
	FromPath []string `json:"from_path,omitempty"`
	FileSize int64    `json:"file_size"`
	ModTime  int64    `json:"mod_time"` // Unix nanoseconds; a file with another time or FileSize has changed
	// of an object in an object store; reading fails if the object has another ETag
	ETag      string `json:"etag,omitempty"`
	RowGroups []int  `json:"row_groups"`
	Rows      int64  `json:"rows"`
	Bytes     int64  `json:"bytes"` // compressed bytes of the row groups
	// Alone are the RowGroups that probably contain a whole partition each.
	Alone []int `json:"alone,omitempty"`
	// Ranges are the byte ranges to read from a file that is not Parquet. RowGroups is then empty, and Rows is an
	// estimate.
	Ranges []ByteRange `json:"ranges,omitempty"`
	// Dialect is the number of the file's dialect in JobConf.Dialects, from 1. 0 means that only the options apply.
	Dialect int `json:"dialect,omitempty"`
	// Rewritten states that the file is a Parquet file of the output, whose rows are written again. Options that leave out
	// input do not apply to it.
	Rewritten bool `json:"rewritten,omitempty"`
	// KeepsName states that the chunk is a whole file of the output, and alone in its split. It becomes one file with
	// the same name, whatever the job says about the names and sizes of its files; see KeptName.
	KeepsName bool `json:"keeps_name,omitempty"`
	// Numbers has the number, among all rows of the job, of the first row in each of RowGroups or Ranges. It is set if
	// the partitioner is shuffled. Rows that the job leaves out have no number.
	Numbers []int64 `json:"numbers,omitempty"`
	// Masks has an element for each of RowGroups or Ranges if the job leaves out some of their rows; else it is empty.
	Masks []Mask `json:"masks,omitempty"`
	// SortMin is a lower bound of the sort keys in the row groups; nil if it is unknown.
	SortMin []byte `json:"sort_min,omitempty"`
	// Hosts are the ids of the hosts that are near the file, the nearest first. It is empty if all hosts are equally
	// near, as with a shared file system or an object store.
	Hosts []string `json:"hosts,omitempty"`
	// Table is set for a file of a table.
	Table *TableFile `json:"table,omitempty"`
}

// Split is the input of one map task.
type Split struct {
	Index  int          `json:"index"`
	Chunks []SplitChunk `json:"chunks"`
	Rows   int64        `json:"rows"`
	Bytes  int64        `json:"bytes"`
	// SliceRows is set if the split is one of several into which a job with JobConf.Grouped divides a partition. It is the
	// number of rows that the task writes, so that it can divide them evenly among its files. Slice is the number of the
	// split in its partition, from 0.
	SliceRows int64 `json:"slice_rows,omitempty"`
	Slice     int   `json:"slice,omitempty"`
	// Before has the rows of earlier splits, for those of Partitioning.Directories that this split continues.
	Before []DirectoryRows `json:"before,omitempty"`
}

// Execution selects how rows are moved from their split to their file.
type Execution string

// In staged execution, map tasks write map outputs, and reduce tasks fetch them and write files. In fused execution,
// one task in one process does both, and rows stay in its memory if they fit.
const (
	ExecutionStaged Execution = "staged"
	ExecutionFused  Execution = "fused"
)

// JobConf contains what all tasks of a job need: the options in Spec, and what the plan computed from them and from the
// input. In JSON and in messages, the fields of Reading and Writing are fields of JobConf.
type JobConf struct {
	Job  JobID  `json:"job"`
	UUID string `json:"uuid"` // in the names of output files

	// Spec holds the user's options. Where another field of JobConf has the same subject, as Codec and Compression, tasks
	// use that field. Lists that the plan has already applied, such as Input and Select, are empty. A journal contains
	// the spec only once, in the entry of the submission; see MarshalJSON.
	Spec JobSpec `json:"-"`

	// InputSchema is a Parquet footer (Thrift FileMetaData, compact protocol) without row groups. It contains the
	// schema with which all input files are read, and the key-value metadata to keep.
	InputSchema []byte `json:"input_schema"`
	// Text are the options of text files that are read or written.
	Text TextOptions `json:"text"`

	Reading
	Partitioning Partitioning `json:"partitioning"`
	Writing

	// TypesOf is the output whose existing dataset determines the types of the columns, for error messages about values
	// that do not fit. It is empty if the job adds no rows to a dataset.
	TypesOf string `json:"types_of,omitempty"`
	// Widen is what helps if a value does not fit; empty if nothing does. The same error messages contain it.
	Widen string `json:"widen,omitempty"`
	// Lent states that TypesOf is a neighbour of the output, so that Widen is the whole advice.
	Lent bool `json:"lent,omitempty"`
	// WidenCommand is the command in that advice; empty if it has none.
	WidenCommand string `json:"widen_command,omitempty"`
	// NewColumns are the columns of text input whose types TypesOf does not determine, so that a later value can need
	// another type.
	NewColumns []string `json:"new_columns,omitempty"`
	// Execution is ExecutionStaged or ExecutionFused; empty, as in old journals, means staged.
	Execution Execution `json:"execution,omitempty"`
	// Grouped states that each split of a fused job is a task of its own, because it has whole partitions or a slice of
	// one. A compaction or a merge can be such a job.
	Grouped bool `json:"grouped,omitempty"`
	// SlicesAll lets several reduce tasks write a partition also if it is sorted or numbered; see Slices.
	SlicesAll bool `json:"slices_all,omitempty"`
	// SortedBytes and LargestBytes estimate the size of all partitions and of the largest one, if map tasks sort.
	// With SlicesAll, they determine how finely these tasks sample their keys and cut their pieces; 0 is unknown.
	SortedBytes  int64 `json:"sorted_bytes,omitempty"`
	LargestBytes int64 `json:"largest_bytes,omitempty"`
	// OrderedMins states that SplitChunk.SortMin is a key in the order of SortOrders, because the user has given that
	// order. If it comes from a table or from the files of a compaction, SortMin is the key of the least value.
	OrderedMins bool `json:"ordered_mins,omitempty"`
	// Pass is set in the assignments of a job whose shuffle does not fit into the scratch space.
	Pass *Pass `json:"pass,omitempty"`

	Out        string `json:"out"`         // absolute output directory
	StagingDir string `json:"staging_dir"` // absolute; attempts stage files below it
	// ShareToken is the content of the file ShareTokenFile in StagingDir. An executor that cannot read it does not see the
	// directory of the coordinator.
	ShareToken string `json:"share_token"`
}

// ShareTokenFile is the name of the file with JobConf.ShareToken.
const ShareTokenFile = "share-token.tmp"

// Reading specifies how a task reads the files of its split. In a job with programs, the task reads the result of its
// program with the zero value.
type Reading struct {
	// Where is the filter for rows (package filter); "" selects all. Hidden are the columns at the end of InputSchema
	// that only the filter needs.
	Where  string   `json:"where,omitempty"`
	Hidden []string `json:"hidden,omitempty"`
	// DropsRows states that the rows which Where excludes are lost, because the job replaces its input.
	DropsRows bool `json:"drops_rows,omitempty"`
	// HashesLost makes tasks hash the rows that masks leave out, too; see WriteOutput.LostHash.
	HashesLost bool `json:"hashes_lost,omitempty"`
	// SkipBad makes tasks skip damaged files; see BadFile.
	SkipBad bool `json:"skip_bad,omitempty"`
	// InputFormat is the format of the input files; empty means Parquet. RecordSchema is the schema with which files of
	// other formats are read, encoded like InputSchema; if it is empty, InputSchema applies. MissingNull permits files
	// without some of the columns.
	InputFormat  Format `json:"input_format,omitempty"`
	RecordSchema []byte `json:"record_schema,omitempty"`
	MissingNull  bool   `json:"missing_null,omitempty"`
	// SkipsEmptyLines states that an empty line is no row, even in a CSV file with one column.
	SkipsEmptyLines bool `json:"skips_empty_lines,omitempty"`
	// Inferred states that the types of text columns come from a sample, so that a later value can need another type.
	Inferred bool `json:"inferred,omitempty"`
	// ExactKeys are columns of text that become the key of a query's result, so that a double must not round them. Those
	// in OrderedKeys are compared as numbers, so that the job must not begin again with them as text.
	ExactKeys   []string `json:"exact_keys,omitempty"`
	OrderedKeys []string `json:"ordered_keys,omitempty"`
	// Dialects describe text files that differ from the defaults and the options; see SplitChunk.Dialect.
	Dialects []Dialect `json:"dialects,omitempty"`
	// ArrowSchema has the Arrow types, names and metadata of columns, which InputSchema alone does not determine: an Arrow
	// stream without rows. It is set for Arrow files that are read, or written.
	ArrowSchema []byte      `json:"arrow_schema,omitempty"`
	OnBadRecord OnBadRecord `json:"on_bad_record,omitempty"`
	// Derived are TimeParts, such as day(ts), whose columns are computed for the rows that lack them.
	Derived []string `json:"derived,omitempty"`
	// Renames apply to the files of the input, but not to those of the dataset that the job writes again. The paths of
	// the chunks and all schemas and options have the new names.
	Renames Renames `json:"renames,omitempty"`
	// FromTable is set if the files are those of a table.
	FromTable *TableReading `json:"from_table,omitempty"`
	// Rewrites states that the job writes files of the dataset again, even if these have no rows and so no split.
	Rewrites bool `json:"rewrites,omitempty"`
	// Declared is Forms.Declared as JSON for the files of the dataset that the job writes again.
	Declared []byte `json:"declared,omitempty"`
	// Deletes is set only for the search among the new rows of an upsert. Tasks get masks instead.
	Deletes *FeedDeletes `json:"deletes,omitempty"`
}

// Writing specifies the output files.
type Writing struct {
	// Recomputed are TimeParts whose columns are computed although new rows have them, because a value that was read
	// together with a time is outdated when the time is corrected. They apply to the result of a program, too.
	Recomputed []string `json:"recomputed,omitempty"`

	Codec string `json:"codec"` // of pages: zstd, snappy, gzip, lz4, none
	// Format is the format of the output files; empty, as in old journals, means Parquet. Compression applies to files of
	// other formats.
	Format      Format `json:"format,omitempty"`
	Compression string `json:"compression,omitempty"`
	// SortBy are the sort columns, the most significant one first. The rows of a partition are in ascending order, with
	// nulls first, unless SortOrders is set.
	SortBy          []string `json:"sort_by,omitempty"`
	TargetFileBytes int64    `json:"target_file_bytes"`
	RowGroupBytes   int64    `json:"row_group_bytes"`
	// PieceRows is the number of rows after which a partition is cut: about min(RowGroupBytes, TargetFileBytes)/8 of
	// estimated encoded bytes, or a whole row group; see PieceBytes.
	PieceRows int64 `json:"piece_rows"`
	// KeyBytes is the mean length of the keys by which rows are sorted or divided into ranges, if they are long; else 0.
	// Such keys can take far more memory than the compressed rows.
	KeyBytes int64 `json:"key_bytes,omitempty"`
	// NoHash states that nothing needs the content hash of the rows, so tasks neither compute nor report it.
	NoHash bool `json:"no_hash,omitempty"`
	// Verbatim permits to copy row groups without decoding if all their rows belong to one partition. The content hash
	// does not include these rows.
	Verbatim bool `json:"verbatim,omitempty"`
	// CopiedBytes extends Verbatim, for row groups of at most this size, to jobs with one partition, to another codec,
	// and to some of the columns. In a compaction it also applies to smaller row groups.
	CopiedBytes int64 `json:"copied_bytes,omitempty"`
	// NewOutput is set if the job adds files to an output that has no data files yet.
	NewOutput bool `json:"new_output,omitempty"`
	// EmptyDir is the partition that gets the file of an output without rows. If it is "", the file is at the top.
	EmptyDir string `json:"empty_dir,omitempty"`
	// SortOrders has an element for each of SortBy if one of them has another order than ascending with nulls first.
	SortOrders []SortOrder `json:"sort_orders,omitempty"`
	// ToTable is set if the files are added to a table.
	ToTable *TableWriting `json:"to_table,omitempty"`
	// RowRules has the fields of ToTable that apply to the new rows of a table in Glue, whose files are those of a
	// directory.
	RowRules *TableWriting `json:"row_rules,omitempty"`
	// Copied are the columns of CSV files that get the cells of the input.
	Copied []CopiedColumn `json:"copied,omitempty"`
	// Joined are the columns of CSV files that tasks move as bytes. The schemas of the plan do not have them.
	Joined []JoinedColumn `json:"joined,omitempty"`
	// OutDialect is nil if the options alone describe the CSV files that are written.
	OutDialect *OutDialect `json:"out_dialect,omitempty"`
	// Categories are the leaves of Parquet files whose dictionaries readers depend on.
	Categories []Category `json:"categories,omitempty"`
	// OutEncryption is what the user has stated for an output that specifies no encryption itself. Without either,
	// KeptKeys applies.
	OutEncryption []Encryption `json:"out_encryption,omitempty"`
	KeptKeys      *KeptKeys    `json:"kept_keys,omitempty"`
}

// PiecesPerUnit is the number of pieces in a row group or a file, whichever is smaller. Files end at cuts, so this
// limits the difference between their size and the target.
const PiecesPerUnit = 8

// PieceBytes returns the target size of the rows between two cuts. It is that of a row group if files have room for
// enough of them, because such pieces are written to their file unchanged. Pieces that are decoded in any case are
// smaller: those whose rows a reduce task puts in order, and those of files without row groups.
func (c *JobConf) PieceBytes() int64 {
	ordered := len(c.SortBy) > 0 || c.Partitioning.Kind == PartitionShuffled
	merged := ordered && c.Execution != ExecutionFused
	decoded := c.RecordOutput() || merged
	if !decoded && c.TargetFileBytes/PiecesPerUnit >= c.RowGroupBytes {
		return c.RowGroupBytes
	}
	return min(c.RowGroupBytes, c.TargetFileBytes) / PiecesPerUnit
}

// RowsOfPiece returns the number of rows of a piece, given the estimated encoded size of a row.
func (c *JobConf) RowsOfPiece(rowBytes float64) int64 {
	rows := int64(float64(c.PieceBytes()) / max(rowBytes, 0.1))
	if limit := c.Spec.MaxRowsPerFile; limit > 0 && c.Partitioning.Kind != PartitionShuffled {
		rows = min(rows, limit/PiecesPerUnit)
	}
	return min(max(rows, 1), c.MaxPieceRows())
}

// groupsPerPiece limits the row groups into which a piece is divided. Their chunks are in memory together.
const groupsPerPiece = 64

// MaxPieceRows returns the limit of PieceRows.
func (c *JobConf) MaxPieceRows() int64 {
	if c.GroupRows() == 0 {
		return MaxRowGroupRows
	}
	return min(c.GroupRows(), MaxRowGroupRows/groupsPerPiece) * groupsPerPiece
}

// SortsRuns reports whether map tasks sort the rows of each partition as far as they have them. In other jobs that
// sort, the rows of a bucket are sorted when all have arrived; see Partitioning.Parts.
func (c *JobConf) SortsRuns() bool { return len(c.SortBy) > 0 && c.Partitioning.Parts == 0 }

// Slices reports whether several reduce tasks may write one partition. Executors of all versions can do that for a
// value whose rows are not sorted.
func (c *JobConf) Slices() bool {
	return c.SlicesAll || (c.Partitioning.Kind == PartitionValue && len(c.SortBy) == 0)
}

// RecordOutput reports whether the output has another format than Parquet.
func (c *JobConf) RecordOutput() bool { return c.Format != "" && c.Format != FormatParquet }

// KeepsSchema reports whether an output without rows gets a file without rows, so that readers know the columns. With
// directories for partition columns the file needs a partition that no row has, so it is written only to an
// empty output. A table records its columns itself. A job whose rows all lose against stored ones adds no file.
func (c *JobConf) KeepsSchema(p *Partitioning) bool {
	s := &c.Spec
	meetsStoredRows := len(s.UniqueBy) > 0 && s.Mode == ModeAppend && !c.NewOutput
	if c.ToTable != nil || meetsStoredRows {
		return false
	}
	if len(p.PartitionBy) == 0 {
		return true
	}
	return (s.Format == "" || s.Format == FormatParquet) &&
		(c.NewOutput || s.Mode == ModeError || s.Mode == ModeOverwrite || s.Mode == ModeIgnore)
}

// RecordInput reports whether the input has another format than Parquet. The row counts of the plan are then estimates.
func (c *JobConf) RecordInput() bool { return c.InputFormat != "" && c.InputFormat != FormatParquet }

// FileCodec returns the compression of the output files.
func (c *JobConf) FileCodec() string {
	if c.RecordOutput() {
		return c.Compression
	}
	return c.Codec
}

// TaskSpec is one task of the plan. Exactly one of Split and Range is set.
type TaskSpec struct {
	Task  TaskID       `json:"task"`
	Kind  TaskKind     `json:"kind"`
	Split *Split       `json:"split,omitempty"`
	Range *ReduceRange `json:"range,omitempty"`
}

// ReduceRange is the input of one reduce task: the partitions of the buckets Lo <= b < Hi except those in Except. If
// Only is set, it is only that partition, or a slice of it.
type ReduceRange struct {
	Lo     uint32         `json:"lo"`
	Hi     uint32         `json:"hi"`
	Except []PartitionKey `json:"except,omitempty"` // ascending
	Only   *PartitionKey  `json:"only,omitempty"`
	// Slices is the number of tasks that read the partition of Only, in order and with about equal numbers of rows; 0
	// means one. Slice is the number of this task among them, from 0. Without Only, the slice consists of some of the
	// Partitioning.Parts of a partition.
	Slice  int `json:"slice,omitempty"`
	Slices int `json:"slices,omitempty"`
	// From and To are set for a slice of a sorted partition. It has the rows with From <= sort key < To. The first slice
	// has no From, and the last one no To.
	From []byte `json:"from,omitempty"`
	To   []byte `json:"to,omitempty"`
	// FromTask and ToTask put a bound among the rows whose key equals it: those of map tasks with a lower index are below
	// the bound. Every attempt of a map task has the same rows, so all slices agree about them.
	FromTask int `json:"from_task,omitempty"`
	ToTask   int `json:"to_task,omitempty"`
	// Joined reports that all rows belong to one partition, whatever their bucket.
	Joined bool  `json:"joined,omitempty"`
	Rows   int64 `json:"rows"`  // as the map outputs reported
	Bytes  int64 `json:"bytes"` // as the map outputs reported
	// Collected is the most bytes that the task must have before it can write the first of them: a sorted partition, or
	// a band. They take scratch space unless they fit into its memory. 0 means that it writes pieces as they arrive.
	Collected int64 `json:"collected,omitempty"`
}

// Contains reports whether a reduce task of the range reads a partition. Rows of one value can also be in the shared
// partition of its bucket, which the first slice reads.
func (r *ReduceRange) Contains(k PartitionKey) bool {
	if r.Only != nil {
		sharesBucket := r.Slice == 0 && k.Path == SharedPath && k.Bucket == r.Only.Bucket
		return k == *r.Only || sharesBucket
	}
	if k.Bucket < r.Lo || k.Bucket >= r.Hi {
		return false
	}
	_, excepted := slices.BinarySearchFunc(r.Except, k, PartitionKey.Compare)
	return !excepted
}

// Assignment is the order to an executor to run one attempt.
type Assignment struct {
	Attempt AttemptID
	Spec    TaskSpec
	Conf    JobConf
	Sources []MapSource // for reduce tasks: all map outputs, in order of task index
	Threads int         // number of threads that the attempt may use
	// Memory is the number of bytes that the attempt may use. 0 means that the executor divides its memory by threads.
	Memory int64
	// WholeMemory is set if the attempt has less memory than usual, because it starts next to others. It is the usual
	// amount. Limits that change the bytes of the output depend on it, and not on Memory.
	WholeMemory int64
	// Quota limits the bytes that the attempt has on scratch; 0 is no limit.
	Quota int64
	// Program is that of the task's stage; nil if the rows do not change.
	Program *Program
	// Reads are the stages whose shuffles the program reads, in the order of Program.Reads. It is empty if the task reads
	// a split.
	Reads []ReadStage
	// Access limits the paths that the attempt may use. It is empty in one process.
	Access Access
}

// MapSource is the location of one map output.
type MapSource struct {
	Attempt  AttemptID   `json:"attempt"`
	Holder   Incarnation `json:"holder"`
	Addr     string      `json:"addr"`    // block server, host:port
	HostID   string      `json:"host_id"` // hosts with equal ids share their local disk
	Segments []Segment   `json:"segments"`
	// Content is ContentOf the segments, also if Segments is empty. It is 0 after a program, and from earlier
	// coordinators.
	Content uint64 `json:"content,omitempty"`
}

// SameOutput reports whether two sources have the same pieces, so that a reader can change between them at any
// position: one is a copy of the other, or the task has written the same bytes again.
func (s MapSource) SameOutput(o MapSource) bool {
	identical := s.Attempt.Task == o.Attempt.Task && s.Content != 0 && s.Content == o.Content
	return s.Attempt == o.Attempt || identical
}

// ContentOf returns a hash of the sizes and index checksums of segments. It is never 0.
func ContentOf(segments []Segment) uint64 {
	var b []byte
	for _, s := range segments {
		b = binary.LittleEndian.AppendUint64(b, uint64(s.DataBytes))
		b = binary.LittleEndian.AppendUint64(b, uint64(s.IndexBytes))
		b = binary.LittleEndian.AppendUint32(b, s.IndexCRC)
	}
	sum := sha256.Sum256(b)
	return max(1, binary.LittleEndian.Uint64(sum[:]))
}

// Segment is one pair of data file and index of a map attempt. An attempt that exceeds its memory budget writes
// several. Readers process them in order and do not merge them.
type Segment struct {
	DataPath  string `json:"data_path"` // absolute, on the disk of the holder
	IndexPath string `json:"index_path"`
	DataBytes int64  `json:"data_bytes"`
	// IndexBytes and IndexCRC (CRC32C) identify the content of the index, so that a reader can detect another one.
	IndexBytes int64  `json:"index_bytes"`
	IndexCRC   uint32 `json:"index_crc"`
}

// BucketSize is the content of one bucket in a map output.
type BucketSize struct {
	Bucket uint32 `json:"bucket"`
	Rows   int64  `json:"rows"`
	Bytes  int64  `json:"bytes"`
}

// ValueSize is the size of one hot partition in a map output.
type ValueSize struct {
	Key   PartitionKey `json:"key"`
	Rows  int64        `json:"rows"`
	Bytes int64        `json:"bytes"`
}

// HotFraction is the part of a map output's bytes above which a partition is reported separately.
const HotFraction = 1.0 / 4096

// BadFile is an input file that was skipped. If several tasks read parts of the file, it is the part of one task.
type BadFile struct {
	Path  string `json:"path"`
	Rows  int64  `json:"rows"` // according to its footer; 0 if the footer cannot be read
	Error string `json:"error"`
	// Values are the parts of Error that come from the data.
	Values Values `json:"values,omitempty"`
	// Unreached is set in the report of an attempt that was refused the bytes of the file. They can be intact.
	Unreached bool `json:"-"`
}

// BadFileOf returns the entry for a file that is skipped because of an error.
func BadFileOf(path string, err error) BadFile {
	return BadFile{Path: path, Error: err.Error(), Values: ValuesOf(err)}
}

// Note returns the note that the file is left out.
func (f BadFile) Note() Note { return CodeFileDamaged.Note("left out: " + f.Error).Quoting(f.Values) }

// MaxBadFiles is the maximum number of bad files in a receipt.
const MaxBadFiles = 1000

// maxBadFileText is the maximum length of the error text of one bad file.
const maxBadFileText = 300

// ShortBadFiles limits a list of bad files so that it fits into a journal entry. It shortens texts, and replaces files
// beyond the limit by one entry without a path.
func ShortBadFiles(files []BadFile, most int) []BadFile {
	var out []BadFile
	for i, f := range files {
		if len(f.Error) > maxBadFileText {
			f.Error = f.Error[:maxBadFileText] + "..."
		}
		if i < most {
			out = append(out, f)
			continue
		}
		if i == most {
			out = append(out, BadFile{Error: fmt.Sprintf("%d more files", len(files)-most)})
		}
		out[most].Rows += f.Rows
		out[most].Unreached = out[most].Unreached || f.Unreached
	}
	return out
}

// MapOutput is the report of a finished map attempt.
type MapOutput struct {
	Attempt   AttemptID    `json:"attempt"`
	Segments  []Segment    `json:"segments"`
	InRows    int64        `json:"in_rows"`
	InBytes   int64        `json:"in_bytes"` // compressed bytes read
	Rows      int64        `json:"rows"`
	Bytes     int64        `json:"bytes"`              // data bytes of all segments
	Buckets   []BucketSize `json:"buckets"`            // ascending, without empty ones
	Hot       []ValueSize  `json:"hot"`                // ascending by key
	Values    int64        `json:"values"`             // number of distinct partitions in this output
	EmptyText int64        `json:"empty_text"`         // empty strings in partition columns, which are read back as null
	Spills    int          `json:"spills"`             // seals because the memory budget was used up
	Filtered  int64        `json:"filtered,omitempty"` // rows of InRows that JobConf.Where excluded
	BadFiles  []BadFile    `json:"bad_files,omitempty"`
	Hash      ContentHash  `json:"hash"`
	Store     StoreUse     `json:"store,omitzero"`
	// BadRecords counts records that were changed or skipped.
	BadRecords BadRecords `json:"bad_records"`
	// WholeRows is the number of rows in the tables that every task of the stage reads. InRows does not contain them.
	WholeRows int64 `json:"whole_rows,omitempty"`
	// Deleted is the number of rows that the deletes of a table excluded. Filtered includes them.
	Deleted int64 `json:"deleted,omitempty"`
	// SpilledBytes is the size of what Spills wrote. It and Work are only shown, and zero in earlier versions.
	SpilledBytes int64    `json:"spilled_bytes,omitempty"`
	Work         WorkTime `json:"work,omitzero"`
	// Keys are reported if the job sorts and has JobConf.SlicesAll.
	Keys []KeySample `json:"keys,omitempty"`
	// Corrected is the number of values of the input that Writing.Recomputed has changed.
	Corrected int64 `json:"corrected,omitempty"`
	// Elsewhere is the number of InRows that belong to other passes. Sample has the positions of Pass.Samples rows, drawn
	// evenly from these and from Rows.
	Elsewhere int64      `json:"elsewhere,omitempty"`
	Sample    []Position `json:"sample,omitempty"`
	// SampledRows is the number of rows from which Sample is drawn, if the pass has a SampleTo.
	SampledRows int64 `json:"sampled_rows,omitempty"`
}

// WriteOutput is the report of a finished reduce or direct attempt. The manifest next to the staged files lists them.
type WriteOutput struct {
	Attempt  AttemptID   `json:"attempt"`
	Manifest ManifestRef `json:"manifest"`
	InRows   int64       `json:"in_rows"`  // direct tasks: rows read from input
	InBytes  int64       `json:"in_bytes"` // direct tasks: bytes read from input
	Files    int64       `json:"files"`
	Rows     int64       `json:"rows"`
	Bytes    int64       `json:"bytes"`
	Values   int64       `json:"values"` // number of distinct partitions written
	// Sizes counts files by size: Sizes[i] files have 2^i <= bytes < 2^(i+1).
	Sizes     []int64       `json:"sizes"`
	Hash      ContentHash   `json:"hash"` // direct tasks: of the rows read
	Hot       []ValueSize   `json:"hot"`  // largest partitions written, at most MaxHotKeys, by bytes
	EmptyText int64         `json:"empty_text"`
	Fetch     FetchCounters `json:"fetch"`
	Spills    int           `json:"spills,omitempty"`    // writes to scratch because the memory budget was used up
	Filtered  int64         `json:"filtered,omitempty"`  // direct tasks: rows of InRows that JobConf.Where excluded
	BadFiles  []BadFile     `json:"bad_files,omitempty"` // direct tasks
	Store     StoreUse      `json:"store,omitzero"`
	// BadRecords has the meaning of MapOutput.BadRecords, for direct tasks.
	BadRecords BadRecords `json:"bad_records"`
	WholeRows  int64      `json:"whole_rows,omitempty"` // as in MapOutput
	Deleted    int64      `json:"deleted,omitempty"`    // as in MapOutput
	Corrected  int64      `json:"corrected,omitempty"`  // as in MapOutput
	// SpilledBytes and Work have the meaning that they have in MapOutput.
	SpilledBytes int64    `json:"spilled_bytes,omitempty"`
	Work         WorkTime `json:"work,omitzero"`
	// LostHash is the hash of the rows that masks have left out, with Reading.HashesLost. Filtered includes them.
	LostHash ContentHash `json:"lost_hash,omitzero"`
	// KeyNote is the text of a note if a new partition has got another key than the default of its bucket.
	KeyNote string `json:"key_note,omitempty"`
}

// AttemptResult is the result of a finished attempt. Exactly one field is set: Map for map tasks, Write for reduce and
// direct tasks.
type AttemptResult struct {
	Map   *MapOutput
	Write *WriteOutput
}

// MaxHotKeys is the maximum number of hot keys that a task reports and a receipt shows.
const MaxHotKeys = 16

// FetchCounters count the sources of the blocks of a reduce task.
type FetchCounters struct {
	LocalBytes  int64 `json:"local_bytes"`  // read from files of this host
	RemoteBytes int64 `json:"remote_bytes"` // pulled over gRPC
	Refetches   int64 `json:"refetches"`    // blocks that were requested again after a bad checksum
}

// ManifestRef names a manifest: a file in the staging directory that lists staged files, one JSON
// object of type StagedFile per line.
type ManifestRef struct {
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
	CRC   uint32 `json:"crc"` // CRC32C of the file
}

// StagedFile is one line of a manifest.
type StagedFile struct {
	Staged string `json:"staged"` // absolute path; ends in .tmp unless the file is in place
	Final  string `json:"final"`  // relative to the output directory
	// Upload is the data with which an object store completes the upload; nil for a local file.
	Upload json.RawMessage `json:"upload,omitempty"`
	Rows   int64           `json:"rows"`
	Bytes  int64           `json:"bytes"`
	// From is the number of the file's first row in its partition, from 1, if another attempt can continue after this
	// file; else 0.
	From int64 `json:"from,omitempty"`
	// Table is set if the file is added to a table.
	Table *FileMetrics `json:"table,omitempty"`
	// Slot is set if the attempt has written the file in place, under a name of its own. It is the name that the file
	// would have in all attempts of the task if it were staged.
	Slot string `json:"slot,omitempty"`
}

// InPlace reports whether the file has had its final name from the start.
func (f *StagedFile) InPlace() bool { return f.Slot != "" }

// Progress of a running attempt. It is an estimate and is not journaled.
type Progress struct {
	Attempt AttemptID
	Rows    int64 // rows read (map, direct) or written (reduce)
	Bytes   int64 // compressed bytes read (map, direct) or written (reduce)
	Files   int64
	Store   StoreUse // its requests so far
}

// ContentHash is the hash of a set of rows. It does not depend on their order: it consists of sums modulo 2^64 of
// Spark's xxhash64 (docs/reference/receipt.md). The hashes of disjoint sets can be added.
type ContentHash struct {
	Rows    int64        `json:"rows"`
	RowSum  HashSum      `json:"row_sum"`
	Columns []ColumnHash `json:"columns"`
}

// IsZero reports whether no hash was computed. That of zero rows has columns.
func (h ContentHash) IsZero() bool { return h.Rows == 0 && len(h.Columns) == 0 }

// ColumnHash is the sum of the cell hashes of one leaf column.
type ColumnHash struct {
	Name string  `json:"name"`
	Sum  HashSum `json:"sum"`
}

// HashSum is a sum of hashes modulo 2^64. In JSON it is a text of 16 hexadecimal digits, because many readers of JSON
// lose digits of numbers above 2^53.
type HashSum uint64

func (h HashSum) String() string { return fmt.Sprintf("%016x", uint64(h)) }

// MarshalText writes the sum in hexadecimal.
func (h HashSum) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (h *HashSum) UnmarshalText(b []byte) error {
	v, err := strconv.ParseUint(string(b), 16, 64)
	if err != nil {
		return fmt.Errorf("hash %q: want up to 16 hexadecimal digits", b)
	}
	*h = HashSum(v)
	return nil
}

// Add adds the hash of other rows. Both must have the same columns in the same order. An empty hash takes the columns
// of the other one.
func (h *ContentHash) Add(o ContentHash) {
	h.Rows += o.Rows
	h.RowSum += o.RowSum
	if len(h.Columns) == 0 {
		h.Columns = append([]ColumnHash(nil), o.Columns...)
		return
	}
	for i := range o.Columns {
		if i < len(h.Columns) {
			h.Columns[i].Sum += o.Columns[i].Sum
		}
	}
}
