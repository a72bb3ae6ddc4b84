// Package measure defines the inspections that read rows with the code of a task, and return a figure about them.
package measure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	batchRows = 8 << 10
	// memoryBytes is the budget from which the deletes of a table get their share.
	memoryBytes = 64 << 20
)

var (
	// Rows counts the rows that the job selects from each row group or range of an item's only chunk.
	Rows = inspect.Kind[[]int64]{Name: "rows", Read: countRows}
	// RowBytes encodes the first item.Rows rows as one row group of the output, and returns the mean size of a row.
	// Rows that a compaction copies count with their size in the input.
	RowBytes = inspect.Kind[float64]{Name: "row_bytes", Read: rowBytes}
	// Keys returns the span of the sort keys of an item. It has no Min if the item has no rows.
	Keys = inspect.Kind[order.Span]{Name: "keys", Read: spanOfKeys}
)

// eachGroup calls do for the row groups of some chunks, until it returns io.EOF.
func eachGroup(ctx context.Context, fsys vfs.FS, conf *model.JobConf, chunks []model.SplitChunk,
	do func(*input.RowGroup) error) (err error) {
	source, err := files.New(files.Config{FS: fsys, Conf: conf, Split: inspect.Item(chunks...), Threads: 1,
		MemoryBytes: memoryBytes})
	if err != nil {
		return err
	}
	for err == nil {
		loaded, end := source.Load(ctx, input.Want{Rows: 1})
		for _, g := range loaded {
			if err == nil {
				err = do(g)
			}
			g.Release()
		}
		err = cmp.Or(err, end, ctx.Err())
	}
	if err == io.EOF { //nolint:errorlint // the error for a truncated file can wrap io.EOF
		err = nil
	}
	return errors.Join(err, source.Close())
}

// eachBatch calls do with some leaves of the first rows of a row group.
func eachBatch(g *input.RowGroup, leaves []int, rows int64, do func([]*vector.Vector) error) (err error) {
	readers, vecs := make([]input.LeafReader, len(leaves)), make([]*vector.Vector, len(leaves))
	for i, leaf := range leaves {
		if readers[i], err = g.Leaves.ReadLeaf(leaf, nil); err != nil {
			return err
		}
	}
	for ; rows > 0; rows -= batchRows {
		for i, r := range readers {
			if vecs[i], err = r.Next(int(min(rows, batchRows))); err != nil {
				return fmt.Errorf("%s: %w", g.Path, err)
			}
		}
		if err := do(vecs); err != nil {
			return err
		}
	}
	return nil
}

func countRows(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) ([]int64, error) {
	c := item.Chunks[0]
	counts := make([]int64, len(c.RowGroups)+len(c.Ranges))
	if len(c.Ranges) == 0 {
		return counts, eachGroup(ctx, fsys, conf, item.Chunks, func(g *input.RowGroup) error {
			counts[slices.Index(c.RowGroups, g.Index)] += g.Rows
			return nil
		})
	}
	for i, r := range item.Chunks[0].Ranges { // a source would join neighbouring ranges
		c.Ranges, c.Bytes = []model.ByteRange{r}, r.Length
		err := eachGroup(ctx, fsys, conf, []model.SplitChunk{c}, func(g *input.RowGroup) error {
			counts[i] += g.Rows
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return counts, nil
}

func spanOfKeys(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (all order.Span, err error) {
	sc, _, err := parquet.JobSchema(conf)
	if err != nil {
		return all, err
	}
	keyer, err := order.ForJob(sc, conf)
	if err != nil {
		return all, err
	}
	var keys order.Keys
	add := func(vecs []*vector.Vector) error {
		keys.Reset()
		keyer.Append(&keys, vecs)
		var least, most uint32
		for row := range uint32(keys.Len()) {
			if keys.Compare(row, &keys, most) > 0 {
				most = row
			} else if keys.Compare(row, &keys, least) < 0 {
				least = row
			}
		}
		own := order.NewSpan(keys.AppendKey(nil, least), keys.AppendKey(nil, most))
		if all.Min != nil {
			own = own.Join(all)
		}
		all = own
		return nil
	}
	err = eachGroup(ctx, fsys, conf, item.Chunks, func(g *input.RowGroup) error {
		return eachBatch(g, keyer.Leaves(), g.Rows, add)
	})
	return all, err
}
