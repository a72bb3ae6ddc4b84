// Package unify merges the schemas of many files, and reads every file with the merged schema.
//
//	merge.go      merges schemas: names.go matches columns, lists.go lists and maps, widen.go chooses the types
//	widths.go     finds schemas that differ only in the width of numbers; arrow.go applies widen.go to Arrow types
//	variants.go   merges and maps variants; variantreader.go reads them, jsonvariants.go makes them of JSON
//	columns.go    selects, replaces and adds columns
//	mapping.go    determines how the columns of a file become those of the merged schema
//	file.go       reads a file with the merged schema; reader.go converts its values, text.go prints them
package unify

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
)

// Input is the schema of some files, with information about their values.
type Input struct {
	Schema *schema.Schema
	// Empty marks the leaves in which no file has a value; nil if this is not known.
	Empty []bool
}

// Merged is the result of Join.
type Merged struct {
	Input
	// Spellings are the columns that were matched although their names differ in case.
	Spellings []Spelling
}

// Merge does the same as Join if nothing is known about the values.
func Merge(a, b *schema.Schema) (*schema.Schema, error) {
	m, err := Join(Input{Schema: a}, Input{Schema: b})
	return m.Schema, err
}

// Join returns the schema with the columns of both inputs, matched by name (see twins): those of a in their order, then
// those that only b has. A column that one input lacks is nullable. If types differ, the column gets the type that can
// store the values of both (see widest); a column without any value gets the type of the other. Structures are merged
// field by field. Lists and maps are matched by their form, so the names in them may differ. If two columns cannot be
// merged, the error is a *parquet.Mismatch. The result shares no node with a or b.
func Join(a, b Input) (Merged, error) {
	m := &merger{empty: map[schema.Node]bool{}}
	m.note(a)
	m.note(b)
	fields, err := m.fields(a.Schema.Root(), b.Schema.Root(), "", false)
	if err != nil {
		return Merged{}, err
	}
	sc, err := newSchema(a.Schema, fields)
	if err != nil {
		return Merged{}, err
	}
	return Merged{Input: m.input(sc), Spellings: m.spellings}, nil
}

// Fit returns the schema with which rows are added to a dataset: its columns, followed by those that only the rows
// have. A column keeps the type of the dataset if the type can store some of the values of the rows, or if they have
// none; each value is checked when it is read. Otherwise the error is a *parquet.Mismatch.
func Fit(dataset *schema.Schema, rows Input) (*schema.Schema, error) {
	m := &merger{empty: map[schema.Node]bool{}, keep: true}
	m.note(rows)
	fields, err := m.fields(dataset.Root(), rows.Schema.Root(), "", false)
	if err != nil {
		return nil, err
	}
	return newSchema(dataset, fields)
}

// Blend returns the column a with the fields that only b has, at any depth. Names must be equal to match. For two parts
// that are not both structures, both lists or both maps, pick returns the one whose type the result has.
func Blend(a, b schema.Node, pick func(a, b schema.Node) schema.Node) (schema.Node, error) {
	m := &merger{empty: map[schema.Node]bool{}, pick: pick}
	return m.node(a, b, a.Name())
}

// Stores reports whether the type of a flat column of a dataset can store all or some values of another column.
func Stores(dataset, column schema.Node) bool {
	x, isLeaf := dataset.(*schema.PrimitiveNode)
	y, isLeafToo := column.(*schema.PrimitiveNode)
	return isLeaf && isLeafToo && stores(typeOf(x), typeOf(y))
}

// IsWider reports whether a column has values that need another type than that of a dataset, and one type can store
// both.
func IsWider(column, dataset schema.Node) bool {
	x, isLeaf := column.(*schema.PrimitiveNode)
	y, isLeafToo := dataset.(*schema.PrimitiveNode)
	if !isLeaf || !isLeafToo {
		return false
	}
	t, ok := widest(typeOf(x), typeOf(y))
	return ok && !t.describes(y)
}

// merger merges two schemas.
type merger struct {
	// keep states that columns keep the type that the first schema has.
	keep      bool
	pick      func(a, b schema.Node) schema.Node // see Blend
	empty     map[schema.Node]bool               // leaves without a value, of both schemas and of the result
	spellings []Spelling
}

// input returns a schema of the merger's nodes, together with its empty leaves.
func (m *merger) input(sc *schema.Schema) Input {
	in := Input{Schema: sc, Empty: make([]bool, sc.NumColumns())}
	for i := range in.Empty {
		in.Empty[i] = m.empty[sc.Column(i).SchemaNode()]
	}
	return in
}

// note records the leaves of a schema that have no value. Leaves of type NULL never have one.
func (m *merger) note(in Input) {
	for i := range in.Schema.NumColumns() {
		c := in.Schema.Column(i)
		_, null := c.LogicalType().(schema.NullLogicalType)
		if null || (in.Empty != nil && in.Empty[i]) {
			m.empty[c.SchemaNode()] = true
		}
	}
}

// SameColumns returns nil if both schemas have the same columns, in any order, else a *parquet.Mismatch.
func SameColumns(a, b *schema.Schema) error { return sameColumns(a, b, pq.CompareNodes) }

// SameButNulls is SameColumns for columns and fields that may be required in one schema and optional in the other, and
// for variants that may be shredded differently.
func SameButNulls(a, b *schema.Schema) error { return sameColumns(a, b, pq.CompareButNulls) }

func sameColumns(a, b *schema.Schema, compare func(a, b schema.Node) *pq.Mismatch) error {
	ra, rb := a.Root(), b.Root()
	for i := range rb.NumFields() {
		if n := rb.Field(i); ra.FieldIndexByName(n.Name()) < 0 {
			return &pq.Mismatch{Column: n.Name(), A: "missing", B: pq.Describe(n)}
		}
	}
	for i := range ra.NumFields() {
		n := ra.Field(i)
		k := rb.FieldIndexByName(n.Name())
		if k < 0 {
			return &pq.Mismatch{Column: n.Name(), A: pq.Describe(n), B: "missing"}
		}
		if m := compare(n, rb.Field(k)); m != nil {
			return m
		}
	}
	if ra.NumFields() != rb.NumFields() {
		return pq.Compatible(a, b) // one of them has two columns with the same name
	}
	return nil
}

// fields merges the fields of two groups. In lists and maps (byPlace) they are matched by position.
func (m *merger) fields(a, b *schema.GroupNode, prefix string, byPlace bool) (schema.FieldList, error) {
	var out schema.FieldList
	pairs := &twins{a: a, b: b, byPlace: byPlace, exact: m.pick != nil}
	for i := range a.NumFields() {
		n := a.Field(i)
		twin := pairs.ofA(i)
		var err error
		if twin == nil {
			n, err = m.copy(n, nullable(n))
		} else {
			if !byPlace && twin.Name() != n.Name() {
				m.spellings = append(m.spellings, Spelling{prefix + n.Name(), prefix + twin.Name()})
			}
			n, err = m.node(n, twin, prefix+n.Name())
		}
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	for i := range b.NumFields() {
		if pairs.ofB(i) != nil {
			continue
		}
		n, err := m.copy(b.Field(i), nullable(b.Field(i)))
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

// nullable returns the repetition of a column that can be missing.
func nullable(n schema.Node) parquet.Repetition {
	if n.RepetitionType() == parquet.Repetitions.Required {
		return parquet.Repetitions.Optional
	}
	return n.RepetitionType()
}

func (m *merger) node(a, b schema.Node, path string) (schema.Node, error) {
	mismatch := &pq.Mismatch{Column: path, A: pq.Describe(a), B: pq.Describe(b)}
	rep := a.RepetitionType()
	if b.RepetitionType() != rep {
		if rep == parquet.Repetitions.Repeated || b.RepetitionType() == parquet.Repetitions.Repeated {
			mismatch.A, mismatch.B = strings.ToLower(rep.String()), strings.ToLower(b.RepetitionType().String())
			return nil, mismatch
		}
		rep = parquet.Repetitions.Optional
	}
	ga, groupA := a.(*schema.GroupNode)
	gb, groupB := b.(*schema.GroupNode)
	leafA, isA := a.(*schema.PrimitiveNode)
	leafB, isB := b.(*schema.PrimitiveNode)
	alike := groupA && groupB && (mismatch.A == mismatch.B || repeatedMap(a, b))
	switch {
	case pq.IsVariant(a) && pq.IsVariant(b):
		return m.variants(ga, gb, rep)
	case m.pick != nil && !alike:
		return copyAs(m.pick(a, b), a.Name(), rep)
	case m.keep && pq.IsVariant(a) && isJSON(b):
		return unshredded(a, rep)
	case isA && isB:
		return m.leaves(leafA, leafB, rep, mismatch)
	case isA && m.empty[a] && rep != parquet.Repetitions.Repeated:
		return m.copyAs(b, a.Name(), parquet.Repetitions.Optional)
	case isB && m.empty[b] && rep != parquet.Repetitions.Repeated:
		return m.copy(a, parquet.Repetitions.Optional)
	case !alike:
		return nil, mismatch
	}
	inside, ok := inCollection(a, b)
	if !ok {
		mismatch.A, mismatch.B = "a list with elements in \""+a.Name()+"\"", "one with elements in \""+b.Name()+"\""
		return nil, mismatch
	}
	fields, err := m.fields(ga, gb, path+".", matched(ga, gb, inside))
	if err != nil {
		return nil, err
	}
	return copyGroup(ga, ga.Name(), rep, fields)
}

func (m *merger) leaves(a, b *schema.PrimitiveNode, rep parquet.Repetition,
	mismatch *pq.Mismatch) (schema.Node, error) {
	t, ok := typeOf(a), true
	switch {
	case m.keep:
		ok = m.empty[b] || stores(t, typeOf(b))
	case m.empty[a] && (!m.empty[b] || isNull(t)):
		t = typeOf(b)
	case !m.empty[b]:
		t, ok = widest(t, typeOf(b))
	}
	if !ok {
		return nil, mismatch
	}
	id := a.FieldID()
	if id < 0 {
		id = b.FieldID()
	}
	n, err := t.node(a.Name(), rep, id)
	if err == nil && m.empty[a] && m.empty[b] {
		m.empty[n] = true
	}
	return n, err
}

// copy does the same as copyNode, and also copies which leaves are empty.
func (m *merger) copy(n schema.Node, rep parquet.Repetition) (schema.Node, error) {
	return m.copyAs(n, n.Name(), rep)
}

func (m *merger) copyAs(n schema.Node, name string, rep parquet.Repetition) (schema.Node, error) {
	c, err := copyAs(n, name, rep)
	if err == nil {
		m.copyEmpty(n, c)
	}
	return c, err
}

func (m *merger) copyEmpty(from, to schema.Node) {
	g, ok := from.(*schema.GroupNode)
	copied, both := to.(*schema.GroupNode)
	if !ok || !both {
		if m.empty[from] {
			m.empty[to] = true
		}
		return
	}
	for i := range g.NumFields() {
		m.copyEmpty(g.Field(i), copied.Field(i))
	}
}
