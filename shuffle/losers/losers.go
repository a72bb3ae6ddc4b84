// Package losers finds the rows that a job leaves out or removes, from the columns of a key or a condition alone.
//
// A Search has two phases. The scan turns each row into a record of its key, version and place, and scatters the
// records by the hash of the key into buckets. Runs of buckets stay in memory while they fit, and otherwise go to the
// Area. Then each bucket is resolved with a table of its distinct keys. If keys repeat often, the scan already drops
// most rows that lose. If the Area has no room for all records, both phases are repeated for one range of hashes at a
// time. Matches has only a scan.
//
// On a cluster the items of both phases are inspections. The coordinator does an item without an answer itself.
package losers

import (
	"cmp"
	"context"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Rows are read as tasks read them, but without masks. A later chunk, unit or row wins a tie. With Conf.Deletes, which
// is only for the new rows of the rule Newest, a delete that wins its key is lost, too.
type Rows struct {
	Conf   *model.JobConf
	Chunks []model.SplitChunk
	// Proven is true for the paths of files in which, by the statistics of their table, all rows match Conf.Where.
	Proven map[string]bool
}

// Options are the resources of this process.
type Options struct {
	// FS opens the files of Rows.
	FS vfs.FS
	// Threads is an upper limit; 0 means 1.
	Threads int
	// MemoryBytes is the budget; 0 means inspect.TaskBytes. With less, records are written to the Area earlier.
	MemoryBytes int64
	// LossBytes limits the positions of lost rows, which stay in memory; 0 means three quarters of MemoryBytes.
	LossBytes int64
	// Area may be nil. A search that does not fit into the memory then fails.
	Area Area
	// ScratchBytes limits the files in the Area; 0 means the size of its disk. With less, a search has more passes.
	ScratchBytes int64
	// Use, if set, records what the searches with these options have needed. They must not run at the same time.
	Use *Use

	// The following fields are for tests. 0 selects the default.
	localBytes  int64  // replaces inspect.LocalBytes
	inlineBytes int    // replaces maxInlineBytes
	hashLoss    uint64 // the bits that are cleared in all hashes
}

// Use has the greatest figures of some searches.
type Use struct {
	// ScratchBytes is the size of the files in the Area at one time.
	ScratchBytes int64
	// Passes is how often the keys were read.
	Passes int
}

// Area returns the directory for the temporary files of a search, and creates it if there is none. It is called
// concurrently. Its owner removes the directory after the search.
type Area func(context.Context) (Place, error)

// Place is a directory, or a directory of package rows in a bucket.
type Place struct {
	FS  vfs.FS
	Dir string
	// Shared reports that all executors of the cluster can use the directory.
	Shared bool
	// Remove removes a shared directory with the files of all executors. It may be nil: then they stay.
	Remove func() error
}

// Unit is a row group, or a range of a file with records.
type Unit struct {
	Rows int64
	// Lost has positions as in model.Mask. It is nil if no row loses.
	Lost *roaring.Bitmap
}

// Chunk has a Unit for each of the row groups or ranges of a model.SplitChunk.
type Chunk struct {
	Units []Unit
	// Decides reports that one of the rows has won or lost against another row, matches, or is a delete.
	Decides bool
}

// Result has an element for each of the given chunks, in their order.
type Result struct {
	New, Stored []Chunk
	// Counts has only the figures about rows, and none about files.
	Counts model.RowChanges
	// Unmatched is the number of different keys of the rule Listed that no stored row has.
	Unmatched int64
	// Overruled is set after Search.CompareTimes.
	Overruled Overruled
	Missed    Missed
	// Tied counts the keys whose best rows are several new ones with the same version. With Key.Compared, only rows that
	// differ count, and FirstTied is the value of one such key, such as "id = 7".
	Tied      int64
	FirstTied string
	// Versions has an element for each column of Key.NewestBy.
	Versions []Texts
}

// Key names top-level columns of JobConf.InputSchema, which have the same types in new and stored rows.
type Key struct {
	By, NewestBy []string
	Orders       TextOrders
	// EmptyIsNull are the columns in which an empty text equals null, because the job stores it as null. That does
	// not hold for the stored rows in the columns StoresEmpty.
	EmptyIsNull, StoresEmpty []string
	// WholeRows states that By has all columns. They may then be nested and all null, and the first row of a key wins.
	// Rows are compared by a digest. It is only for a search with either new or stored rows.
	WholeRows bool
	// OnlyNew states that no stored rows follow the new ones. Search.Condition then knows nothing, which saves time.
	OnlyNew bool
	// Unordered states that the new rows have no place that a user could look up or filter.
	Unordered bool
	// Compared are the columns in which new rows with the same key and version must be equal not to count in Result.Tied.
	// Deletes equal each other. The search has to read all of these columns.
	Compared []string
}

// Rule decides which rows of a key lose. The numbers are sent to executors.
type Rule int

const (
	// Newest keeps one row of each key that the new rows have: that with the greatest Key.NewestBy, then a new one, then
	// the later one. Null is the least value, and NaN the greatest.
	Newest Rule = iota
	// StoredWins leaves out the new rows whose key is stored. The other new rows follow Newest.
	StoredWins
	// Listed removes the stored rows with a key of the new rows. Result.New is empty.
	Listed
	// StoredOnly is Newest among the stored rows. The search has no new rows.
	StoredOnly
)

// Inspections are the kinds that executors run for this package.
var Inspections = []inspect.AnyKind{scanTask, resolveTask, matchTask}

const (
	// workerBytes is the least budget for each thread, of which there are two at least. A reader of text needs that much.
	workerBytes = 16 << 20
	// maxAsked limits the inspections of a search that run or wait, and so the memory for their answers.
	maxAsked = 128
)

// withDefaults returns the options without zeros, and with the threads for which there is memory.
func (o Options) withDefaults() Options {
	if o.MemoryBytes <= 0 {
		o.MemoryBytes = inspect.TaskBytes
	}
	o.LossBytes = cmp.Or(o.LossBytes, o.MemoryBytes/4*3)
	o.localBytes = cmp.Or(o.localBytes, inspect.LocalBytes)
	o.inlineBytes = cmp.Or(o.inlineBytes, maxInlineBytes)
	o.Threads = min(max(o.Threads, 1), int(max(o.MemoryBytes/workerBytes, 2)))
	return o
}

// asks reports whether executors get work of some size.
func (o *Options) asks(ctx context.Context, bytes int64) bool {
	return inspect.OnCluster(ctx) && bytes > o.localBytes
}

// turns limits the goroutines that work in this process. Each of them gets a value for its buffers.
type turns[T any] chan T

func newTurns[T any](all []T) turns[T] {
	t := make(turns[T], len(all))
	for _, v := range all {
		t <- v
	}
	return t
}

// take calls do in the next free turn.
func (t turns[T]) take(ctx context.Context, do func(T) error) error {
	select {
	case v := <-t:
		defer func() { t <- v }()
		return do(v)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// running returns the number of items that are in progress at the same time.
func (o *Options) running(asked bool) int {
	if asked {
		return maxAsked
	}
	return o.Threads
}
