package tasks

import (
	"slices"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// copyCells makes the tasks of a job from text to text carry the cells of typed columns to the output files. Only tasks
// know the additional columns, so no option, note or description can name them.
func (m *maker) copyCells(conf *model.JobConf) error {
	in := m.schema.Input
	if in.Records == nil || len(in.Records.Copied) == 0 || conf.Format != in.Records.Format || in.Rewrites() {
		return nil
	}
	// The values of these columns are not written, or do not all come from cells.
	others := slices.Concat(conf.Partitioning.Dropped(), model.DirectoryColumns(m.schema.Derived))
	conf.Copied = lists.Filter(in.Records.Copied, func(c model.CopiedColumn) bool {
		isSelected := m.schema.Columns.Root().FieldIndexByName(c.Name) >= 0
		return isSelected && !slices.Contains(others, c.Name) && !in.InPaths(c.Name)
	})
	if len(conf.Copied) == 0 {
		return nil
	}
	reading, err := footers.AddCells(m.schema.Columns, conf.Format, conf.Copied)
	if err != nil {
		return err
	}
	hidden := unify.Fields(m.schema.Reading())[m.schema.Columns.Root().NumFields():]
	for i, n := range hidden {
		if hidden[i], err = unify.Copy(n, n.RepetitionType()); err != nil {
			return err
		}
	}
	if reading, err = unify.Add(reading, hidden); err != nil {
		return err
	}
	if conf.InputSchema, err = parquet.EncodeSchema(reading, m.schema.KeyValue); err != nil {
		return err
	}
	own, err := footers.AddCells(in.Records.Lane.Parquet, conf.Format, conf.Copied)
	if err != nil {
		return err
	}
	conf.RecordSchema, err = parquet.EncodeSchema(own, nil)
	return err
}
