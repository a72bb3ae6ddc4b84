package stages

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// keepForms lets the output store the forms of the text that the programs read, so that the next append reads its text
// in the same way. Other columns are left out: their values cannot change the result, so they must not refuse a file.
// It also stores the units of the result, and the types of its cells.
func (j *Queries) keepForms() error {
	byName := map[string]model.ColumnForms{}
	read := model.Forms{Computations: j.computed}
	for _, c := range j.columnsRead() {
		if !c.input.Schema.Input.IsText() {
			continue
		}
		forms := &c.input.Schema.Input.Records.Sample.Forms
		read.Given = read.Given.With(forms.Given)
		for _, e := range forms.Exports {
			read.Exports = lists.AppendNew(read.Exports, e)
		}
		if len(j.inputs) == 1 { // the lists of other inputs can have this name, too
			read.JSONRows = cmp.Or(forms.JSONRows, read.JSONRows)
		}
		if i := slices.IndexFunc(forms.Columns, func(f model.ColumnForms) bool { return f.Name == c.name }); i >= 0 {
			byName[c.name] = joinForms(byName[c.name], forms.Columns[i])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		read.Columns = append(read.Columns, byName[name])
	}
	units, err := j.checkUnits()
	if err != nil {
		return err
	}
	if len(units) > 0 && len(j.Result.Job.Renames()) > 0 {
		return model.Failf(model.ReasonUser, "select: the result has numbers with a unit, which --select would lose if it "+
			"renamed them: rename columns in the query")
	}
	if len(units) > 0 {
		read.Declared = units
	}
	j.passed.CopiedTypes = j.copiedTypes
	if j.Result, err = j.Result.WithCopiedTypes(j.copiedTypes); err == nil && !reflect.ValueOf(read).IsZero() {
		j.passed.Forms = &read
		j.Result, err = j.Result.WithForms(read)
	}
	return err
}

// joinForms returns the forms that a column has in two inputs.
func joinForms(a, b model.ColumnForms) model.ColumnForms {
	both := model.ColumnForms{Name: b.Name, Forms: slices.Clone(a.Forms), Null: sortedUnion(a.Null, b.Null)}
	for _, k := range b.Forms {
		i := slices.IndexFunc(both.Forms,
			func(o model.KnownForm) bool { return o.Spelling == k.Spelling && o.Basis == k.Basis })
		switch {
		case i < 0:
			both.Forms = append(both.Forms, k)
		case len(k.Zones) == 0 || len(both.Forms[i].Zones) == 0: // too many to list
			both.Forms[i].Zones = nil
		default:
			both.Forms[i].Zones = sortedUnion(both.Forms[i].Zones, k.Zones)
		}
	}
	return both
}

func sortedUnion(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// noteUnusedPatterns adds a note for a format of dates or timestamps that applies to no input and not to the result.
func (j *Queries) noteUnusedPatterns() {
	if j.ordersDates {
		return
	}
	names := slices.Sorted(maps.Keys(j.inputs))
	all := lists.Of(names, func(name string) *schemas.Schema { return j.inputs[name].Schema })
	for _, n := range schemas.PatternNotes(&j.job, append(all, j.Result.Schema)...) {
		j.note(n)
	}
}
