package sink

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/thrift"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// pageIndex collects the page index of an open file, as described in PageIndex.md of the Parquet format. For every
// column chunk, the OffsetIndex has the positions of its pages, and the ColumnIndex has their bounds. The page index is
// written between the last row group and the footer, all indexes of one kind together, because readers load them
// together.
//
// It stays in memory until the end of the file: about 20 bytes for each page, and two bounds, of which long
// ones are shortened. This is about a thousandth of a full page.
type pageIndex struct{ columns, offsets thrift.Writer }

// Orders of the bounds of pages, BoundaryOrder of parquet.thrift.
const (
	unordered = iota
	ascending
	descending
)

// add makes the indexes of a chunk whose first page, which may be a dictionary, is at position pos of the file. It
// returns their lengths.
//
// A ColumnIndex needs bounds of every page that has a value. If a page has none (INT96 and INTERVAL, a page with NaN, a
// copied row group without a page index), the chunk only has an OffsetIndex.
func (x *pageIndex) add(order page.Order, c *block.Chunk, pos int64) (column, offset int) {
	if c.HasDictionary() {
		pos += int64(len(c.Pages[0].Bytes))
	}
	pages := c.DataPages()
	column, offset = len(x.columns.B), len(x.offsets.B)
	x.addOffsets(pages, pos)
	if haveBounds(order, pages) {
		x.addColumn(order, pages)
	}
	return len(x.columns.B) - column, len(x.offsets.B) - offset
}

func (x *pageIndex) addOffsets(pages []block.Page, pos int64) {
	o := &x.offsets
	row := int64(0)
	outer := o.Begin(0)
	o.List(1, thrift.Struct, len(pages))
	for i := range pages {
		p := &pages[i]
		location := o.Begin(0)
		o.Number(1, thrift.I64, pos)
		o.Number(2, thrift.I32, int64(len(p.Bytes)))
		o.Number(3, thrift.I64, row)
		o.End(location)
		pos += int64(len(p.Bytes))
		row += int64(p.Rows)
	}
	o.End(outer)
}

// empty reports whether all values of a page are null.
func empty(p *block.Page) bool { return p.Nulls == p.Levels }

// haveBounds reports whether all pages with a value have bounds for every value. Bounds of floating point numbers do
// not apply if a value may be NaN.
func haveBounds(order page.Order, pages []block.Page) bool {
	for i := range pages {
		p := &pages[i]
		if empty(p) {
			continue
		}
		mayHaveNaNs := order.Floating() && !p.NaNs.None()
		if p.Min == nil || p.Max == nil || mayHaveNaNs {
			return false
		}
	}
	return true
}

func (x *pageIndex) addColumn(order page.Order, pages []block.Page) {
	c := &x.columns
	outer := c.Begin(0)
	c.List(1, thrift.True, len(pages))
	for i := range pages {
		null := byte(2) // false
		if empty(&pages[i]) {
			null = thrift.True
		}
		c.B = append(c.B, null)
	}
	c.List(2, thrift.Binary, len(pages))
	for i := range pages {
		c.Element(pages[i].Min)
	}
	c.List(3, thrift.Binary, len(pages))
	for i := range pages {
		c.Element(pages[i].Max)
	}
	c.Number(4, thrift.I32, boundaryOrder(order, pages))
	c.List(5, thrift.I64, len(pages))
	for i := range pages {
		c.B = binary.AppendVarint(c.B, int64(pages[i].Nulls))
	}
	if order.Floating() { // every page has bounds, so it has no NaN
		c.List(8, thrift.I64, len(pages))
		c.B = append(c.B, make([]byte, len(pages))...)
	}
	c.End(outer)
}

// boundaryOrder reports whether both minimum and maximum increase or decrease from page to page.
func boundaryOrder(order page.Order, pages []block.Page) int64 {
	var last *block.Page
	grow, shrink := true, true
	for i := range pages {
		p := &pages[i]
		if empty(p) {
			continue
		}
		if last != nil {
			lo, hi := order.Compare(last.Min, p.Min), order.Compare(last.Max, p.Max)
			grow, shrink = grow && lo <= 0 && hi <= 0, shrink && lo >= 0 && hi >= 0
		}
		last = p
	}
	switch {
	case last == nil:
		return unordered
	case grow:
		return ascending
	case shrink:
		return descending
	}
	return unordered
}
