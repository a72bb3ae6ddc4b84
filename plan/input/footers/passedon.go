package footers

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Only after a query is bound is it known which columns it passes on. They get the rules of a job from text to text
// that would copy them.

// Verbatim returns the types with which columns of text keep their spelling in the text that a job writes. from has
// the column of the input for each column of the output, and the result has the names of the output. It lacks the
// columns that the job must convert, and those whose values have only one spelling.
func Verbatim(ctx context.Context, o Options, in *Input, from map[string]string) (map[string]arrow.DataType, error) {
	r, rec := &recordReader{Options: o, in: &Input{}}, in.Records.renamed(from)
	sources := lists.Of(in.Files, func(f layout.File) record.Source { return record.Source{Name: f.Path} })
	inferred := rec.Sample.Schema.Fields()
	r.keepOffsets(rec)
	err := r.copyJSON(rec, sources)
	if err == nil {
		rec.Sample.Schema, err = r.keepSpelling(ctx, rec, sources)
	}
	if err != nil {
		return nil, err
	}
	needed, err := r.usedFields(sources)
	if err != nil {
		return nil, err
	}
	present, err := r.spellingsInDataset(ctx)
	if err != nil {
		return nil, err
	}
	types := map[string]arrow.DataType{}
	for i, f := range inferred {
		to, own, there := rec.Sample.Schema.Field(i).Type, rec.Sample.Spelled[f.Name], present[f.Name]
		if rec.Copies(f.Name) {
			to = cellType(rec.Format)
		}
		isNeeded := slices.ContainsFunc(needed, func(entry string) bool { return isInColumn(entry, f.Name) })
		// The files of the dataset refuse typed values next to other spellings, such as a word for null.
		matters := !rec.hasOneSpelling(f) || !reflect.ValueOf(there.Form).IsZero()
		if matters && !isNeeded && !arrow.TypeEqual(to, f.Type) && own.Suits(&there) {
			types[f.Name] = to
		}
	}
	return types, nil
}

// renamed returns what the sample shows about some columns, under new names. from has the old name for each.
func (r *Records) renamed(from map[string]string) *Records {
	next, seen := &Records{Input: r.Input}, &r.Sample
	next.Sample = textinfer.Result{Dialect: seen.Dialect, Converted: map[string]bool{},
		Spelled: map[string]textinfer.Spelled{}}
	var fields []arrow.Field
	for _, name := range slices.Sorted(maps.Keys(from)) {
		old := from[name]
		dt := r.TypeOf(old)
		if dt == nil {
			continue
		}
		fields = append(fields, arrow.Field{Name: name, Type: dt, Nullable: true})
		next.Sample.Converted[name], next.Sample.Spelled[name] = seen.Converted[old], seen.Spelled[old]
		for _, o := range lists.Filter(seen.Offsets, func(o textinfer.Offsets) bool { return o.Column == old }) {
			o.Column = name
			next.Sample.Offsets = append(next.Sample.Offsets, o)
		}
	}
	next.Sample.Schema = arrow.NewSchema(fields, nil)
	return next
}

// TypeOf returns the type of a column of the sample; nil if there is none. A flat one can have the type of earlier
// files.
func (r *Records) TypeOf(column string) arrow.DataType {
	seen, ok := r.Sample.Schema.FieldsByName(column)
	if !ok {
		return nil
	}
	if read, ok := r.Lane.Arrow.FieldsByName(column); ok && !arrow.IsNested(seen[0].Type.ID()) {
		return read[0].Type
	}
	return seen[0].Type
}

// hasOneSpelling reports whether the values of a column of the sample are written as they were read, also with its
// type.
func (r *Records) hasOneSpelling(f arrow.Field) bool {
	switch spelled := r.Sample.Spelled[f.Name]; f.Type.ID() {
	case arrow.INT64, arrow.DATE32:
		return !r.Sample.Converted[f.Name] && !spelled.HasNulls()
	case arrow.BOOL:
		return r.Format == model.FormatNDJSON
	}
	return false
}

// cellType returns the type in which the readers of a format return the cells of a model.CopiedColumn.
func cellType(f model.Format) arrow.DataType {
	if raw, err := sqltype.Parse("json"); err == nil && f == model.FormatNDJSON {
		return raw
	}
	return arrow.BinaryTypes.String
}

// CellType is the name of the type that WithCells gives to the new columns.
func (r *Records) CellType() string { return sqltype.Name(cellType(r.Format)) }

// WithCells returns an input of text with a further column for the cells of some columns.
func (in *Input) WithCells(columns []model.CopiedColumn) (*Input, error) {
	next, rec, kind := *in, *in.Records, in.Kinds[0]
	read, err := AddCells(rec.Lane.Parquet, rec.Format, columns)
	if err != nil {
		return nil, err
	}
	if rec.Lane, err = recordfile.NewLane(read, nil); err != nil {
		return nil, err
	}
	if kind.Schema, err = AddCells(kind.Schema, rec.Format, columns); err != nil {
		return nil, err
	}
	kind.LeafBytes = slices.Concat(kind.LeafBytes, slices.Repeat(kind.LeafBytes[:1], len(columns)))
	next.Records, next.Kinds = &rec, []Kind{kind}
	return &next, nil
}

// AddCells returns a schema for files of a format with a column for the cells of each copied column.
func AddCells(sc *schema.Schema, f model.Format, columns []model.CopiedColumn) (_ *schema.Schema, err error) {
	var text schema.LogicalType = schema.StringLogicalType{}
	if f == model.FormatNDJSON {
		text = schema.JSONLogicalType{}
	}
	cells := make(schema.FieldList, len(columns))
	for i, c := range columns {
		cells[i], err = schema.NewPrimitiveNodeLogical(c.Cells(), arrowparquet.Repetitions.Optional, text,
			arrowparquet.Types.ByteArray, -1, -1)
		if err != nil {
			return nil, err
		}
	}
	return unify.Add(sc, cells)
}
