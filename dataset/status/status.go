// Package status defines the document that `sluice status` prints for an output.
package status

import (
	"time"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Output describes an output: what it has read, and what it contains.
type Output struct {
	Out string `json:"out"`
	// Glue is set if Out is the directory of a table that was named in Glue.
	Glue *layout.GlueTable `json:"glue,omitempty"`
	// ReadList is the directory of the read list, and Version the version that counts. Without a list both are empty, as
	// are the fields up to Duplicates.
	ReadList string `json:"read_list"`
	Version  int64  `json:"version"`
	// Inputs are the directories below which files were read, with all their paths.
	Inputs       []string `json:"inputs"`
	Partitioning string   `json:"partitioning"` // the flags of the last job that has read new files
	// ByQuery reports that jobs with queries have read files.
	ByQuery bool `json:"by_query,omitempty"`
	// FilesKnown is the number of the files in the list: those that were read, or marked as read.
	FilesKnown int64           `json:"files_known"`
	Totals     readlist.Totals `json:"totals"`
	// LastRead is when the last job that has read new files was published, if it is among Runs.
	LastRead time.Time      `json:"last_read,omitzero"`
	Runs     []readlist.Run `json:"runs"` // the last 100, newest first
	// NumSetAside counts the files that the last job has not read. SetAside has the first 1,000.
	NumSetAside int64       `json:"files_set_aside"`
	SetAside    []AsideFile `json:"set_aside"`
	// NumDuplicates counts the files that were not read because their content is known. Duplicates has the last 100,
	// newest first.
	NumDuplicates int64       `json:"files_duplicate"`
	Duplicates    []AsideFile `json:"duplicates"`
	// Warnings are about rows that were read, and that the output lacks.
	Warnings []string `json:"warnings,omitempty"`
	// NoteDetails are these warnings with their codes.
	NoteDetails model.Notes `json:"note_details,omitempty"`

	// Claimed reports that a job writes to the output, or has died there.
	Claimed bool `json:"claimed"`
	// Format is "delta", "iceberg", or that of the data files, such as "parquet". Several are separated by ", ".
	Format string `json:"format"`
	// The data files of the output. Rows is -1 unless all of them are Parquet files that can be read.
	Files      int64     `json:"files"`
	Bytes      int64     `json:"bytes"`
	Rows       int64     `json:"rows"`
	Partitions int64     `json:"partitions"`
	FileSizes  FileSizes `json:"file_sizes"`
	// Problems are the reasons why other programs cannot read all files together, or need an option for that.
	Problems []Problem `json:"problems"`
	// Examined states what was read for the status, and what was only sampled.
	Examined string `json:"examined"`
	// PageOrder is nil for a directory without Parquet files.
	PageOrder *PageOrder `json:"page_order,omitempty"`
	// File is nil unless Out is a single file.
	File *SingleFile `json:"file,omitempty"`
	// Table is nil for plain files.
	Table *Table `json:"table,omitempty"`
	// Compact has the partitions that a compaction would change; nil for a table that Sluice cannot compact.
	Compact []layout.Compaction `json:"compact"`
	// Description has the columns of the output; nil if its files cannot be read together.
	Description *description.DatasetDescription `json:"description"`
}

// SingleFile is what the footer of a Parquet file states. It is empty for other formats.
type SingleFile struct {
	CreatedBy string         `json:"created_by,omitempty"`
	RowGroups []FileRowGroup `json:"row_groups,omitempty"`
	Columns   []FileColumn   `json:"columns,omitempty"`
}

// FileRowGroup is a row group of a SingleFile.
type FileRowGroup struct {
	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
}

// FileColumn is a column of a SingleFile, or a field of a nested one, in all row groups.
type FileColumn struct {
	Path string `json:"path"`
	// Codec can name several codecs, separated by ", ".
	Codec             string `json:"codec"`
	Bytes             int64  `json:"bytes"`
	UncompressedBytes int64  `json:"uncompressed_bytes"`
	Nulls             int64  `json:"nulls"` // -1 if the footer does not state them
	// Min and Max are nil if the footer has no bounds. Writers shorten those of long texts.
	Min *string `json:"min"`
	Max *string `json:"max"`
}

// FileSizes are bytes of data files.
type FileSizes struct {
	Smallest int64 `json:"smallest"`
	Median   int64 `json:"median"`
	Largest  int64 `json:"largest"`
}

// PageOrder is the result of the search for files that Spark misreads, because a page of dictionary codes follows a
// page without codes. Releases before 0.6.0 have written such files. Each number counts a part of the one before it.
type PageOrder struct {
	Footers  int64 `json:"footers"`  // files whose footers were read
	Suspects int64 `json:"suspects"` // files of such a release with both kinds of pages in one column chunk
	Checked  int64 `json:"checked"`  // suspects whose page headers were read
	Faulty   int64 `json:"faulty"`
	// FaultyFiles are their paths.
	FaultyFiles []string `json:"faulty_files"`
	// Complete is false if files were only sampled or could not be read. Faulty is a lower bound then.
	Complete bool `json:"complete"`
}

// Problem is a fault of an output. Help states what to do, with a command if there is one.
type Problem struct {
	Text string `json:"text"`
	Help string `json:"help"`
}

// MaxVersions limits Table.Versions.
const MaxVersions = 100

// Table is what only an Iceberg or Delta table has.
type Table struct {
	// Catalog is that of an Iceberg table, as the caller has named it.
	Catalog string `json:"catalog,omitempty"`
	// Current is the snapshot or the version that the status describes.
	Current string `json:"current"`
	// DeleteFiles counts delete files and deletion vectors.
	DeleteFiles int64 `json:"delete_files"`
	// NumVersions counts the snapshots, or the commits in the log. Versions has the last ones, newest first. The files of
	// an old version of Delta may have expired.
	NumVersions int64     `json:"num_versions"`
	Versions    []Version `json:"versions"`
	// NotCompacted is why Sluice refuses to compact the table; "" if it does not.
	NotCompacted string `json:"not_compacted,omitempty"`
}

// Version is a state of a table. Its ID is a value for --as-of.
type Version struct {
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
}

// AsideFile is an input file that is set aside, or is a duplicate.
type AsideFile struct {
	Path  string    `json:"path"`
	Why   string    `json:"why"`
	Since time.Time `json:"since"`
}

// Warn adds a warning.
func (s *Output) Warn(warning model.Note) {
	s.Warnings = append(s.Warnings, warning.Text)
	s.NoteDetails = append(s.NoteDetails, warning)
}
