package totable

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// setDefaults determines the values of the columns that the rows lack, and adds notes about them. fit has the schema of
// fields. It refuses rows that lack a column for which the table has no value.
func (t *target) setDefaults(fit *schemas.Fit, fields []table.Field, job *compiled.Job, own *schemas.Columns) error {
	to := &model.TableWriting{Omitted: fit.Table.Omitted, HasDeletes: own.HasDeletes()}
	for leaf, f := range table.Leaves(fields) {
		v, err := tableschema.Plain(f.Type, f.WriteDefault)
		if err != nil {
			return err
		}
		if v != nil {
			to.Defaults = append(to.Defaults, model.LeafDefault{Leaf: leaf, Value: v})
		}
	}
	lacked := map[bool][]string{} // by whether they have a default
	for _, f := range fields {
		if parquet.FieldIndex(own.Schema.Root(), f.Name) >= 0 {
			continue
		}
		if !containsFold(model.DirectoryColumns(fit.Table.Derived), f.Name) {
			lacked[f.WriteDefault != nil] = append(lacked[f.WriteDefault != nil], f.Name)
		}
		if len(job.Select) > 0 {
			to.Omitted = append(to.Omitted, f.Name)
		}
	}
	if !own.HasDeletes() { // deletes may lack any column, and the survey checks the other rows
		fit.Notes = slices.Concat(fit.Notes, t.noteLacked(lacked[false], "null"), t.noteLacked(lacked[true], "the default"))
	}
	fit.Table.Defaults, fit.Table.Omitted = to.Defaults, to.Omitted

	m, err := unify.NewMapping(fit.Schema, own.Schema, "")
	if err != nil {
		return err
	}
	if err := m.ToTable(fit.Schema, to, "the input"); err != nil {
		return model.Failf(model.ReasonUser, "%v", err) // no other file of the input would help
	}
	err = t.checkGroupDefaults(fields, fit.Schema, own.Schema)
	for i := 0; err == nil && i < len(own.Input.Kinds); i++ {
		err = t.checkGroupDefaults(fields, fit.Schema, own.Input.Kinds[i].Schema)
	}
	return err
}

// noteLacked returns a note about columns that have one value in all new rows, if there are such columns.
func (t *target) noteLacked(columns []string, value string) model.Notes {
	if len(columns) == 0 {
		return nil
	}
	return model.Notes{model.CodeColumnsDiffer.Notef(
		"the input lacks %s of table %s, so the new rows get %s there", model.NameSome(columns),
		t.Name, value)}
}

// checkGroupDefaults refuses rows that lack a struct, a list or a map with a default. columns is the schema of fields.
func (t *target) checkGroupDefaults(fields []table.Field, columns, rows *schema.Schema) error {
	m, err := unify.NewMapping(columns, rows, "")
	if err != nil {
		return err
	}
	if f := lackedGroupWithDefault(fields, m, 0); f != nil {
		return model.Failf(model.ReasonUser, "the input lacks column %q of table %s, and Sluice cannot write the default "+
			"value of a %s: add the column to the input", f.Name, t.Name, f.Type.Kind)
	}
	return nil
}

// lackedGroupWithDefault returns a field with parts and a default of which a mapping reads nothing, or nil. first is
// the first leaf of the fields.
func lackedGroupWithDefault(fields []table.Field, m *unify.Mapping, first int) *table.Field {
	for i := range fields {
		f := &fields[i]
		end := first + len(table.Leaves(fields[i:i+1]))
		lacked := len(f.Fields) > 0 && f.WriteDefault != nil
		for leaf := first; leaf < end && lacked; leaf++ {
			lacked = m.Source(leaf) < 0
		}
		if lacked {
			return f
		}
		if inner := lackedGroupWithDefault(f.Fields, m, first); inner != nil {
			return inner
		}
		first = end
	}
	return nil
}

// notNullIfLacked returns the columns for which rows that lack them differ from rows with null: they get a default or a
// part of a time, or are refused.
func (t *target) notNullIfLacked(s *table.Snapshot) (names []string) {
	for _, f := range s.Fields {
		if f.WriteDefault != nil {
			names = append(names, f.Name)
		}
	}
	for _, c := range timeColumns(s, t.partitionBy) {
		names = append(names, c.name)
	}
	return names
}

// withLackedColumns returns an input whose files of records lack those of notNullIfLacked that only other files have.
// The readers of such files return null for them, so the tasks treat these columns as they do those of directories.
func (t *target) withLackedColumns(ctx context.Context, job *compiled.Job, s *table.Snapshot,
	in *footers.Input) (*footers.Input, error) {
	if in.HasOwnSchemas() || len(in.Files) < 2 {
		return in, nil
	}
	defaulted := slices.DeleteFunc(t.notNullIfLacked(s), func(name string) bool { return !has(in.Kinds[0].Schema, name) })
	for _, c := range timeColumns(s, t.partitionBy) { // a file without the times keeps its own values
		if slices.Contains(defaulted, c.name) && has(in.Kinds[0].Schema, c.part.Column) {
			defaulted = append(defaulted, c.part.Column)
		}
	}
	if len(defaulted) == 0 {
		return in, nil
	}
	in = in.Clone()
	return in, parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		lacked, _, err := in.Lacked(ctx, footers.Options{FS: t.fs, Job: job, Dataset: t.dataset}, i, defaulted)
		in.Files[i].FromPath = append(slices.Clip(in.Files[i].FromPath), lacked...)
		return err
	})
}
