package scope

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

const identity = "identity"

// OfTable returns the partition fields of all specs of a table. Parts of times have the values that they have in the
// names of directories, so that a condition means the same for all outputs.
func OfTable(s *table.Snapshot) (c Columns, err error) {
	specs := slices.Clone(s.Specs) // the current one is first, because specs can give one name to different fields
	slices.SortStableFunc(specs, func(a, b table.Spec) int { return lists.TrueFirst(a.ID == s.Spec, b.ID == s.Spec) })
	for _, spec := range specs {
		for _, p := range spec.Fields {
			if err := c.addField(s, p); err != nil {
				return c, err
			}
		}
	}
	return c, nil
}

func (c *Columns) addField(s *table.Snapshot, p table.PartitionField) error {
	source, names := table.Find(s.Fields, p.Source)
	if source == nil || p.Transform == transform.Void {
		return nil
	}
	sc, err := tableschema.Job([]table.Field{{Name: p.Name, Type: p.Type}})
	if err != nil {
		return err
	}
	leaf := sc.Column(0)
	column := layout.PartitionColumn{Name: p.Name, Source: p.Source, Transform: p.Transform}
	part, isComputed := model.ParseTimePart(source.TimePart)
	switch _, isTime := timeUnits[p.Transform]; {
	case isTime:
		column.Unit, leaf = p.Transform, leafOf(model.TimePart{Unit: p.Transform}.Type())
		if len(names) == 1 {
			column.TimeOf = source.Name
		}
	case isComputed:
		column = withPart(column, part)
	case p.Transform == identity && len(names) == 1:
		column.Name = source.Name // the field keeps its name when the column gets another one
	}
	var times *schema.Column
	hasDates := func(f table.Field) bool { return f.Name == column.TimeOf && f.Type.Kind == table.Date }
	if slices.ContainsFunc(s.Fields, hasDates) {
		times = leafOf("date")
	}
	c.add(column, leaf, times)
	return nil
}

// HasPartition reports whether the condition selects a partition of a table. It refuses a partition of which the
// condition can select only some rows.
func (s *Selector) HasPartition(spec *table.Spec, partition []table.Value) (bool, error) {
	values := make([]value, len(s.Columns))
	for i, column := range s.Columns {
		for k, p := range spec.Fields {
			if p.Source == column.Source && p.Transform == column.Transform {
				values[i] = s.valueOf(i, p, partition[k])
			}
		}
	}
	return s.has(values, func() string {
		return cmp.Or(tableschema.Dir(spec, partition), "the files without a partition")
	})
}

// valueOf converts the value of a partition field to that of a column.
func (s *Selector) valueOf(column int, p table.PartitionField, v table.Value) value {
	if v == nil {
		return value{known: true}
	}
	plain, err := tableschema.Plain(p.Type, v)
	leaf := s.schema.Column(column)
	if unit, isTime := timeUnits[p.Transform]; isTime && len(v) == 4 { // the number of such units since 1970
		start := unit.add(time.Unix(0, 0).UTC(), int(int32(binary.LittleEndian.Uint32(v))))
		plain, err = hive.Parse(leaf, start.Format(unit.layout))
	}
	width := vector.Width(leaf) // it differs if another writer has changed the type since the plan
	return value{known: err == nil && (width <= 0 || width == len(plain)), plain: append([]byte{}, plain...)}
}
