package parquet

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/inputerr"
)

// LeafReader reads one column chunk after another and reuses its buffers. The zero value is ready for Open. It must not
// be used concurrently.
type LeafReader struct {
	file     *File
	rg, leaf int
	col      *schema.Column
	src      pageSource
	dec      page.Decoder

	rowsLeft int64
	// buf has the decoded pages; the slots before taken were returned already. The slots that were returned last may be
	// in kept.
	buf, kept vector.Vector
	taken     int
	// views are the two vectors that Next returns alternately. starts are the positions where their rows begin, if the
	// leaf is repeated.
	views  *[2]vector.Vector
	starts [2][]uint32
	turn   int
	err    error // every later call returns it again

	places  []pagePlace // of the pages in buf; see Park
	parked  parked
	skipped bool         // Select has passed over a page
	copier  *page.Copier // during NextCopying; otherwise nil
}

// ReadLeaf opens column chunk leaf of row group rg in a new reader.
func (f *File) ReadLeaf(rg, leaf int) (*LeafReader, error) {
	r := new(LeafReader)
	return r, r.Open(f, rg, leaf)
}

// Open starts column chunk leaf of row group rg of f, whatever the state of the reader. Several readers of one file may
// be used concurrently.
func (r *LeafReader) Open(f *File, rg, leaf int) error {
	if rg < 0 || rg >= len(f.groups) || leaf < 0 || leaf >= f.meta.schema.NumColumns() {
		r.err = inputFailure(f.name, fmt.Errorf("there is no column %d in row group %d", leaf, rg))
		return r.err
	}
	r.file = f
	r.rg = rg
	r.leaf = leaf
	r.col = f.meta.schema.Column(leaf)
	r.rowsLeft = f.groups[rg].Rows
	r.err = nil
	r.taken = 0
	r.places = r.places[:0]
	r.parked, r.skipped = parked{}, false
	r.buf.SetLeaf(r.col)
	if err := r.open(); err != nil {
		r.err = inputFailure(f.where(rg, leaf), err)
	}
	return r.err
}

func (r *LeafReader) open() (err error) {
	defer inputerr.RecoverInto(&err, "opening the column")
	info := &r.file.groups[r.rg].Leaves[r.leaf]
	r.dec.Quirks = r.file.meta.quirks
	r.dec.Reset(r.col, page.Codec(info.Codec))
	if info.AllDict {
		r.dec.AllCoded(info.NumValues - max(info.NullCount, 0))
	}
	if info.NumValues == 0 {
		r.src = pageSource{buf: r.src.buf}
		return nil
	}
	return r.src.open(r.file, r.rg, r.leaf)
}

// Next returns the next min(maxRows, rows left) rows, indexed. The error is io.EOF if no rows are left; other errors
// never have io.EOF in their chain. The vector belongs to the reader. It is valid until the second next call of Next,
// or until Open. Later calls return an error again.
func (r *LeafReader) Next(maxRows int) (*vector.Vector, error) {
	if r.err != nil {
		return nil, r.err
	}
	if r.rowsLeft == 0 {
		r.err = io.EOF
		return nil, io.EOF
	}
	if err := r.next(maxRows); err != nil {
		r.err = inputFailure(r.file.where(r.rg, r.leaf), err)
		return nil, r.err
	}
	return &r.views[r.turn], nil
}

// NextCopying is Next for a leaf that is not repeated. c, which may be nil, copies the pages that are decoded, and is
// closed. They can have later rows than the result.
func (r *LeafReader) NextCopying(maxRows int, c *page.Copier) (*vector.Vector, error) {
	if c != nil {
		defer c.Close()
	}
	r.copier = c
	defer func() { r.copier = nil }()
	return r.Next(maxRows)
}

func (r *LeafReader) next(maxRows int) (err error) {
	defer inputerr.RecoverInto(&err, "decoding the column")
	if maxRows <= 0 {
		return fmt.Errorf("internal error: %d rows requested", maxRows)
	}
	if r.parked.is {
		if err := r.unpark(); err != nil {
			return err
		}
	}
	n := int(min(int64(maxRows), r.rowsLeft))
	if r.views == nil {
		r.views = new([2]vector.Vector)
	}
	r.turn ^= 1
	view := &r.views[r.turn]
	slots := n
	if r.col.MaxRepetitionLevel() > 0 {
		slots, err = r.decodeRepeated(n)
	} else {
		err = r.decodeFlat(n)
	}
	if err != nil {
		return err
	}
	r.buf.View(view, r.taken, r.taken+slots)
	view.Rows = n
	if r.col.MaxRepetitionLevel() > 0 {
		view.SetStarts(r.starts[r.turn])
	}
	r.taken += slots
	r.rowsLeft -= int64(n)
	return nil
}

// hasMore reports whether the chunk has slots that were not decoded yet.
func (r *LeafReader) hasMore() bool { return r.src.left() > 0 || r.dec.Left() > 0 }

// stepSlots is how many slots of a page that is decoded in parts are decoded at a time to search or skip rows.
const stepSlots = 16 << 10

// decodeFlat decodes pages until buf has n rows that were not returned yet. A row is one level here.
func (r *LeafReader) decodeFlat(n int) error {
	for r.buf.NumLevels() < r.taken+n {
		missing := r.taken + n - r.buf.NumLevels()
		if !r.hasMore() {
			return fmt.Errorf("it ends %d rows before its row group, which has %d", missing, r.file.groups[r.rg].Rows)
		}
		if err := r.page(missing); err != nil {
			return err
		}
	}
	for r.copier.Undecided() && r.hasMore() && r.src.seen < r.copier.To {
		if err := r.page(stepSlots); err != nil {
			return err
		}
	}
	return nil
}

// decodeRepeated decodes pages until buf has n whole rows that were not returned yet, and returns how many slots they
// have. A row ends where the next row begins, so it reads up to that row or to the end of the chunk.
func (r *LeafReader) decodeRepeated(n int) (slots int, err error) {
	starts := r.starts[r.turn][:0]
	defer func() { r.starts[r.turn] = starts }()
	for len(starts) <= n {
		if r.taken+slots == len(r.buf.Rep) && !r.hasMore() {
			break
		}
		if r.taken+slots == len(r.buf.Rep) {
			if err := r.page(stepSlots); err != nil {
				return 0, err
			}
		}
		rep := r.buf.Rep[r.taken:]
		if len(rep) > 0 && rep[0] != 0 {
			return 0, errors.New("its first row does not begin at repetition level 0")
		}
		starts, slots = kernel.AppendStarts(starts, rep, slots, n+1), len(rep)
	}
	rows := r.file.groups[r.rg].Rows
	switch {
	case len(starts) < n:
		return 0, fmt.Errorf("it holds %d rows but its row group %d", rows-r.rowsLeft+int64(len(starts)), rows)
	case len(starts) == n:
		starts = append(starts, uint32(slots))
	case int64(n) == r.rowsLeft:
		return 0, fmt.Errorf("it holds more rows than its row group, which has %d", rows)
	}
	return int(starts[n]), nil
}

// page decodes the next page, or up to n more slots of a page that is decoded in parts. Slots that were returned
// before are not moved: the others are copied to the second buffer.
func (r *LeafReader) page(n int) error {
	if r.taken > 0 {
		r.continueIn(&r.kept)
	}
	if r.dec.Left() > 0 {
		return r.inPage(r.dec.More(&r.buf, n))
	}
	r.places = append(r.places, r.place())
	h, size, err := r.src.peek()
	if err != nil {
		return err
	}
	if r.dec.IsLarge(&h) && !r.copier.MayCopy(&r.dec, &h, r.src.seen) {
		return r.beginLarge(&h, size, n)
	}
	body, err := r.src.body(&h, size)
	switch {
	case err != nil:
		return err
	case h.Type == page.Dictionary:
		return r.inPage(r.copier.Dictionary(&r.dec, &h, body, r.src.hasAll()))
	}
	return r.inPage(r.copier.Begin(&r.dec, &h, body, &r.buf, n, r.src.seen-int64(h.NumValues)))
}

// beginLarge decodes up to n slots of the next page, which the decoder reads from the file as it needs it.
func (r *LeafReader) beginLarge(h *page.Header, size, n int) error {
	stored, err := r.src.checkedBody(h, size)
	if err != nil {
		return err
	}
	r.src.skipPage(h, size)
	r.copier.Pass()
	if err := r.dec.OpenLarge(h, stored); err != nil {
		return r.inPage(err)
	}
	return r.inPage(r.dec.More(&r.buf, n))
}

// inPage adds the number of the current page to an error, which may be nil.
func (r *LeafReader) inPage(err error) error {
	if err != nil {
		return fmt.Errorf("page %d: %w", r.src.pages-1, err)
	}
	return nil
}

// Exchange gives the memory of the vector that Next has returned to spare, and continues in the memory of spare. The
// slots of that vector then stay valid as long as spare does; its dictionary does not. Exchange returns false, and does
// nothing, if it would copy more slots than the vector has.
func (r *LeafReader) Exchange(spare *vector.Vector) bool {
	if r.views == nil || r.buf.NumLevels()-r.taken > r.views[r.turn].NumLevels() {
		return false
	}
	r.continueIn(spare)
	return true
}

// continueIn copies the slots that were not returned yet to another vector, and exchanges it with buf.
func (r *LeafReader) continueIn(other *vector.Vector) {
	r.buf.Tail(other, r.taken)
	r.forget(r.taken)
	r.buf, *other = *other, r.buf
	r.taken = 0
}

// ReleaseBuffers releases the memory that is only needed for decoding, until another page is decoded. Returned vectors
// remain valid.
func (r *LeafReader) ReleaseBuffers() {
	if r.dec.InLarge() { // to begin such a page again takes so long that as many as possible should stay open
		r.keepOnlyUnread()
	}
	r.src.rest()
	r.dec.ReleaseBuffers()
	r.kept = vector.Vector{}
}

// Close ends the reading of a chunk. The reader may be opened again.
func (r *LeafReader) Close() error {
	r.err = errClosed
	return nil
}

var errClosed = errors.New("the reader is closed")
