package verify

import (
	"context"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var (
	// WrittenRows is CountRows for a file of a job.
	WrittenRows = inspect.Kind[int64]{Name: "written_rows", Read: countItem}
	// WrittenHash is Hash for a file of a job, without the names of the columns.
	WrittenHash = inspect.Kind[model.ContentHash]{Name: "written_hash", Read: hashItem}
)

// hashedAtOnce limits the files whose hashes are in memory. Each has a sum for every column.
const hashedAtOnce = 4096

func countItem(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (int64, error) {
	return CountRows(ctx, fsys, item.Chunks[0].Path, conf)
}

func hashItem(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (model.ContentHash, error) {
	h, err := hashHere(ctx, fsys, []parquet.Found{inspect.Found(item)}, conf, 1)
	for i := range h.Columns {
		h.Columns[i].Name = ""
	}
	return h, err
}

func hashHere(ctx context.Context, fsys vfs.FS, found []parquet.Found, conf *model.JobConf,
	threads int) (model.ContentHash, error) {
	if len(found) == 0 { // a job without new rows has no schema
		return model.ContentHash{}, nil
	}
	like, _, err := parquet.JobSchema(conf)
	if err != nil {
		return model.ContentHash{}, err
	}
	return Hash(ctx, fsys, conf.Out, found, like, conf, threads)
}

// HashWritten is Hash for all files of a job. On a cluster the executors read them, and columns can lack their names.
func HashWritten(ctx context.Context, fsys vfs.FS, found []parquet.Found, conf *model.JobConf,
	threads int) (model.ContentHash, error) {
	kind, here := WrittenHash, hashHere
	if conf.Partitioning.Kind == model.PartitionFile {
		kind, here = RewrittenHash, hashRewrittenHere
	}
	var sum model.ContentHash
	var rest []parquet.Found
	for some := range slices.Chunk(found, hashedAtOnce) {
		hashes := kind.Ask(ctx, conf, lists.Of(some, inspect.File))
		rest = append(rest, inspect.Unanswered(some, hashes)...)
		for _, h := range hashes {
			if h != nil {
				sum.Add(*h)
			}
		}
	}
	own, err := here(ctx, fsys, rest, conf, threads)
	own.Add(sum)
	return own, err
}

// CountWritten returns the sum of CountRows for files of a job. On a cluster the executors read them.
func CountWritten(ctx context.Context, fsys vfs.FS, found []parquet.Found, conf *model.JobConf) (int64, error) {
	counts := WrittenRows.Ask(ctx, conf, lists.Of(found, inspect.File))
	var sum atomic.Int64
	err := parallel.Each(ctx, 2*runtime.GOMAXPROCS(0), len(found), func(i int) error {
		if counts[i] != nil {
			sum.Add(*counts[i])
			return nil
		}
		n, err := countRows(ctx, fsys, found[i].Path, conf, 1+runtime.GOMAXPROCS(0)/len(found))
		sum.Add(n)
		return err
	})
	return sum.Load(), err
}
