// Package status defines the document that `sluice status` prints for an output.
package status

import (
	"time"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/publish/readlist"
	"github.com/sluice-engine/sluice/model/layout"
)

// Output describes an output: what it has read, and what it contains.
type Output struct {
	Out string `json:"out"`
	// ReadList is the directory of the read list, and Version the version that counts. Without a list both are empty, as
	// are the fields up to Duplicates.
	ReadList string `json:"read_list"`
	Version  int64  `json:"version"`
	// Inputs are the directories below which files were read, with all their paths.
	Inputs       []string `json:"inputs"`
	Partitioning string   `json:"partitioning"` // the flags of the last job that has read new files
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

	// Claimed reports that a job writes to the output, or has died there.
	Claimed bool `json:"claimed"`
	// The data files of the output. Rows is -1 unless all of them are Parquet files that can be read.
	Files      int64 `json:"files"`
	Bytes      int64 `json:"bytes"`
	Rows       int64 `json:"rows"`
	Partitions int64 `json:"partitions"`
	// Compact has the partitions that a compaction would change; nil for a table.
	Compact []layout.Compaction `json:"compact"`
	// Description has the columns of the output; nil if it stores none and has no Parquet files.
	Description *description.DatasetDescription `json:"description"`
}

// AsideFile is an input file that is set aside, or is a duplicate.
type AsideFile struct {
	Path  string    `json:"path"`
	Why   string    `json:"why"`
	Since time.Time `json:"since"`
}
