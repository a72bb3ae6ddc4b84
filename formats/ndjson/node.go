package ndjson

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// shape is the JSON form of the values of a type.
type shape int

const (
	word     shape = iota // true or false
	number                // numbers, without a conversion
	text                  // strings; anything else as its JSON
	rawJSON               // any JSON, unchanged
	inString              // dates, times, bytes: their text in a string
	object
	list
	mapping // an object whose names are keys
)

// node is a column, or a part of one, with the builder of its values.
type node struct {
	arrow.Field
	path           string // such as items.element.price
	shape          shape
	build          array.Builder
	append         textvalue.Appender // nil for nested types
	size           int                // of a list of fixed size; else -1
	unread         bool               // its values are not needed
	rescue         bool               // it is the column for texts that do not fit, and no field of the objects
	refusesStrings bool               // it has numbers, and a number in a string is refused
	formats        textvalue.Formats  // of append
	unparsed       bool               // a block passes the JSON of this column to its builder unparsed
	copied         bool               // it has the JSON of its values, which needs no further check
	hasCells       bool               // another column gets the JSON of its values
	cell           []byte             // that JSON in the current object; nil for null
	width          int64              // bytes that a value takes even if it is null
	stored         string             // the name in the file
	key            string             // the name and the colon as most programs write them; "" if the name needs escapes

	fields  []*node // of an object; of a list the element; of a mapping key and value
	byName  map[string]int
	anyCase bool     // a name that no field has may differ in case
	seen    []uint64 // by field: the last object that has it
	object  uint64   // counts the objects
}

// newNode makes the node of a field for the builder of its values.
func newNode(f arrow.Field, path string, b array.Builder, set *settings, depth int, strict bool) (*node, error) {
	if depth >= set.limits.Depth {
		return nil, fmt.Errorf("types are nested deeper than the limit of %d", set.limits.Depth)
	}
	n := &node{Field: f, path: path, build: b, size: -1, width: record.FixedWidth(f.Type)}
	if n.width > int64(set.limits.RecordBytes) {
		return nil, fmt.Errorf("%s takes %d bytes even where it is null, more than a record may have (%d)",
			sqltype.Name(f.Type), n.width, set.limits.RecordBytes)
	}
	n.formats = set.formats
	n.formats.Strict = strict
	n.formats.Exact = strict && slices.Contains(set.Exact, path)
	n.formats.Truncates = set.Truncates != nil && set.Truncates(path)
	if set.Unit != nil {
		n.formats.Unit = set.Unit(path)
	}
	var err error
	switch b := b.(type) {
	case *array.StructBuilder:
		n.shape = object
		dt := f.Type.(*arrow.StructType) //nolint:errcheck // of this builder
		err = n.children(dt.Fields(), b.FieldBuilder, set, depth)
	case *array.MapBuilder:
		n.shape = mapping
		dt := f.Type.(*arrow.MapType) //nolint:errcheck // of this builder
		builders := []array.Builder{b.KeyBuilder(), b.ItemBuilder()}
		err = n.children([]arrow.Field{dt.KeyField(), dt.ItemField()}, func(i int) array.Builder { return builders[i] }, set,
			depth)
		if err == nil && n.fields[0].append == nil {
			err = fmt.Errorf("keys of type %s have no text", sqltype.Name(dt.KeyType()))
		}
	case *array.FixedSizeListBuilder:
		dt := f.Type.(*arrow.FixedSizeListType) //nolint:errcheck // of this builder
		n.shape, n.size = list, int(dt.Len())
		err = n.children([]arrow.Field{dt.ElemField()}, func(int) array.Builder { return b.ValueBuilder() }, set, depth)
	case *array.ListBuilder:
		n.shape = list
		dt := f.Type.(*arrow.ListType) //nolint:errcheck // of this builder
		err = n.children([]arrow.Field{dt.ElemField()}, func(int) array.Builder { return b.ValueBuilder() }, set, depth)
	case *array.LargeListBuilder:
		n.shape = list
		dt := f.Type.(*arrow.LargeListType) //nolint:errcheck // of this builder
		err = n.children([]arrow.Field{dt.ElemField()}, func(int) array.Builder { return b.ValueBuilder() }, set, depth)
	default:
		n.shape = shapeOf(f.Type)
		_, isCells := model.CopiedFrom(f.Name)
		if raw, ok := b.(*array.ExtensionBuilder); ok && n.shape == rawJSON && (set.ToJSON || isCells) {
			n.copied = true
			b = raw.StorageBuilder() // the scanner has checked the text
		}
		n.append, err = textvalue.NewAppender(b, &n.formats)
		n.refusesStrings = strict && n.shape == number && !arrow.IsDecimal(f.Type.ID()) // programs write decimals as strings
	}
	return n, err
}

func shapeOf(dt arrow.DataType) shape {
	switch dt := dt.(type) {
	case *arrow.BooleanType:
		return word
	case *arrow.StringType, *arrow.LargeStringType:
		return text
	case arrow.ExtensionType:
		if dt.ExtensionName() == "arrow.json" {
			return rawJSON
		}
		if dt.ExtensionName() != "arrow.uuid" {
			return shapeOf(dt.StorageType())
		}
	case *arrow.Date32Type, *arrow.Date64Type, *arrow.Time32Type, *arrow.Time64Type, *arrow.TimestampType,
		*arrow.FixedSizeBinaryType:
	case arrow.FixedWidthDataType: // only numbers remain
		return number
	}
	return inString
}

// children makes the nodes of a nested type.
func (n *node) children(fields []arrow.Field, builder func(int) array.Builder, set *settings, depth int) error {
	if len(fields) > set.limits.Columns {
		return fmt.Errorf("%d fields are more than the limit of %d", len(fields), set.limits.Columns)
	}
	n.byName, n.anyCase = make(map[string]int, len(fields)), set.AnyCase
	n.seen = make([]uint64, len(fields))
	for i, f := range fields {
		strict, stored := n.formats.Strict, f.Name
		if n.build == nil { // the root
			strict, stored = set.Strict != nil && set.Strict(f.Name), set.Renames.Stored(f.Name)
		}
		if _, twice := n.byName[stored]; twice && n.shape == object {
			return model.Errorf("two fields are named %q", model.Value(f.Name))
		}
		c, err := newNode(f, n.pathOf(i, f), builder(i), set, depth+1, strict)
		if err != nil {
			return fmt.Errorf("%q: %w", f.Name, err)
		}
		if text := (scanner{b: []byte(stored)}); text.isPlain() {
			c.key = `"` + stored + `":`
		}
		c.stored, n.byName[stored] = stored, i
		n.fields = append(n.fields, c)
	}
	return nil
}

// pathOf returns the path of a child.
func (n *node) pathOf(i int, child arrow.Field) string {
	switch {
	case n.build == nil: // the root
		return child.Name
	case n.shape == list:
		return n.path + ".element"
	case n.shape == mapping:
		return n.path + [...]string{".key", ".value"}[i]
	}
	return n.path + "." + child.Name
}

// takesNumbers reports whether a number of JSON is a value: the node has numbers, or times with a unit.
func (n *node) takesNumbers() bool { return n.shape == number || n.formats.Unit > 0 }

// takesBools reports whether true and false without quotes are values of the node.
func (n *node) takesBools() bool { return n.shape == word || n.shape == text }

// find returns the position of a field, or -1. guess is tried first, because most objects have their
// fields in the same order.
func (n *node) find(name []byte, guess int) int {
	if guess < len(n.fields) && n.fields[guess].stored == string(name) {
		return guess
	}
	if i, ok := n.byName[string(name)]; ok {
		return i
	}
	if !n.anyCase {
		return -1
	}
	for k := range n.fields {
		stored := n.fields[(guess+k)%len(n.fields)].stored
		if len(stored) != len(name) || !strings.EqualFold(stored, string(name)) {
			continue
		}
		if i, ok := n.byName[stored]; ok {
			return i
		}
	}
	return -1
}

// repair completes a value that was appended only in part, so that all builders below have the number of
// values that their parent requires. The added values must not be returned.
func (n *node) repair() {
	switch n.shape {
	case object:
		for _, c := range n.fields {
			c.repair()
			for c.build.Len() < n.build.Len() {
				c.build.AppendNull()
			}
		}
	case mapping:
		key, value := n.fields[0], n.fields[1]
		value.repair()
		for value.build.Len() < key.build.Len() {
			value.build.AppendNull()
		}
	case list:
		c := n.fields[0]
		c.repair()
		if n.size < 0 {
			return
		}
		for c.build.Len() < n.size*n.build.Len() {
			c.build.AppendNull()
		}
	}
}

// nullable reports whether every value of the node and below may be null, except the keys of maps.
func (n *node) nullable() bool {
	for i, c := range n.fields {
		if (n.shape != mapping || i > 0) && (!c.Nullable || !c.nullable()) {
			return false
		}
	}
	return true
}

// describe names the type for a message.
func (n *node) describe() string { return sqltype.Name(n.Type) }

// step is a part of the path to a value: a field, or an element of a list.
type step struct {
	node  *node
	index int    // of an element; -1 of a field
	key   []byte // of a mapping, as written in the file
}

// pathOf is the path as text: "a.b[3].c".
func pathOf(steps []step) string {
	s := ""
	for _, st := range steps {
		switch {
		case st.index >= 0:
			s += fmt.Sprintf("[%d]", st.index)
		case st.key != nil:
			s += "[" + record.Shorten(st.key) + "]"
		case s == "":
			s = st.node.Name
		default:
			s += "." + st.node.Name
		}
	}
	return s
}
