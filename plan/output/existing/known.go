package existing

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Column returns a column of the files, or nil. Its name may differ in case.
func (d *DataSet) Column(name string) schema.Node {
	if i := contract.Index(d.Schema, name); i >= 0 {
		return d.Schema.Root().Field(i)
	}
	return nil
}

// Known returns a nullable copy of a column that the data set has, or that the input of an earlier job had; nil if
// there is none.
func (d *DataSet) Known(name string) (schema.Node, error) {
	for _, sc := range []*schema.Schema{d.Schema, d.Description.Unstored} {
		if sc != nil && sc.Root().FieldIndexByName(name) >= 0 {
			return contract.Optional(sc.Root().Field(sc.Root().FieldIndexByName(name)))
		}
	}
	if !slices.ContainsFunc(d.paths.layouts, func(l []string) bool { return slices.Contains(l, name) }) {
		return nil, nil
	}
	text, err := hive.Node(name, "string")
	if err != nil {
		return nil, err
	}
	return d.directoryType(text, true)
}

// DirectoryNames returns the columns that the names of directories make.
func (d *DataSet) DirectoryNames() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(d.paths.layouts...))))
}

// Knows reports whether Known returns a column, also under a name that differs in case.
func (d *DataSet) Knows(name string) bool {
	n, _ := d.Known(name) // an error shows a column
	return n != nil || d.Column(name) != nil
}

// Distinct returns the columns that an earlier file has had next to another spelling. d may be nil. The unstored columns
// do not show them, since they include each spelling that any file has had.
func (d *DataSet) Distinct() []string {
	if d == nil || d.Schema == nil {
		return nil
	}
	stored := unify.Distinct(d.Schema)
	return append(stored, lists.Without(d.Description.Forms.Distinct, stored)...)
}

// HasSeenMark reports whether the input of an earlier job had a column that marks deletes.
func (d *DataSet) HasSeenMark(name string) bool {
	return d.Knows(name) || slices.Contains(d.Description.Forms.Marks, strings.ToLower(name))
}

// KnownNames returns the columns of Known that are in files, and are null in rows that lack them.
func (d *DataSet) KnownNames() []string {
	names := lists.Without(parquet.ColumnNames(d.Schema), slices.Concat(d.defaulted, model.DirectoryColumns(d.Derived)))
	if sc := d.Description.Unstored; sc != nil {
		stored := func(name string) bool { return d.Column(name) != nil }
		names = append(names, slices.DeleteFunc(parquet.ColumnNames(sc), stored)...)
	}
	return names
}

// Valueless is a set of leaves of the schema of a data set that have no value.
type Valueless map[schema.Node]bool

// Valueless returns the leaves of Schema whose elements in marks are true.
func (d *DataSet) Valueless(marks []bool) Valueless {
	v := Valueless{}
	for leaf, empty := range marks {
		if empty {
			v[d.Schema.Column(leaf).SchemaNode()] = true
		}
	}
	return v
}

// Any reports whether a column has a leaf without a value.
func (v Valueless) Any(column schema.Node) bool {
	return slices.ContainsFunc(unify.Leaves(column), func(leaf schema.Node) bool { return v[leaf] })
}

// All reports whether no leaf of a column has a value.
func (v Valueless) All(column schema.Node) bool {
	return !slices.ContainsFunc(unify.Leaves(column), func(leaf schema.Node) bool { return !v[leaf] })
}

// Retyped returns the data set with another type for a column.
func (d *DataSet) Retyped(column string, with schema.Node) (_ *DataSet, err error) {
	other := *d
	other.Schema, err = unify.Replace(d.Schema, column, with)
	return &other, err
}

// EmptyLeaves returns the leaves of Schema that have no value according to the description. Only the footers prove
// that.
func (d *DataSet) EmptyLeaves() Valueless {
	if d.Text() || !slices.Contains(d.Description.Empty, true) {
		return nil
	}
	empty := map[string]bool{}
	for leaf, is := range d.Description.Empty {
		empty[description.Path(d.Description.Schema.Column(leaf))] = is
	}
	isEmpty := func(c *schema.Column) bool { return empty[description.Path(c)] }
	return d.Valueless(lists.Of(parquet.Leaves(d.Schema), isEmpty))
}
