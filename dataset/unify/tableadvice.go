package unify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/layout"
)

// TableAdvice is what helps if a table has a wider type for a column that cannot store a value.
const TableAdvice = "give the column a wider type with an engine of the table (ALTER TABLE)"

// NanosecondsAdvice is what helps if a time is finer than the column of a table.
func NanosecondsAdvice(truncation string) string {
	return truncation + ", or keep them as text in a new table"
}

// tableAdvice returns what helps if a column of a table cannot store a value of another column.
func (d *Dataset) tableAdvice(from, to *schema.Column) model.Phrase {
	switch truncation := adviseTruncation(from, to); {
	case truncation != "":
		return model.Phrase{Text: NanosecondsAdvice(truncation)}
	case Promotes(to, from):
		return model.Phrase{Text: "convert the column in the input, or " + TableAdvice}
	}
	return d.orRetype("convert the column in the input or with a query", from, to)
}

// RetypeAdvice returns the advice to give a column of a table the type of an option. command is Dataset.Widen.
func RetypeAdvice(command, option string) model.Phrase {
	return model.Phrasef("write the table again with another type: `%s`",
		model.Command(command+" --type "+layout.Quote(option)))
}

// orRetype adds the command to an advice that gives a column of the table a type for the values of another one.
func (d *Dataset) orRetype(first string, from, to *schema.Column) model.Phrase {
	advice := model.Phrase{Text: first}
	t, ok := widest(typeOfColumn(to), typeOfColumn(from))
	if d.Table == nil || len(to.ColumnPath()) > 1 || slices.Contains(d.PartitionBy, to.Path()) {
		return advice
	}
	// The value may be one of the table itself, which an overwrite converts to the widest type.
	if !ok || t.same(typeOfColumn(to)) || IsWider(to.SchemaNode(), from.SchemaNode()) {
		if !textHoldsBoth(from, to) {
			return advice
		}
		return model.Phrasef("%s, or %s", advice, RetypeAdvice(d.Widen, coltype.Text(to.Name(), "string")))
	}
	n, err := t.node(to.Name(), parquet.Repetitions.Optional, -1)
	if err != nil {
		return advice
	}
	root, err := schema.NewGroupNode("column", parquet.Repetitions.Required, schema.FieldList{n}, -1)
	if err != nil {
		return advice
	}
	lane, err := arrowlane.New(schema.NewSchema(root))
	if err != nil {
		return advice
	}
	option := coltype.Text(to.Name(), sqltype.Name(lane.Arrow.Field(0).Type))
	return model.Phrasef("%s, or %s", advice, RetypeAdvice(d.Widen, option))
}

// textHoldsBoth reports whether --type can make a flat column text, and with it the values of another one.
func textHoldsBoth(from, to *schema.Column) bool {
	return len(to.ColumnPath()) == 1 && printer(to) != nil && (printer(from) != nil || declared.IsText(from.SchemaNode()))
}

// Promotes reports whether both Iceberg and Delta can give a column a type that stores the values of another one: int
// becomes long, float becomes double, and a decimal gets more digits before the point.
func Promotes(column, other *schema.Column) bool {
	if a, ok := column.LogicalType().(schema.DecimalLogicalType); ok {
		b, ok := other.LogicalType().(schema.DecimalLogicalType)
		return ok && b.Scale() <= a.Scale()
	}
	if column.PhysicalType() == parquet.Types.Float {
		return other.PhysicalType() == parquet.Types.Double
	}
	return column.PhysicalType() == parquet.Types.Int32 && isInteger(column) && isInteger(other)
}

func isInteger(c *schema.Column) bool {
	switch c.LogicalType().(type) {
	case schema.IntLogicalType:
		return true
	case nil, schema.NoLogicalType:
		return c.PhysicalType() == parquet.Types.Int32 || c.PhysicalType() == parquet.Types.Int64
	}
	return false
}
