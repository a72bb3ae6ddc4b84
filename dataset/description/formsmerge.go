package description

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// MergeForms returns the forms of a table after two jobs that have both begun with the forms base. ok is false if they
// have changed the same column or option in different ways: the job with own may then have read its input differently
// after the other job. The result has the changes of own in that case.
func MergeForms(base, own, other model.Forms) (merged model.Forms, ok bool) {
	ok = true
	merged = model.Forms{
		Header:      pick(new(bool), base.Header, own.Header, other.Header), // describes only the last files
		JSONRows:    pick(&ok, base.JSONRows, own.JSONRows, other.JSONRows),
		OpenRows:    pick(&ok, base.OpenRows, own.OpenRows, other.OpenRows),
		Given:       pick(&ok, base.Given, own.Given, other.Given),
		Types:       pick(&ok, base.Types, own.Types, other.Types),
		Exports:     pick(&ok, base.Exports, own.Exports, other.Exports),
		Declared:    pickEach(&ok, base.Declared, own.Declared, other.Declared),
		AddsColumns: own.AddsColumns || other.AddsColumns,
		Marks:       slices.Compact(slices.Sorted(slices.Values(slices.Concat(own.Marks, other.Marks)))),
		Unstored:    slices.Compact(slices.Sorted(slices.Values(slices.Concat(own.Unstored, other.Unstored)))),
		Distinct:    slices.Compact(slices.Sorted(slices.Values(slices.Concat(own.Distinct, other.Distinct)))),
		NullIfEmpty: slices.Compact(slices.Sorted(slices.Values(slices.Concat(own.NullIfEmpty, other.NullIfEmpty)))),
	}
	merged.Computations = pick(&ok, base.Computations, own.Computations, other.Computations)
	before := byName(base.Columns)
	ours, theirs := byName(own.Columns), byName(other.Columns)
	for name, c := range ours {
		bothChanged := !reflect.DeepEqual(c, before[name]) && !reflect.DeepEqual(theirs[name], before[name])
		if joined, same := joinZones(c, theirs[name]); bothChanged && same {
			ours[name], theirs[name] = joined, joined
		}
	}
	columns := pickEach(&ok, before, ours, theirs)
	for _, name := range slices.Sorted(maps.Keys(columns)) {
		merged.Columns = append(merged.Columns, columns[name])
	}
	return merged, ok
}

// pick returns the value that one of two jobs has changed. It clears ok if both have, with different results.
func pick[T any](ok *bool, base, own, other T) T {
	if reflect.DeepEqual(own, base) {
		return other
	}
	*ok = *ok && (reflect.DeepEqual(other, base) || reflect.DeepEqual(other, own))
	return own
}

// pickEach is pick for each entry of a map.
func pickEach[T any](ok *bool, base, own, other map[string]T) map[string]T {
	entry := func(of map[string]T, key string) *T {
		if v, has := of[key]; has {
			return &v
		}
		return nil
	}
	out := map[string]T{}
	for _, of := range []map[string]T{own, other} {
		for key := range of {
			if v := pick(ok, entry(base, key), entry(own, key), entry(other, key)); v != nil {
				out[key] = *v
			}
		}
	}
	return out
}

func byName(columns []model.ColumnForms) map[string]model.ColumnForms {
	out := make(map[string]model.ColumnForms, len(columns))
	for _, c := range columns {
		out[c.Name] = c
	}
	return out
}

// joinZones joins the forms of a column that two jobs have found. same is false unless they differ only in the
// directories and the times at which they were found.
func joinZones(a, b model.ColumnForms) (joined model.ColumnForms, same bool) {
	same = slices.EqualFunc(a.Forms, b.Forms, func(x, y model.KnownForm) bool {
		return x.Spelling == y.Spelling && x.Thousands == y.Thousands && x.Basis == y.Basis
	})
	if !same || a.Name != b.Name || !slices.Equal(a.Null, b.Null) {
		return a, false
	}
	b.Forms = slices.Clone(b.Forms)
	for i := range b.Forms {
		f, zones := &b.Forms[i], a.Forms[i].Zones
		if len(zones) == 0 || len(f.Zones) == 0 { // too many to list
			f.Zones = nil
			continue
		}
		f.Zones = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Zones, zones))))
	}
	return b, true
}

// WithSpellings returns forms after those of later text, which decide for each option and column that they have.
func WithSpellings(forms, later model.Forms) model.Forms {
	forms.JSONRows = cmp.Or(later.JSONRows, forms.JSONRows)
	if later.Exports != nil {
		forms.Exports = later.Exports
	}
	forms.Given = forms.Given.With(later.Given)
	columns := slices.Concat(later.Columns, forms.Columns)
	slices.SortStableFunc(columns, func(a, b model.ColumnForms) int { return cmp.Compare(a.Name, b.Name) })
	forms.Columns = slices.CompactFunc(columns, func(a, b model.ColumnForms) bool { return a.Name == b.Name })
	return forms
}
