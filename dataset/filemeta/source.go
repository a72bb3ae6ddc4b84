package filemeta

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// source describes files with the same schema and equal metadata, or the metadata of a job.
type source struct {
	name   string // name of the first file, for messages
	schema *schema.Schema
	pairs  pairs
	extent extents // bounds and types of geometries; joined, because they differ between files
	old    []oldLeaf
	// only are the columns of the wanted schema for which this source is used; nil if it is used for all.
	only map[string]bool
	// renames can select fields of the schema as columns.
	renames model.Renames
	// mapping maps the leaves of the wanted schema to those of this schema.
	mapping *unify.Mapping

	arrow  arrowColumns
	spark  sparkColumns
	pandas pandasColumns
	units  []unit
	sized  []sizedLeaf
}

// newSource decodes the metadata. Metadata that cannot be decoded are ignored, as readers do.
func newSource(name string, sc *schema.Schema, p pairs) *source {
	s := &source{name: name, schema: sc, pairs: p}
	s.arrow = decodeArrow(p[keyArrow])
	s.spark = decodeSpark(p[keySparkRow])
	s.pandas = decodePandas(p[keyPandas])
	s.units = unitsOf(sc, s.arrow, s.spark)
	s.sized = sizedLeaves(sc, s.arrow)
	return s
}

// onto prepares the source to be joined for a schema.
func (s *source) onto(want *schema.Schema) (err error) {
	s.mapping, err = unify.NewInputMapping(want, s.schema, s.renames, "")
	return err
}

// field returns a top-level column by name, regardless of case; nil if the files have no values in it.
func (s *source) field(name string) schema.Node {
	if s.only != nil && !s.only[name] {
		return nil
	}
	root := s.schema.Root()
	i := root.FieldIndexByName(name)
	if i < 0 && s.renames.PathOf(name) != "" {
		n := unify.Origin(s.schema, s.renames, name)
		if n == nil || IsNull(n) {
			return nil
		}
		n, _ = unify.Rename(n, name) // the metadata may describe another column under the name of the field
		return n
	}
	for k := 0; i < 0 && k < root.NumFields(); k++ {
		if strings.EqualFold(root.Field(k).Name(), name) {
			i = k
		}
	}
	if i < 0 || IsNull(root.Field(i)) {
		return nil
	}
	return root.Field(i)
}

// IsNull reports whether a column has the type of columns without any value.
func IsNull(n schema.Node) bool {
	_, ok := n.LogicalType().(schema.NullLogicalType)
	return ok
}

// sameType reports whether two columns are stored in the same way. Nullability and field ids are ignored.
func sameType(a, b schema.Node) bool {
	ga, groupA := a.(*schema.GroupNode)
	gb, groupB := b.(*schema.GroupNode)
	if groupA != groupB || parquet.Describe(a) != parquet.Describe(b) {
		return false
	}
	if !groupA {
		pa, okA := a.(*schema.PrimitiveNode)
		pb, okB := b.(*schema.PrimitiveNode)
		return okA && okB && pa.PhysicalType() == pb.PhysicalType() &&
			(pa.TypeLength() == pb.TypeLength() || pa.TypeLength() <= 0 || pb.TypeLength() <= 0)
	}
	if ga.NumFields() != gb.NumFields() {
		return false
	}
	for i := range ga.NumFields() {
		if ga.Field(i).Name() != gb.Field(i).Name() || !sameType(ga.Field(i), gb.Field(i)) {
			return false
		}
	}
	return true
}

// sameColumns reports whether two schemas have the same columns, in the same order and with the same types.
func sameColumns(a, b *schema.Schema) bool {
	if a == b {
		return true
	}
	ra, rb := a.Root(), b.Root()
	if ra.NumFields() != rb.NumFields() {
		return false
	}
	for i := range ra.NumFields() {
		if ra.Field(i).Name() != rb.Field(i).Name() || !sameType(ra.Field(i), rb.Field(i)) {
			return false
		}
	}
	return true
}

// firstLeaves returns the index of the first leaf of each top-level column, followed by the number of leaves.
func firstLeaves(sc *schema.Schema) []int {
	root := sc.Root()
	out := make([]int, 0, root.NumFields()+1)
	n := 0
	for i := range root.NumFields() {
		out = append(out, n)
		n += countLeaves(root.Field(i))
	}
	return append(out, n)
}

func countLeaves(n schema.Node) int {
	g, ok := n.(*schema.GroupNode)
	if !ok {
		return 1
	}
	leaves := 0
	for i := range g.NumFields() {
		leaves += countLeaves(g.Field(i))
	}
	return leaves
}
