package tableschema

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/model"
)

// Dir returns a readable path for a partition, such as ts_day=2026-03-01/kind=buy. It leaves out values that have no
// text or a very long one, so two partitions can have the same path.
func Dir(spec *table.Spec, values []table.Value) string {
	var parts []string
	for i := range min(len(spec.Fields), len(values)) {
		if part, err := dirPart(&spec.Fields[i], values[i]); err == nil {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "/")
}

func dirPart(f *table.PartitionField, v table.Value) (string, error) {
	// Only the parts of times have another text than the type of their results.
	source, name := table.Field{Name: f.Name, Type: f.Type}, transform.Identity
	if f.Transform == transform.Year || f.Transform == transform.Month || f.Transform == transform.Hour {
		source.Type, name = table.Type{Kind: table.Timestamp}, f.Transform
	}
	sc, err := Job([]table.Field{source})
	if err != nil {
		return "", err
	}
	spec, err := transform.NewSpec(&model.Partitioning{PartitionBy: []string{f.Name},
		Fields: []model.PartitionField{{Source: []string{f.Name}, Transform: name}}}, sc)
	if err != nil {
		return "", err
	}
	if v == nil {
		return spec[0].Null(), nil
	}
	if v, err = Plain(f.Type, v); err != nil {
		return "", err
	}
	return spec[0].Part(v)
}
