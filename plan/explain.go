package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// Explain returns the figures of a plan without queries. threads is the number of threads of all executors. With exact
// it reads the partition columns of all rows, and counts the rows of each partition.
func (p *Plan) Explain(ctx context.Context, threads int, exact bool) (e layout.Explanation, err error) {
	defer func() { err = errors.Join(err, p.fs.Close()) }()
	in := layout.ExplainInput{Spec: *p.Job.Spec(), Given: p.request.typed, Job: p.Tasks, Threads: threads}
	if p.Landing != nil {
		in.Job.Notes = slices.Concat(in.Job.Notes, notesOnAside(p.Landing.Receipt()))
	}
	nothing := cmp.Or(p.Tasks.Nothing, p.Nothing, p.Changes.Nothing)
	if p.Compacted.Tidies {
		nothing = "no file is merged"
	}
	if nothing != "" || p.Schema == nil {
		e = layout.Explanation{Nothing: nothing, Input: p.Job.Input, Out: p.Job.Out}
		e.AddNotes(in.Job.Notes...)
	} else if e, err = p.explainTasks(ctx, &in, exact); err != nil {
		return e, err
	}
	if p.Table != nil && p.Table.Snapshot != nil && !p.Table.Snapshot.Base.New { // a catalog places a new table
		e.Location = p.Table.Snapshot.Location
		if p.Job.ExpireSnapshots != "" || p.Job.RemoveOrphans != "" {
			notes, err := compact.NotesOnUpkeep(ctx, p.fs, &p.Job)
			if err != nil {
				return e, err
			}
			e.AddNotes(notes...)
		}
	}
	if p.Changes.Change != nil {
		e.Changes = new(p.Changes.Rows)
		// The keys are gone when the tasks begin. A cluster stores them next to the output.
		if keys := p.Changes.KeyBytes; keys > e.Scratch.Peak.Value && p.request.Memory > 0 {
			e.Scratch.Peak = layout.Figure{Value: keys, Kind: layout.Estimate}
		}
	}
	if nothing == "" || p.Job.Again { // that can remove rows without reading any
		err = p.explainRemoval(ctx, &e, in)
	}
	return e, err
}

// explainTasks completes in with what it reads of the rows.
func (p *Plan) explainTasks(ctx context.Context, in *layout.ExplainInput,
	exact bool) (e layout.Explanation, err error) {
	if err = p.foreseePlaces(ctx); err != nil {
		return e, err
	}
	if in.Values, err = partitionValues(ctx, p.Survey); err != nil {
		return e, err
	}
	if in.OutBytes, err = p.Schema.OutBytes(&p.Job); err != nil {
		return e, err
	}
	if in.ShuffleBytes, err = partitioning.ShuffleBytes(ctx, p.Rows(), &p.Tasks, p.request.SlotMemory); err != nil {
		return e, err
	}
	if in.Sample, err = partitioning.SamplePartitions(ctx, p.Rows(), &p.Tasks); err != nil {
		return e, err
	}
	if exact {
		if in.Partitions, err = p.Rows().PartitionRows(ctx, p.Tasks, p.request.Threads); err != nil {
			return e, err
		}
	}
	in.Deletes = p.Schema.Input.HasDeletes()
	e = layout.Explain(*in)
	if m := p.request.MeanExecutor; m.Count > 0 {
		if e.Scratch, err = partitioning.Scratch(ctx, p.Rows(), &p.Tasks, &e, p.keptShare(), m); err != nil {
			return e, err
		}
	}
	p.explainPasses(&e)
	explainRecords(&e, p.Survey)
	e.AddNotes(warnOfEqualNames(&p.Job, &e)...)
	if p.Tasks.Conf.DropsRows || (p.request.OldFile.Input != "" && p.Job.Where != "") {
		var dropped, all int64
		dropped, all, err = countDropped(ctx, p.Survey)
		e.RowsIn = layout.Figure{Value: all, Kind: layout.Exact}
		e.RowsFiltered = &layout.Figure{Value: dropped, Kind: layout.Exact}
	}
	if p.Tasks.Conf.DropsRows {
		e.AddNotes(layout.DroppedNotes(p.Job.Out, e.RowsFiltered.Value, e.RowsIn.Value)...)
	}
	return e, err
}

// keptShare returns the part of the input's rows that no key leaves out.
func (p *Plan) keptShare() float64 {
	if p.Changes.Change == nil || p.Changes.Rows.LeftOut() == 0 {
		return 1
	}
	rows := &p.Changes.Rows
	kept := float64(rows.Inserted + rows.Replaced)
	return kept / (kept + float64(rows.LeftOut()))
}

// ExplainQueries returns the stages of a plan with queries.
func (p *Plan) ExplainQueries(ctx context.Context) (layout.Queries, error) {
	staging := p
	p = cmp.Or(p.writing, p)
	var aside model.Notes
	if p.Landing != nil {
		aside = notesOnAside(p.Landing.Receipt())
	}
	if nothing := cmp.Or(p.Tasks.Nothing, p.Nothing); nothing != "" {
		q := layout.Queries{Out: p.Job.Out}
		q.AddNotes(model.CodeNothingToDo.Note("nothing to do: " + nothing))
		q.AddNotes(aside...)
		return q, p.fs.Close()
	}
	q := staging.queries.Explain(staging.Tasks)
	if staging != p {
		p.explainWriting(&q)
	}
	q.AddNotes(aside...)
	if text := p.request.room(p.Job.Spec()).OnePassWarning(q.Need, !p.request.Cluster); text != "" {
		q.AddNotes(model.CodeScratch.Warning(text))
	}
	removed, notes, err := p.forecast(ctx, replace.Outcome{New: removal.Size{Rows: removal.Unknown}},
		func() ([]layout.PartitionRows, error) { return nil, nil })
	q.Removed = removed
	q.AddNotes(notes...)
	return q, errors.Join(err, p.fs.Close())
}

// forecast counts what the job removes if it has an outcome.
func (p *Plan) forecast(ctx context.Context, o replace.Outcome,
	byPartition func() ([]layout.PartitionRows, error)) (*model.Removal, model.Notes, error) {
	if !replace.RemovesData(p.Findings) { // a single file is written to a new directory
		return p.request.OldFile.Removal(ctx, p.fs, o)
	}
	if p.Tasks.Replacement.Project != "" {
		written, err := byPartition()
		if err == nil && written != nil {
			err = replace.ForeseeProject(&p.Tasks, written)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	return replace.Forecast(ctx, p.fs, p.Findings, p.Tasks.Replacement, p.Partitions, o.New.Rows, byPartition)
}

// maxCountedBytes is the size of an input up to which a plan reads its partition columns without being asked to.
const maxCountedBytes = 1 << 30

// explainRemoval adds to the plan what the job removes.
func (p *Plan) explainRemoval(ctx context.Context, e *layout.Explanation, in layout.ExplainInput) error {
	rows, filtered := e.RowsIn.Value, cmp.Or(e.RowsFiltered, &layout.Figure{}).Value
	isBound := e.RowsFiltered == nil && p.Job.Where != "" && listing.ReplacesInput(&p.Job)
	switch {
	case e.Changes != nil:
		rows, isBound = e.Changes.RowsOut(), false
	case e.RowsFiltered != nil:
		rows -= filtered
	case isBound:
		rows = removal.Unknown // the filter may drop all
	case p.Job.Replaces == compiled.ReplaceAll && len(p.Tasks.Replacement.Files) > 0 && !listing.ReplacesInput(&p.Job),
		p.request.OldFile.Path != "":
		rows = newRows(ctx, p.Survey)
	}
	if p.Job.Limit > 0 {
		rows = min(rows, p.Job.Limit)
	}
	outcome := replace.Outcome{New: removal.Size{Rows: rows}, Filtered: filtered, Changes: e.Changes}
	removed, notes, err := p.forecast(ctx, outcome, func() ([]layout.PartitionRows, error) {
		if in.Partitions != nil || in.Job.InputBytes > maxCountedBytes {
			return in.Partitions, nil
		}
		counted, err := p.Rows().PartitionRows(ctx, in.Job, runtime.GOMAXPROCS(0))
		if err != nil && model.AsFailure(err, model.ReasonIO).Type != "" { // the job would continue with this type
			return nil, nil
		}
		return counted, err
	})
	if isBound && removed != nil {
		removed.Rows.Kind = layout.UpperBound
	}
	e.Removed = removed
	e.AddNotes(notes...)
	return err
}

// partitionValues counts the values that determine the partitions of a job.
func partitionValues(ctx context.Context, s *survey.Survey) ([]layout.ColumnValues, error) {
	if p := s.Partitioning.Rule; len(p.Fields) > 0 {
		return s.Rows().TablePartitions(ctx, p)
	}
	return s.Rows().Values(ctx, s.Job.PartitionBy)
}

// notesOnAside describes the files that a job would set aside.
func notesOnAside(r *model.LandingReceipt) (notes model.Notes) {
	for _, a := range r.SetAside {
		why := model.Phrase{Text: a.Why, Values: a.Values, Command: a.Command}
		notes = append(notes, model.CodeSetAside.Notef("set aside: %s: %s", a.Path, why))
	}
	if more := r.NumSetAside - int64(len(r.SetAside)); more > 0 {
		notes = append(notes, model.CodeSetAside.Notef("set aside: %d more files", more))
	}
	for _, d := range r.Duplicates {
		notes = append(notes, model.CodeDuplicate.Notef("duplicate: %s: %s", d.Path, d.Why))
	}
	if more := r.NumDuplicates - int64(len(r.Duplicates)); more > 0 {
		notes = append(notes, model.CodeDuplicate.Notef("duplicate: %d more files", more))
	}
	return notes
}

// explainRecords adds to the plan the columns of the files, and how their types were determined.
func explainRecords(e *layout.Explanation, s *survey.Survey) {
	r := s.Schema.Input.Records
	if r == nil {
		return
	}
	e.RowsIn.Kind = layout.Estimate
	if s.Schema.Input.HasOwnSchemas() {
		return
	}
	e.SchemaFrom = s.Job.Schema
	switch {
	case s.Job.Schema != "":
	case r.Format == model.FormatArrow:
		e.SchemaFrom = "the files"
	default:
		e.SchemaFrom = fmt.Sprintf("a sample of %d rows from %d of %d files", r.Sample.Records, r.Sample.Files,
			max(len(s.Files()), r.Sample.Files)) // it can have files that the condition rules out
	}
	notes := map[string]string{}
	for _, n := range r.Sample.Notes {
		notes[n.Column] = n.Text
	}
	for i, f := range r.Lane.Arrow.Fields() {
		name := r.Lane.Parquet.Root().Field(i).Name()
		if name != f.Name {
			notes[name] = fmt.Sprintf("a further column that the files also name %q", f.Name)
		}
		e.Columns = append(e.Columns, layout.InputColumn{Name: name, Type: sqltype.Name(f.Type), Note: notes[name]})
	}
}

// warnOfEqualNames returns a warning if a plan has more files than a pattern without {file} has names. The figures are
// estimates, so the job is not refused.
func warnOfEqualNames(job *compiled.Job, e *layout.Explanation) model.Notes {
	pattern := string(job.FileName)
	if pattern == "" || strings.Contains(pattern, "{file}") {
		return nil
	}
	files, names := e.FilesOut.Value, max(e.Partitions.Value, 1)
	if limit := job.MaxRowsPerFile; limit > 0 {
		files = max(files, (e.RowsIn.Value+limit-1)/limit)
	}
	if job.FileName.HasInput() {
		names *= max(e.Splits.Value, 1)
	}
	missing := "{file}"
	switch hasTask := strings.Contains(pattern, "{task}"); {
	case job.FileName.HasInput(): // each task has its own name
	case hasTask && job.NoShuffle: // each task can write to each directory
		names *= max(e.Splits.Value, 1)
	case hasTask:
		names = max(names, e.WriteTasks.Value)
	case job.NoShuffle:
		missing = "{task} and {file}"
	}
	if files <= names {
		return nil
	}
	return model.Notes{model.CodePartitioning.Warningf("--file-name %q has %s for about %s, and the job fails if two "+
		"files get the same name: add %s", pattern, model.NumberOf(names, "name"), model.NumberOf(files, "file"), missing)}
}
