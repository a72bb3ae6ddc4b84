package transform

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// maxPathBytes is the longest path of a partition that a map output can store.
const maxPathBytes = 8 << 10

// Spec has the fields of a table's partitions, in their order.
type Spec []*Field

// Field is one part of the path of a partition.
type Field struct {
	*Transform
	// Leaf is the ordinal of the source column in the schema.
	Leaf int
	// EmptyIsNull states that an empty text is in the partition of null.
	EmptyIsNull bool

	name     string
	required bool
	maxBytes int // of its part of a path
}

// NewSpec returns the fields of a partitioning for rows with a schema. The error is a *model.Failure of ReasonUser.
func NewSpec(p *model.Partitioning, rows *schema.Schema) (Spec, error) {
	if len(p.Fields) > 0 && len(p.Fields) != len(p.PartitionBy) {
		return nil, model.Failf(model.ReasonInternal, "%d partition fields have %d names", len(p.Fields), len(p.PartitionBy))
	}
	var spec Spec
	leaves := parquet.Leaves(rows)
	for i, f := range p.Fields {
		name := p.PartitionBy[i]
		leaf := slices.IndexFunc(leaves, func(c *schema.Column) bool { return slices.Equal(c.ColumnPath(), f.Source) })
		if leaf < 0 {
			return nil, model.Failf(model.ReasonUser, "partition field %s: the rows have no column %q with one value for each row",
				name, strings.Join(f.Source, "."))
		}
		t, err := New(f.Transform, leaves[leaf])
		if err != nil {
			return nil, model.Failf(model.ReasonUser, "partition field %s: %w", name, err)
		}
		spec = append(spec, &Field{Transform: t, Leaf: leaf, EmptyIsNull: f.EmptyIsNull, name: name,
			required: leaves[leaf].MaxDefinitionLevel() == 0, maxBytes: maxPathBytes/len(p.Fields) - 1})
	}
	return spec, nil
}

// Null returns the part of the path for the result null.
func (f *Field) Null() string { return f.part([]byte(hive.DefaultPartition)) }

// part puts the name of the field before an escaped text.
func (f *Field) part(text []byte) string {
	return string(hive.AppendEscaped(nil, []byte(f.name))) + "=" + string(text)
}

// Part returns the part of the path for a result of Apply that is not null. The error is a *model.Failure of
// ReasonUser.
func (f *Field) Part(result []byte) (string, error) {
	if f.EmptyIsNull && len(result) == 0 {
		if f.required {
			return "", model.Failf(model.ReasonUser,
				"partition column %q has an empty value, which the table stores as null, and the table requires a value: "+
					"correct the input, or leave such rows out with --where", f.name)
		}
		return f.Null(), nil
	}
	text := hive.AppendEscaped(nil, f.to.appendText(nil, result))
	if string(text) == hive.DefaultPartition {
		text = append([]byte("%5F"), text[1:]...)
	}
	part := f.part(text)
	if len(part) > f.maxBytes {
		return "", model.Failf(model.ReasonUser,
			"partition field %s: the value %.64q... needs %d bytes in the name of its partition, and the limit is %d: "+
				"correct the input, or leave such rows out with --where", f.name, text, len(part), f.maxBytes)
	}
	return part, nil
}

// Values returns the results of the fields for the path of a partition: their parts, joined by slashes. Null is nil.
func (s Spec) Values(path string) ([][]byte, error) {
	if len(s) == 0 {
		return nil, nil
	}
	parts := strings.Split(path, "/")
	if len(parts) != len(s) {
		return nil, fmt.Errorf("partition %q does not have %d fields", path, len(s))
	}
	values := make([][]byte, len(s))
	for i, f := range s {
		name, text, null, ok := hive.ParseDir(parts[i])
		if !ok || name != f.name {
			return nil, fmt.Errorf("partition %q lacks the field %s", path, f.name)
		}
		if null {
			continue
		}
		var err error
		if values[i], err = f.to.parse(text); err != nil {
			return nil, fmt.Errorf("partition %q: field %s: %w", path, f.name, err)
		}
	}
	return values, nil
}
