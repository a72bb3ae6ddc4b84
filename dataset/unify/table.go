package unify

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// Table specifies how the columns of a table are found in its files. The names in Schema have no part in that, because
// a table can rename a column, and give its name to another one.
type Table struct {
	Schema *schema.Schema // with lists and maps of three levels
	Fields []model.TableField
	// ByID and ByName are those of model.TableReading.
	ByID, ByName bool
	// ConstantsWin applies the constants of a file also to the columns that it contains.
	ConstantsWin bool
	// Caseless matches names regardless of case if no name is equal.
	Caseless bool
}

// Read returns a file of the table that is read with Schema. The error is a *model.Failure of ReasonInput.
func (t *Table) Read(f *pq.File, of *model.TableFile) (*File, error) {
	m := &tableMapper{mapper: newMapper(t.Schema, f.Schema()), table: t, of: of,
		byID: t.ByID && hasIDs(f.Schema().Root())}
	if !m.byID && !t.ByName {
		return nil, model.Failf(model.ReasonInput,
			"%s has no field ids, and the table has no mapping of names (schema.name-mapping.default in Iceberg), so its "+
				"columns cannot be identified: set that property, or write the file again with an engine of the table", f.Name())
	}
	if err := m.structure(t.Schema.Root(), t.Fields, f.Schema().Root(), levels{defs: []uint8{0}}); err != nil {
		return nil, model.Failf(model.ReasonInput, "%s: %w", f.Name(), err)
	}
	return &File{File: f, Mapping: &Mapping{leaves: m.out}, leafCount: len(m.out)}, nil
}

// hasIDs reports whether any field in a group has an id.
func hasIDs(g *schema.GroupNode) bool {
	for i := range g.NumFields() {
		inner, nested := g.Field(i).(*schema.GroupNode)
		if g.Field(i).FieldID() >= 0 || (nested && hasIDs(inner)) {
			return true
		}
	}
	return false
}

// tableMapper traverses the schema of a table and that of one of its files in parallel.
type tableMapper struct {
	*mapper
	table *Table
	of    *model.TableFile
	byID  bool
}

// structure maps the fields of a struct that the file has.
func (m *tableMapper) structure(want *schema.GroupNode, fields []model.TableField, file *schema.GroupNode,
	l levels) error {
	if len(fields) != want.NumFields() {
		return fmt.Errorf("internal error: %d descriptions for the %d fields of %q", len(fields), want.NumFields(),
			want.Path())
	}
	if file.NumFields() == 0 {
		return fmt.Errorf("the group %q has no fields", file.Path())
	}
	stored := storedFieldsOf(file)
	for i := range fields {
		n, f := want.Field(i), &fields[i]
		twin, err := m.find(stored, n, f)
		if err != nil {
			return err
		}
		if _, constant := m.constantOf(f); twin == nil || (constant && m.table.ConstantsWin) {
			err = m.absent(n, f, file, l)
		} else {
			err = m.node(n, f, twin, twin.RepetitionType(), l)
		}
		if err != nil {
			return err
		}
		if f.Lineage != "" && m.of.HasRowIDs {
			m.inherit(f.Lineage)
		}
	}
	return nil
}

// storedFields are the fields of a group of a file.
type storedFields struct {
	group  *schema.GroupNode
	byID   map[int][]schema.Node
	byName map[string][]schema.Node
}

func storedFieldsOf(g *schema.GroupNode) storedFields {
	s := storedFields{group: g, byID: map[int][]schema.Node{}, byName: map[string][]schema.Node{}}
	for i := range g.NumFields() {
		n := g.Field(i)
		s.byID[int(n.FieldID())] = append(s.byID[int(n.FieldID())], n)
		s.byName[n.Name()] = append(s.byName[n.Name()], n)
	}
	return s
}

// named returns the fields with one of some names.
func (s storedFields) named(names []string, caseless bool) (found []schema.Node) {
	for i, name := range names {
		if !slices.Contains(names[:i], name) {
			found = append(found, s.byName[name]...)
		}
	}
	if len(found) > 0 || !caseless {
		return found
	}
	for i := range s.group.NumFields() {
		n := s.group.Field(i)
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, n.Name()) }) {
			found = append(found, n)
		}
	}
	return found
}

// find returns the field of the file that stores a field of the table, or nil.
func (m *tableMapper) find(stored storedFields, n schema.Node, f *model.TableField) (schema.Node, error) {
	var found []schema.Node
	if m.byID {
		found = stored.byID[f.ID]
	}
	if len(found) == 0 {
		found = stored.named(f.Names, m.table.Caseless)
		if m.byID {
			found = slices.DeleteFunc(found, func(n schema.Node) bool { return n.FieldID() >= 0 })
		}
		// Delta stores the ids of rows without a field id. For other fields some readers return the values, others null.
		if m.byID && len(found) > 0 && f.Lineage == "" {
			return nil, fmt.Errorf("field %q has no field id, but other fields have one, so it may or may not be the "+
				"column %q of the table: write the file again with an engine of the table", found[0].Path(), n.Path())
		}
	}
	switch len(found) {
	case 0:
		return nil, nil
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("both %q and %q are the column %q of the table: write the file again with an engine of the table",
		found[0].Path(), found[1].Path(), n.Path())
}

// node maps a field that the file has. repetition is that of the file's node, or Required if the node is repeated and
// stands for the element of its list here.
func (m *tableMapper) node(want schema.Node, f *model.TableField, file schema.Node, repetition parquet.Repetition,
	l levels) error {
	group, isGroup := want.(*schema.GroupNode)
	stored, storedGroup := file.(*schema.GroupNode)
	repeated := repetition == parquet.Repetitions.Repeated
	_, noValues := file.LogicalType().(schema.NullLogicalType)
	switch {
	case isList(want) && repeated: // old writers store a list as a repeated field
		return m.list(group, f, file, true, l.enterAs(want.RepetitionType(), parquet.Repetitions.Required))
	case repeated:
		return otherType(want, file)
	case isGroup && noValues && want.RepetitionType() == parquet.Repetitions.Optional:
		m.empty(group, m.ordinals[file], l, false)
		return nil
	case isGroup != storedGroup, isList(want) != isList(file), isMap(want) != isMap(file):
		return otherType(want, file)
	}
	l = l.enterAs(want.RepetitionType(), repetition)
	switch {
	case !isGroup:
		return m.value(want, file, l)
	case pq.IsVariant(want):
		return m.storedVariant(group, stored, l)
	case !isList(want) && !isMap(want):
		return m.structure(group, f.Fields, stored, l)
	case stored.NumFields() != 1 || stored.Field(0).RepetitionType() != parquet.Repetitions.Repeated:
		return otherType(want, file)
	case isList(want):
		return m.list(group, f, stored.Field(0), isElement(stored.Field(0)), l)
	}
	return m.entries(group, f, stored.Field(0), l)
}

// storedVariant maps a variant of the table. Spark 4.0 and Databricks store it as a group without a logical type.
func (m *tableMapper) storedVariant(want, file *schema.GroupNode, l levels) error {
	if !pq.HasVariantMetadata(file) {
		return otherType(want, file)
	}
	if !m.variant(want, file, l) {
		m.fields(want, file, l, false)
	}
	return nil
}

func isList(n schema.Node) bool {
	_, ok := n.LogicalType().(schema.ListLogicalType)
	return ok
}

func isMap(n schema.Node) bool {
	_, ok := n.LogicalType().(schema.MapLogicalType)
	return ok || n.ConvertedType() == schema.ConvertedTypes.MapKeyValue
}

func otherType(want, file schema.Node) error {
	stored := pq.Describe(file)
	if file.RepetitionType() == parquet.Repetitions.Repeated {
		stored = "repeated " + stored
	}
	return fmt.Errorf("field %q is %s, which cannot be read as %s, the type of the column %q in the table", file.Path(),
		stored, pq.Describe(want), want.Path())
}

// parts returns the repeated group of a list or a map of the table, whose fields f describes.
func parts(want *schema.GroupNode, f *model.TableField) (*schema.GroupNode, error) {
	inner, ok := want.Field(0).(*schema.GroupNode)
	if !ok || inner.NumFields() != len(f.Fields) {
		return nil, fmt.Errorf("internal error: the description of %q does not match its schema", want.Path())
	}
	return inner, nil
}

// list maps the element of a list. repeated is the repeated node of the file. It is the element itself, or contains it.
func (m *tableMapper) list(want *schema.GroupNode, f *model.TableField, repeated schema.Node, itself bool,
	l levels) error {
	inner, err := parts(want, f)
	if err != nil {
		return err
	}
	l = l.enter(inner, repeated)
	if g, ok := repeated.(*schema.GroupNode); ok && !itself {
		return m.node(inner.Field(0), &f.Fields[0], g.Field(0), g.Field(0).RepetitionType(), l)
	}
	return m.node(inner.Field(0), &f.Fields[0], repeated, parquet.Repetitions.Required, l)
}

// entries maps the key and the value of a map.
func (m *tableMapper) entries(want *schema.GroupNode, f *model.TableField, repeated schema.Node, l levels) error {
	inner, err := parts(want, f)
	if err != nil {
		return err
	}
	stored, ok := repeated.(*schema.GroupNode)
	if !ok || stored.NumFields() != inner.NumFields() {
		return otherType(want, repeated)
	}
	l = l.enter(inner, stored)
	for i := range f.Fields {
		if err := m.node(inner.Field(i), &f.Fields[i], stored.Field(i), stored.Field(i).RepetitionType(), l); err != nil {
			return err
		}
	}
	return nil
}

// value maps a leaf that the file has.
func (m *tableMapper) value(want, file schema.Node, l levels) error {
	out := m.stored(file, l)
	c, ok := promotion(out.from, out.column)
	_, out.nulls = file.LogicalType().(schema.NullLogicalType)
	switch {
	case out.nulls:
		c = conversion{}
	case !ok:
		return otherType(want, file)
	}
	out.convert, out.fits = c.convert, c.fits
	if out.fits != nil {
		out.unfit = fmt.Sprintf("has a value that %s, its type in the table, cannot store", pq.Describe(want))
	}
	m.out = append(m.out, out)
	return nil
}

// constantOf returns the value that the partition of the file gives a field.
func (m *tableMapper) constantOf(f *model.TableField) (model.TableConstant, bool) {
	for _, c := range m.of.Constants {
		if c.ID == f.ID {
			return c, true
		}
	}
	return model.TableConstant{}, false
}

// absent maps a field that is not read from the file. It has the value of the partition, else its default, else null.
// around is the group of the file that would contain it.
func (m *tableMapper) absent(n schema.Node, f *model.TableField, around *schema.GroupNode, l levels) error {
	c, constant := m.constantOf(f)
	if !constant {
		c = model.TableConstant{Value: f.Default, Null: !f.HasDefault}
	}
	required := n.RepetitionType() == parquet.Repetitions.Required
	switch {
	case c.Null && required:
		return fmt.Errorf("the table requires a value in column %q, and neither the file nor its partition has one", n.Path())
	case c.Null:
		m.lacks(n, around, l)
		return nil
	case isList(n) || isMap(n):
		return fmt.Errorf("the file lacks column %q, and a default value of a list or a map is not supported: "+
			"write the file again with an engine of the table", n.Path())
	}
	l = l.enterAs(n.RepetitionType(), parquet.Repetitions.Required)
	g, nested := n.(*schema.GroupNode)
	if !nested {
		m.lacks(n, around, l)
		return m.out[len(m.out)-1].setConstant(c.Value)
	}
	if g.NumFields() != len(f.Fields) {
		return fmt.Errorf("internal error: the description of %q does not match its schema", n.Path())
	}
	for i := range f.Fields {
		if err := m.absent(g.Field(i), &f.Fields[i], around, l); err != nil {
			return err
		}
	}
	return nil
}

// inherit gives the leaf that was mapped last the values that follow from the file, where it stores none.
func (m *tableMapper) inherit(kind model.Lineage) {
	l := &m.out[len(m.out)-1]
	switch {
	case kind == model.LineageRowID:
		l.inherited = &inherited{first: m.of.FirstRowID, step: 1}
	case l.source >= 0:
		l.inherited = &inherited{first: m.of.Sequence}
	default:
		l.constant = binary.LittleEndian.AppendUint64(nil, uint64(m.of.Sequence))
		l.def = uint8(l.column.MaxDefinitionLevel())
	}
}
