package avro

import (
	"fmt"

	library "github.com/twmb/avro"
)

// typeKind is the encoding of a Type.
type typeKind uint8

const (
	ofNull typeKind = iota
	ofBoolean
	ofInteger
	ofFloat
	ofBytes // and strings
	ofFixed
	ofEnum
	ofRecord
	ofArray
	ofMap
	ofUnion
)

// Type is the type of a Value. All values of a file that have the same definition share the pointer.
type Type struct {
	// Logical is the name of the logical type; "" for none.
	Logical string
	// Fields are those of a record.
	Fields []Field

	kind     typeKind
	size     int64 // of a boolean, a float or a fixed type
	items    *Type // of an array or a map
	branches []*Type
	// empty reports that the values have no bytes. Without it, a few nested definitions of empty records would take
	// exponential time.
	empty bool
}

// Field is a field of a record.
type Field struct {
	Name string
	// ID is the attribute field-id, which Iceberg defines; NoID if the field lacks it.
	ID   int
	Type *Type
}

// NoID is the Field.ID of a field without one.
const NoID = -1

var primitiveTypes = map[string]Type{
	"null": {kind: ofNull, empty: true}, "boolean": {kind: ofBoolean, size: 1},
	"int": {kind: ofInteger}, "long": {kind: ofInteger}, "enum": {kind: ofEnum},
	"float": {kind: ofFloat, size: 4}, "double": {kind: ofFloat, size: 8},
	"bytes": {kind: ofBytes}, "string": {kind: ofBytes},
}

func parseType(text string) (*Type, error) {
	root, err := parse(text)
	if err != nil {
		return nil, err
	}
	b := typeBuilder{names: names{}, built: map[*library.SchemaNode]*Type{}}
	b.names.add(root)
	t := b.build(root, "")
	return t, b.err
}

// typeBuilder converts each definition of a schema once, so a recursive schema ends.
type typeBuilder struct {
	names names
	built map[*library.SchemaNode]*Type
	err   error
}

func (b *typeBuilder) build(n *library.SchemaNode, namespace string) *Type {
	n = b.names.resolve(n, namespace)
	if t := b.built[n]; t != nil {
		return t
	}
	t, primitive := primitiveTypes[n.Type]
	t.Logical, b.built[n] = n.LogicalType, &t
	switch {
	case primitive:
	case n.Type == "fixed":
		t.kind, t.size = ofFixed, int64(n.Size)
		t.empty = n.Size == 0
	case n.Type == "array":
		t.kind, t.items = ofArray, b.build(n.Items, namespace)
	case n.Type == "map":
		t.kind, t.items = ofMap, b.build(n.Values, namespace)
	case n.Type == "record" || n.Type == "error":
		b.addFields(&t, n)
	case n.Type == "union" || n.Branches != nil:
		t.kind = ofUnion
		for i := range n.Branches {
			t.branches = append(t.branches, b.build(&n.Branches[i], namespace))
		}
	default:
		b.err = fmt.Errorf("the type %.100q is not defined", n.Type)
	}
	return &t
}

func (b *typeBuilder) addFields(t *Type, record *library.SchemaNode) {
	namespace, _ := nameOf(record)
	empty := true
	for i := range record.Fields {
		from := &record.Fields[i]
		f := Field{Name: from.Name, ID: NoID, Type: b.build(&from.Type, namespace)}
		switch id := from.Props["field-id"].(type) {
		case int64:
			f.ID = int(id)
		case float64:
			f.ID = int(id)
		}
		t.Fields, empty = append(t.Fields, f), empty && f.Type.empty
	}
	t.kind, t.empty = ofRecord, empty
}
