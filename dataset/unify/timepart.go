package unify

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
)

// TimePartField returns the column that a schema gets for a model.TimePart, and false if the column of the time cannot
// be used. The mapping of a file that lacks the column computes it from the time.
func TimePartField(name string, from schema.Node) (schema.Node, bool) {
	leaf, ok := from.(*schema.PrimitiveNode)
	if !ok || leaf.RepetitionType() == parquet.Repetitions.Repeated {
		return nil, false
	}
	if m := momentOf(leaf.LogicalType(), leaf.PhysicalType()); m.unit == 0 || m.ofDay {
		return nil, false
	}
	if part, _ := model.ParseTimePart(name); hive.HasNumbers(part) {
		return schema.NewInt32Node(name, parquet.Repetitions.Optional, -1), true
	}
	node, err := schema.NewPrimitiveNodeLogical(name, parquet.Repetitions.Optional, schema.StringLogicalType{},
		parquet.Types.ByteArray, -1, -1)
	return node, err == nil
}

// NameTimeParts gives the columns for model.TimeParts the names that they have in directories.
func NameTimeParts(sc *schema.Schema) (*schema.Schema, error) {
	var fields schema.FieldList
	for i := range sc.Root().NumFields() {
		n := sc.Root().Field(i)
		n, err := copyAs(n, model.DirectoryColumn(n.Name()), n.RepetitionType())
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return newSchema(sc, fields)
}

// timePart maps a top-level column that a model.TimePart computes from a column of the file.
func (m *mapper) timePart(n schema.Node) bool {
	part, ok := model.ParseTimePart(n.Name())
	if !ok {
		return false
	}
	from := Origin(m.file, m.renames, part.Column)
	if _, ok := TimePartField(n.Name(), from); !ok {
		return false
	}
	source := m.ordinals[from]
	out := leaf{column: m.want.Column(len(m.out)), source: source, defs: around(n, from).enter(n, from).defs}
	if identical(out.defs) {
		out.defs = nil
	}
	times, err := hive.NewTimes(m.file.Column(source), part)
	if err != nil {
		return false
	}
	out.convert, out.times = times.AppendValue, times
	m.out = append(m.out, out)
	return true
}
