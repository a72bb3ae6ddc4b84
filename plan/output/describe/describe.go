// Package describe makes the description that a planned job publishes with its files; see package description.
package describe

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// ErrOtherDescription reports that another job has changed the description for which a job was planned.
var ErrOtherDescription = errors.New("the description of the output has changed")

// describer has what the description depends on.
type describer struct {
	job    *compiled.Job
	schema *schemas.Schema
	forms  *model.Forms // of the text that a query has read; nil for other jobs
	again  *survey.FormsAgain
	// unproven are the computed partitions that old files may not follow, so that no rule is stored for them.
	unproven []model.TimePart
}

// Next returns the description that the job publishes; nil if it leaves that of its output unchanged. The
// caller holds the claim on the output. empties states that a delete removes all rows.
func Next(ctx context.Context, fsys vfs.FS, s *survey.Survey, empties bool) (*layout.DescriptionChange, error) {
	d := &describer{job: &s.Job, schema: s.Schema, forms: s.Forms, again: s.FormsAgain, unproven: s.Unproven}
	switch {
	case s.Nothing != "":
		return nil, nil
	case d.job.InPlace():
		return d.descriptionOfCompacted(ctx, fsys, s.Unified, empties)
	case d.job.AddsFiles():
		now, err := readfs.Markers(ctx, fsys, d.job.Out)
		if err != nil {
			return nil, err
		}
		if now.DescriptionDigest() != s.Stored.Digest {
			return nil, ErrOtherDescription
		}
		before := &description.Description{Forms: s.Stored.FormsWithoutRows()}
		if d.schema.Dataset.Own() != nil {
			before = d.schema.Dataset.Description
		}
		return d.change(layout.DescriptionChange{Base: s.Stored.Digest}, before)
	}
	inFooters := !d.schema.Input.IsText() && d.forms == nil && !d.schema.Declared.Matter()
	// An append takes the rules of computed partitions and nullif from the description. Its markers also show which job
	// has published files whose names lack the UUID.
	needed := len(d.schema.TimeParts)+len(d.job.NullIfEmpty()) > 0 || d.job.FileName.LacksUUID()
	c := layout.DescriptionChange{Replaces: true, Optional: inFooters && !needed}
	if !listing.ReplacesInput(d.job) && !d.job.QueriesOutput() {
		return d.change(c, &description.Description{})
	}
	// The rows stay, and so does what is known about their origin.
	stored, err := existing.ReadStored(ctx, fsys, d.job.Out)
	if err != nil {
		return nil, err
	}
	var before description.Description
	if kept := stored.Description; kept != nil {
		before = description.Description{Forms: kept.Forms, Unstored: kept.Unstored, Derived: d.renamedRules(kept.Derived)}
		c.Optional = false
	}
	// A job that writes one more partition takes the types and the forms of times that the user has stated for all.
	if len(d.job.GivenTypes()) > 0 && len(d.job.PartitionBy) > 0 && !d.schema.Input.IsText() {
		before.Forms = d.withGivenPatterns(before.Forms)
		c.Optional = false
	}
	return d.change(c, &before)
}

// renamedRules returns the rules of a dataset with the names that its columns get when the job writes it again.
func (d *describer) renamedRules(rules []string) (renamed []string) {
	for _, rule := range rules {
		if rule, ok := existing.RenamedRule(rule, d.job.Renames()); ok {
			renamed = append(renamed, rule)
		}
	}
	return renamed
}

// withGivenPatterns returns forms with the patterns by which the job converts columns of text to times.
func (d *describer) withGivenPatterns(forms model.Forms) model.Forms {
	for _, t := range d.job.Asked().Times() {
		given := model.GivenForms{TimestampFormat: d.job.TimestampFormat}
		if _, isDate := t.Leaf.LogicalType().(schema.DateLogicalType); isDate {
			given = model.GivenForms{DateFormat: d.job.DateFormat}
		}
		pattern := given.DateFormat + given.TimestampFormat
		wasText := slices.ContainsFunc(d.schema.Input.Kinds, func(k footers.Kind) bool {
			i := k.Schema.Root().FieldIndexByName(t.Path)
			return i >= 0 && declared.IsText(k.Schema.Root().Field(i))
		})
		if pattern == "" || !wasText || declared.TimeOf(t.Leaf.SchemaNode()).From != declared.Epoch {
			continue
		}
		forms.Given = forms.Given.With(given)
		others := slices.DeleteFunc(slices.Clone(forms.Columns), func(c model.ColumnForms) bool { return c.Name == t.Path })
		forms.Columns = append(others, model.ColumnForms{Name: t.Path,
			Forms: []model.KnownForm{{Spelling: model.Spelling{Pattern: pattern}, Basis: model.BasisGiven}}})
		slices.SortFunc(forms.Columns, func(a, b model.ColumnForms) int { return cmp.Compare(a.Name, b.Name) })
	}
	return forms
}

// descriptionOfCompacted returns the description for a compaction, which changes only the files that it covers.
// unified is the dataset whose columns the job writes, or nil. A job that empties a dataset publishes a first
// description, so that its partitioning outlasts its files.
func (d *describer) descriptionOfCompacted(ctx context.Context, fsys vfs.FS,
	unified *existing.DataSet, empties bool) (*layout.DescriptionChange, error) {
	stored, err := existing.ReadStored(ctx, fsys, d.job.Out)
	if err != nil || (stored.Description == nil && !empties) {
		return nil, err
	}
	dataset, err := existing.Complete(ctx, fsys, d.job.Out, stored, model.FormatParquet, model.TextOptions{})
	if existing.IsRefusal(err) {
		return nil, nil
	}
	if err != nil || dataset == nil {
		return nil, err
	}
	// The claim finishes the publication of a dead job, which can have changed a type in only some partitions so far.
	if unified != nil && unify.SameColumns(unified.Schema, dataset.Schema) != nil {
		return nil, ErrOtherDescription
	}
	next, err := dataset.Description.Encode()
	return &layout.DescriptionChange{Next: next, WithoutRows: next, Base: stored.Digest}, err
}

// change completes a change with the descriptions that the output has after the job.
func (d *describer) change(c layout.DescriptionChange, before *description.Description,
) (*layout.DescriptionChange, error) {
	encode := func(hasRows bool) ([]byte, error) {
		after, err := d.describeOutput(before, hasRows)
		if err != nil {
			return nil, err
		}
		return after.Encode()
	}
	var err error
	if c.Next, err = encode(true); err != nil {
		return nil, err
	}
	c.WithoutRows, err = encode(false)
	return &c, err
}

// describeOutput returns the description of the output after the job. before is what it keeps of the output,
// without a schema if it keeps no file.
func (d *describer) describeOutput(before *description.Description, hasRows bool) (*description.Description, error) {
	after := &description.Description{Format: d.job.Format, Covered: before.Covered, Forms: d.formsAfter(before.Forms)}
	after.Forms = d.schema.Declared.AddTo(after.Forms, before.Forms)
	if d.again != nil {
		after.Forms = d.again.Apply(after.Forms)
	}
	after.Forms.AddsColumns = before.Forms.AddsColumns || (d.job.HasReadList() && d.job.AddsColumns())
	after.Forms.Distinct = schemas.DistinctAfter(d.job, d.schema.Input, before.Forms)
	after.Forms.NullIfEmpty = d.nullIfAfter(before.Forms)
	valued, err := d.valuedPaths(hasRows)
	if err != nil {
		return nil, err
	}
	columns, err := d.columnsAfter(before, valued)
	if err != nil {
		return nil, err
	}
	after.Schema, after.Empty = columns.Schema, columns.Empty
	grows := before.Schema != nil && after.Schema.NumColumns() > before.Schema.NumColumns()
	after.Uneven = formats.IsText(after.Format) && (before.Uneven || grows)
	after.Meanings = d.meaningsAfter(before, after.Schema)
	if d.job.FileName.HasValue() { // the output has no directories, so an append must not inherit any
		after.Unstored, err = d.unstoredAfter(before, after)
		return after, err
	}
	for _, by := range d.job.PartitionBy {
		f := description.FieldNamed(before.Partitions, model.DirectoryColumn(by))
		if valued[by] {
			f = description.FieldNamed(filemeta.PartitionColumnsIn(d.schema.KeyValue), f.Name)
		}
		after.Partitions = append(after.Partitions, f)
	}
	after.Derived = d.derivedAfter(before, after)
	after.Unstored, err = d.unstoredAfter(before, after)
	return after, err
}

// derivedAfter returns the rules of the job's computed partitions, and the earlier rules of the other columns that the
// dataset still has. The name of a directory shows the rule of a part without a name and a zone.
func (d *describer) derivedAfter(before, after *description.Description) []string {
	computed := model.DirectoryColumns(d.schema.TimeParts)
	rules := slices.DeleteFunc(slices.Clone(before.Derived), func(rule string) bool {
		column := model.DirectoryColumn(rule)
		if i := slices.Index(computed, column); i >= 0 {
			return rule != d.schema.TimeParts[i]
		}
		return after.Schema.Root().FieldIndexByName(column) < 0 && !slices.Contains(after.PartitionNames(), column)
	})
	for _, rule := range d.schema.TimeParts {
		part, _ := model.ParseTimePart(rule)
		if model.IsExtendedPart(rule) && !slices.Contains(rules, rule) && !slices.Contains(d.unproven, part) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// nullIfAfter returns the partition columns for which this job or an earlier one had nullif.
func (d *describer) nullIfAfter(before model.Forms) []string {
	asked := lists.Set(slices.Concat(before.NullIfEmpty, d.job.NullIfEmpty()))
	return slices.Sorted(slices.Values(lists.Filter(d.job.PartitionBy, func(by string) bool { return asked[by] })))
}

// formsAfter returns the forms of text that the output has after the job.
func (d *describer) formsAfter(before model.Forms) model.Forms {
	if d.forms != nil {
		return *d.forms
	}
	// A job that replaces its input reads the files of the dataset, and not those of the feed.
	if !d.schema.Input.IsText() || (!d.job.AddsFiles() && listing.ReplacesInput(d.job)) {
		return before
	}
	return d.schema.Input.Records.Sample.Forms
}

// meaningsAfter returns the Arrow types of those columns of a schema that need one.
func (d *describer) meaningsAfter(before *description.Description, sc *schema.Schema) []arrow.Field {
	meanings := filemeta.Meanings(d.schema.KeyValue)
	if columns := d.schema.ArrowColumns(); columns != nil && d.job.Format != model.FormatParquet {
		fields := columns.Schema.Fields()
		meanings = filemeta.Meanings(filemeta.OfArrow(fields, arrowlane.UniqueNames(fields)))
	}
	if formats.IsText(d.job.Format) { // periods are written as text, and the numbers of durations need one unit
		meanings = slices.DeleteFunc(meanings, func(f arrow.Field) bool {
			if f.Type.ID() == arrow.DURATION {
				return false
			}
			_, periods := textvalue.IsPeriod(f)
			return !periods || (d.schema.Dataset != nil && d.schema.Dataset.NumbersInText(f.Name))
		})
		for _, f := range before.Meanings {
			if description.FieldNamed(meanings, f.Name).Type.ID() == arrow.NULL {
				meanings = append(meanings, f)
			}
		}
	}
	return slices.DeleteFunc(meanings, func(f arrow.Field) bool { return sc.Root().FieldIndexByName(f.Name) < 0 })
}

// unstoredAfter returns the columns of this and earlier inputs that a dataset lacks; nil if there are none.
func (d *describer) unstoredAfter(before, after *description.Description) (*schema.Schema, error) {
	inputs := lists.Of(d.schema.Input.Kinds, func(k footers.Kind) *schema.Schema { return k.Schema })
	if before.Unstored != nil {
		inputs = slices.Insert(inputs, 0, before.Unstored)
	}
	stored := lists.Set(append(parquet.ColumnNames(after.Schema), after.PartitionNames()...))
	var all unify.Input
	for _, sc := range inputs {
		names := slices.DeleteFunc(parquet.ColumnNames(sc), func(name string) bool { return stored[name] })
		if len(names) == 0 {
			continue
		}
		part, err := unify.Keep(unify.Input{Schema: sc}, names)
		if err == nil && all.Schema != nil {
			part, _, err = description.Join(all, part)
		}
		if err != nil {
			return nil, err
		}
		all = part
	}
	return all.Schema, nil
}
