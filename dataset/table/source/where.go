package source

import (
	"math"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/model"
)

// unknown are the statistics that exclude no row.
var unknown = filter.Stats{Nulls: -1, Rows: math.MaxInt64}

// Selected returns the files of a snapshot that a selector accepts; all if it is nil.
func Selected(s *table.Snapshot, selector table.Selector) (files []*table.File, err error) {
	needs := func(*table.File) bool { return true }
	if selector != nil {
		if needs, err = selector(s); err != nil {
			return nil, err
		}
	}
	for i := range s.Files {
		if needs(&s.Files[i]) {
			files = append(files, &s.Files[i])
		}
	}
	return files, nil
}

// withRows selects the files that may have a row for a condition.
func withRows(where *filter.Expr) table.Selector {
	return func(s *table.Snapshot) (func(*table.File) bool, error) { return rowsTest(s, where) }
}

func rowsTest(s *table.Snapshot, where *filter.Expr) (func(*table.File) bool, error) {
	return statsTest(where, s.Fields, func(f *table.File, leaf *table.Field) filter.Stats {
		stats := ofPartition(s, f, leaf)
		if stats.Min != nil && slices.Equal(stats.Min, stats.Max) {
			return stats
		}
		if own := ofFile(s, f, leaf); own.Min != nil || stats.Nulls < 0 {
			return own
		}
		return stats
	})
}

// InPartitions selects the files of the partitions for which a condition holds; all if it is "". It can use the
// names of partition fields, and the columns whose values or times they have. A file of a spec without such a field
// may contain matching rows, so it is selected.
func InPartitions(where string) table.Selector {
	if where == "" {
		return nil
	}
	return func(s *table.Snapshot) (func(*table.File) bool, error) { return partitionsTest(s, where) }
}

func partitionsTest(s *table.Snapshot, where string) (func(*table.File) bool, error) {
	expr, err := filter.Parse(where)
	if err != nil {
		return nil, err
	}
	columns := partitionColumns(s)
	for _, name := range expr.Columns() {
		if !slices.ContainsFunc(columns, func(c table.Field) bool { return c.Name == name }) {
			return nil, notPartitionColumn(name, columns)
		}
	}
	return statsTest(expr, columns, func(f *table.File, column *table.Field) filter.Stats {
		if column.ID != 0 {
			return ofPartition(s, f, column)
		}
		for i, p := range SpecOf(s, f.Partition.Spec).Fields {
			if p.Name == column.Name && p.Type == column.Type {
				return between(p.Type, f.Partition.Values[i], f.Partition.Values[i])
			}
		}
		return unknown
	})
}

// partitionColumns returns the columns of InPartitions. Those that stand for partition fields have no ID.
func partitionColumns(s *table.Snapshot) (columns []table.Field) {
	add := func(c table.Field) {
		if !slices.ContainsFunc(columns, func(other table.Field) bool { return other.Name == c.Name }) {
			columns = append(columns, c)
		}
	}
	for _, spec := range slices.Backward(s.Specs) {
		for _, p := range spec.Fields {
			f, path := table.Find(s.Fields, p.Source)
			hasRange := p.Transform == identity || slices.Contains(model.TimeUnits, p.Transform)
			if len(path) == 1 && hasRange {
				add(table.Field{ID: f.ID, Name: f.Name, Type: f.Type})
			}
			if p.Transform != "void" {
				add(table.Field{Name: p.Name, Type: p.Type})
			}
		}
	}
	return columns
}

func notPartitionColumn(name string, columns []table.Field) error {
	advice := "the table has none: remove --where"
	if len(columns) > 0 {
		names := make([]string, len(columns))
		for i, c := range columns {
			names[i] = c.Name
		}
		advice = "use " + model.NameSome(names)
	}
	return model.Failf(model.ReasonUser,
		"where: a compaction selects whole partitions, and %q is no partition column; %s", name, advice)
}

// statsTest returns the test whether a condition on some fields can hold for the statistics of a file.
func statsTest(where *filter.Expr, fields []table.Field,
	statsOf func(*table.File, *table.Field) filter.Stats) (func(*table.File) bool, error) {
	sc, err := tableschema.Job(fields)
	if err != nil {
		return nil, err
	}
	bound, err := where.Bind(sc)
	if err != nil {
		return nil, err
	}
	leaves, used := table.Leaves(fields), bound.Leaves()
	stats := make([]filter.Stats, len(used))
	return func(f *table.File) bool {
		for i, leaf := range used {
			stats[i] = statsOf(f, leaves[leaf])
		}
		return bound.MayTake(stats)
	}, nil
}

// ofFile returns what a table records about the values of a leaf in a file.
func ofFile(s *table.Snapshot, f *table.File, leaf *table.Field) filter.Stats {
	at := slices.IndexFunc(f.Stats, func(stats table.Stats) bool { return stats.ID == leaf.ID })
	if at < 0 || f.Rows < 0 {
		return unknown
	}
	recorded := &f.Stats[at]
	stats := filter.Stats{Nulls: recorded.Nulls, Rows: f.Rows, NoNaN: recorded.NaNs == 0}
	// Writers differ in whether they count the rows in which the struct of a field is null.
	if _, path := table.Find(s.Fields, leaf.ID); len(path) > 1 {
		stats.Nulls = -1
	}
	if leaf.Type.Kind != table.UUID { // writers differ in its order
		stats.Min, stats.Max = plain(leaf.Type, recorded.Lower), plain(leaf.Type, recorded.Upper)
	}
	return stats
}

// ofPartition returns what the partition of a file shows about the values of a leaf.
func ofPartition(s *table.Snapshot, f *table.File, leaf *table.Field) filter.Stats {
	stats := unknown
	for i, p := range SpecOf(s, f.Partition.Spec).Fields {
		value := f.Partition.Values[i]
		switch {
		case p.Source != leaf.ID:
		case p.Transform == identity:
			return between(leaf.Type, value, value)
		case slices.Contains(model.TimeUnits, p.Transform):
			if first, last, ok := timeRange(p.Transform, value, leaf.Type.Kind); ok {
				stats = between(leaf.Type, first, last)
			}
		}
	}
	return stats
}

// between returns the statistics of rows whose values are in a range, or all null if its ends are.
func between(t table.Type, first, last table.Value) filter.Stats {
	if first == nil {
		return filter.Stats{Nulls: 1, Rows: 1}
	}
	return filter.Stats{Min: plain(t, first), Max: plain(t, last), NoNaN: true, Rows: 1}
}

// plain returns a bound for package filter; nil if it is not valid.
func plain(t table.Type, v table.Value) []byte {
	bound, err := tableschema.Plain(t, v)
	if err != nil {
		return nil
	}
	return bound
}
