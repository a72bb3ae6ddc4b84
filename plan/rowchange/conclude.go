package rowchange

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/schema/categories"
	"github.com/sluice-engine/sluice/storage"
)

func (p *planner) note(notes ...model.Note) { p.result.Notes = append(p.result.Notes, notes...) }

// concludeInput completes the plan of a job with an input.
func (p *planner) concludeInput() {
	c, r := &p.result.Rows, &p.result
	// Only a read list lets a later job read the same input again. A job with --new also starts one for an output that
	// has other rows.
	r.Supersedes = p.job.HasReadList() || (listing.ReplacesInput(p.job) && c.LeftOut() > 0)
	if p.survey.Deletes != nil && c.Deleted+c.Unmatched == 0 { // a condition with a wrong value looks like this, too
		p.note(model.CodeUnusedOption.Notef("nothing is deleted: no row with %s wins its key", brief.Value(p.job.DeleteWhere)))
	}
	recordsInput := p.job.HasReadList() || p.job.Once
	if p.job.Replaces == compiled.ReplaceNothing && c.RowsOut() == 0 && len(r.Losing) == 0 && !recordsInput {
		switch {
		case c.Unmatched > 0:
			r.Nothing = "the rows that the input deletes are not stored, and it has none to add"
		case c.Superseded > 0:
			r.Nothing = "a stored row wins against each row of the input"
		default:
			r.Nothing = "the input has no rows"
		}
	}
}

// concludeInPlace completes the plan of a job without an input. found are the files that it has searched.
func (p *planner) concludeInPlace(ctx context.Context, found *stored) error {
	if err := p.checkCategories(ctx, found); err != nil {
		return err
	}
	c := &p.result.Rows
	switch {
	case c.Removed == 0 && p.job.Rule == compiled.RemoveMatches:
		p.result.Nothing = "no row matches"
	case c.Removed == 0:
		p.result.Nothing = "no key has several rows"
	case p.job.Rule == compiled.RemoveMatches:
		search := found.conf
		if search.FromTable != nil { // no delete applies to a new file
			search.FromTable = new(*search.FromTable)
			search.FromTable.Equality = nil
		}
		p.result.Search = &search
		return p.noteRemains(ctx, found.categories)
	case c.Ties > 0:
		why := "and the job has no --newest-by"
		if len(p.job.NewestBy) > 0 {
			why = "and the same greatest " + strings.Join(p.job.NewestBy, ", ")
		}
		p.note(model.CodeTies.Warningf("ties in %s: several stored rows have the same key %s; stored rows have no order, "+
			"so Sluice keeps an arbitrary one of them", model.NumberOf(c.Ties, "key"), why))
	}
	return nil
}

// noteRemains names the places that can still have the rows of a delete.
func (p *planner) noteRemains(ctx context.Context, listed []string) error {
	var places []string
	var hasList bool
	if t := p.survey.Table; t != nil {
		places = append(places, fmt.Sprintf("the table's earlier %s",
			map[model.TableFormat]string{model.TableDelta: "versions", model.TableIceberg: "snapshots"}[t.Snapshot.Format]),
			"files that it no longer lists or expires")
		hasList = t.Snapshot.List.Number > 0
	} else {
		markers, err := readfs.Markers(ctx, p.FS, p.job.Out)
		if err != nil {
			return err
		}
		hasList = len(markers.Versions) > 0
	}
	if storage.IsURL(p.result.Losing[0].Path) || storage.IsURL(p.job.Out) {
		places = append(places, "old versions of objects")
	}
	isPartitioned := func(f layout.OldFile) bool { return strings.Contains(f.Path, "=") }
	if slices.ContainsFunc(p.result.Losing, isPartitioned) {
		places = append(places, "the partition names in this job's receipt, history and journal")
	}
	if hasList {
		places = append(places, "the files of the landing zone")
	} else {
		places = append(places, "their source files")
	}
	p.note(model.CodeRowsRemain.Notef("copies of the removed rows can remain in %s (see "+
		"docs/guides/delete-and-upsert.md)",
		strings.Join(places, ", in ")))
	mayEmpty := func(f layout.OldFile) bool { return f.Lost == f.Rows && publish.MayIdentify(f.Path) }
	if p.survey.Table == nil && slices.ContainsFunc(p.result.Losing, mayEmpty) {
		p.note(model.CodeRowsRemain.Note("if a partition loses all its rows, the markers _sluice* keep a hash of its " +
			"value, so that no job loads them again; the value itself stays if a job with --new has written it, if " +
			"its directory has other files, or if a directory above or below is a dataset, too"))
	}
	if len(listed) > 0 {
		p.note(model.CodeRowsRemain.Notef("the files list all categories of %s, so a removed value of such a column "+
			"can remain in them", model.NameSome(slices.Compact(slices.Sorted(slices.Values(listed))))))
	}
	return nil
}

// checkCondition refuses a condition whose result would surprise the user, and adds a note about times without a zone.
func (p *planner) checkCondition(d dataset, where *filter.Expr, columns *schema.Schema) error {
	bound, err := where.Bind(columns)
	if err != nil {
		return err
	}
	if names := bound.Zoneless(); len(names) > 0 {
		p.note(model.CodeTimeZone.Notef("where: the times without a zone that are compared with %s are in UTC",
			model.NameSome(names)))
	}
	if p.survey.Table == nil {
		err = listing.CheckDates(bound, d.paths())
	}
	return cmp.Or(err, listing.CheckOrdered(bound, d.paths()))
}

// checkCategories refuses the condition of a delete if it compares ordered categories by another order.
func (p *planner) checkCategories(ctx context.Context, found *stored) error {
	if found.conf.Where == "" || len(found.categories) == 0 {
		return nil
	}
	where, errWhere := filter.Parse(found.conf.Where)
	columns, _, err := parquet.DecodeSchema(found.conf.InputSchema)
	if err = cmp.Or(errWhere, err); err != nil {
		return err
	}
	bound, err := where.Bind(columns)
	if err != nil {
		return err
	}
	for _, c := range bound.TextComparisons() {
		if leaf := strings.Join(c.Path, "."); err == nil && slices.Contains(found.categories, leaf) {
			err = categories.CheckComparison(ctx, &category.Reader{FS: p.FS}, found.files, leaf, "where", c)
		}
	}
	return staleIfChanged(err)
}

// warnOfPaddedKeys adds a warning for each column of a key whose directories have numbers such as 01. They are text
// here, and numbers for Spark.
func (p *planner) warnOfPaddedKeys(d dataset, columns *schema.Schema, key []string) {
	for _, name := range key {
		if !declared.IsText(columns.Root().Field(columns.Root().FieldIndexByName(name))) {
			continue
		}
		for _, file := range d.paths() {
			text, _, _ := hive.Value(file, name)
			if len(text) > 1 && text[0] == '0' && strings.Trim(text, "0123456789") == "" {
				p.note(model.CodePathColumn.Warningf("column %q of the key is text, because a directory has the value "+
					"%s: a key without the zeros at its beginning is another key", name, text))
				break
			}
		}
	}
}
