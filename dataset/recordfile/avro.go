package recordfile

import (
	"context"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// Schema returns the columns that the file is read with: its own if it is an Avro file, or else those of all files of
// the input. The error is a *model.Failure that names the file.
func (f *File) Schema(in *Input) (*schema.Schema, error) {
	if f.format != model.FormatAvro {
		return in.Lane.Parquet, nil
	}
	if err := f.openAvro(in.Options); err != nil {
		return nil, err
	}
	return f.avro.Schema(), nil
}

// Columns is Schema for a job that renames columns, or the branches of unions. It also returns the declarations.
func (f *File) Columns(in *Input, renames model.Renames,
	asked *declared.Asked) (own *schema.Schema, declarations declared.Columns, err error) {
	if own, err = f.Schema(in); err != nil || in.Lane != nil { // the readers of the other formats rename the columns
		return own, nil, err
	}
	renames = renames.In(parquet.ColumnNames(own))
	declarations = declared.Renamed(f.Declared(), renames)
	if own, err = unify.Renamed(own, renames); err != nil || declarations == nil {
		return own, nil, err
	}
	return asked.NameBranches(own, declarations)
}

// Declared returns the declarations of the result of Schema; nil unless it is an Avro file.
func (f *File) Declared() declared.Columns {
	if f.avro == nil {
		return nil
	}
	return f.avro.Declarations().Columns
}

func (f *File) openAvro(o formats.Options) (err error) {
	if f.avro == nil {
		f.avro, err = avro.Open(f.Source, o.Limits)
	}
	return err
}

func (f *File) readAvro(ctx context.Context, r record.Range, o formats.Options) (*Reader, error) {
	if err := f.openAvro(o); err != nil {
		return nil, err
	}
	rd, err := f.avro.Read(ctx, r)
	if err != nil {
		return nil, err
	}
	out := &Reader{file: f, leaves: f.avro.Schema(), source: rd, decode: rd.Next, length: r.Length}
	if r.Offset > 0 {
		out.row = -1
	}
	return out, nil
}
