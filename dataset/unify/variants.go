package unify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/variant"
)

// A variant is one value, although a file can store it in many leaves. Writers choose these leaves for each file, so
// they cannot be merged like the fields of a structure. Variants that are stored alike are copied leaf by leaf; all
// others become unshredded, with only metadata and a value.

// sameShredding reports whether two variants have the same leaves.
func sameShredding(a, b *schema.GroupNode) bool {
	same := a.NumFields() == b.NumFields()
	for i := 0; same && i < a.NumFields(); i++ {
		same = a.Field(i).Name() == b.Field(i).Name() && pq.CompareNodes(a.Field(i), b.Field(i)) == nil
	}
	return same
}

// variants merges two variants.
func (m *merger) variants(a, b *schema.GroupNode, rep parquet.Repetition) (schema.Node, error) {
	if sameShredding(a, b) {
		return Copy(a, rep)
	}
	return unshredded(a, rep)
}

func unshredded(n schema.Node, rep parquet.Repetition) (schema.Node, error) {
	return variant.Unshredded(n.Name(), rep, n.FieldID())
}

func isUnshredded(n schema.Node) bool {
	g, ok := n.(*schema.GroupNode)
	return ok && pq.IsVariant(g) && len(Leaves(g)) == 2 && g.FieldIndexByName(variant.Value) >= 0
}

// Variants returns the variants in a node, at any depth.
func Variants(n schema.Node) (found []schema.Node) {
	if pq.IsVariant(n) {
		return []schema.Node{n}
	}
	if g, ok := n.(*schema.GroupNode); ok {
		for i := range g.NumFields() {
			found = append(found, Variants(g.Field(i))...)
		}
	}
	return found
}

// HasDamagedVariant reports whether variant.IsDamaged is true for a variant of a schema.
func HasDamagedVariant(sc *schema.Schema) bool {
	return slices.ContainsFunc(Variants(sc.Root()), variant.IsDamaged)
}

// SettleVariants returns a schema in which those variants are unshredded that are damaged, or that one of some files
// stores in another way.
func SettleVariants(want *schema.Schema, files []*schema.Schema) (*schema.Schema, error) {
	if len(Variants(want.Root())) == 0 {
		return want, nil
	}
	differs := map[schema.Node]bool{}
	for _, file := range files {
		m, err := NewMapping(want, file, "")
		if err != nil {
			return nil, err
		}
		for i := range m.leaves {
			if v := m.leaves[i].variant; v != nil {
				differs[v.want] = true
			}
		}
	}
	return replaceVariants(want, func(n schema.Node) (schema.Node, error) {
		if differs[n] || variant.IsDamaged(n) {
			return unshredded(n, n.RepetitionType())
		}
		return Copy(n, n.RepetitionType())
	})
}

// VariantsAsJSON returns a schema with which variants are read as JSON.
func VariantsAsJSON(sc *schema.Schema) (*schema.Schema, error) {
	return variantsAs(sc, schema.JSONLogicalType{})
}

// ComparableVariants returns a schema with which equal variants are read as equal bytes, however they are stored.
func ComparableVariants(sc *schema.Schema) (*schema.Schema, error) {
	return variantsAs(sc, comparableType{})
}

// comparableType is the type of the leaves of ComparableVariants. No file has it.
type comparableType struct{ schema.BSONLogicalType }

func variantsAs(sc *schema.Schema, t schema.LogicalType) (*schema.Schema, error) {
	return replaceVariants(sc, func(n schema.Node) (schema.Node, error) {
		return schema.NewPrimitiveNodeLogical(n.Name(), nullable(n), t, parquet.Types.ByteArray, -1, n.FieldID())
	})
}

// replaceVariants returns a schema with a new node for each variant.
func replaceVariants(sc *schema.Schema, replace func(schema.Node) (schema.Node, error)) (_ *schema.Schema, err error) {
	nodes := map[schema.Node]schema.Node{}
	for _, n := range Variants(sc.Root()) {
		if nodes[n], err = replace(n); err != nil {
			return nil, err
		}
	}
	if len(nodes) == 0 {
		return sc, nil
	}
	return withNodes(sc, nodes)
}

// variantSource is a variant of a file whose values are assembled for a leaf.
type variantSource struct {
	want, file schema.Node
	leaves     []int // of the file
	form       variantForm
}

// variantForm is what a leaf has of a variant.
type variantForm uint8

const (
	noForm variantForm = iota // the leaf belongs to another shredding or another type, and cannot be made
	encodedForm
	jsonForm
	comparableForm
)

// variant maps a node that is a variant in the file. It returns false if that can be done leaf by leaf.
func (m *mapper) variant(want schema.Node, file *schema.GroupNode, l levels) bool {
	v := &variantSource{want: want, file: file}
	switch want.LogicalType().(type) {
	case schema.JSONLogicalType, schema.StringLogicalType:
		v.form = jsonForm
	case comparableType:
		v.form = comparableForm
	}
	if g, ok := want.(*schema.GroupNode); ok {
		if sameShredding(g, file) {
			return false
		}
		if isUnshredded(g) {
			v.form = encodedForm
		}
	}
	for _, n := range Leaves(file) {
		v.leaves = append(v.leaves, m.ordinals[n])
	}
	// The metadata serve as the source, because only they have a value wherever the variant has one.
	metadata := file.Field(file.FieldIndexByName(variant.Metadata))
	for _, n := range Leaves(want) {
		if v.form == encodedForm && n.Name() == variant.Metadata {
			m.out = append(m.out, m.stored(metadata, l.enter(n, metadata)))
			continue
		}
		m.out = append(m.out, leaf{column: m.want.Column(len(m.out)), source: m.ordinals[metadata], defs: l.defs,
			variant: v, printed: true})
	}
	return true
}

// variantOf returns the variant that is assembled for a leaf, or nil.
func (m *Mapping) variantOf(leaf int) *variantSource {
	if m.leaves == nil {
		return nil
	}
	return m.leaves[leaf].variant
}

// Sources returns all leaves of the file whose values a leaf has: its Source, or the leaves of a variant.
func (m *Mapping) Sources(leaf int) []int {
	if v := m.variantOf(leaf); v != nil {
		return v.leaves
	}
	if source := m.Source(leaf); source >= 0 {
		return []int{source}
	}
	return nil
}

// Sources is Mapping.Sources for the stored leaves.
func (f *File) Sources(leaf int) (stored []int) {
	if f.table == nil {
		return f.Mapping.Sources(leaf)
	}
	for _, source := range f.Mapping.Sources(leaf) {
		stored = append(stored, f.table.Sources(source)...)
	}
	slices.Sort(stored)
	return slices.Compact(stored)
}
