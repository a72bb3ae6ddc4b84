package spool

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/compute"

	"github.com/sluice-engine/sluice/formats/record"
)

// Arrow files cannot be written with dictionaries within other types (arrowipc.Writer). Their values are written
// instead.

// plainSchema is a schema without nested dictionaries, and whether it differs.
func plainSchema(sc *arrow.Schema) (*arrow.Schema, bool) {
	fields := sc.Fields()
	for i, f := range fields {
		if f.Type.ID() != arrow.DICTIONARY {
			fields[i] = plainField(f)
		}
	}
	meta := sc.Metadata()
	plain := arrow.NewSchema(fields, &meta)
	return plain, !plain.Equal(sc)
}

// plainField replaces the dictionaries in the type of a field.
func plainField(f arrow.Field) arrow.Field {
	if d, ok := f.Type.(*arrow.DictionaryType); ok {
		f.Type = d.ValueType
	} else {
		f.Type = record.WithFields(f.Type, plainField)
	}
	return f
}

// plainBatch makes a batch of the schema that plainSchema returned. The caller owns it.
func plainBatch(batch arrow.RecordBatch, to *arrow.Schema) (arrow.RecordBatch, error) {
	columns := make([]arrow.Array, batch.NumCols())
	for i := range columns {
		data, err := plainData(batch.Column(i).Data(), to.Field(i).Type)
		if err != nil {
			return nil, err
		}
		defer data.Release()
		columns[i] = array.MakeFromData(data)
		defer columns[i].Release()
	}
	return array.NewRecordBatch(to, columns, batch.NumRows()), nil
}

// plainData replaces the dictionaries in an array, so that it has the type to. The caller owns the result.
func plainData(data arrow.ArrayData, to arrow.DataType) (arrow.ArrayData, error) {
	if arrow.TypeEqual(data.DataType(), to) {
		data.Retain()
		return data, nil
	}
	if data.DataType().ID() == arrow.DICTIONARY {
		a := array.MakeFromData(data)
		defer a.Release()
		plain, err := compute.CastArray(context.Background(), a, compute.SafeCastOptions(to))
		if err != nil {
			return nil, err
		}
		defer plain.Release()
		plain.Data().Retain()
		return plain.Data(), nil
	}
	children := make([]arrow.ArrayData, len(data.Children()))
	for i, c := range data.Children() {
		child, err := plainData(c, childType(to, i))
		if err != nil {
			return nil, err
		}
		defer child.Release()
		children[i] = child
	}
	return array.NewData(to, data.Len(), data.Buffers(), children, data.NullN(), data.Offset()), nil
}

// childType returns the type of child i of a nested type.
func childType(dt arrow.DataType, i int) arrow.DataType {
	switch t := dt.(type) {
	case *arrow.StructType:
		return t.Field(i).Type
	case *arrow.MapType:
		return t.Elem()
	}
	return dt.(arrow.ListLikeType).Elem() //nolint:errcheck // plainField changes no other types
}
