// Package totable plans jobs that write new rows to a table. The schema of the table has the part that the description
// has for a directory: text is read with its types, and other rows are converted to them. The table also determines the
// partitions and the order of the rows. A missing table is defined by the rows and the options of the job.
package totable

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Output is the table that a job writes.
type Output struct {
	Format model.TableFormat
	Name   string // for messages
	Table  table.Table
	// Base is nil if the table does not exist.
	Base *table.Snapshot
}

// target is an Output with the options that the steps before the fit do not get.
type target struct {
	Output
	fs          vfs.FS
	given       compiled.Job
	purpose     schemas.Purpose
	partitionBy []string
	dataset     *existing.DataSet // Base, for the steps
	// tableParts are the rules, such as day(ts), that the input records for its columns if it is a table.
	tableParts []string

	describedOnce sync.Once // sets described
	described     []string  // the rules of the plain dataset that was converted to the table
}

// Request returns the request with which survey.Run plans a job that writes a table.
func Request(r survey.Request, o Output) (survey.Request, error) {
	if o.Base != nil {
		r.Job = r.Job.AsTyped(func(name string) bool { return table.FieldNamed(o.Base.Fields, name) != nil })
	}
	t := &target{Output: o, fs: r.FS, given: r.Job, purpose: r.Purpose, partitionBy: r.Job.PartitionBy,
		tableParts: r.TableParts}
	if err := t.checkOptions(&r.Job); err != nil {
		return r, err
	}
	// The steps would make directories and columns of these options. The partitions of a table are in schemas.Table.
	r.Job.PartitionBy, r.Job.WritePartitionColumns = nil, false
	r.Output = survey.Output{FitTable: t.fit}
	if o.Base == nil {
		r.Output.TablePartitionBy = t.partitionBy
		return r, nil
	}
	if err := t.checkPartitionBy(); err != nil {
		return r, err
	}
	if r.Job.Replaces == compiled.ReplacePartitions && o.Format == model.TableDelta {
		r.Notes = append(r.Notes, o.Base.Notes...) // they state how the values of the partitions are read
	}
	columns, err := tableschema.Job(table.Typed(o.Base.Fields)) // text shows the types of the other fields
	if err != nil {
		return r, fmt.Errorf("table %s: %w", o.Name, err)
	}
	forms, ok := description.FormsOfTable(o.Base.Properties)
	if !ok {
		r.Notes = append(r.Notes, model.CodeDescription.Notef(
			"the property %s of table %s cannot be read, so the forms of earlier text "+
				"input are not known", description.FormsProperty, o.Name))
	}
	t.dataset = existing.OfTable(o.Name, columns, forms, t.notNullIfLacked(o.Base))
	r.Output.Dataset = t.dataset
	return r, nil
}

// checkOptions refuses the options that no table can follow.
func (t *target) checkOptions(job *compiled.Job) error {
	switch {
	case job.Widen:
		return model.Failf(model.ReasonUser, "widen: this option does not change the types of table %s: remove it, and "+
			"the job names the command that does if a value needs another type", t.Name)
	case job.Again:
		return model.Failf(model.ReasonUser, "again: %s", model.NotAgainInTables)
	case len(job.NullIfEmpty()) > 0 && t.Format != model.TableDelta:
		return model.Failf(model.ReasonUser, "partition_by: an Iceberg table keeps an empty text apart from null, so it "+
			"needs no nullif: name only the column, or change its values with `sluice query`")
	case job.WritePartitionColumns && t.Format == model.TableDelta:
		return model.Failf(model.ReasonUser,
			"write_partition_columns: a Delta table has the values of its partitions in its log, and not in its files: remove the option")
	}
	return t.checkTransforms()
}

// fit gives the rows of a job the columns, the partitions and the order of the table, which it defines if necessary.
func (t *target) fit(ctx context.Context, o schemas.Options,
	own *schemas.Columns) (*schemas.Fit, *survey.Table, error) {
	snapshot, notes, err := t.define(ctx, o, own)
	if err != nil {
		return nil, nil, err
	}
	fit := &schemas.Fit{Dataset: o.Dataset, Notes: notes}
	if fit.Input, err = t.withLackedColumns(ctx, o.Job, snapshot, own.Input); err != nil {
		return nil, nil, err
	}
	if fit.Schema, err = tableschema.Job(snapshot.Fields); err != nil {
		return nil, nil, err
	}
	if fit.Table, err = partitionsOf(snapshot, fit.Schema, own.HasDeletes()); err != nil {
		return nil, nil, err
	}
	computed, err := t.setTimeParts(ctx, o, fit, snapshot, own)
	if err == nil && !own.HasDeletes() { // the survey refuses other rows than deletes that lack a column
		err = t.checkPartitionColumns(o.Job, own.Schema, computed)
	}
	if err != nil {
		return nil, nil, err
	}
	if err := t.setDefaults(fit, snapshot.Fields, o.Job, own); err != nil {
		return nil, nil, err
	}
	fit.Table.Lengths = tableschema.Lengths(snapshot.Fields)
	if err := t.checkLayout(o.Job, fit.Table); err != nil {
		return nil, nil, err
	}
	out := &survey.Table{Snapshot: snapshot, Fields: fieldsInFiles(snapshot, fit.Table), Added: t.addedColumns(snapshot),
		Defined: snapshot != t.Base}
	if t.Format == model.TableDelta {
		out.Opened = t.Table
	}
	if err := t.noteTypes(o, fit, snapshot, own); err != nil {
		return nil, nil, err
	}
	job, onOrder := withLayout(*o.Job, out, fit.Table)
	job, onSettings := out.Follow(job)
	fit.Job, fit.Notes = &job, slices.Concat(fit.Notes, onOrder, onSettings)
	var before model.Forms
	if t.dataset != nil {
		before = t.dataset.Description.Forms
	}
	after := before
	if own.Input.IsText() {
		after = own.Input.Records.Sample.Forms
	}
	after, converted := withoutOpenForms(after, o.Job, snapshot.Fields)
	marks := slices.Concat(before.Marks, lists.Of(own.UnstoredMarks(o.Job), strings.ToLower))
	after.Marks = slices.Compact(slices.Sorted(slices.Values(marks)))
	unstored := slices.Concat(before.Unstored, lists.Of(own.Unselected(o.Job), strings.ToLower))
	after.Unstored = slices.Compact(slices.Sorted(slices.Values(unstored)))
	after.Distinct = schemas.DistinctAfter(o.Job, own.Input, before)
	after.AddsColumns = before.AddsColumns || (o.Job.HasReadList() && o.Job.AddsColumns())
	nullIf := slices.Concat(before.NullIfEmpty, o.Job.NullIfEmpty())
	after.NullIfEmpty = slices.Compact(slices.Sorted(slices.Values(nullIf)))
	if own.Input.IsText() || own.Declared.Matter() || len(after.Marks) > len(before.Marks) ||
		len(after.Unstored) > len(before.Unstored) || after.AddsColumns != before.AddsColumns ||
		len(after.NullIfEmpty) > len(before.NullIfEmpty) || len(after.Distinct) > len(before.Distinct) || converted {
		out.Properties, err = description.TableProperties(own.Declared.AddTo(after, before))
	}
	return fit, out, err
}
