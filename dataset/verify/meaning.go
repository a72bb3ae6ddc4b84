package verify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
)

// compareMeaning compares the metadata of Parquet files for the columns that both sides have, and sets up conversions
// after which equal values have the same meaning. Other files have no metadata.
func compareMeaning(sides [2]*dataset) (*filemeta.Comparison, error) {
	types, err := alignTypes(sides)
	if err != nil {
		return nil, err
	}
	ownSchemas := func(d *dataset) bool { return d.Records == nil || d.Records.Lane == nil }
	if ownSchemas(sides[0]) && ownSchemas(sides[1]) {
		if err := alignVariants(sides); err != nil {
			return nil, err
		}
	}
	if sides[0].Records != nil || sides[1].Records != nil {
		return &filemeta.Comparison{Types: types}, nil
	}
	own := [2]filemeta.Side{}
	for i, d := range sides {
		kv, err := d.Metadata.Join(d.Schema, nil)
		if err != nil {
			return nil, err
		}
		own[i] = filemeta.Side{Schema: d.Schema, Metadata: kv}
	}
	c := filemeta.Compare(own[0], own[1])
	lacksType := func(d filemeta.Difference) bool {
		return slices.Contains(sides[0].Untyped, d.Column) || slices.Contains(sides[1].Untyped, d.Column)
	}
	c.Meanings, c.Types = slices.DeleteFunc(c.Meanings, lacksType), append(slices.DeleteFunc(c.Types, lacksType), types...)
	sides[0].target, sides[1].target = c.Targets[0], c.Targets[1]
	return c, nil
}

// alignTypes lets columns that have different types in the two data sets be read in a type that stores the values of
// both, such as INT64 for INT32 and INT64. It returns these columns.
func alignTypes(sides [2]*dataset) (types []filemeta.Difference, err error) {
	a, b := sides[0].Schema.Root(), sides[1].Schema.Root()
	all := [2]unify.Input{{Schema: sides[0].Schema, Empty: sides[0].Empty},
		{Schema: sides[1].Schema, Empty: sides[1].Empty}}
	for i := range a.NumFields() {
		n := a.Field(i)
		k := sides[1].field(n.Name())
		if k < 0 || sides[0].field(n.Name()) < 0 || !sides[0].selects(n.Name()) ||
			parquet.CompareNodes(n, b.Field(k)) == nil {
			continue
		}
		var own [2]unify.Input
		for side := range sides {
			if own[side], err = unify.Keep(all[side], []string{n.Name()}); err != nil {
				return nil, err
			}
		}
		if own[0].Schema.Root().NumFields() != 1 || own[1].Schema.Root().NumFields() != 1 {
			continue // there is another spelling of the name
		}
		joined, err := unify.Join(own[0], own[1])
		if err != nil {
			continue // match returns an error for this column
		}
		if s, t := parquet.Describe(n), parquet.Describe(b.Field(k)); s != t {
			types = append(types, filemeta.Difference{Column: n.Name(), A: s, B: t})
		}
		for _, d := range sides {
			if d.Schema, err = unify.Replace(d.Schema, n.Name(), joined.Schema.Root().Field(0)); err != nil {
				return nil, err
			}
		}
	}
	return types, nil
}

// alignVariants lets variants be compared by their values. Their bytes depend on the writer and on the shredding.
func alignVariants(sides [2]*dataset) (err error) {
	for _, d := range sides {
		if d.Schema, err = unify.ComparableVariants(d.Schema); err != nil {
			return err
		}
	}
	return nil
}

// otherPlaces reports whether two columns are geometries with different reference systems in their Parquet types.
func otherPlaces(a, b schema.Node) bool {
	switch a.LogicalType().(type) {
	case schema.GeometryLogicalType:
		_, same := b.LogicalType().(schema.GeometryLogicalType)
		return same && parquet.Describe(a) != parquet.Describe(b)
	case schema.GeographyLogicalType:
		_, same := b.LogicalType().(schema.GeographyLogicalType)
		return same && parquet.Describe(a) != parquet.Describe(b)
	}
	return false
}
