package rowchange

import (
	"context"
	"errors"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// A version protects a stored row from a file that comes late. But a deleted row has left no version, so this file
// takes it from the later files that were read before.

// leaveOutDeleted makes the rows of late files lose that would bring a deleted row back. These are the rows that lose
// against one of the later files, and whose key is not stored. So no stored row is affected.
func (o *outcome) leaveOutDeleted(ctx context.Context) error {
	if o.survey.Overtaken.With == nil || o.decided.Counts.Inserted == 0 {
		return nil
	}
	outdated, err := o.findOutdated(ctx, laterWinsTies)
	if err != nil || len(outdated) == 0 {
		return err
	}
	unstored, err := o.searchBy(ctx, losers.StoredWins, o.input.Chunks)
	if err != nil {
		return err
	}
	numRevived := keepUnstored(outdated, unstored)
	if overtaken := o.survey.Overtaken; overtaken.Mixed && numRevived > 0 {
		older, err := o.findOutdated(ctx, newWinsTies)
		if err != nil {
			return err
		}
		if keepUnstored(older, unstored) < numRevived {
			return model.Failf(model.ReasonUser, "%s comes late, and a new row has the same version as its delete in a "+
				"loaded file; the query's result does not show whether that row is late: load the late files first, "+
				"with --exclude for the other new ones", overtaken.FirstLate)
		}
	}
	for i, rows := range outdated { // the order does not matter
		addLost(&o.decided.New[i], rows)
	}
	o.result.Rows.Inserted -= numRevived
	o.result.Rows.Superseded += numRevived
	return nil
}

// keepUnstored removes the rows from a result of findOutdated that have lost against stored ones, and counts the rest.
func keepUnstored(outdated map[int]*roaring64.Bitmap, unstored *losers.Result) (left int64) {
	for i, rows := range outdated {
		rows.AndNot(lostRows(&unstored.New[i]))
		left += int64(rows.GetCardinality())
	}
	return left
}

// stagedTies is the place of the later files among those of a staged result, whose names show no order.
type stagedTies int

const (
	laterWinsTies stagedTies = 1
	newWinsTies   stagedTies = -1
)

// findOutdated returns the rows of the late files that have won their keys, and lose once the later files take part,
// by the index of their chunk in the input.
func (o *outcome) findOutdated(ctx context.Context, ties stagedTies) (outdated map[int]*roaring64.Bitmap, err error) {
	overtaken, key := o.survey.Overtaken, o.key
	all, err := rowsOf(overtaken.With)
	if err != nil {
		return nil, err
	}
	if o.job.IsStaged {
		place := map[bool]int{true: int(ties)}
		slices.SortStableFunc(all.Chunks, func(a, b model.SplitChunk) int {
			return place[overtaken.ReadBefore[a.Path]] - place[overtaken.ReadBefore[b.Path]]
		})
		key.Compared = nil // the hashes of the rows would decide
	}
	together, err := (&outcome{planner: o.planner, key: key, input: all}).searchBy(ctx, losers.Newest, all.Chunks)
	if f, ok := errors.AsType[*model.Failure](err); ok && (f.Reason == model.ReasonUser || f.Reason == model.ReasonInput) {
		o.note(overtaken.WarnOfDeletes()) // a later file was read with other options
		return nil, nil
	}
	if err == nil {
		err = o.checkTextVersions(o.survey.Schema.Columns, together.Versions)
	}
	if err != nil {
		return nil, err
	}
	outdated = map[int]*roaring64.Bitmap{}
	for i, c := range o.input.Chunks {
		if !overtaken.Late[c.Path] {
			continue
		}
		k := slices.IndexFunc(all.Chunks, func(other model.SplitChunk) bool { return other.Path == c.Path })
		if k < 0 || numRows(&together.New[k]) != numRows(&o.decided.New[i]) { // the later files change how it is read
			o.note(overtaken.WarnOfDeletes())
			return nil, nil
		}
		if rows := roaring64.AndNot(lostRows(&together.New[k]), lostRows(&o.decided.New[i])); !rows.IsEmpty() {
			outdated[i] = rows
		}
	}
	return outdated, nil
}

func numRows(c *losers.Chunk) int64 {
	rows, _ := c.Count()
	return rows
}

// lostRows returns the positions in a whole chunk. Two surveys can divide a file of text into different units.
func lostRows(c *losers.Chunk) *roaring64.Bitmap {
	rows, first := roaring64.New(), uint64(0)
	for _, u := range c.Units {
		if u.Lost != nil {
			for at := range roaring.Values(u.Lost) {
				rows.Add(first + uint64(at))
			}
		}
		first += uint64(u.Rows)
	}
	return rows
}

// addLost is the reverse of lostRows.
func addLost(c *losers.Chunk, rows *roaring64.Bitmap) {
	unit, first := 0, uint64(0)
	for at := range roaring64.Values(rows) {
		for at >= first+uint64(c.Units[unit].Rows) {
			unit, first = unit+1, first+uint64(c.Units[unit].Rows)
		}
		if c.Units[unit].Lost == nil {
			c.Units[unit].Lost = roaring.New()
		}
		c.Units[unit].Lost.Add(uint32(at - first))
	}
}
