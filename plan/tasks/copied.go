package tasks

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// copyCells makes the tasks of a job from CSV to CSV carry the cells of typed columns to the output files. Only tasks
// know the additional columns, so no option, note or description can name them.
func (m *maker) copyCells(conf *model.JobConf) error {
	in := m.schema.Input
	if in.Records == nil || len(in.Records.Copied) == 0 || conf.Format != model.FormatCSV || in.Rewrites() {
		return nil
	}
	// The values of these columns are not written, or do not all come from cells.
	others := slices.Concat(conf.Partitioning.Dropped(), model.DirectoryColumns(m.schema.Derived))
	conf.Copied = lists.Filter(in.Records.Copied, func(c model.CopiedColumn) bool {
		return parquet.LeafIndex(m.schema.Columns, c.Name) >= 0 && !slices.Contains(others, c.Name) && !in.InPaths(c.Name)
	})
	if len(conf.Copied) == 0 {
		return nil
	}
	reading, err := withCells(m.schema.Columns, conf.Copied)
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
	own, err := withCells(in.Records.Lane.Parquet, conf.Copied)
	if err != nil {
		return err
	}
	conf.RecordSchema, err = parquet.EncodeSchema(own, nil)
	return err
}

// withCells returns a schema with a column of text for each copied column.
func withCells(sc *schema.Schema, copied []model.CopiedColumn) (_ *schema.Schema, err error) {
	cells := make(schema.FieldList, len(copied))
	for i, c := range copied {
		if cells[i], err = hive.Node(c.Cells(), "string"); err != nil {
			return nil, err
		}
	}
	return unify.Add(sc, cells)
}
