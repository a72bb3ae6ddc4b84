package tableschema

import (
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// FieldsOf returns the fields with which a new table stores rows; see FieldOf.
func FieldsOf(sc *schema.Schema, format model.TableFormat) ([]table.Field, error) {
	return fieldsOf(sc.Root(), format)
}

func fieldsOf(g *schema.GroupNode, format model.TableFormat) ([]table.Field, error) {
	fields := make([]table.Field, g.NumFields())
	for i := range fields {
		var err error
		if fields[i], err = FieldOf(g.Field(i), format); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

// FieldOf returns the field for a column, without an id. It has the smallest type of the format that stores the values,
// except that times have microseconds. Only the keys of maps are required, so that later rows may have nulls. The error
// is of ReasonUser, and names a column that the format has no type for.
func FieldOf(n schema.Node, format model.TableFormat) (f table.Field, err error) {
	f.Name = n.Name()
	known := n.RepetitionType() != arrowparquet.Repetitions.Repeated
	if known && parquet.IsVariant(n) {
		f.Type.Kind = table.Variant
		return f, nil
	}
	if g, nested := n.(*schema.GroupNode); nested && known {
		f.Type.Kind, g = kindOfGroup(g)
		if f.Type.Kind != "" {
			f.Fields, err = fieldsOf(g, format)
			nameParts(&f)
			return f, err
		}
	}
	if leaf, ok := n.(*schema.PrimitiveNode); ok && known {
		f.Type = inFormat(typeOf(leaf), format)
		if f.Type.Kind != "" {
			return f, nil
		}
	}
	kind := parquet.Describe(n)
	if n.ConvertedType() == schema.ConvertedTypes.List || !known {
		kind = "a list in the form of an old writer"
	}
	return f, model.Failf(model.ReasonUser, "column %q is %s, which Sluice cannot store in a table of the format %s",
		n.Path(), kind, format)
}

// kindOfGroup returns the kind of a group, and the group that has its parts. The kind is "" if no table has it.
func kindOfGroup(g *schema.GroupNode) (table.Kind, *schema.GroupNode) {
	var entries *schema.GroupNode
	if g.NumFields() == 1 && g.Field(0).RepetitionType() == arrowparquet.Repetitions.Repeated {
		entries, _ = g.Field(0).(*schema.GroupNode)
	}
	switch g.LogicalType().(type) {
	case nil, schema.NoLogicalType:
		return table.Struct, g
	case schema.ListLogicalType:
		if entries != nil && entries.NumFields() == 1 {
			return table.List, entries
		}
	case schema.MapLogicalType:
		if entries != nil && entries.NumFields() == 2 {
			return table.Map, entries
		}
	}
	return "", nil
}

// nameParts gives the parts of a list or a map the names that they have in tables.
func nameParts(f *table.Field) {
	switch {
	case len(f.Fields) == 0:
	case f.Type.Kind == table.List:
		f.Fields[0].Name = "element"
	case f.Type.Kind == table.Map:
		f.Fields[0].Name, f.Fields[1].Name = "key", "value"
		f.Fields[0].Required = true
	}
}

// physicalKinds are the kinds of leaves without a logical type. INT96 is the timestamp of Spark, which has a zone.
var physicalKinds = map[arrowparquet.Type]table.Kind{
	arrowparquet.Types.Boolean: table.Boolean, arrowparquet.Types.Int32: table.Int, arrowparquet.Types.Int64: table.Long,
	arrowparquet.Types.Int96: table.TimestampTZ, arrowparquet.Types.Float: table.Float,
	arrowparquet.Types.Double: table.Double, arrowparquet.Types.ByteArray: table.Binary,
}

// integerKinds are the kinds of signed integers, by their bits.
var integerKinds = map[int]table.Kind{8: table.Byte, 16: table.Short, 32: table.Int, 64: table.Long}

// uint64Digits is the number of digits of the greatest unsigned integer.
const uint64Digits = 20

// typeOf returns the zero value for a type that no table has.
func typeOf(n *schema.PrimitiveNode) (t table.Type) {
	switch l := n.LogicalType().(type) {
	case nil, schema.NoLogicalType:
		t.Kind = physicalKinds[n.PhysicalType()]
		if n.PhysicalType() == arrowparquet.Types.FixedLenByteArray {
			t = table.Type{Kind: table.Fixed, Length: n.TypeLength()}
		}
	case schema.StringLogicalType, schema.EnumLogicalType, schema.JSONLogicalType, schema.NullLogicalType:
		t.Kind = table.String
	case schema.IntLogicalType:
		bits := int(l.BitWidth())
		if !l.IsSigned() {
			bits *= 2
		}
		t.Kind = integerKinds[bits]
		if t.Kind == "" {
			t = table.Type{Kind: table.Decimal, Precision: uint64Digits}
		}
	case schema.Float16LogicalType:
		t.Kind = table.Float
	case schema.DecimalLogicalType:
		if l.Precision() <= maxDigits {
			t = table.Type{Kind: table.Decimal, Precision: int(l.Precision()), Scale: int(l.Scale())}
		}
	case schema.DateLogicalType:
		t.Kind = table.Date
	case schema.TimestampLogicalType:
		t.Kind = table.Timestamp
		if l.IsAdjustedToUTC() {
			t.Kind = table.TimestampTZ
		}
	case schema.TemporalLogicalType:
		t.Kind = table.Time
	case schema.UUIDLogicalType:
		t.Kind = table.UUID
	}
	return t
}

// inFormat returns the type that a format has for t, or the zero value.
func inFormat(t table.Type, format model.TableFormat) table.Type {
	switch t.Kind {
	case table.Byte, table.Short:
		if format == model.TableIceberg {
			return table.Type{Kind: table.Int}
		}
	case table.Time, table.UUID, table.Fixed:
		if format == model.TableDelta {
			return table.Type{}
		}
	}
	return t
}
