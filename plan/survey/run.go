package survey

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/schema/widen"
)

// errRestart is the result of a step that has learned something which an earlier step needs. It has stored that in the
// surveyor, where each such field changes at most twice, so the restarts end.
var errRestart = errors.New("the survey starts again")

// surveyor has a request, and what the steps have learned about it.
type surveyor struct {
	Request
	// files are those that the survey opens. pruning is nil if these are all files of the job.
	files   listing.Listing
	pruning *pruning
	// read is kept across restarts, because it is the step that takes the time. A step that makes it outdated clears it.
	read *reading

	// terms has what the footers have shown about terms such as "a as b".
	terms resolution
	// starIsName states that the input has shown AllColumns to be the name of one column, if anything.
	starIsName bool
	// around is set once the columns of the input have shown which neighbours count.
	around *neighbours.Choice
	// outDelimiter is set if the files of the output give the job another delimiter than its options do.
	outDelimiter string
	// recoded has the categories that do not fit those of the dataset, whose files then join the input.
	recoded widen.Recoded
	// ofParquet are footers that were read before the neighbours were known.
	ofParquet *footers.Input
}

// reading is the result of the step footers.
type reading struct {
	// Request has the job with its terms resolved, and the notes of the step.
	Request
	in      *footers.Input
	options footers.Options
}

// Run reads the footers of a listing, and decides the schema and the partitioning of the job. The error names the file,
// the column or the flag.
func Run(ctx context.Context, r Request, l listing.Listing) (*Survey, error) {
	if r.mayPrune(l) {
		if p := guessPruning(&r.Job, r.condition(), l.Files); p != nil {
			return runPruned(ctx, r, l, p)
		}
	}
	return (&surveyor{Request: r}).run(ctx, l)
}

// run repeats the steps until none has learned anything new.
func (v *surveyor) run(ctx context.Context, l listing.Listing) (*Survey, error) {
	r := v.Request
	v.files = l
	if v.pruning != nil {
		v.files.Files, v.ruledOut = v.pruning.opened(), v.pruning.ruledOut
	} else if r.FirstFiles > 0 {
		v.files.Files = l.Files[:min(r.FirstFiles, len(l.Files))]
	}
	// Only a task might find that files without footers differ. Parquet files save this request unless they do differ.
	if len(l.Files) > 1 && !r.Job.InPlace() {
		if _, hasRecords := formats.Of(l.Files[0].Path); hasRecords {
			v.mergeIfDescribed(ctx)
		}
	}
	for {
		s, err := v.steps(ctx)
		switch {
		case errors.Is(err, errRestart):
		case errors.Is(err, schemas.ErrDiffer) && v.mergeIfDescribed(ctx):
		case err != nil:
			return nil, err
		case r.OneOfMany || r.Purpose != schemas.ForFiles: // package stages adds the units of a result before it compares
			s.Unplanned = len(l.Files) - len(v.files.Files)
			return s, nil
		default:
			s.footers = nil // only queries plan the same files again, and a sorted job has its own copy of them
			return s.WithComparison(ctx)
		}
	}
}

// steps runs each step once.
func (v *surveyor) steps(ctx context.Context) (s *Survey, err error) {
	if v.read == nil {
		if v.read, err = v.readNextToNeighbours(ctx); err != nil {
			return nil, err
		}
	}
	r, in := &v.read.Request, v.read.in
	r.checkColumns = func(own *schemas.Columns, fit *schemas.Fit) error {
		return r.checkNeeded(ctx, own, fit, v.Job.Types())
	}
	if s, err = decide(ctx, r, in, v.recoded); err != nil {
		addValues(ctx, r, v.files, err)
		return nil, err
	}
	if !in.Suits(s.Partitioning.Rule) && v.Fused { // a table has made it a job of several tasks
		v.Fused, v.read = false, nil
		return nil, errRestart
	}
	if s, err = v.withCategories(ctx, s); err != nil {
		return nil, err
	}
	if err := v.checkOrderOfCategories(ctx, s); err != nil {
		return nil, err
	}
	ofMarks, err := s.findDeletes(ctx, r)
	if err != nil {
		return nil, err
	}
	lacked, err := checkBatch(ctx, r, s, v.Job.Types())
	if err != nil || r.OneOfMany {
		return s, err
	}
	if s, err = v.withDialect(ctx, s.WithNotes(slices.Concat(ofMarks, lacked.notes())...)); err != nil {
		return nil, err
	}
	s.Lacked = lacked
	s.around = v.around
	if r.Purpose.Writes() {
		if err := CheckKey(&s.Job, parquet.ColumnNames(s.Schema.Columns)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// mergeIfDescribed lets the job accept different columns if its only input is a dataset with a description, and reports
// whether that is new. The files of such a dataset are one table, to which appends can have added columns.
func (v *surveyor) mergeIfDescribed(ctx context.Context) bool {
	job := &v.Job
	if v.Purpose != schemas.ForFiles || job.MergeSchema || len(job.Input) != 1 ||
		!existing.IsDescribed(ctx, v.FS, job.Input[0]) {
		return false
	}
	v.Job, v.read = job.WithMergedSchemas(), nil
	return true
}

// readFooters runs the step footers.
func (v *surveyor) readFooters(ctx context.Context) (r *reading, err error) {
	r = &reading{Request: v.Request}
	if r.Job, err = v.resolved(); err != nil {
		return nil, err
	}
	if v.setsAllTypes() {
		r.Job = withoutTypeForAll(r.Job)
	}
	r.options = footers.Options{
		FS: r.FS, Job: &r.Job, Dataset: r.TypesOf(), DatasetFooters: r.Output.Footers,
		Forms: r.Output.Stored.FormsWithoutRows(), Fused: r.Fused, InOrder: r.Purpose == schemas.ForRows,
		OneOfMany: r.OneOfMany, Landing: r.Landing, Disputes: r.Disputes, Known: r.Known, Table: r.Table,
		QueryForms: r.QueryForms, TablePartitionBy: r.Output.TablePartitionBy, Counterpart: r.Counterpart,
		RuledOut: r.ruledOut, OutDelimiter: v.outDelimiter,
	}
	files := withRenamedPaths(v.files, r.Job.Renames())
	if r.in, v.ofParquet = v.ofParquet, nil; r.in == nil {
		r.in, err = footers.Read(ctx, r.options, files)
	}
	if err == nil && v.pruning != nil {
		r.in, err = v.pruning.complete(r.in, r.Job.Renames())
	}
	if err == nil {
		err = r.checkHeader(ctx)
	}
	if err == nil && v.hasTerms() {
		r.Job, err = v.confirmTerms(r)
	}
	if err == nil && v.setsAllTypes() {
		err = v.spreadType(r)
	}
	if err != nil {
		return nil, err
	}
	if r.in.Records != nil {
		r.Job.CSVTrim = r.in.Records.CSVTrim
	}
	if r.in.IsText() && r.Job.OnBadRecord == model.BadRecordRescue {
		r.Job.Select = alsoSelect(r.Job.Select, model.RescuedColumn)
	}
	r.Notes = slices.Concat(r.Notes, r.in.Notes, noteOnDelta(&r.Request))
	return r, nil
}

// noteOnDelta returns a note for a job whose option delta can be mistaken for the table format.
func noteOnDelta(r *Request) model.Notes {
	if !r.Job.DeltaWithoutFormat() {
		return nil
	}
	note := "--delta chooses an encoding for integers in Parquet files, and does not create a Delta table"
	if !r.Job.InPlace() && r.Output.FitTable == nil {
		note += ": for a table, use --format delta instead, with a new --out; add --format parquet to hide this note"
	}
	return model.Notes{model.CodeUnusedOption.Note(note)}
}

// alsoSelect adds a column that an option makes to the columns that the user has selected, if there are such columns.
func alsoSelect(selected []string, column string) []string {
	if column == "" || len(selected) == 0 || slices.Contains(selected, column) {
		return selected
	}
	return append(slices.Clip(selected), column)
}
