// Package scope decides which partitions a job replaces: those that it writes, or those of a condition. Plans and
// publishers use the same tests, for directories and for tables.
package scope

import (
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Columns are the partition columns of an output, from which conditions are made.
type Columns struct {
	columns []layout.PartitionColumn
	leaves  []*schema.Column // their types
	times   []*schema.Column // the types of their TimeOf, or nil
}

// OfDirectories returns the columns of the directories that a job writes. rows has a leaf for each of partitionBy, and
// periods is model.Partitioning.Periods.
func OfDirectories(rows *schema.Schema, partitionBy, periods []string) (c Columns, err error) {
	find := func(names ...string) *schema.Column {
		for _, name := range names {
			if i := parquet.LeafIndex(rows, name); i >= 0 {
				return rows.Column(i)
			}
		}
		return nil
	}
	for i, by := range partitionBy {
		column := layout.PartitionColumn{Name: model.DirectoryColumn(by)}
		leaf := find(by, column.Name)
		if leaf == nil {
			return c, model.Failf(model.ReasonUser, "partition_by: the rows have no column %q", by)
		}
		var time *schema.Column
		switch part, isPart := model.ParseTimePart(by); {
		case isPart:
			column = withPart(column, part)
			time = find(part.Column)
		case i < len(periods) && periods[i] != "": // the rows have numbers, and the directories texts such as 2024Q1
			leaf = leafOf("string")
		}
		c.add(column, leaf, time)
	}
	return c, nil
}

// WithEmptyAsNull returns the columns for an output whose partition of null also gets the empty texts of some of them.
func (c Columns) WithEmptyAsNull(names []string) Columns {
	c.columns = slices.Clone(c.columns)
	for i, p := range c.columns {
		c.columns[i].EmptyIsNull = p.Unit == "" && isBytes(c.leaves[i]) && slices.Contains(names, p.Name)
	}
	return c
}

// WithText returns the columns with the type text for one of them.
func (c Columns) WithText(name string) Columns {
	c.leaves = slices.Clone(c.leaves)
	c.leaves[c.index(name)] = leafOf("string")
	return c
}

// withPart returns a column whose values are a part of a time.
func withPart(column layout.PartitionColumn, part model.TimePart) layout.PartitionColumn {
	column.Unit, column.TimeOf = part.Unit, part.Column
	column.Number = part.Number
	if !part.InUTC() {
		column.Zone = part.Zone
	}
	return column
}

// leafOf returns a column with one of hive.Types.
func leafOf(typ string) *schema.Column {
	return schema.NewColumn(schema.MustPrimitive(hive.Node(typ, typ)), 1, 0)
}

func isBytes(leaf *schema.Column) bool { return leaf.PhysicalType() == arrowparquet.Types.ByteArray }

func (c *Columns) index(name string) int {
	return slices.IndexFunc(c.columns, func(p layout.PartitionColumn) bool { return p.Name == name })
}

// add adds a column, unless its name is taken.
func (c *Columns) add(column layout.PartitionColumn, leaf, time *schema.Column) {
	if c.index(column.Name) < 0 {
		c.columns = append(c.columns, column)
		c.leaves = append(c.leaves, leaf)
		c.times = append(c.times, time)
	}
}

// Condition returns the condition with an expression of package filter, which is the value of an option. Besides the
// partition columns, it may name the times of which they are parts.
func (c Columns) Condition(option, where string) (*layout.Condition, error) {
	cond := &layout.Condition{Option: option, Where: where, Columns: slices.Clone(c.columns)}
	names := lists.Of(c.columns, func(p layout.PartitionColumn) string { return p.Name })
	leaves := slices.Clone(c.leaves)
	for i, p := range c.columns {
		if c.index(p.TimeOf) >= 0 {
			cond.Columns[i].TimeOf = "" // a partition has only one value of it
		} else if p.TimeOf != "" && !slices.Contains(names, p.TimeOf) {
			names, leaves = append(names, p.TimeOf), append(leaves, timeLike(c.times[i]))
		}
	}
	expr, err := filter.Parse(where)
	if err != nil {
		return nil, ofOption(option, err)
	}
	for _, name := range expr.Columns() {
		if !slices.Contains(names, name) {
			return nil, model.Failf(model.ReasonUser, "%s: the job replaces whole partitions, and %q is not a partition "+
				"column: use %s", option, name, strings.Join(names, " or "))
		}
	}
	if cond.Schema, err = encode(names, leaves); err != nil {
		return nil, err
	}
	_, err = Select(cond)
	return cond, err
}

// encode returns the schema of some leaves, which get other names and may be null.
func encode(names []string, leaves []*schema.Column) (_ []byte, err error) {
	fields := make(schema.FieldList, len(names))
	for i, leaf := range leaves {
		fields[i], err = schema.NewPrimitiveNodeLogical(names[i], arrowparquet.Repetitions.Optional, leaf.LogicalType(),
			leaf.PhysicalType(), leaf.TypeLength(), -1)
		if err != nil {
			return nil, err
		}
	}
	root, err := schema.NewGroupNode("partitions", arrowparquet.Repetitions.Required, fields, -1)
	if err != nil {
		return nil, err
	}
	return parquet.EncodeSchema(schema.NewSchema(root), nil)
}

// ofOption gives an error of package filter the name of the option that has the expression.
func ofOption(option string, err error) error {
	return model.Failf(model.ReasonUser, "%s: %s", option, strings.TrimPrefix(err.Error(), "where: "))
}
