package tableschema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// Writing returns the configuration of tasks that write files with some fields.
func Writing(fields []table.Field) (*model.TableWriting, error) {
	sc, err := File(fields)
	if err != nil {
		return nil, err
	}
	w := &model.TableWriting{}
	for i, f := range table.Leaves(fields) {
		w.Metrics = append(w.Metrics, metricsOf(f, sc.Column(i).MaxRepetitionLevel() > 0))
	}
	w.FileSchema, err = parquet.EncodeSchema(sc, nil)
	return w, err
}

// Lengths returns model.TableWriting.Lengths for rows with some fields.
func Lengths(fields []table.Field) (lengths []model.LeafLength) {
	for leaf, f := range table.Leaves(fields) {
		if f.MaxLength != nil {
			lengths = append(lengths, model.LeafLength{Leaf: leaf, Max: *f.MaxLength})
		}
	}
	return lengths
}

// metricsOf returns the metrics of a leaf. In a list or a map it has no bounds, which no reader uses there.
func metricsOf(f *table.Field, repeated bool) model.MetricsMode {
	m := f.Metrics
	m.Bounds = m.Bounds && !repeated
	return m
}

// NewStats returns NewFile.Stats from the report of a task that has written a file with some fields.
func NewStats(fields []table.Field, columns []model.LeafMetrics) (stats []table.Stats, _ error) {
	leaves := table.Leaves(fields)
	if len(leaves) != len(columns) {
		return nil, model.Failf(model.ReasonInternal, "a task reports %d leaves of a file that has %d", len(columns),
			len(leaves))
	}
	for i, f := range leaves {
		if !f.Metrics.Counts && !f.Metrics.Bounds {
			continue
		}
		c := &columns[i]
		stats = append(stats, table.Stats{ID: f.ID, Bytes: c.Bytes, Values: c.Values, Nulls: c.Nulls, NaNs: c.NaNs,
			Lower: Single(f.Type, c.Lower), Upper: Single(f.Type, c.Upper)})
	}
	return stats, nil
}

// Partition returns the partition of a file with new rows from model.FileMetrics.Values.
func Partition(s *table.Spec, plain [][]byte) (table.Partition, error) {
	p := table.Partition{Spec: s.ID}
	if len(plain) != len(s.Fields) {
		return p, model.Failf(model.ReasonInternal, "a task reports %d partition values for a spec with %d fields",
			len(plain), len(s.Fields))
	}
	for i, f := range s.Fields {
		p.Values = append(p.Values, Single(f.Type, plain[i]))
	}
	return p, nil
}

// SortColumns returns the order of a table as model.Writing.SortBy and SortOrders. If tasks cannot sort by it, there
// are no columns, and the note has the reason.
func SortColumns(s *table.Snapshot) (by []string, orders []model.SortOrder, note string) {
	for _, field := range s.Order {
		f, path := table.Find(s.Fields, field.Source)
		var why string
		switch {
		case f == nil:
			why = "a column that the table no longer has"
		case field.Transform != "identity":
			why = fmt.Sprintf("%s(%s), which is a transform", field.Transform, strings.Join(path, "."))
		case len(path) > 1 || len(f.Fields) > 0:
			why = strings.Join(path, ".") + ", which is nested"
		}
		if why != "" {
			return nil, nil, "the new files do not have the sort order of the table, because it contains " + why
		}
		if !slices.Contains(by, f.Name) { // a column that is repeated decides nothing
			by, orders = append(by, f.Name), append(orders, field.SortOrder)
		}
	}
	if !slices.ContainsFunc(orders, func(o model.SortOrder) bool { return o != model.SortOrder{} }) {
		orders = nil
	}
	return by, orders, ""
}
