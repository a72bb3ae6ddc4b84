package existing

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/model"
)

// Sample describes the columns of a text input.
type Sample struct {
	// Schema has the types that the sample shows, and those that the user has given.
	Schema *schema.Schema
	// Given are the columns whose types the user has given, and Blank the others of which the sample has no value.
	Given, Blank []string
	// Directories are the partition columns that the files of the output lack.
	Directories []string
}

// Types gives the columns of a text input the types of the data set, because their own types are inferred from a sample
// only: the values of one day may look like numbers while those of the day before do not. A value that does not fit its
// type is reported when it is read. A type that the user has given stays, and so does that of the first values of a
// leaf in valueless. filled are the columns with such a leaf.
//
// Partition columns get a type that produces the same directory names as the data set has: in a column of numbers with
// fractions, 2 and 2.0 are the same directory.
func (d *DataSet) Types(s Sample, valueless Valueless) (_ *schema.Schema, filled []string, err error) {
	var fields schema.FieldList
	for _, n := range unify.Fields(s.Schema) {
		name, own := n.Name(), n
		known := d.Column(name)
		given, blank := slices.Contains(s.Given, name), slices.Contains(s.Blank, name)
		switch {
		case given && (known == nil || d.Text()):
			n, err = contract.Optional(n)
		case given:
			n, err = Given(known, n)
		case slices.Contains(s.Directories, name):
			n, err = d.directoryType(n, blank)
		case known == nil:
			n, err = d.unstoredType(n, blank)
		case d.Format == model.FormatNDJSON && (isJSON(n) || isJSON(known)): // each value keeps its kind
			n, err = contract.Optional(n)
		case d.Text() && kindOf(n) != "" && kindOf(known) == hive.KindText && !slices.Contains(d.blank, known.Name()):
			n, err = hive.Node(name, "string") // written as it is read: 7 stays 7, also next to 2.5
		case d.Text():
			n, err = contract.Optional(n)
		default:
			var fills bool
			if n, fills, err = d.withStoredTypes(known, n, valueless, blank); fills {
				filled = append(filled, name)
			}
		}
		if err == nil && d.LendsOnlyTypes() {
			n, err = unify.Within(n, own)
		}
		if err != nil {
			return nil, nil, err
		}
		fields = append(fields, n)
	}
	sc, err := contract.SchemaOf(fields)
	return sc, filled, err
}

// withStoredTypes returns a column of text with the types that it has in the data set. Fields that only the text has
// are kept, also in lists and maps. fills reports that a leaf in valueless has got the inferred type.
func (d *DataSet) withStoredTypes(known, inferred schema.Node, valueless Valueless,
	blank bool) (_ schema.Node, fills bool, _ error) {
	n, err := blend(known, inferred, func(old, own schema.Node) schema.Node {
		_, nested := own.(*schema.GroupNode) // an empty list is a value, although its elements are blank
		if valueless[old] && (!blank || nested) && !keepsType(old, own, own == inferred) {
			fills = true
			return own
		}
		timesForDates := kindOf(old) == hive.KindDate && kindOf(own) == hive.KindTimestamp
		mayWiden := d.Widen || (d.IsLent() && kindOf(old) != kindOf(own)) // the plan names what its neighbours need
		if timesForDates || d.takesAnyZone(old, own) || (mayWiden && unify.IsWider(own, old)) {
			return own // each value that fits is converted, such as a midnight to its date
		}
		return old
	})
	return n, fills, err
}

// keepsType reports whether a leaf without a value can keep its type for its first values, which have an inferred type.
// The leaf may have been declared, as a decimal or a UUID for example, which inference does not find. hasValues states
// that the sample is known to have values: otherwise the inferred type is text in any case.
func keepsType(old, inferred schema.Node, hasValues bool) bool {
	if _, null := old.LogicalType().(schema.NullLogicalType); null {
		return false
	}
	if kindOf(inferred) == hive.KindText {
		return !hasValues || (kindOf(old) != hive.KindWhole && kindOf(old) != hive.KindFraction)
	}
	return unify.Stores(old, inferred) && staysKind(kindOf(old), kindOf(inferred))
}

// unstoredType returns the type of a column that the data set lacks. If earlier jobs have read the column without
// storing it, the condition of a job compares the same fields and types as theirs.
func (d *DataSet) unstoredType(inferred schema.Node, blank bool) (schema.Node, error) {
	earlier, err := d.Known(inferred.Name())
	if earlier == nil || err != nil {
		return contract.Optional(inferred)
	}
	return blend(earlier, inferred, func(old, own schema.Node) schema.Node {
		if blank || unify.Converts(own, old) {
			return old
		}
		return own
	})
}

// Given returns a column with the types that the user has given, and with the other fields that it has in a data set.
// Where a type has the same name as that of the data set, it is stored in the same way.
func Given(known, given schema.Node) (schema.Node, error) {
	return blend(known, given, func(old, own schema.Node) schema.Node {
		if contract.TypeName(old) == contract.TypeName(own) {
			return old
		}
		return own
	})
}

// blend is unify.Blend for a nullable column with the name of own. A list of an old writer that has no groups around
// its elements stays unchanged.
func blend(known, own schema.Node, pick func(old, own schema.Node) schema.Node) (schema.Node, error) {
	n, err := unify.Blend(known, own, pick)
	if err != nil {
		n = known
	}
	if n, err = contract.Optional(n); err != nil {
		return nil, err
	}
	return unify.Rename(n, own.Name())
}

// directoryType returns the type of a partition column of text. If the text and the directories both have numbers, or
// both have dates and times, FitPartition converts the values. Otherwise the column is text, so that directories are
// named by the text as it is written. That is also so if no type produces the names of the directories. A blank column
// shows no type, so it has that of the directories.
func (d *DataSet) directoryType(inferred schema.Node, blank bool) (schema.Node, error) {
	// Glue does not state whether timestamps have a zone.
	if key, _ := d.declaredKey(inferred.Name()); key != nil &&
		(nameKind(key) != hive.KindTimestamp || nameKind(inferred) != hive.KindTimestamp) {
		return contract.Optional(key)
	}
	i := slices.IndexFunc(d.paths.columns, func(f hive.Found) bool { return f.Name == inferred.Name() })
	if i < 0 { // after a delete of all rows, only the description has the type
		stored := storedNode(description.FieldNamed(d.Description.Partitions, inferred.Name()))
		if kind := nameKind(stored); kind != "" && (blank || staysKind(kind, nameKind(inferred))) {
			return contract.Optional(stored)
		}
		return contract.Optional(inferred)
	}
	c := d.directoriesOf(inferred.Name())
	known, own := d.paths.columns[i], nameKind(inferred)
	asWritten := c.stored == nil && known.Type == "string"
	switch {
	case c.kind == "":
		return contract.Optional(inferred)
	case blank && c.stored != nil:
		return contract.Optional(c.stored)
	case blank:
		return contract.Optional(known.Node)
	case asWritten || c.kind.Join(own) == hive.KindText:
		return hive.Node(inferred.Name(), "string")
	case c.stored != nil && scaleOf(c.stored) > 0: // a double has fewer digits
		return contract.Optional(c.stored)
	case own != c.kind && staysKind(c.kind, own) && known.Type != "string":
		return contract.Optional(known.Node)
	}
	return contract.Optional(inferred)
}
