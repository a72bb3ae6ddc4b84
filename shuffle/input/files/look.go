package files

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
)

// Look returns the leaves that the caller will read of a row group of a Parquet file, including those of the job's
// condition. Only these are fetched from an object store. Without leaves the row group is skipped, and LeftOut does not
// count its rows. Look is not called for a row group without rows, or that the condition excludes. It is called for
// several files at the same time.
type Look func(Footer) []int

// Footer is what the footer of its file states about a row group.
type Footer struct {
	Path  string
	Index int
	group *parquetGroup
}

// wanted calls Look.
func (f *parquetFile) wanted(g *parquetGroup) bool {
	if f.look == nil {
		return true
	}
	g.needed = f.look(Footer{Path: f.chunk.Path, Index: g.index, group: g})
	return len(g.needed) > 0
}

// Rows returns the number of rows that remain after the deletes of a table.
func (f Footer) Rows() int64 { return f.group.file.Rows(f.Index) }

// FirstRow returns the position of the first row in the file. ok is false if the row group has deleted rows.
func (f Footer) FirstRow() (position int64, ok bool) {
	return f.group.file.FirstRow(f.Index), f.group.file.DeletedRows(f.Index) == 0
}

// Stats returns the statistics of a leaf.
func (f Footer) Stats(leaf int) filter.Stats { return f.group.Stats(leaf) }

// ConstantStats returns the statistics of a leaf that the file does not store, such as the value of a partition. For
// other leaves the result states nothing.
func (f Footer) ConstantStats(leaf int) filter.Stats {
	if f.group.file.Source(leaf) >= 0 {
		return filter.Stats{Nulls: -1, Rows: f.Rows()}
	}
	return f.Stats(leaf)
}

// ExactStats returns the statistics of a leaf if it is a constant, such as the value of a partition, or has exact
// bounds without nulls and NaN. Otherwise the result states nothing.
func (f Footer) ExactStats(leaf int) filter.Stats {
	stats := f.Stats(leaf)
	source := f.group.file.Source(leaf)
	if source < 0 {
		return stats
	}
	column := f.group.file.Schema().Column(source)
	_, half := column.LogicalType().(schema.Float16LogicalType)
	floating := half || column.PhysicalType() == parquet.Types.Float || column.PhysicalType() == parquet.Types.Double
	if b := f.group.Bounds(leaf); b.Min == nil || b.Loose || stats.Nulls != 0 || (floating && !stats.NoNaN) {
		return filter.Stats{Nulls: -1, Rows: stats.Rows}
	}
	return stats
}
