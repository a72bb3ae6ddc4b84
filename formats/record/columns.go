package record

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/columns/vector"
)

// ColumnReader is a Reader that can append records to Parquet columns without a batch between them.
type ColumnReader interface {
	Reader
	// NextColumns is Next for the leaves of the schema, which have no values. Vectors of columns that are not needed get
	// no values. It must not be used together with Next. If supported is false nothing was read: the caller uses Next.
	NextColumns(to Columns) (more, supported bool)
}

// Columns are the leaves that a ColumnReader appends to.
type Columns struct {
	Leaves []*vector.Vector
	// Fields are the fields of the schema to which the leaves belong.
	Fields []int
	// Uncoded states that dictionaries of texts would not save the time that they take.
	Uncoded bool
	// Rows appends the rows of a batch with the schema of the reader.
	Rows func(batch arrow.RecordBatch) error
	// Column appends the only column of a batch to the leaves of a field of the schema. It does not change their number of
	// rows.
	Column func(batch arrow.RecordBatch, field int) error
}
