package footers

import (
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// The files whose directories rule out the condition of a job give it no rows. They stay in the input until its columns
// are decided, because the columns of directories take their types from all names.

// withRows returns the files that are not ruled out.
func (o *Options) withRows(found []parquet.Found) []parquet.Found {
	if len(o.RuledOut) == 0 {
		return found
	}
	return lists.Filter(found, func(f parquet.Found) bool { return !o.RuledOut[f.Path] })
}

// WithUnopened returns the input with all files of a listing, apart from the skipped ones. Those that it did not have
// are without rows, and count as files of the first kind.
func (in *Input) WithUnopened(all []parquet.Found) *Input {
	out := *in
	out.Files, out.KindOf, out.MinValues = nil, nil, nil
	out.Kinds = slices.Clone(in.Kinds)
	index := in.IndexByPath()
	skipped := lists.Set(lists.Of(in.Skipped, func(f model.BadFile) string { return f.Path }))
	for _, f := range all {
		i, opened := index[f.Path]
		switch {
		case opened:
			if kind := in.KindOf[i]; in.Kinds[kind].FirstFile == i {
				out.Kinds[kind].FirstFile = len(out.Files)
			}
			out.Files = append(out.Files, in.Files[i])
			out.KindOf = append(out.KindOf, in.KindOf[i])
			out.MinValues = append(out.MinValues, in.MinValues[i])
		case !skipped[f.Path]:
			out.Files = append(out.Files, layout.File{Path: f.Path, RelPath: f.RelPath})
			out.KindOf = append(out.KindOf, in.KindOf[0])
			out.MinValues = append(out.MinValues, nil)
		}
	}
	return &out
}

// Without returns the input without the files that have some paths. All kinds stay, and one that has lost its files
// gets the first file of the input as its FirstFile.
func (in *Input) Without(paths map[string]bool) *Input {
	out := in.Filter(func(file int) bool { return !paths[in.Files[file].Path] })
	out.Kinds = slices.Clone(in.Kinds)
	for kind := range out.Kinds {
		out.Kinds[kind].FirstFile = max(slices.Index(out.KindOf, kind), 0)
	}
	return out
}

// HasOpenForms reports whether further files could change how the values of text are read, because nothing has proved
// the form of a column or the meaning of a backslash.
func (in *Input) HasOpenForms() bool {
	if !in.IsText() {
		return false
	}
	isOpen := func(k model.KnownForm) bool { return k.Basis == model.BasisOpen }
	isCertain := func(k model.KnownForm) bool { return k.Basis.Certain() }
	seen := &in.Records.Sample
	return seen.OpenEscapes || slices.ContainsFunc(seen.Forms.Columns, func(c model.ColumnForms) bool {
		return slices.ContainsFunc(c.Forms, isOpen) || (len(c.Forms) > 0 && !slices.ContainsFunc(c.Forms, isCertain))
	})
}
