package rowchange

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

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

// check keeps an upsert from losing deletes, undoing newer rows or erasing values.
func (o *outcome) check(ctx context.Context) error {
	if err := o.refuseMissed(); err != nil {
		return err
	}
	if err := o.refuseResent(ctx); err != nil {
		return err
	}
	if err := o.refuseOlderWinners(ctx); err != nil {
		return err
	}
	if err := o.refuseErasedMarks(ctx); err != nil {
		return err
	}
	if o.job.LaterFileWins() {
		return o.refuseLate(ctx, o.key)
	}
	return o.leaveOutDeleted(ctx)
}

// searchWith repeats the search of an upsert with some chunks of the input, in their order.
func (o *outcome) searchWith(ctx context.Context, chunks []model.SplitChunk) (*losers.Result, error) {
	return o.searchBy(ctx, losers.Newest, chunks)
}

// searchBy is searchWith for any rule.
func (o *outcome) searchBy(ctx context.Context, rule losers.Rule,
	chunks []model.SplitChunk) (_ *losers.Result, err error) {
	search := losers.Begin(o.Options, o.key, rule)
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
// indexes, in that order. Rows that cannot be compared count as different, since the refusal then says what helps.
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
	sum, err := o.difference(ctx, otherNew, other.Stored)
	return err == nil && sum == 0
}

// agree reports whether two results keep the same rows of each file.
func agree(a, b []losers.Chunk) bool {
	return slices.EqualFunc(a, b, func(x, y losers.Chunk) bool { return x.Agrees(&y) })
}

// difference returns 0 if another result for the new and the stored rows gives the output the same values. The name of
// the file that a row comes from is not among them.
func (o *outcome) difference(ctx context.Context, otherNew, otherStored []losers.Chunk) (uint64, error) {
	sc := o.survey.Schema
	names := lists.Without(parquet.ColumnNames(sc.Columns), append([]string{o.job.FileNameColumn}, sc.TimeParts...))
	all := losers.Key{By: names, EmptyIsNull: o.key.EmptyIsNull}
	ofNew, err := losers.Difference(ctx, o.Options, o.input, all, o.decided.New, otherNew)
	if err != nil || agree(o.decided.Stored, otherStored) {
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
