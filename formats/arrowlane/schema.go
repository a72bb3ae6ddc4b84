// Package arrowlane converts Arrow record batches into the leaves of a Parquet schema, and back. Every format
// except Parquet enters and leaves the engine through it.
//
// Both directions use the same tree of columns. Levels are computed node by node for all rows of a batch, not
// row by row; a leaf without lists whose values have the same width in both forms is copied as a whole.
package arrowlane

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// Schema is a Parquet schema with the Arrow columns that belong to it. It may be used by several goroutines.
type Schema struct {
	Parquet *schema.Schema
	Arrow   *arrow.Schema

	fields  []*node
	fieldOf []int // by leaf
}

type kind uint8

const (
	leafKind kind = iota
	structKind
	listKind  // also of maps, whose element is a struct of key and value
	unionKind // its first child is the type code, then comes one for each type
)

// node is a column, or a part of one.
//
// Inside a list, a node has an instance for every element. The instances are the entries of a leaf below the node
// whose repetition level is at most that of the nearest list, and whose definition level is at least the one from
// which that list has an element.
type node struct {
	name     string // path, for errors
	kind     kind
	field    arrow.Field
	nth      int // of a column: the number of earlier columns with the same Arrow name
	nullable bool
	def      uint8 // definition level from which an instance is not null

	// Of lists:
	rep  uint8 // repetition level of every element but the first
	item uint8 // definition level from which there is an element

	children []*node
	leaf     int            // ordinal; of a struct or list the first one below it
	column   *schema.Column // of that leaf
	form     form           // of a leaf
	codes    *codes         // of a leaf that is written with a dictionary
	rule     Rule           // see Schema.SetRule
}

// New finds the Arrow columns of a Parquet schema. Lists and maps of old writers are
// recognized by the rules of the format; a repeated field without an annotation is a list. The error is a
// *model.Failure that names the column.
func New(sc *schema.Schema) (*Schema, error) { return NewAs(sc, nil) }

// NewAs is New for columns whose Arrow form is known: columns that as contains get their Arrow name, type and metadata
// from it, as far as the Parquet type can represent them.
func NewAs(sc *schema.Schema, as *Columns) (*Schema, error) {
	s := &Schema{Parquet: sc}
	t := &tree{schema: sc}
	root := sc.Root()
	fields := make([]arrow.Field, root.NumFields())
	places, seen := as.places(), map[string]int{}
	for i := range fields {
		var like *arrow.Field
		name := root.Field(i).Name()
		at, ok := places[name]
		if ok {
			like = new(as.Schema.Field(at.index))
		} else {
			at.nth = seen[name]
			seen[name]++
		}
		n, err := t.field(root.Field(i), name, levels{}, like)
		if err != nil {
			return nil, err
		}
		n.nth = at.nth
		for len(s.fieldOf) < t.next {
			s.fieldOf = append(s.fieldOf, i)
		}
		if like != nil {
			if err := n.encodeAs(like.Type, as.Dictionaries[at.index]); err != nil {
				return nil, err
			}
		}
		s.fields = append(s.fields, n)
		fields[i] = n.field
	}
	if t.next != sc.NumColumns() {
		return nil, model.Failf(model.ReasonInternal, "%d of %d leaves of a schema were found", t.next, sc.NumColumns())
	}
	var meta *arrow.Metadata
	if as != nil {
		m := as.Schema.Metadata()
		meta = &m
	}
	s.Arrow = arrow.NewSchema(fields, meta)
	return s, nil
}

// tree numbers the leaves while it visits a schema.
type tree struct {
	schema *schema.Schema
	next   int
}

// levels are the definition and repetition levels at a node's position.
type levels struct{ def, rep uint8 }

// field makes the node of a field of any repetition. like is the wanted Arrow field, or nil.
func (t *tree) field(n schema.Node, name string, at levels, like *arrow.Field) (*node, error) {
	switch n.RepetitionType() {
	case parquet.Repetitions.Repeated: // a list without an annotation: neither the list nor its elements are ever null
		within := levels{at.def + 1, at.rep + 1}
		element, err := t.body(n, name, within, elementOf(like))
		if err != nil {
			return nil, err
		}
		return list(n, name, at.def, within, element, like), nil
	case parquet.Repetitions.Optional:
		at.def++
	}
	out, err := t.body(n, name, at, like)
	if err != nil {
		return nil, err
	}
	out.nullable = n.RepetitionType() == parquet.Repetitions.Optional
	out.field.Nullable = out.nullable
	if like != nil {
		out.field.Name, out.field.Metadata = like.Name, like.Metadata
		out.field.Type = wrapped(like.Type, out.field.Type)
	}
	return out, nil
}

// body makes the node of a field. The field's repetition is already counted in at.
func (t *tree) body(n schema.Node, name string, at levels, like *arrow.Field) (*node, error) {
	g, ok := n.(*schema.GroupNode)
	if !ok {
		return t.leaf(n, name, at, like)
	}
	if u := unionOf(g, like); u != nil {
		return t.union(g, name, at, u)
	}
	if g.NumFields() == 1 && g.Field(0).RepetitionType() == parquet.Repetitions.Repeated {
		switch {
		case g.LogicalType().Equals(schema.NewListLogicalType()):
			return t.list(g, name, at, like)
		case isMap(g):
			return t.mapping(g, name, at, like)
		}
	}
	return t.group(g, name, at, childrenOf(g, like))
}

// group makes a struct. like are the Arrow fields of its children, or nil.
func (t *tree) group(g *schema.GroupNode, name string, at levels, like []arrow.Field) (*node, error) {
	if g.NumFields() == 0 {
		return nil, model.Failf(model.ReasonUser, "column %q: a struct without fields has no place in a Parquet file", name)
	}
	out := &node{name: name, kind: structKind, def: at.def, leaf: t.next, column: t.schema.Column(t.next)}
	fields := make([]arrow.Field, g.NumFields())
	for i := range fields {
		var as *arrow.Field
		if like != nil {
			as = &like[i]
		}
		c, err := t.field(g.Field(i), name+"."+g.Field(i).Name(), at, as)
		if err != nil {
			return nil, err
		}
		out.children = append(out.children, c)
		fields[i] = c.field
	}
	out.field = arrow.Field{Name: g.Name(), Type: arrow.StructOf(fields...)}
	return out, nil
}

// list makes the node of a group that is annotated as a list. Its repeated field is a group around the element.
// Old writers leave that group out: then the repeated field is the element, which is never null.
func (t *tree) list(g *schema.GroupNode, name string, at levels, like *arrow.Field) (*node, error) {
	repeated := g.Field(0)
	within := levels{at.def + 1, at.rep + 1}
	around, ok := repeated.(*schema.GroupNode)
	var element *node
	var err error
	if ok && around.NumFields() == 1 && around.Field(0).RepetitionType() != parquet.Repetitions.Repeated &&
		around.Name() != "array" && around.Name() != g.Name()+"_tuple" {
		element, err = t.field(around.Field(0), name+".element", within, elementOf(like))
	} else {
		element, err = t.body(repeated, name+".element", within, elementOf(like))
	}
	if err != nil {
		return nil, err
	}
	return list(g, name, at.def, within, element, like), nil
}

// list returns the node of a list of the given element.
func list(n schema.Node, name string, def uint8, within levels, element *node, like *arrow.Field) *node {
	e := element.field
	if elementOf(like) == nil {
		e.Name = "element"
	}
	return &node{
		name: name, kind: listKind, def: def, rep: within.rep, item: within.def,
		children: []*node{element}, leaf: element.leaf, column: element.column,
		field: arrow.Field{Name: n.Name(), Type: listOf(e, like)},
	}
}

// isMap reports whether a group is a map by Arrow's definition: keys are never null. Other groups are read as lists
// of structs.
func isMap(g *schema.GroupNode) bool {
	entry, ok := g.Field(0).(*schema.GroupNode)
	if _, annotated := g.LogicalType().(schema.MapLogicalType); !annotated || !ok || entry.NumFields() != 2 {
		return false
	}
	return entry.Field(0).RepetitionType() == parquet.Repetitions.Required
}

func (t *tree) mapping(g *schema.GroupNode, name string, at levels, like *arrow.Field) (*node, error) {
	within := levels{at.def + 1, at.rep + 1}
	var fields []arrow.Field
	sorted := false
	if m, ok := storageOf(like).(*arrow.MapType); ok {
		fields = []arrow.Field{m.KeyField(), m.ItemField()}
		sorted = m.KeysSorted
	}
	entry, err := t.group(g.Field(0).(*schema.GroupNode), name, within, fields) //nolint:errcheck // isMap has checked it
	if err != nil {
		return nil, err
	}
	out := list(g, name, at.def, within, entry, nil)
	m := arrow.MapOfFields(entry.children[0].field, entry.children[1].field)
	m.KeysSorted = sorted
	out.field.Type, entry.field.Type = m, m.Elem()
	return out, nil
}

func (t *tree) leaf(n schema.Node, name string, at levels, like *arrow.Field) (*node, error) {
	column := t.schema.Column(t.next)
	out := &node{name: name, kind: leafKind, def: at.def, leaf: t.next, column: column}
	t.next++
	var err error
	if out.form, err = formOf(column); err != nil {
		return nil, model.Failf(model.ReasonUser, "column %q: %w", name, err)
	}
	out.form.plain = out.form.typ
	if want := storageOf(like); want != nil {
		out.form = out.form.convertedTo(want)
	}
	out.field = arrow.Field{Name: n.Name(), Type: out.form.typ}
	return out, nil
}

// errType is the failure of a column whose Arrow type cannot be converted to its leaf's.
func (n *node) errType(got arrow.DataType) error {
	return fmt.Errorf("column %q: %s cannot become %s", n.name, got, n.field.Type)
}

// Field returns the index of the top-level field that has a leaf.
func (s *Schema) Field(leaf int) int { return s.fieldOf[leaf] }
