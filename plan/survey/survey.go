// Package survey runs the steps of a plan on a listing; package plan shows their order. It does not depend on where the
// files come from: a directory, a compaction and a landing zone each make a Request and a listing, and call Run.
package survey

import (
	"cmp"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Request is a job whose files are listed.
type Request struct {
	FS      vfs.FS
	Job     compiled.Job // with absolute paths
	Purpose schemas.Purpose
	// Searched is the input of Job if the search for its tables is done, else nil.
	Searched *tableformat.Input
	// Output is what the rows must fit.
	Output Output
	// Notes and Skipped are those of the source of the files. The steps add theirs.
	Notes   model.Notes
	Skipped []model.BadFile

	// Table is set if the input is a table. It states how the files become rows of that table.
	Table *model.TableReading
	// Known are closed files whose footers are still in memory, by path. They are not read again.
	Known map[string]*parquet.File
	// OneOfMany states that the listing is only a part of the job's files, so it may lack columns that options name.
	OneOfMany bool
	// Landing is nil unless the job reads only new files. Disputes has the forms of text that its files set aside
	// have contradicted.
	Landing  *landing.Run
	Disputes []textinfer.Dispute
	// Unified is the dataset whose columns a compaction with --unify writes; nil for other jobs.
	Unified *existing.DataSet
	// TableParts are the model.TimeParts that an input which is a table records for its columns.
	TableParts []string
	// TableProperties are those of an input that is a table.
	TableProperties map[string]string
	// Counterpart is set for schemas.ForComparison.
	Counterpart *footers.Counterpart
	// QueryForms is set for an input of a query. It returns the forms in which earlier jobs have read text.
	QueryForms footers.FormsFunc
	// Feed is set for the input of a query that reads only new files, and Result for schemas.ForResult.
	Feed   *existing.Feed
	Result schemas.Result
	// Kept are the paths of some files that a compaction does not change. Categories, if set, has read their categories.
	Kept       []string
	Categories *category.Reader
	// Reloads is the condition for the partitions that a job with --again replaces; nil if it replaces none. Their files
	// need no other types.
	Reloads *string
	// Fused states that the job runs without a shuffle, so that its text may need no scan for the ends of records.
	Fused bool
	// FirstFiles limits the plan to the first files of the listing; 0 means all.
	FirstFiles int
	// ReplacesFile states that the job writes a single file in place of one of its inputs.
	ReplacesFile bool
	// Shown states that the rows are read for a person, who gets variants as JSON.
	Shown bool
	// Compacted is passed on to the Survey.
	Compacted Compacted

	// Needed is set for an input of a query: a condition that all rows meet which the query needs, or NoRows. The survey
	// may leave out files that have no such rows, but filters none.
	Needed string
	// AllFooters states that the files which a condition rules out are opened for their columns all the same.
	AllFooters bool

	// ruledOut has the paths of the files whose directories rule out the condition. Run sets it.
	ruledOut map[string]bool
	// checkColumns, if set, precedes the comparison with the output, which would take a renamed column for a new one.
	checkColumns func(*schemas.Columns, *schemas.Fit) error
	// valueNeeds are the columns that a file of deletes may lack. They can be checked only once the deletes are known.
	valueNeeds contract.Needs
}

// Survey has the results of the steps for a job. Its methods do not change it: those that adapt it return a copy.
type Survey struct {
	// Nothing is the reason why there is nothing to do. If it is set, only Job, Notes, Skipped and Landing are set
	// too.
	Nothing string
	// Repeated reports that the reason is the key of the job, which the output has already.
	Repeated bool
	// Job is the requested job, completed with what follows from the input.
	Job compiled.Job
	// Notes are lines for the plan and the receipt.
	Notes model.Notes
	// Skipped are the files that cannot be read and that the job leaves out.
	Skipped []model.BadFile

	// Schema has the input as the job reads it, and the columns of the output.
	Schema       *schemas.Schema
	Partitioning partitioning.Result
	// Stored is the description in the output of a job that adds files.
	Stored existing.Stored
	// Forms are those that the output of a query stores; nil if the query reads no text that has any.
	Forms *model.Forms
	// Dropped has the partitions whose rows go, as far as the plan selects them. It is also set with Nothing.
	Dropped Dropped
	// Unproven are the computed partitions that the old files of the output may not follow. It stores no rule for them.
	Unproven []model.TimePart

	// Landing is the comparison of the input with the read list of the output; nil unless the job reads only new files.
	Landing *landing.Run
	// InputOf has the index of the input that contains each file. The files of a landing zone are ordered by their paths
	// alone, but the row of a later input must win a tie.
	InputOf map[string]int
	// Lacked is set for an upsert.
	Lacked Lacked
	// Deletes is set for an upsert whose input can have deletes.
	Deletes *model.FeedDeletes
	// LikeLoads are the sorted paths of the files that lack the marks of deletes, in a feed without versions.
	LikeLoads []string
	// Overtaken is set if new files of a landing zone precede some that were read before.
	Overtaken Overtaken
	// FormsAgain is set for a job with --again. LaterFiles counts the files that such a job leaves to the next one.
	FormsAgain *FormsAgain
	LaterFiles int64
	// Unplanned counts the files that Request.FirstFiles has left out.
	Unplanned int
	// Compacted is set for a compaction.
	Compacted Compacted
	// Unified is the dataset whose columns a compaction with --unify writes; nil for other jobs.
	Unified *existing.DataSet
	// Dataset and Searched take the place of Schema for a job that only removes rows: the columns of its output, nil if
	// that has no data, and its plain files.
	Dataset  *existing.DataSet
	Searched []parquet.Found
	// Table is set if the output is a table. With Nothing it is set only for a compaction and for a job with Landing.
	Table *Table

	fs      vfs.FS
	purpose schemas.Purpose
	footers *footers.Input     // as they were read
	around  *neighbours.Choice // nil unless the output can have neighbours
	// outDialect is that of model.JobConf.
	outDialect *model.OutDialect
	// ruledOut has the paths of the files that the survey has left out.
	ruledOut map[string]bool
}

// Compacted describes a compaction.
type Compacted struct {
	// Partitions counts the directories that it changes, Files the files that it expects to write, and Later those that it
	// leaves to the next job.
	Partitions, Files, Later int64
	// Orders has the direction of each sort column of plain files; nil if all ascend.
	Orders []model.SortOrder
	// Tidies states that it only removes the file without rows from plain files that have rows again.
	Tidies bool
	// Gaps is what the names of its files say about the numbers of those that it leaves.
	Gaps names.GapsMark
}

// Files returns the files that the job reads; none if there is nothing to do.
func (s *Survey) Files() []layout.File {
	if s.Schema == nil {
		return nil
	}
	return s.Schema.Input.Files
}

// WithKeptNames returns the survey of a job that writes the files with some paths again under their names.
func (s *Survey) WithKeptNames(paths map[string]bool) *Survey {
	next := *s
	next.Schema = new(*s.Schema)
	next.Schema.Input = s.Schema.Input.Clone()
	for i, f := range next.Files() {
		next.Files()[i].KeepsName = paths[f.Path]
	}
	return &next
}

// Rewrites reports whether the job replaces files of the dataset to which it adds rows.
func (s *Survey) Rewrites() bool { return s.Schema != nil && s.Schema.Input.Rewrites() }

// Rows returns a reader for the rows of the input.
func (s *Survey) Rows() *sample.Reader {
	return &sample.Reader{FS: s.fs, Job: &s.Job, Schema: s.Schema, KeyBytes: s.Partitioning.KeyBytes}
}

// TypesOf returns the dataset with whose types the files are read; nil if only they determine their types.
func (r *Request) TypesOf() *existing.DataSet { return cmp.Or(r.Feed.Dataset(), r.Output.Dataset) }

// Idle returns the survey of a job that has nothing to do.
func (r *Request) Idle(why string) *Survey {
	s := &Survey{Nothing: why, Job: r.Job, Notes: r.Notes, Table: r.Output.Table}
	for _, bad := range r.Skipped { // the receipt of a job without tasks has notes only
		s = s.WithNotes(bad.Note())
	}
	return s
}

// Tidying returns the survey of a compaction that reads no file, and has Compacted.Tidies.
func (r *Request) Tidying() *Survey {
	s := r.Idle("")
	s.Compacted.Tidies = true
	return s
}

// Repeated returns the survey of a job whose key is in its output.
func Repeated(job *compiled.Job) *Survey {
	return &Survey{Nothing: job.AppendedBefore(), Repeated: true, Job: *job}
}
