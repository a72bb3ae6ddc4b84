package avro

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	library "github.com/twmb/avro"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// columns are the Parquet columns of an Avro schema, and the nodes that decode a record into their leaves. They do not
// change.
//
// The types are those that Spark gives to Avro files. As there, every column may be null, so a field that becomes
// optional does not change the schema.
type columns struct {
	schema   *schema.Schema
	root     *node
	declared *Declarations
	rowBytes int64 // memory of a row in vectors, without the bytes of its strings and its further items
}

// valueColumn is the name of the only column of a file whose values are no records.
const valueColumn = "value"

// builder makes the columns of a schema.
type builder struct {
	source
	names    names
	open     []*library.SchemaNode            // the records that contain the present type
	symbols  map[*library.SchemaNode][][]byte // of enums, which many columns can share
	declared *Declarations
	leaves   int
	bytes    uint64 // memory of one slot in each leaf so far
}

// place is where a type is in the schema.
type place struct {
	name, path string
	namespace  string
	// def and rep are the levels of the group that contains the type.
	def, rep uint8
	depth    int
	// top states that the type is that of the file, so that its fields are the columns.
	top bool
}

// child returns the place of a field of the group at p, which exists from a definition level on.
func (p place) child(name string, def uint8) place {
	c := place{name: name, path: p.path + "." + name, namespace: p.namespace, def: def, rep: p.rep, depth: p.depth + 1}
	if p.top {
		c.path = name
	}
	return c
}

// field returns the place of a field of the structure at p.
func (p place) field(name string) place {
	if p.top {
		return p.child(name, 0)
	}
	return p.child(name, p.def+1)
}

// structurePath returns the path of a structure at p; see declared.Path.
func (p place) structurePath() string {
	if p.top {
		return ""
	}
	return p.path
}

// structure returns the column at p with some fields.
func (p place) structure(fields schema.FieldList) (schema.Node, error) {
	if p.top {
		return schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)
	}
	return schema.NewGroupNode(p.name, parquet.Repetitions.Optional, fields, -1)
}

func newColumns(t *library.SchemaNode, s source) (*columns, error) {
	b := &builder{source: s, names: names{}, symbols: map[*library.SchemaNode][][]byte{}}
	b.declared = &Declarations{Columns: declared.Columns{}, Ignored: map[string]string{}, fields: map[string]bool{}}
	b.names.add(t)
	top := place{name: valueColumn, path: valueColumn, top: true}
	column, root, err := b.column(t, top)
	if err == nil && column.RepetitionType() != parquet.Repetitions.Required {
		column, err = top.structure(schema.FieldList{column})
	}
	if err != nil {
		return nil, err
	}
	group, _ := column.(*schema.GroupNode)
	return &columns{schema: schema.NewSchema(group), root: root, declared: b.declared, rowBytes: int64(b.bytes)}, nil
}

// maxDepth keeps the levels within those of a vector: a list takes two.
const maxDepth = 120

// maxPathBytes limits the name of a field with those of its groups. References can repeat a name in every leaf.
const maxPathBytes = 8 << 10

// column returns the column of a type, and the node that decodes its values.
func (b *builder) column(t *library.SchemaNode, at place) (schema.Node, *node, error) {
	if most := min(b.maxDepth, maxDepth); at.depth > most {
		return nil, nil, fmt.Errorf("column %.200q is nested deeper than the limit of %d levels", at.path, most)
	}
	if len(at.path) > maxPathBytes {
		return nil, nil, fmt.Errorf("the name of column %.200q is longer than the limit of %d bytes", at.path, maxPathBytes)
	}
	t = b.names.resolve(t, at.namespace)
	switch {
	case t.Branches != nil:
		return b.union(t, at)
	case t.Type == "array" && t.Items != nil, t.Type == "map" && t.Values != nil:
		return b.items(t, at)
	case len(t.Fields) > 0 && (t.Type == "record" || t.Type == "error"):
		return b.record(t, at)
	}
	l, err := b.leafOf(t)
	if err != nil {
		return nil, nil, fmt.Errorf("column %q: %w", at.path, err)
	}
	column, n, err := b.leaf(l, at, parquet.Repetitions.Optional)
	if err == nil {
		b.declared.addLeaf(at.path, t, declared.IsTime(column))
	}
	return column, n, err
}

func (b *builder) record(t *library.SchemaNode, at place) (schema.Node, *node, error) {
	namespace, name := nameOf(t)
	if slices.Contains(b.open, t) {
		return nil, nil, fmt.Errorf("its Avro schema is recursive: the record %q contains itself in column %q, and "+
			"columns have a fixed depth; write the file with a schema that limits the depth, or that has JSON text there",
			name, at.path)
	}
	b.open = append(b.open, t)
	defer func() { b.open = b.open[:len(b.open)-1] }()
	at.namespace = namespace
	b.declared.Columns[at.structurePath()] = model.Declaration{Branches: branchNames([]*library.SchemaNode{t})}
	n := &node{kind: kindRecord, path: at.path}
	var fields schema.FieldList
	for i := range t.Fields {
		inner := at.field(t.Fields[i].Name)
		b.declared.addField(inner.path, &t.Fields[i])
		field, child, err := b.column(&t.Fields[i].Type, inner)
		if err != nil {
			return nil, nil, err
		}
		fields, n.children = append(fields, field), append(n.children, child)
	}
	column, err := at.structure(fields)
	return column, n, err
}

// items returns the list of an array, or the map of a map.
func (b *builder) items(t *library.SchemaNode, at place) (column schema.Node, n *node, err error) {
	n = &node{kind: kindItems, def: at.def + 1, rep: at.rep + 1, leaf: b.leaves, path: at.path}
	before := b.bytes
	at.top = false
	at.rep++
	var key, item schema.Node
	var child *node
	name, itemType := "element", t.Items
	if t.Type == "map" {
		name, itemType = "value", t.Values
		key, child, err = b.leaf(primitives["string"], at.child("key", at.def+2), parquet.Repetitions.Required)
		if err != nil {
			return nil, nil, err
		}
		n.children = append(n.children, child)
	}
	if item, child, err = b.column(itemType, at.child(name, at.def+2)); err != nil {
		return nil, nil, err
	}
	n.children = append(n.children, child)
	n.end, n.itemBytes = b.leaves, b.bytes-before
	if key != nil {
		column, err = schema.MapOf(at.name, key, item, parquet.Repetitions.Optional, -1)
	} else {
		column, err = schema.ListOfWithName(at.name, item, parquet.Repetitions.Optional, -1)
	}
	return column, n, err
}

// union returns the column of a union. Its null is the null of the column. Of the other branches a single one gives the
// type, int with long is a long, and float with double is a double. Any others make a structure.
func (b *builder) union(t *library.SchemaNode, at place) (column schema.Node, n *node, err error) {
	var types []*library.SchemaNode
	for i := range t.Branches {
		if t.Branches[i].Type != "null" {
			types = append(types, &t.Branches[i])
		}
	}
	first := b.leaves
	branches := make([]*node, len(types))
	switch wider := widerBranch(types); {
	case len(types) == 0:
		column, _, err = b.leaf(primitives["null"], at, parquet.Repetitions.Optional)
	case len(types) == 1:
		column, branches[0], err = b.column(types[0], at)
		if only := b.names.resolve(types[0], at.namespace); defines(only) && len(only.Fields) > 0 {
			b.declared.Columns[at.structurePath()] = model.Declaration{Union: true,
				Branches: branchNames([]*library.SchemaNode{only})}
		}
	case wider >= 0:
		if column, branches[wider], err = b.column(types[wider], at); err == nil {
			branches[1-wider] = narrower(branches[wider])
		}
	default:
		column, err = b.members(types, at, branches)
	}
	if err != nil {
		return nil, nil, err
	}
	n = &node{kind: kindUnion, path: at.path}
	for i := range t.Branches {
		if t.Branches[i].Type == "null" {
			n.children = append(n.children, &node{kind: kindAbsent, def: at.def, leaf: first, end: b.leaves, path: at.path})
			continue
		}
		n.children, branches = append(n.children, branches[0]), branches[1:]
	}
	return column, n, nil
}

// widerBranch returns which of two plain numbers stores the values of both; -1 for all other types.
func widerBranch(types []*library.SchemaNode) int {
	if len(types) != 2 || types[0].OkLogicalType() || types[1].OkLogicalType() {
		return -1
	}
	switch types[0].Type + " " + types[1].Type {
	case "long int", "double float":
		return 0
	case "int long", "float double":
		return 1
	}
	return -1
}

// narrower returns the node that appends an int to the leaf of a long, or a float to that of a double.
func narrower(wide *node) *node {
	n := *wide
	if n.kind == kindRaw {
		n.kind = kindWidened
	}
	return &n
}

// members returns a structure with the fields member0, member1 and so on for the branches of a union, and sets the
// nodes of the branches. Each appends its value, and null to the other fields.
func (b *builder) members(types []*library.SchemaNode, at place, branches []*node) (schema.Node, error) {
	var fields schema.FieldList
	first := b.leaves
	var after []*node
	resolve := func(t *library.SchemaNode) *library.SchemaNode { return b.names.resolve(t, at.namespace) }
	b.declared.Columns[at.structurePath()] = model.Declaration{Branches: branchNames(lists.Of(types, resolve))}
	for i, t := range types {
		member := at.field(declared.Member(i))
		before := &node{kind: kindAbsent, def: member.def, leaf: first, end: b.leaves, path: at.path}
		field, value, err := b.column(t, member)
		if err != nil {
			return nil, err
		}
		fields = append(fields, field)
		after = append(after, &node{kind: kindAbsent, def: member.def, leaf: b.leaves, path: at.path})
		branches[i] = &node{kind: kindRecord, children: []*node{before, value, after[i]}, path: at.path}
	}
	for _, n := range after {
		n.end = b.leaves
	}
	return at.structure(fields)
}
