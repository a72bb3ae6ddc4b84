package rowchange

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// maxComparedBytes limits the files whose rows the planner reads only to spare the user a warning.
const maxComparedBytes = 4 << 30

// outcome is a search with an input, while its result still has the bitmaps.
type outcome struct {
	*planner
	key   losers.Key
	input losers.Rows
	// dataset is nil if the output has no rows.
	dataset dataset
	found   *stored
	decided *losers.Result
}

// searchWith repeats the search of an upsert with some chunks of the input, in their order.
func (o *outcome) searchWith(ctx context.Context, chunks []model.SplitChunk) (_ *losers.Result, err error) {
	search := losers.Begin(o.Options, o.key, losers.Newest)
	defer func() { err = errors.Join(err, search.Close()) }()
	if err := search.AddNew(ctx, losers.Rows{Conf: o.input.Conf, Chunks: chunks}); err != nil {
		return nil, err
	}
	if o.dataset != nil {
		if err := search.AddStored(ctx, o.found.rows()); err != nil {
			return nil, err
		}
	}
	return search.Resolve(ctx)
}

// isSameWith reports whether the output is known to get the same rows if the upsert reads only the chunks with some
// indexes, in that order. Only a warning depends on it, so rows that cannot be compared do not fail the job.
func (o *outcome) isSameWith(ctx context.Context, indexes []int) bool {
	other, err := o.searchWith(ctx, lists.Of(indexes, func(i int) model.SplitChunk { return o.input.Chunks[i] }))
	own := o.decided
	if err != nil || own.Counts.Inserted-own.Counts.Removed != other.Counts.Inserted-other.Counts.Removed {
		return false
	}
	otherNew := lists.Of(own.New, func(c losers.Chunk) losers.Chunk { return c.AllLost() })
	for k, i := range indexes {
		otherNew[i] = other.New[k]
	}
	if disputedBytes(o.input.Chunks, own.New, otherNew)+
		disputedBytes(o.found.rows().Chunks, own.Stored, other.Stored) > maxComparedBytes {
		return false
	}
	sum, err := o.difference(ctx, otherNew, other.Stored)
	return err == nil && sum == 0
}

// disputedBytes returns the size of the files of which two results keep different rows.
func disputedBytes(chunks []model.SplitChunk, a, b []losers.Chunk) (size int64) {
	for i := range a {
		if !a[i].Agrees(&b[i]) {
			size += chunks[i].FileSize
		}
	}
	return size
}

// difference returns 0 if another result for the new and the stored rows gives the output the same values. The name of
// the file that a row comes from is not among them.
func (o *outcome) difference(ctx context.Context, otherNew, otherStored []losers.Chunk) (uint64, error) {
	sc := o.survey.Schema
	names := lists.Without(parquet.ColumnNames(sc.Columns), append([]string{o.job.FileNameColumn}, sc.TimeParts...))
	all := losers.Key{By: names, EmptyIsNull: o.key.EmptyIsNull}
	ofNew, err := losers.Difference(ctx, o.Options, o.input, all, o.decided.New, otherNew)
	if err != nil || disputedBytes(o.found.rows().Chunks, o.decided.Stored, otherStored) == 0 {
		return ofNew, err
	}
	columns, err := nullable(sc.Columns, names)
	if err != nil {
		return 0, err
	}
	rows, err := o.dataset.withColumns(o.found, columns)
	if err != nil {
		return 0, err
	}
	ofStored, err := losers.Difference(ctx, o.Options, rows, all, o.decided.Stored, otherStored)
	return ofNew + ofStored, err
}
