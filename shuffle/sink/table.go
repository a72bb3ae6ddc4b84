package sink

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// table describes the files that a Writer adds to a table. They have the table's names and field ids, and hardly any
// key-value metadata: the table defines the meaning of their columns. The manifest has the metrics of each file.
type table struct {
	schema *schema.Schema // of the footers
	modes  []model.MetricsMode
	spec   transform.Spec
}

// newTable returns nil if the output is not a table.
func newTable(c *Config) (*table, error) {
	to := c.Conf.ToTable
	if to == nil {
		return nil, nil
	}
	t := &table{schema: c.Schema, modes: to.Metrics}
	rows, _, err := parquet.JobSchema(&c.Conf)
	if err != nil {
		return nil, err
	}
	if t.spec, err = transform.NewSpec(&c.Conf.Partitioning, rows); err != nil {
		return nil, err
	}
	if len(to.FileSchema) > 0 {
		if t.schema, _, err = parquet.DecodeSchema(to.FileSchema); err != nil {
			return nil, err
		}
	}
	return t, t.check(c.Schema)
}

// check verifies that the footers describe the pages of rows with a schema.
func (t *table) check(rows *schema.Schema) error {
	if n := rows.NumColumns(); t.schema.NumColumns() != n || len(t.modes) != n {
		return model.Failf(model.ReasonInternal, "the rows have %d leaves, the files of the table %d and their metrics %d", n,
			t.schema.NumColumns(), len(t.modes))
	}
	for i, a := range parquet.Leaves(rows) {
		b := t.schema.Column(i)
		from, to := parquet.Describe(a.SchemaNode()), parquet.Describe(b.SchemaNode())
		sameType := from == to && a.PhysicalType() == b.PhysicalType() && vector.Width(a) == vector.Width(b)
		sameLevels := a.MaxDefinitionLevel() == b.MaxDefinitionLevel() && a.MaxRepetitionLevel() == b.MaxRepetitionLevel()
		if !sameType || !sameLevels {
			return model.Failf(model.ReasonInternal,
				"column %s (%s) of the rows has another type or other levels than column %s (%s) of the table", a.Path(), from,
				b.Path(), to)
		}
	}
	return nil
}

// keyValue returns the metadata of the files, given those of the rows. Polars takes a leaf without a type, as in
// Delta's array<void>, for INT32 unless an Arrow schema states otherwise, and then refuses the table.
func (t *table) keyValue(ofRows metadata.KeyValueMetadata) (metadata.KeyValueMetadata, error) {
	kv := filemeta.ForTable(ofRows)
	isTypeless := func(leaf *schema.Column) bool { return leaf.LogicalType().Equals(schema.NullLogicalType{}) }
	if !slices.ContainsFunc(parquet.Leaves(t.schema), isTypeless) {
		return kv, nil
	}
	lane, err := arrowlane.New(t.schema)
	if err != nil {
		return nil, err
	}
	return append(kv, filemeta.OfArrow(lane.Arrow.Fields(), parquet.ColumnNames(t.schema))...), nil
}

// fileMetrics collects the metrics of an open file.
type fileMetrics struct {
	report model.FileMetrics // without Columns
	leaves []leafMetrics
}

// newFile returns the metrics of a file without rows in a partition.
func (t *table) newFile(key model.PartitionKey) (*fileMetrics, error) {
	dir, _ := model.CutSection(key.Path)
	values, err := t.spec.Values(dir)
	if err != nil {
		return nil, model.Failf(model.ReasonInternal, "%w", err)
	}
	return t.metrics(model.FileMetrics{Partition: dir, Values: values}), nil
}

// metrics returns the metrics of a file without rows.
func (t *table) metrics(report model.FileMetrics) *fileMetrics {
	m := &fileMetrics{report: report}
	for i, mode := range t.modes {
		m.leaves = append(m.leaves, newLeafMetrics(t.schema.Column(i), mode))
	}
	return m
}

// measure adds a row group that is written next to the metrics of the open file, if it has any.
func (a *assembler) measure(chunks []block.Chunk) error {
	m := a.file.metrics
	if m == nil {
		return nil
	}
	m.report.Splits = append(m.report.Splits, a.file.pos)
	return a.crew.Each(len(chunks), func(i int) error {
		if err := m.leaves[i].add(&chunks[i]); err != nil {
			return model.Failf(model.ReasonCorruption, "partition %s: %w", a.key, err)
		}
		return nil
	})
}

// finish returns the report about the file; nil if m is nil.
func (m *fileMetrics) finish() *model.FileMetrics {
	if m == nil {
		return nil
	}
	report := m.report
	for i := range m.leaves {
		report.Columns = append(report.Columns, m.leaves[i].finish())
	}
	return &report
}
