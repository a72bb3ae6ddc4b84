package existing

import (
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
)

// Types gives the columns of a text input the types of the data set, because their own types are inferred from a sample
// only: the values of one day may look like numbers while those of the day before do not. inferred is the schema that
// the sample shows. A value that does not fit its type is reported when it is read.
//
// Partition columns get a type that produces the same directory names as the data set has: in a column of numbers with
// fractions, 2 and 2.0 are the same directory.
func (d *DataSet) Types(inferred *schema.Schema, partitionBy []string) (*schema.Schema, error) {
	var fields schema.FieldList
	for i := range inferred.Root().NumFields() {
		n := inferred.Root().Field(i)
		var err error
		k := d.Schema.Root().FieldIndexByName(n.Name())
		switch {
		case slices.Contains(partitionBy, n.Name()):
			n, err = d.directoryType(n)
		case d.Text() && k >= 0 && kindOf(n) != "" && d.isText(d.Schema.Root().Field(k)):
			n, err = hive.Node(n.Name(), "string") // written as it is read: 7 stays 7, also next to 2.5
		case d.Text() || k < 0:
			n, err = unify.Copy(n, n.RepetitionType())
		case d.Widen && !d.valued[d.Schema.Root().Field(k).Name()]:
			n, err = optional(n)
		default:
			n, err = d.typed(d.Schema.Root().Field(k), n)
		}
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(fields)
}

// typed returns a column of text with the type that it has in the data set. Fields of structures that only the text has
// are kept.
func (d *DataSet) typed(known, inferred schema.Node) (schema.Node, error) {
	a, groupA := known.(*schema.GroupNode)
	b, groupB := inferred.(*schema.GroupNode)
	timesForDates := kindOf(known) == hive.KindDate && kindOf(inferred) == hive.KindTimestamp
	if timesForDates || (d.Widen && unify.IsWider(inferred, known)) {
		return optional(inferred) // each value that fits is converted, such as a midnight to its date
	}
	if !groupA || !groupB || !plainGroup(a) || !plainGroup(b) {
		return optional(known)
	}
	var fields schema.FieldList
	for i := range a.NumFields() {
		n := a.Field(i)
		var err error
		if k := b.FieldIndexByName(n.Name()); k >= 0 {
			n, err = d.typed(n, b.Field(k))
		} else {
			n, err = optional(n)
		}
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	for i := range b.NumFields() {
		if n := b.Field(i); a.FieldIndexByName(n.Name()) < 0 {
			n, err := unify.Copy(n, n.RepetitionType())
			if err != nil {
				return nil, err
			}
			fields = append(fields, n)
		}
	}
	return schema.NewGroupNode(known.Name(), arrowparquet.Repetitions.Optional, fields, known.FieldID())
}

// plainGroup reports whether a group is a structure, and not a list or a map.
func plainGroup(n *schema.GroupNode) bool { return n.LogicalType() == nil || n.LogicalType().IsNone() }

// optional copies a column and makes it nullable, because a field of text can always be empty.
func optional(n schema.Node) (schema.Node, error) {
	if n.RepetitionType() == arrowparquet.Repetitions.Repeated {
		return unify.Copy(n, n.RepetitionType())
	}
	return unify.Copy(n, arrowparquet.Repetitions.Optional)
}

// directoryType returns the type of a partition column of text. If the text and the directories both have numbers, or
// both have dates and times, FitPartition converts the values. Otherwise the column is text, so that directories are
// named by the text as it is written. That is also so if no type produces the names of the directories.
func (d *DataSet) directoryType(inferred schema.Node) (schema.Node, error) {
	i := slices.IndexFunc(d.hive, func(f hive.Found) bool { return f.Name == inferred.Name() })
	if i < 0 {
		return optional(inferred)
	}
	c := d.directoriesOf(inferred.Name())
	known, own := d.hive[i], nameKind(inferred)
	asWritten := c.stored == nil && known.Type == "string"
	switch {
	case asWritten || c.kind.Join(own) == hive.KindText:
		return hive.Node(inferred.Name(), "string")
	case c.stored != nil && scaleOf(c.stored) > 0: // a double has fewer digits
		return optional(c.stored)
	case own != c.kind && holds(c.kind, own) && known.Type != "string":
		return optional(known.Node)
	}
	return optional(inferred)
}
