package write

import (
	"context"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// queue returns the rows of a source in order.
type queue struct {
	source input.Source
	meter  *resources.Meter
	ended  bool

	next  []*rowGroup // loaded row groups of which no row was returned yet
	group *rowGroup   // the row group of the next rows; nil if it is not loaded
	row   int64       // number of rows of group that were returned
	rows  int64       // number of rows in all row groups that were loaded
	after []byte      // see input.RowGroup.After

	background bool // row groups are still being loaded when the source returns them
}

// rowGroup is a row group of the source, with the state that the mapper needs to read it.
type rowGroup struct {
	*input.RowGroup
	meter *resources.Meter
	// even is the size of one row in the leaves whose rows are alike, and uneven has the other leaves, by
	// their numbers in the input.
	even   valueSize
	uneven map[int]*parquet.Sizes
	// sectionEnd is the row after the section of the last batch, if pages are copied.
	sectionEnd int64
	// keys read the key leaves, from one extent to the next.
	keys []*leafReader
	// copied reports that a replacer copies the pages, so that the rows are not gathered.
	copied bool
	intact intact // set if the row group may be pure
}

// extent is a part of a row group.
type extent struct {
	group *rowGroup
	first int64
	rows  int
}

// last reports whether the extent ends its row group.
func (e extent) last() bool { return e.first+int64(e.rows) == e.group.Rows }

// bytes is the extent's share of the row group's size.
func (e extent) bytes() int64 {
	last := e.first + int64(e.rows)
	return input.Share(e.group.Bytes, last, e.group.Rows) - input.Share(e.group.Bytes, e.first, e.group.Rows)
}

// source identifies the rows of the extent for partitioners that depend on their places.
func (e extent) source() partition.Source {
	g := e.group
	if g.Picked == nil {
		return g.From(e.first)
	}
	src := g.From(0)
	src.Picked = g.Picked[e.first:][:e.rows]
	return src
}

// fill loads row groups until there are enough rows, or they hold enough memory. If there are rows left, at least one
// row group is loaded afterwards, unless the source needs a release first.
func (q *queue) fill(ctx context.Context, rows, bytes int64) error {
	for !q.ended {
		want := input.Want{Rows: rows, Bytes: bytes}
		if q.group != nil {
			want.Rows -= q.group.Rows - q.row
		}
		for _, g := range q.next {
			want.Rows -= g.Rows
			want.Bytes -= g.Memory
		}
		outOfMemory := want.Rows < rows && want.Bytes <= 0 // some rows are loaded, and they use all the memory
		if want.Rows <= 0 || outOfMemory {
			return nil
		}
		if loaded, err := q.load(ctx, want.Rows, want.Bytes); !loaded {
			return err
		}
	}
	return nil
}

// load asks the source once, and reports whether it has returned row groups.
func (q *queue) load(ctx context.Context, rows, bytes int64) (bool, error) {
	groups, err := q.source.Load(ctx, input.Want{Rows: rows, Bytes: bytes})
	if err != nil && !input.IsEnd(err) {
		return false, err
	}
	for _, g := range groups {
		q.add(g)
	}
	q.ended = err != nil
	return len(groups) > 0, nil
}

func (q *queue) add(g *input.RowGroup) {
	q.next = append(q.next, &rowGroup{RowGroup: g, meter: q.meter})
	q.rows += g.Rows
	q.after = g.After
	q.background = q.background || g.Background
}

// current returns the row group that the next rows come from, or nil if it is not loaded.
func (q *queue) current() *rowGroup {
	if q.group == nil && len(q.next) > 0 {
		q.group, q.row = q.next[0], 0
		q.next[0] = nil // its memory can be freed after the release
		q.next = q.next[1:]
	}
	return q.group
}

// take returns the next rows of the current row group, at most maxRows.
func (q *queue) take(maxRows int) extent {
	e := extent{group: q.group, first: q.row, rows: int(min(int64(maxRows), q.group.Rows-q.row))}
	q.row += int64(e.rows)
	if e.last() {
		q.group = nil
		q.current()
	}
	return e
}

// inRowGroup reports whether the next row continues a row group.
func (q *queue) inRowGroup() bool { return q.group != nil && q.row > 0 }

// atEnd reports whether every row of the source was returned.
func (q *queue) atEnd() bool { return q.ended && q.current() == nil }

// watermark returns a lower bound of the sort keys of the rows that were not returned yet; nil if no rows remain.
func (q *queue) watermark() []byte {
	least := q.after
	if g := q.current(); g != nil {
		least = g.Least
	} else if q.ended {
		return nil
	}
	return known(least)
}

// known replaces an unknown lower bound by the empty key, which is below every other key.
func known(least []byte) []byte {
	if least == nil {
		return []byte{}
	}
	return least
}

// release releases a row group of which every row was read.
func (g *rowGroup) release() {
	if g.Release != nil {
		g.Release()
	}
}

// close closes the source.
func (q *queue) close() error {
	q.next = nil
	q.group = nil
	return q.source.Close()
}
