package model

import "strings"

// RowChanges counts the rows that a job with UniqueBy, or a delete, adds and removes. All figures are exact, and known
// before the first task runs.
type RowChanges struct {
	// Inserted are the rows of the input whose keys the output lacks. Replaced are those that take the place of a stored
	// row. Superseded are those that are not written, because another row of their key wins.
	Inserted   int64 `json:"inserted"`
	Replaced   int64 `json:"replaced"`
	Superseded int64 `json:"superseded"`
	// Removed are the stored rows that no row replaces.
	Removed int64 `json:"removed"`
	// Deleted and Unmatched are the rows of JobSpec.DeleteWhere that win their key, with and without a stored row. The
	// rows that they delete count as Removed.
	Deleted   int64 `json:"deleted,omitempty"`
	Unmatched int64 `json:"unmatched,omitempty"`
	// Ties is the number of keys of which a compaction keeps any one of several equally new rows.
	Ties int64 `json:"ties,omitempty"`

	// RewrittenFiles are the stored files that lose some of their rows, RewrittenBytes is their size, and RewrittenRows
	// counts the rows that they keep. DroppedFiles lose all rows, and are not written again.
	RewrittenFiles int64 `json:"rewritten_files"`
	RewrittenBytes int64 `json:"rewritten_bytes"`
	RewrittenRows  int64 `json:"rewritten_rows"`
	DroppedFiles   int64 `json:"dropped_files"`

	// Evidence is set in the receipt of a delete that has committed.
	Evidence *Evidence `json:"evidence,omitempty"`
}

// RowsOut returns the number of rows in the new files.
func (c *RowChanges) RowsOut() int64 { return c.Inserted + c.Replaced + c.RewrittenRows }

// LeftOut returns the number of rows of the input that are not written.
func (c *RowChanges) LeftOut() int64 { return c.Superseded + c.Deleted + c.Unmatched }

// FeedDeletes tells a search which of the new rows of an upsert are deletes.
type FeedDeletes struct {
	// Where is JobSpec.DeleteWhere with the names of JobConf.InputSchema.
	Where string `json:"where"`
	// Required are the columns in which only a delete may be null.
	Required []string `json:"required,omitempty"`
	// Unmarked are the sorted paths of the files that lack the columns of Where, if Where is true for nulls.
	Unmarked []string `json:"unmarked,omitempty"`
}

// Evidence is what a delete has found in its new files before the commit: no row matches, and Before is the sum of
// After and Removed.
type Evidence struct {
	// The content hashes of the rewritten files, of the files that replace them, and of the rows that these lack.
	Before  HashSum `json:"hash_before"`
	After   HashSum `json:"hash_after"`
	Removed HashSum `json:"hash_removed"`
}

// Mask selects the rows that a job leaves out of one row group, or of one range of a file with records. Positions count
// from 0 the rows that remain after the deletes of a table and after Reading.Where.
type Mask struct {
	// Rows is the number of these rows, and Lost the number of those that the job leaves out.
	Rows int64 `json:"rows"`
	Lost int64 `json:"lost,omitempty"`
	// Offset and Bytes locate a Roaring bitmap of the lost positions in MasksFile, and CRC is its CRC32C. There is no
	// bitmap if no row is lost, or all are.
	Offset int64  `json:"offset,omitempty"`
	Bytes  int64  `json:"bytes,omitempty"`
	CRC    uint32 `json:"crc,omitempty"`
}

// MasksFile is the name of the file in JobConf.StagingDir that has the bitmaps of all masks. They take up to one bit
// for each row, which is too much for a journal.
const MasksFile = "masks.tmp"

// TableMasksFile is MasksFile in a table. A bucket for tables accepts a dot only in data files.
const TableMasksFile = "masks"

// MasksPath returns the path of the file with the bitmaps of a job's masks.
func (c *JobConf) MasksPath() string {
	name := MasksFile
	if c.ToTable != nil {
		name = TableMasksFile
	}
	return strings.TrimSuffix(c.StagingDir, "/") + "/" + name
}

// IsMasksFile reports whether a name in a staging directory is that of JobConf.MasksPath.
func IsMasksFile(name string) bool { return name == MasksFile || name == TableMasksFile }
