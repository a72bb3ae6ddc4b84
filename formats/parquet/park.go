package parquet

import (
	"fmt"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// pagePlace is the position in the file of a page that was decoded into LeafReader.buf.
type pagePlace struct {
	at    int64 // file offset of its header
	seen  int64 // level entries in the pages before it
	pages int   // number of pages before it
	start int   // of its slots in buf; negative if the first slots were removed from buf
}

// forget adjusts the places after the first slots of buf were removed, and drops the pages that end there.
func (r *LeafReader) forget(slots int) {
	for i := range r.places {
		r.places[i].start -= slots
	}
	for len(r.places) > 1 && r.places[1].start <= 0 {
		r.places = append(r.places[:0], r.places[1:]...)
	}
}

// HeldBytes returns approximately how much memory the reader keeps between calls.
func (r *LeafReader) HeldBytes() int64 {
	n := int64(cap(r.src.buf)) + r.dec.HeldBytes()
	for _, v := range []*vector.Vector{&r.buf, &r.kept} {
		n += int64(cap(v.Def) + cap(v.Rep) + cap(v.Values.Data) + 4*cap(v.Values.Pos) + 4*cap(v.Values.Codes))
	}
	return n + 4*int64(cap(r.starts[0])+cap(r.starts[1]))
}

// keptLongBytes is the size up to which ReleaseAll keeps a long page. Otherwise the millions of slots that such a page
// has in a few bytes would be decoded again after each pause.
const keptLongBytes = 16 << 10

// ReleaseAll releases all memory of the reader, except a few kilobytes. Vectors that it returned become invalid. If it
// was in the middle of a page, the next call of Next may decode that page again.
func (r *LeafReader) ReleaseAll() {
	if r.err != nil || r.parked.is {
		return
	}
	if n, inLong := r.dec.LongBytes(); inLong && n <= keptLongBytes {
		r.keepOnlyPage()
		return
	}
	p := parked{is: true, place: r.place()}
	if more := r.buf.NumLevels() > r.taken || r.dec.Left() > 0; more && len(r.places) > 0 {
		r.forget(r.taken)
		p.place = r.places[0]
	}
	*r = LeafReader{file: r.file, rg: r.rg, leaf: r.leaf, col: r.col, rowsLeft: r.rowsLeft, parked: p,
		skipped: r.skipped}
}

// keepOnlyPage releases all memory except that of the current page, and of its slots that were not returned yet.
func (r *LeafReader) keepOnlyPage() {
	r.keepOnlyUnread()
	r.src.goTo(r.place())
	r.ReleaseBuffers()
}

// keepOnlyUnread leaves the slots that were returned to those who still use them.
func (r *LeafReader) keepOnlyUnread() {
	var rest vector.Vector
	r.buf.Tail(&rest, r.taken)
	r.forget(r.taken)
	r.buf, r.taken = rest, 0
	r.views, r.starts = nil, [2][]uint32{}
}

// place returns the position of the next page.
func (r *LeafReader) place() pagePlace {
	return pagePlace{at: r.src.base + int64(r.src.from), seen: r.src.seen, pages: r.src.pages, start: r.buf.NumLevels()}
}

// parked is the position at which a reader without memory continues.
type parked struct {
	is    bool
	place pagePlace
}

// unpark opens the column chunk again and decodes the slots of the current page that were returned already.
func (r *LeafReader) unpark() error {
	p := r.parked.place
	begun := max(-p.start, 0)
	r.parked = parked{}
	r.buf.SetLeaf(r.col)
	if err := r.open(); err != nil {
		return err
	}
	if p.pages > 0 { // the first page may be a dictionary
		h, size, err := r.src.peek()
		if err != nil {
			return err
		}
		if h.Type == page.Dictionary {
			body, err := r.src.body(&h, size)
			if err != nil {
				return err
			}
			if err := r.dec.Dictionary(&h, body); err != nil {
				return fmt.Errorf("page 0: %w", err)
			}
		}
		r.src.goTo(p)
	}
	for r.buf.NumLevels() < begun {
		begun -= r.buf.NumLevels()
		r.dropDecoded()
		if !r.hasMore() {
			return fmt.Errorf("page %d ends %d values too early", p.pages, begun)
		}
		if err := r.page(min(begun, stepSlots)); err != nil {
			return err
		}
	}
	r.taken = begun
	return nil
}

// goTo continues at another page.
func (s *pageSource) goTo(p pagePlace) {
	s.base = p.at
	s.from = 0
	s.to = 0
	s.last = 0
	s.seen, s.pages = p.seen, p.pages
}
