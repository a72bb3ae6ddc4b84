package unify

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Fields returns the top-level columns of a schema.
func Fields(sc *schema.Schema) schema.FieldList {
	out := make(schema.FieldList, sc.Root().NumFields())
	for i := range out {
		out[i] = sc.Root().Field(i)
	}
	return out
}

// Select returns a schema with some of the top-level columns, in the order of names.
func Select(sc *schema.Schema, names []string) (*schema.Schema, error) {
	var fields schema.FieldList
	index := make(map[string]int, sc.Root().NumFields()) // -1 for a name that several columns have
	for i := range sc.Root().NumFields() {
		name := sc.Root().Field(i).Name()
		if _, twice := index[name]; twice {
			i = -1
		}
		index[name] = i
	}
	for _, name := range names {
		i, found := index[name]
		if !found || i < 0 {
			_, err := pq.Field(sc, name) // it explains both cases
			return nil, err
		}
		n, err := Copy(sc.Root().Field(i), sc.Root().Field(i).RepetitionType())
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(sc, fields)
}

// Keep returns an input with those of its top-level columns that are in names, regardless of case, in their own order.
func Keep(in Input, names []string) (Input, error) {
	m := &merger{empty: map[schema.Node]bool{}}
	m.note(in)
	var fields schema.FieldList
	root := in.Schema.Root()
	kept := lists.Set(lists.Of(names, caseless))
	for i := range root.NumFields() {
		if !kept[caseless(root.Field(i).Name())] {
			continue
		}
		n, err := m.copy(root.Field(i), root.Field(i).RepetitionType())
		if err != nil {
			return in, err
		}
		fields = append(fields, n)
	}
	sc, err := newSchema(in.Schema, fields)
	if err != nil {
		return in, err
	}
	return m.input(sc), nil
}

// caseless returns the same text for all names that differ only in case, as strings.EqualFold defines it.
func caseless(name string) string {
	return strings.Map(func(r rune) rune {
		least := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			least = min(least, other)
		}
		return least
	}, name)
}

// Replace returns the schema with another node for a column. If with is nil, the column keeps its type and becomes
// nullable.
func Replace(sc *schema.Schema, name string, with schema.Node) (*schema.Schema, error) {
	var fields schema.FieldList
	for i := range sc.Root().NumFields() {
		n := sc.Root().Field(i)
		rep := n.RepetitionType()
		if n.Name() == name {
			if with != nil {
				n = with
			}
			rep = nullable(n)
		}
		n, err := copyAs(n, sc.Root().Field(i).Name(), rep)
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(sc, fields)
}

// Add returns the schema with more columns after its own.
func Add(sc *schema.Schema, more schema.FieldList) (*schema.Schema, error) {
	var fields schema.FieldList
	for i := range sc.Root().NumFields() {
		n, err := Copy(sc.Root().Field(i), sc.Root().Field(i).RepetitionType())
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(sc, append(fields, more...))
}

// RequiredColumns returns the top-level columns that cannot be null.
func RequiredColumns(sc *schema.Schema) (names []string) {
	for _, n := range Fields(sc) {
		if n.RepetitionType() == parquet.Repetitions.Required {
			names = append(names, n.Name())
		}
	}
	return names
}

// WithOptional returns a schema in which some top-level columns can be null.
func WithOptional(sc *schema.Schema, names []string) (*schema.Schema, error) {
	var fields schema.FieldList
	for _, n := range Fields(sc) {
		repetition := n.RepetitionType()
		if repetition == parquet.Repetitions.Required && slices.Contains(names, n.Name()) {
			repetition = parquet.Repetitions.Optional
		}
		n, err := Copy(n, repetition)
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(sc, fields)
}

func newSchema(like *schema.Schema, fields schema.FieldList) (*schema.Schema, error) {
	root, err := schema.NewGroupNode(like.Root().Name(), like.Root().RepetitionType(), fields, like.Root().FieldID())
	if err != nil {
		return nil, fmt.Errorf("making a schema: %w", err)
	}
	return schema.NewSchema(root), nil
}

// Copy copies a column with another repetition. A column can be part of one schema only.
func Copy(n schema.Node, rep parquet.Repetition) (schema.Node, error) {
	return copyAs(n, n.Name(), rep)
}

// Rename copies a column with another name.
func Rename(n schema.Node, name string) (schema.Node, error) {
	return copyAs(n, name, n.RepetitionType())
}

// Renamed returns the schema of a file with the names that a job has for its columns.
func Renamed(sc *schema.Schema, renames model.Renames) (*schema.Schema, error) {
	if len(renames) == 0 {
		return sc, nil
	}
	fields := Fields(sc)
	for i, name := range renames.OfAll(lists.Of(fields, schema.Node.Name)) {
		var err error
		if fields[i], err = Rename(fields[i], name); err != nil {
			return nil, err
		}
	}
	return newSchema(sc, fields)
}

// Leaves returns the leaves of a column.
func Leaves(n schema.Node) (leaves []schema.Node) {
	g, nested := n.(*schema.GroupNode)
	if !nested {
		return []schema.Node{n}
	}
	for i := range g.NumFields() {
		leaves = append(leaves, Leaves(g.Field(i))...)
	}
	return leaves
}

// withNodes copies a schema. The nodes that are keys of a map are replaced by its elements, which no schema may have.
func withNodes(sc *schema.Schema, nodes map[schema.Node]schema.Node) (*schema.Schema, error) {
	root, err := replaceNodes(sc.Root(), nodes)
	if err != nil {
		return nil, err
	}
	return schema.NewSchema(root.(*schema.GroupNode)), nil //nolint:errcheck // a copy of a group
}

func replaceNodes(n schema.Node, nodes map[schema.Node]schema.Node) (schema.Node, error) {
	if other, ok := nodes[n]; ok {
		return other, nil
	}
	g, ok := n.(*schema.GroupNode)
	if !ok {
		return Copy(n, n.RepetitionType())
	}
	fields := make(schema.FieldList, g.NumFields())
	for i := range fields {
		var err error
		if fields[i], err = replaceNodes(g.Field(i), nodes); err != nil {
			return nil, err
		}
	}
	return copyGroup(g, g.Name(), g.RepetitionType(), fields)
}

func copyAs(n schema.Node, name string, rep parquet.Repetition) (schema.Node, error) {
	if p, ok := n.(*schema.PrimitiveNode); ok {
		return schema.NewPrimitiveNodeLogical(name, rep, p.LogicalType(), p.PhysicalType(), p.TypeLength(), p.FieldID())
	}
	g, ok := n.(*schema.GroupNode)
	if !ok {
		return nil, fmt.Errorf("column %s is neither a group nor a leaf", n.Name())
	}
	fields := make(schema.FieldList, g.NumFields())
	for i := range fields {
		var err error
		if fields[i], err = Copy(g.Field(i), g.Field(i).RepetitionType()); err != nil {
			return nil, err
		}
	}
	return copyGroup(g, name, rep, fields)
}

// copyGroup returns a group with the properties of g and other fields.
func copyGroup(g *schema.GroupNode, name string, rep parquet.Repetition, fields schema.FieldList) (schema.Node, error) {
	if t := g.LogicalType(); t == nil || t.IsNone() || g.ConvertedType() == schema.ConvertedTypes.MapKeyValue {
		return schema.NewGroupNodeConverted(name, rep, fields, g.ConvertedType(), g.FieldID())
	}
	return schema.NewGroupNodeLogical(name, rep, fields, g.LogicalType(), g.FieldID())
}
