// Package input defines what the map operator (shuffle/write) reads: a Source of row groups.
//
// Files are one Source (shuffle/input/files). To add another one, for example for the record batches of an Arrow
// stream, write:
//
//  1. A type with the methods of Source. Load returns the next record batches, each as a RowGroup. One batch in each
//     call is sufficient: the operator repeats the call until it has enough rows for a run.
//  2. A type with the methods of Leaves, one value for each record batch. The operator calls ReadLeaf for many columns
//     at the same time, on all threads of the attempt. So Load should only receive the batch, and ReadLeaf convert the
//     values of one column. Package formats/arrowlane converts Arrow arrays to vectors.
//  3. A test that calls inputtest.Run.
//
// Set RowGroup.Memory to the size of the batch. The operator ends a run when the row groups of the run use a fixed
// share of the memory limit, and then calls Release for each of them. Load must not receive more than a few batches in
// advance. If the job has a condition on rows (--where), apply a Filter to every row group.
//
// The leaves of every row group are those of the job's input schema (model.JobConf.InputSchema), in the same order.
// write.Config.Source passes the source to the operator; executor/runner sets it for files. If the number of rows is
// not known, leave write.Config.Rows 0.
package input

import (
	"context"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Source returns the rows that one attempt of a map task reads, as row groups. An attempt that repeats another one must
// receive the same row groups in the same order. The methods of a Source, and the Release functions of its row groups,
// are called by one goroutine at a time, while others read the leaves of earlier row groups.
type Source interface {
	// Load returns the row groups that follow those returned before, at least one of them. It returns io.EOF together with
	// the last ones, or alone after them. Without row groups and without an error, the source needs a Release of
	// earlier row groups before it can continue: the operator ends the run. Errors about the input are *model.Failure of
	// ReasonInput that name the file or stream.
	Load(ctx context.Context, want Want) ([]*RowGroup, error)
	// Close is called once, after the last row was read or after a failure. No row group is used afterwards.
	Close() error
	// LeftOut reports the rows and files that Load has left out. It is called after Close.
	LeftOut() LeftOut
}

// Want is how much the operator can use at the time of a Load. A source that returns less is asked again; one that
// returns more costs memory.
type Want struct {
	Rows  int64 // until the run is full
	Bytes int64 // of memory that row groups may hold, see RowGroup.Memory
}

// RowGroup is a number of rows whose leaves can be read independently of each other.
type RowGroup struct {
	// Path names the file or the stream in error messages.
	Path string
	// RelPath and Index identify the row group within the job's input. Both are the same in every attempt: round-robin
	// partitioning starts from them.
	RelPath string
	Index   int
	// Number is that of the first row among all rows of the job, if the job shuffles them.
	Number int64
	// Picked has the place that each row had in the row group, if the rows of other passes were taken out; else nil.
	// The partition of a row can depend on its place.
	Picked []uint32
	// Buckets has the bucket of each row, also of those that Picked leaves out, if the job shuffles the rows of each
	// directory.
	Buckets []uint32

	Rows  int64 // more than 0
	Bytes int64 // size in the input, for progress reports
	// Memory is the number of bytes that the row group holds until Release; 0 if its leaves are read from a file one by
	// one.
	Memory int64
	// Background reports that Load returned while the row group is still being loaded. The operator then requests the next
	// row groups before it processes the rows of a run.
	Background bool
	// Alone reports that the plan expects these rows to be all rows of their partition.
	Alone bool

	// Least and After are used in jobs that sort. Least is a sort key (order.Keyer) that is not above the key of any row
	// of this row group or of a later one. After is the same for later row groups only, and is needed in the last row
	// group of a Load. Empty means unknown: then the operator sorts each run on its own and merges the runs.
	Least, After []byte

	Leaves Leaves
	// Replaced are the leaves that are computed although the input has them.
	Replaced []unify.Replaced
	// Release, if set, is called once, when no leaf is read any more.
	Release func()
}

// From describes the rows from one on, for a partitioner. It ignores Picked.
func (g *RowGroup) From(row int64) partition.Source {
	src := partition.Source{RelPath: g.RelPath, RowGroup: g.Index, FirstRow: row, Number: g.Number + row}
	if g.Buckets != nil {
		src.Buckets = g.Buckets[row:]
	}
	return src
}

// Leaves reads the leaves of a row group. Its methods are called by several goroutines at the same time.
type Leaves interface {
	// LeafBytes estimates the decoded size of a leaf.
	LeafBytes(leaf int) int64
	// ReadLeaf returns a reader at the first row. old is nil, or a reader that a row group of the same source has
	// returned and that is not used any more: its buffers can be used again.
	ReadLeaf(leaf int, old LeafReader) (LeafReader, error)
}

// LeafReader reads one leaf of a row group.
type LeafReader interface {
	// Next returns the next min(maxRows, rows left) rows, indexed (vector.Vector.Index), and io.EOF after the last one.
	// The vector has the type of the input schema's leaf (vector.Vector.Like). It belongs to the reader until the next
	// call.
	Next(maxRows int) (*vector.Vector, error)
}

// Holder is a LeafReader that can release memory between two calls of Next; see parquet.LeafReader.
type Holder interface {
	ReleaseBuffers()
	ReleaseAll()
	HeldBytes() int64
}

// LeftOut is what a source has not returned.
type LeftOut struct {
	Filtered   int64 // rows that do not meet the condition of the job or that masks leave out, and Deleted
	Deleted    int64 // rows that a table has deleted
	Corrected  int64 // values in whose place the source has returned computed ones that differ
	BadFiles   []model.BadFile
	BadRecords model.BadRecords
}

// Share returns size*part/whole without an overflow, and 0 if whole is 0.
func Share(size, part, whole int64) int64 {
	if whole == 0 { // the conversion of NaN or infinity depends on the processor
		return 0
	}
	return int64(float64(size) * (float64(part) / float64(whole)))
}
