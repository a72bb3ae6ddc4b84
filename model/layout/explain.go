package layout

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
)

// The kinds of figures.
const (
	Exact      = model.FigureExact
	Estimate   = model.FigureEstimate
	UpperBound = model.FigureUpperBound
)

// Kind states how reliable a figure is.
type Kind = model.FigureKind

// Figure is a number of a plan.
type Figure = model.Figure

func figure(value int64, kind Kind) Figure { return Figure{Value: value, Kind: kind} }

// ColumnValues is the number of distinct values of a partition column, including null.
type ColumnValues struct {
	Column   string `json:"column"`
	Distinct int64  `json:"distinct"`
	Exact    bool   `json:"exact"`
	Rows     int64  `json:"-"` // among which the values were counted
}

// Total estimates the number of different values in all rows of the input, if they are equally frequent. It solves the
// equation for the expected number of different values in a sample.
func (v ColumnValues) Total(rows int64) int64 {
	if v.Exact || v.Rows <= 0 || v.Rows >= rows {
		return v.Distinct
	}
	low, high := float64(v.Distinct), float64(max(rows, v.Distinct))
	for range 60 {
		mid := (low + high) / 2
		if mid*-math.Expm1(-float64(v.Rows)/mid) < float64(v.Distinct) {
			low = mid
		} else {
			high = mid
		}
	}
	return int64(high)
}

// ExplainInput is the input of Explain.
type ExplainInput struct {
	// Deletes states that the input is a table whose files may contain deleted rows.
	Deletes bool

	// Given is Spec as the user has given it, for commands in warnings; nil if the plan has not changed it.
	Given *model.JobSpec

	Spec   model.JobSpec
	Job    Job
	Values []ColumnValues
	// OutBytes are the compressed bytes, in the input, of the columns that are written.
	OutBytes int64
	// ShuffleBytes is the size of the map outputs by a trial; 0 means that it is taken to be OutBytes.
	ShuffleBytes int64
	Threads      int // of all executors together
	// Sample has the sizes of partitions. Without it, they are taken to be equal.
	Sample PartitionSample
	// Partitions are all partitions of the job, by path and bucket, if its rows were counted; else nil.
	Partitions []PartitionRows
}

// Explanation describes what a job would do, before it runs.
type Explanation struct {
	// Nothing is the reason if the job has no file to read. The figures are not set then.
	Nothing string `json:"nothing_to_do,omitempty"`
	// Changes is that of model.Receipt. It is also set with Nothing.
	Changes *model.RowChanges `json:"changes,omitempty"`
	// Location is the directory of the output if that is an existing table.
	Location string `json:"location,omitempty"`

	Input        []string        `json:"input"`
	Out          string          `json:"out"`
	Partitioning string          `json:"partitioning"`
	Execution    model.Execution `json:"execution"`            // how rows are moved to their files
	TwoLevels    bool            `json:"two_levels,omitempty"` // see model.Partitioning
	Bands        int             `json:"bands,omitempty"`      // groups of partitions that are shuffled together
	Codec        string          `json:"codec"`
	FilesIn      Figure          `json:"files_in"`
	RowsIn       Figure          `json:"rows_in"`
	RowsFiltered *Figure         `json:"rows_filtered,omitempty"` // counted only for an overwrite in place
	BytesIn      Figure          `json:"bytes_in"`
	Splits       Figure          `json:"splits"` // map tasks
	LargestSplit Figure          `json:"largest_split_bytes"`
	Values       []ColumnValues  `json:"partition_values,omitempty"`
	Partitions   Figure          `json:"partitions"` // different directories, or numbers
	WriteTasks   Figure          `json:"write_tasks"`
	ShuffleBytes Figure          `json:"shuffle_bytes"`
	Scratch      Scratch         `json:"scratch,omitzero"`
	Passes       *PassPlan       `json:"passes,omitempty"` // nil if the job fits into its scratch space
	FilesOut     Figure          `json:"files_out"`
	BytesOut     Figure          `json:"bytes_out"`
	FileBytes    Figure          `json:"average_file_bytes"`
	Removed      *model.Removal  `json:"removed,omitempty"`     // nil if the job removes no data file
	Store        model.StoreUse  `json:"store,omitzero"`        // requests of the planning itself
	Directories  []Directory     `json:"directories,omitempty"` // when rows were counted
	Warnings     []Warning       `json:"warnings,omitempty"`
	Notes        []string        `json:"notes,omitempty"`        // those of the receipt that are known so far
	NoteDetails  model.Notes     `json:"note_details,omitempty"` // the same notes with their codes

	// Compactions states what happens to each partition, if the job is a compaction that merges files. The figures above
	// are then the sums of all jobs that it needs.
	Compactions []Compaction `json:"compactions,omitempty"`

	// Columns are the columns of input that is not Parquet, and SchemaFrom is the source of their types.
	Columns    []InputColumn `json:"columns,omitempty"`
	SchemaFrom string        `json:"schema_from,omitempty"`
}

// InputColumn describes a column of the input.
type InputColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`           // as in a schema file
	Note string `json:"note,omitempty"` // why the column is text if another type was likely
}

// Warning describes a problem of the plan and a better alternative.
type Warning struct {
	Code   model.Code `json:"code"`
	Text   string     `json:"text"`
	Better string     `json:"better,omitempty"` // a command line
}

// AddNotes adds notes to the plan.
func (e *Explanation) AddNotes(notes ...model.Note) {
	e.NoteDetails = slices.Concat(e.NoteDetails, notes)
	e.Notes = e.NoteDetails.Lines()
}

// Explain computes the figures of a plan. It has no side effects and does no I/O.
func Explain(in ExplainInput) Explanation {
	p := in.Job.Conf.Partitioning
	e := Explanation{
		Input: in.Spec.Input, Out: in.Spec.Out, Partitioning: Layout(in.Spec, p), Execution: model.ExecutionStaged,
		Codec: in.Job.Conf.FileCodec(), Values: in.Values, TwoLevels: p.TwoLevels || p.Band > 0, Bands: p.NumBands(),
		FilesIn: figure(in.Job.InputFiles, Exact), RowsIn: figure(in.Job.InputRows, Exact),
		BytesIn: figure(in.Job.InputBytes, Exact),
		Splits:  figure(int64(len(in.Job.Splits)), Exact),
	}
	splits := in.Job.Splits
	if in.Job.Conf.Execution == model.ExecutionFused {
		e.Execution = model.ExecutionFused
		splits = Fuse(in.Job.Conf, splits)
		e.Splits = figure(int64(len(splits)), Exact)
	}
	for _, s := range splits {
		e.LargestSplit = figure(max(e.LargestSplit.Value, s.Bytes), Exact)
	}
	e.BytesOut = figure(in.OutBytes, Estimate)
	distinct, kind := distinctValues(in.Values, in.Job.InputRows)
	full := in.OutBytes / max(in.Job.Conf.TargetFileBytes, 1) // files that are filled to the target
	switch p.Kind {
	case model.PartitionValue:
		e.Partitions = figure(distinct, kind)
		e.FilesOut = figure(distinct+full, weaken(kind, full > 0))
	case model.PartitionHash, model.PartitionRange, model.PartitionRoundRobin:
		e.Partitions, e.FilesOut = numbered(int64(p.N), distinct, kind, full, in)
		if limit := in.Spec.MaxRowsPerFile; limit > 0 && (in.Job.InputRows-1)/limit >= e.FilesOut.Value {
			e.FilesOut = figure((in.Job.InputRows+limit-1)/limit, Estimate)
		}
		if p.Coalesce && len(p.PartitionBy) == 0 {
			e.Partitions = figure(min(int64(p.N), full+1), Estimate)
			e.FilesOut = e.Partitions
		}
		if p.Merges {
			more := int64(lists.Sum(p.Divided, func(v model.DividedValue) int { return len(v.Cuts) }))
			e.Partitions = figure(distinct+more, weaken(kind, more > 0))
			e.FilesOut = figure(distinct+more, weaken(kind, full > 0))
		}
	case model.PartitionShuffled:
		e.Partitions = figure(int64(p.N), Exact)
		e.FilesOut = e.Partitions
	case model.PartitionNone:
		n := max(e.Splits.Value, 1)
		e.Partitions = figure(distinct, kind)
		e.FilesOut = figure(min(n*distinct, max(in.Job.InputRows, 1))+full, UpperBound)
		if len(p.PartitionBy) == 0 {
			e.Partitions = figure(1, Exact)
			e.FilesOut = figure(n+full, Estimate)
		}
	}
	e.exactly(in)
	e.shuffle(p, in)
	if c := in.Job.Change; c != nil { // these tasks write stored files again
		e.WriteTasks.Value += int64(len(c.Splits))
	}
	if in.Job.InputRows == 0 {
		e.Partitions, e.FilesOut = figure(0, Exact), figure(0, Exact)
		if in.Job.Conf.KeepsSchema(&p) {
			e.FilesOut.Value = 1 // without rows
		}
	}
	e.limit(in)
	e.FileBytes = figure(e.BytesOut.Value/max(e.FilesOut.Value, 1), Estimate)
	if in.Deletes {
		e.RowsIn.Kind = UpperBound
	}
	leavesRows := in.Job.Conf.Where != "" || in.Deletes
	if leavesRows && p.Kind != model.PartitionShuffled { // the number of selected rows is not known
		for _, f := range []*Figure{&e.Partitions, &e.FilesOut, &e.BytesOut, &e.ShuffleBytes, &e.WriteTasks} {
			if f.Kind == Estimate || f == &e.Partitions || f == &e.FilesOut {
				f.Kind = UpperBound
			}
		}
	}
	if in.Sample.Selected > 0 { // the tasks are those for the selected rows
		e.WriteTasks.Kind = Estimate
	}
	e.AddNotes(in.Job.Notes...)
	e.warn(p, in, distinct, full)
	if n := len(in.Job.Skipped); n > 0 {
		e.Warnings = append(e.Warnings,
			Warning{Code: model.CodeFileDamaged, Text: fmt.Sprintf("--on-bad-file skip leaves out %s; the first: %s", model.NumberOf(int64(n), "input file"),
				in.Job.Skipped[0].Error)})
	}
	return e
}

// limit corrects the figures of a job that stops after some rows. With a condition, it may read all rows.
func (e *Explanation) limit(in ExplainInput) {
	limit := in.Spec.Limit
	if limit == 0 || limit >= in.Job.InputRows {
		return
	}
	e.BytesOut.Value = int64(float64(e.BytesOut.Value) * float64(limit) / float64(in.Job.InputRows))
	e.BytesIn.Kind = UpperBound
	e.RowsIn.Kind = UpperBound
	if in.Job.Conf.Where == "" {
		e.RowsIn = figure(limit, Exact)
	}
}

// Layout is JobSpec.Layout with the number of hash partitions that the plan has chosen.
func Layout(spec model.JobSpec, planned model.Partitioning) string {
	if planned.InPlace() && len(planned.By) > 0 { // the columns can be those of the table
		return planned.String()
	}
	if planned.Coalesce && len(spec.Stages) == 0 {
		spec.InitialPartitionNum = planned.N
	}
	if len(planned.Fields) > 0 || len(spec.PartitionBy) == 0 { // those of the output
		spec.PartitionBy = planned.PartitionBy
	}
	if planned.Kind == model.PartitionNone && len(spec.Stages) == 0 {
		spec.NoShuffle = true // a job that writes a table needs no option for its layout
	}
	return spec.Layout()
}

// numbered is the number of partitions and files of hash(n) or round_robin(n), with or without values.
func numbered(n, distinct int64, kind Kind, full int64, in ExplainInput) (partitions, files Figure) {
	rows := in.Job.InputRows
	if len(in.Values) == 0 {
		cells := min(n, rows)
		each := NumFiles(in.OutBytes/max(cells, 1), max(in.Job.Conf.TargetFileBytes, 1))
		return figure(cells, UpperBound), figure(cells*each, Estimate)
	}
	cells := min(n*distinct, rows)
	if kind == Exact {
		kind = UpperBound // some of the numbers may have no value
	}
	return figure(cells, kind), figure(cells+full, kind)
}

// shuffle computes the bytes that are shuffled and the number of tasks that write.
func (e *Explanation) shuffle(p model.Partitioning, in ExplainInput) {
	if p.Kind == model.PartitionNone || e.Execution == model.ExecutionFused {
		e.ShuffleBytes = figure(0, Exact)
		e.WriteTasks = e.Splits
		return
	}
	e.ShuffleBytes = figure(cmp.Or(in.ShuffleBytes, in.OutBytes), Estimate)
	e.WriteTasks = figure(likelyTasks(&in, e.ShuffleBytes.Value, e.Partitions.Value), Estimate)
}

// distinctValues combines the partition columns: the product is an upper bound, limited by the number of rows.
func distinctValues(vs []ColumnValues, rows int64) (int64, Kind) {
	n, kind := int64(1), Exact
	for _, v := range vs {
		if !v.Exact {
			kind = Estimate
		}
		if v.Distinct > 0 && n > (1<<62)/v.Distinct {
			n = 1 << 62
			continue
		}
		n *= max(v.Distinct, 1)
	}
	if len(vs) > 1 && kind == Exact {
		kind = UpperBound
	}
	return max(min(n, rows), 1), kind
}

func weaken(k Kind, when bool) Kind {
	if when {
		return Estimate
	}
	return k
}

// A plan warns if a value partitioning would write more than tooManyFiles times the necessary files, and more than
// minFiles.
const (
	tooManyFiles = 2
	minFiles     = 100
)

func (e *Explanation) warn(p model.Partitioning, in ExplainInput, distinct, full int64) {
	better := distinct + full
	if p.FindsDirectories() && p.Kind != model.PartitionValue && !p.Merges && e.FilesOut.Value > minFiles &&
		e.FilesOut.Value > tooManyFiles*better {
		n, what := int64(p.N), "partitions"
		if p.Kind == model.PartitionNone {
			n, what = e.Splits.Value, "map tasks"
		}
		e.Warnings = append(e.Warnings, Warning{
			Code: model.CodeSmallFiles,
			Text: fmt.Sprintf("%s %s x %s values of %s = about %s files, %s each on average: every one of the %s writes its own file for every value it holds",
				Count(n), what, Count(distinct), strings.Join(p.PartitionBy, ", "), Count(e.FilesOut.Value),
				model.Size(e.FileBytes.Value), what),
			Better: betterCommand(*cmp.Or(in.Given, &in.Spec), better),
		})
	}
	if p.MaxValues > 0 && !e.TwoLevels && distinct > int64(p.MaxValues) {
		e.Warnings = append(e.Warnings, Warning{
			Code: model.CodeMemory,
			Text: fmt.Sprintf("%s values of %s exceed --max-partition-values %s: the rows of the further values are buffered together and separated later, which keeps to the memory limit and takes more time",
				Count(distinct), strings.Join(p.PartitionBy, ", "), Count(int64(p.MaxValues))),
		})
	}
	if p.Kind == model.PartitionValue && distinct > model.DefaultMaxPartitionValues {
		e.Warnings = append(e.Warnings, Warning{
			Code: model.CodeSmallFiles,
			Text: fmt.Sprintf("%s values of %s make as many directories, with only %s each on average, and readers have to "+
				"open a file for every value: use --range-by instead of --partition-by to write a few large files, which "+
				"readers can still skip by these values",
				Count(distinct), strings.Join(p.PartitionBy, ", "), model.Size(e.FileBytes.Value)),
		})
	}
}

// betterCommand returns the command of a job without the options that cause excess files, and with the number of files
// that it writes. It returns "" for a bucketed table and for {input}, which need these options, and for a job that
// has none of them.
func betterCommand(s model.JobSpec, files int64) string {
	if s.SparkTable != "" || s.FileName.HasInput() || (s.N == 0 && !s.NoShuffle) {
		return ""
	}
	words := append([]string{"sluice", "repartition"}, s.Input...)
	words = append(words, shell.Options(s, "partition_by", "by", "range_by", "cluster_by")...)
	words = append(words, shell.OptionsExcept(s, "partition_by", "by", "range_by", "cluster_by", "n", "no_shuffle")...)
	return fmt.Sprintf("%s   # about %s files", shell.Join(words...), Count(files))
}

// Quote quotes a word for a shell if necessary.
func Quote(s string) string { return quote.Word(s) }

// Count formats a number with thousands separators.
func Count(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
