// Package layout decides how a job is divided: it packs input files into splits, divides the output of a map stage into
// reduce tasks, and explains both before the job runs. The functions are pure: they do no I/O and have no state.
package layout

import (
	"encoding/json"

	"github.com/sluice-engine/sluice/model"
)

// Job is a planned job: everything that is decided before its first task.
type Job struct {
	// Nothing is the reason why there is nothing to do. The job has then succeeded, and all other fields are empty.
	Nothing string
	// Repeated reports that the reason is the key of the job, which the output has already.
	Repeated bool

	Conf model.JobConf
	// Stages are the stages of a job with programs; empty for all other jobs.
	Stages []model.Stage
	// Splits are those of the map tasks. With Stages, they are the splits of all stages without Needs, in the order of the
	// stages; Stage.Splits is the number for each.
	Splits []model.Split
	// Replacement is what the job removes. The files of a table are in the record of the job instead.
	Replacement Replacement
	// Change is set for a delete, and for a job with model.JobSpec.UniqueBy. Also with Nothing it has the Rows.
	Change *Change
	// Directories are the partition columns of a job that adds files to a dataset, from the outermost to the innermost.
	Directories []DirectoryColumn
	// InputFiles, InputRows and InputBytes are totals over the splits.
	InputFiles int64
	InputRows  int64
	InputBytes int64
	// Demand lets the scheduler start a task with less memory than that of a whole slot.
	Demand Demand
	// Collected estimates the largest model.ReduceRange.Collected.
	Collected Figure
	// Undivided is the largest part of all rows that one task must sort because of their keys; 0 if it is not known.
	Undivided float64
	// Rereads states that the job may read its input several times, to shuffle in passes.
	Rereads bool
	// Skipped are files that cannot be read. InputFiles does not include them.
	Skipped []model.BadFile
	// LaterFiles is the number of files that a compaction, or a job with --keep-options, leaves to the next job.
	LaterFiles int64
	// Notes are lines for the receipt and the plan; see model.Receipt.
	Notes model.Notes
	// SparkSQL are statements for the receipt; see model.Receipt.
	SparkSQL []string
	Store    model.StoreUse // of planning
	// Figures are what the plan expects; they are only shown.
	Figures *model.PlanFigures
	// List is the version of the read list that the job publishes; nil unless it reads only new files. Landing is for its
	// receipt, and is set also if there is nothing to do.
	List    *ListChange
	Landing *model.LandingReceipt
	// KeyMarker is the name of the empty file that an append with a key publishes with its rows; else "".
	KeyMarker string
	// Description is that of the output after the job; nil if the job leaves it unchanged.
	Description *DescriptionChange
	// Table is for the receipt of a job that has nothing to do in a table.
	Table *model.TableReceipt
	// Options, if set, take the place of the job's own for its tasks and its publication.
	Options *model.JobSpec
	// Staging is set if the job only stages the result of its queries. Another job then writes it to the output.
	Staging *StagedResult
}

// OldFile is a data file that was in the output before the job.
type OldFile struct {
	Path    string `json:"path"` // below the output directory
	Size    int64  `json:"size"`
	ModTime int64  `json:"mod_time"`       // Unix nanoseconds
	ETag    string `json:"etag,omitempty"` // of an object in an object store
	// IsLink reports a symbolic link, whose own size and time are above. Only a listing has it.
	IsLink bool `json:"-"`

	// Fate and Rows are set only in a Replacement. Rows is 0 if the plan has not counted them.
	Fate Fate  `json:"fate,omitempty"`
	Rows int64 `json:"rows,omitempty"`
	// Lost is the number of Rows that the job removes, in a Replacement with ChangesRows.
	Lost int64 `json:"lost,omitempty"`
	// Partition is the key of the partition of a file in a table. Its Path is then its location, and its ETag identifies
	// its deletes.
	Partition string `json:"partition,omitempty"`
}

// MarshalJSON implements json.Marshaler; see model.TextOfPath.
func (f OldFile) MarshalJSON() ([]byte, error) {
	type fields OldFile // without this method
	f.Path = model.TextOfPath(f.Path)
	return json.Marshal(fields(f))
}

// UnmarshalJSON implements json.Unmarshaler.
func (f *OldFile) UnmarshalJSON(text []byte) error {
	type fields OldFile
	if err := json.Unmarshal(text, (*fields)(f)); err != nil {
		return err
	}
	return model.PathsOfText(&f.Path)
}
