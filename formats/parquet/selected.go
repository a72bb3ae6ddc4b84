package parquet

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/inputerr"
)

// sparseRows is the number of rows for each wanted one from which picking is faster than decoding all of them.
const sparseRows = 8

// Select sets dst to some rows of the chunk, indexed. rows are their numbers in the row group; they ascend, also from
// call to call. Pages without such a row are not decoded. last states that no call follows. The dictionary of dst
// belongs to the reader, and vectors that Next has returned become invalid.
func (r *LeafReader) Select(dst *vector.Vector, rows []uint32, last bool) error {
	if r.err != nil {
		return r.err
	}
	dst.SetLeaf(r.col)
	if err := r.selectRows(dst, rows, last); err != nil {
		r.err = inputFailure(r.file.where(r.rg, r.leaf), err)
		return r.err
	}
	dst.Index()
	if last {
		return r.Close()
	}
	return nil
}

func (r *LeafReader) selectRows(dst *vector.Vector, rows []uint32, last bool) (err error) {
	defer inputerr.RecoverInto(&err, "decoding the column")
	if len(rows) > 0 && (rows[0] < r.row() || int64(rows[len(rows)-1]-r.row()) >= r.rowsLeft) {
		return fmt.Errorf("internal error: rows %d to %d requested at row %d", rows[0], rows[len(rows)-1], r.row())
	}
	if r.parked.is {
		err = r.unpark()
	}
	for len(rows) > 0 && err == nil {
		var n int
		if r.col.MaxRepetitionLevel() > 0 {
			n, err = r.selectLists(dst, rows)
		} else {
			n, err = r.selectFlat(dst, rows)
		}
		rows = rows[n:]
	}
	if err != nil || !last {
		return err
	}
	return r.checkRest()
}

// row returns the number of the next row.
func (r *LeafReader) row() uint32 { return uint32(r.file.groups[r.rg].Rows - r.rowsLeft) }

// within returns the wanted rows among the next n.
func (r *LeafReader) within(rows []uint32, n int) []uint32 {
	count, _ := slices.BinarySearch(rows, r.row()+uint32(r.upToLast(rows, n)))
	return rows[:count]
}

// upToLast returns how many of the next n rows are not after the last wanted one.
func (r *LeafReader) upToLast(rows []uint32, n int) int {
	return min(n, int(rows[len(rows)-1]-r.row())+1)
}

// areSparse reports whether few of the next n rows are wanted.
func (r *LeafReader) areSparse(rows []uint32, n int) bool {
	return len(r.within(rows, n))*sparseRows <= r.upToLast(rows, n)
}

// selectDecoded decodes up to n rows, appends the wanted ones, and returns their number.
func (r *LeafReader) selectDecoded(dst *vector.Vector, rows []uint32, n int) (int, error) {
	first, some := r.row(), r.within(rows, n)
	if err := r.next(r.upToLast(rows, n)); err != nil || len(some) == 0 {
		return 0, err
	}
	dst.AppendRows(&r.views[r.turn], some, first)
	return len(some), nil
}

// selectFlat takes one step towards the wanted rows of a leaf that is not repeated. It returns how many it appends.
func (r *LeafReader) selectFlat(dst *vector.Vector, rows []uint32) (int, error) {
	if n := r.buf.NumLevels() - r.taken; n > 0 {
		return r.selectDecoded(dst, rows, n)
	}
	r.dropDecoded()
	left := r.dec.Left()
	n := r.upToLast(rows, min(left, stepSlots))
	switch {
	case left == 0:
		return 0, r.approachPage(rows)
	case int(rows[0]-r.row()) >= left:
		r.rowsLeft -= int64(left)
		return 0, r.inPage(r.dec.Leave())
	case !r.dec.CanPick() || !r.areSparse(rows, n):
		return 0, r.page(n)
	}
	some := r.within(rows, n)
	err := r.dec.Pick(dst, some, r.row(), n)
	r.rowsLeft -= int64(n)
	r.forget(n)
	return len(some), r.inPage(err)
}

// dropDecoded empties buf. No caller has a view of it, so the next page can use the memory while it is in the cache.
func (r *LeafReader) dropDecoded() {
	r.forget(r.buf.NumLevels())
	r.buf.Reset()
	r.taken = 0
}

// approachPage skips, opens or decodes the next page, depending on how many of its rows are wanted.
func (r *LeafReader) approachPage(rows []uint32) error {
	if !r.hasMore() {
		return r.endsEarly()
	}
	h, size, err := r.src.peek()
	switch {
	case err != nil:
		return err
	case h.Type != page.Dictionary && int(rows[0]-r.row()) >= h.NumValues:
		r.skipPage(&h, size)
		r.rowsLeft -= int64(h.NumValues)
		return nil
	case !r.dec.Picks(&h) || !r.areSparse(rows, h.NumValues):
		return r.page(stepSlots)
	}
	r.places = append(r.places, r.place())
	body, err := r.src.body(&h, size)
	if err != nil {
		return err
	}
	return r.inPage(r.dec.Open(&h, body))
}

func (r *LeafReader) endsEarly() error {
	return fmt.Errorf("it ends before its row group, which has %d rows", r.file.groups[r.rg].Rows)
}

// skipPage passes over the next page. More such pages are likely, so a local file is then read page by page.
func (r *LeafReader) skipPage(h *page.Header, size int) {
	r.src.skipPage(h, size)
	r.src.headersOnly = !r.file.Remote()
	r.skipped = true
}

// selectLists appends the next wanted row of a repeated leaf, and those that are decoded with it. It returns their
// number.
func (r *LeafReader) selectLists(dst *vector.Vector, rows []uint32) (int, error) {
	if err := r.skipLists(int(rows[0] - r.row())); err != nil {
		return 0, err
	}
	return r.selectDecoded(dst, rows, max(countRows(r.buf.Rep[r.taken:])-1, 1)) // the last row may be incomplete
}

// countRows returns how many rows begin in some repetition levels.
func countRows(rep []uint8) int { return bytes.Count(rep, []byte{0}) }

// skipLists passes over n rows of a repeated leaf. A row can continue in the next page, so it searches the beginning of
// the row that follows them.
func (r *LeafReader) skipLists(n int) error {
	if n == 0 {
		return nil
	}
	if r.row() == 0 { // decoding checks that the chunk begins with a row
		if err := r.next(1); err != nil {
			return err
		}
		n--
	}
	r.rowsLeft -= int64(n)
	for {
		decoded := countRows(r.buf.Rep[r.taken:])
		if decoded > n {
			break
		}
		r.dropDecoded()
		skipped, err := r.skipListPages(n - decoded)
		if err != nil {
			return err
		}
		n -= decoded + skipped
		if !r.hasMore() {
			return r.endsEarly()
		}
		if err := r.page(stepSlots); err != nil {
			return err
		}
	}
	r.taken += startOfRow(r.buf.Rep[r.taken:], n)
	return nil
}

// startOfRow returns where a row begins, counting those that begin in some repetition levels.
func startOfRow(rep []uint8, row int) (at int) {
	for row > 0 { // a row has at least one slot
		at, row = at+row, row-countRows(rep[at:at+row])
		at += bytes.IndexByte(rep[at:], 0)
	}
	return at + bytes.IndexByte(rep[at:], 0)
}

// skipListPages passes over pages in which at most n rows begin, and returns how many rows do. Only the levels tell
// that, so they are read if a page with lists of the mean length could be skipped.
func (r *LeafReader) skipListPages(n int) (skipped int, _ error) {
	rowsPerSlot := float64(r.file.groups[r.rg].Rows) / float64(r.src.values)
	for r.dec.Left() == 0 && r.hasMore() {
		h, size, err := r.src.peek()
		if err != nil || float64(h.NumValues)*rowsPerSlot > float64(n-skipped) {
			return skipped, err
		}
		stored, err := r.src.checkedBody(&h, size)
		if err != nil {
			return skipped, err
		}
		rows := 0
		ok, err := r.dec.Repetitions(&h, stored, stepSlots, func(rep []uint8) { rows += countRows(rep) })
		if err != nil {
			return skipped, fmt.Errorf("page %d: %w", r.src.pages, err)
		}
		if !ok || skipped+rows > n {
			break
		}
		r.skipPage(&h, size)
		skipped += rows
	}
	return skipped, nil
}

// checkRest finds the damage to the returned rows that only shows after them. The checksum of a codec is at the end of
// its page. And a wrong count in the header of a skipped page would shift all later rows, so the counts must add up.
func (r *LeafReader) checkRest() error {
	if err := r.inPage(r.dec.Leave()); err != nil {
		return err
	}
	for r.skipped && r.hasMore() {
		h, size, err := r.src.peek()
		if err != nil {
			return err
		}
		r.skipPage(&h, size)
	}
	return nil
}
