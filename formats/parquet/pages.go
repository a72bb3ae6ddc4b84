package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// windowBytes is how much of a column chunk is read with one call and kept in memory, unless a page is larger.
const windowBytes = 1 << 20

// takenBytes is the same for windows that the caller keeps. They are larger because a page that crosses the end of a
// window is copied to the next one.
const takenBytes = 2 << 20

// footerPadding is how far column chunks of parquet-mr before 1.2.9 may extend beyond the length in their footer
// (PARQUET-816): that length lacks the header of the dictionary page.
const footerPadding = 100

// pageSource reads the pages of one column chunk, window by window, and checks every number in their headers that a
// decoder relies on.
type pageSource struct {
	file   *File
	leaf   *schema.Column
	end    int64 // of the chunk in the file
	limit  int   // of a page after decompression
	values int64 // number of level entries in all pages
	newer  bool  // the footer lists an encoding that Sluice lacks, so such a page is not damaged

	buf   []byte // window; buf[from:to] was read from the file and not returned yet
	base  int64  // file offset of buf[0]
	last  int    // where the header of the last page begins
	from  int
	to    int
	seen  int64 // level entries in the pages so far
	pages int
	empty bool // a data page without values was passed over

	headersOnly bool // most pages are skipped, so the window is small

	// take, if set, allocates every window with room for n bytes. The caller keeps the windows.
	take func(n int) []byte
}

// open starts at the first page of a chunk that has values. It reuses the window of the previous chunk.
func (s *pageSource) open(f *File, rg, leaf int) error {
	info := &f.groups[rg].Leaves[leaf]
	chunk := &f.meta.groups[rg].chunks[leaf]
	start, err := f.checkRange(chunk)
	if err != nil {
		return err
	}
	end := start + info.Compressed
	if f.meta.padded {
		end = min(end+footerPadding, f.dataEnd)
	}
	*s = pageSource{file: f, leaf: f.meta.schema.Column(leaf), base: start, end: end, values: info.NumValues,
		newer: chunk.newer, buf: s.buf}
	// Some writers store a wrong uncompressed size, so a page may also be as large as its compressed size explains.
	// Chunks that compress even better are small enough for the added constant.
	s.limit = int(min(page.MaxBytes, max(info.Uncompressed, 64*info.Compressed)+(1<<20)))
	return nil
}

// rest releases the window if all of it was returned.
func (s *pageSource) rest() {
	if s.take == nil && s.from == s.to {
		s.base += int64(s.from)
		s.buf = nil
		s.last = 0
		s.from = 0
		s.to = 0
	}
}

// hasAll reports whether the window has the end of the chunk. Its bytes then stay in their place.
func (s *pageSource) hasAll() bool { return s.base+int64(s.to) == s.end }

// left returns the number of level entries in the pages that were not read yet.
func (s *pageSource) left() int64 { return s.values - s.seen }

// next returns the next page and its stored body. There must be level entries left.
func (s *pageSource) next() (page.Header, []byte, error) {
	h, n, err := s.peek()
	if err != nil {
		return h, nil, err
	}
	body, err := s.body(&h, n)
	return h, body, err
}

// peek returns the header of the next page and its size, without advancing past it. It passes over data pages without
// values, which pyarrow sometimes writes, and over index pages, which the format defines and no writer uses.
func (s *pageSource) peek() (page.Header, int, error) {
	for {
		h, n, err := s.header()
		if err != nil {
			return h, 0, err
		}
		if err := s.check(&h, n); err != nil {
			return h, 0, fmt.Errorf("page %d: %w", s.pages, err)
		}
		if h.Type == page.Dictionary || (h.Type != page.Index && h.NumValues > 0) {
			return h, n, nil
		}
		if err := s.need(n + h.Compressed); err != nil {
			return h, 0, err
		}
		s.from += n + h.Compressed
		s.empty = s.empty || h.Type != page.Index
	}
}

// body advances past the next page, whose header has n bytes, and returns its stored body. That is valid until the next
// page is read, unless the caller keeps the windows.
func (s *pageSource) body(h *page.Header, n int) ([]byte, error) {
	if err := s.need(n + h.Compressed); err != nil {
		return nil, err
	}
	body := s.buf[s.from+n : s.from+n+h.Compressed]
	if err := page.CheckCRC(h, body); err != nil {
		return nil, s.damaged(err)
	}
	s.last = s.from
	s.skipPage(h, n)
	return body, nil
}

// damaged explains a wrong CRC of the next page. The error may be nil.
func (s *pageSource) damaged(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("page %d: %w; the file is damaged", s.pages, err)
}

// header parses the header at the start of the unread part of the window.
func (s *pageSource) header() (h page.Header, n int, err error) {
	// Nearly all headers are short; only statistics make a header long.
	for want := headerWindowBytes; ; want *= 16 {
		want = min(want, page.MaxHeaderBytes)
		if err := s.atMost(want); err != nil {
			return h, 0, err
		}
		h, n, err = page.ParseHeader(s.buf[s.from:min(s.to, s.from+want)])
		if err == nil || !errors.Is(err, page.ErrShort) || s.to-s.from < want || want == page.MaxHeaderBytes {
			break
		}
	}
	if err != nil {
		return h, 0, fmt.Errorf("page %d, after %d of %d values: %w", s.pages, s.seen, s.values, err)
	}
	return h, n, nil
}

// check compares the numbers in a header of n bytes with the remaining size of the chunk.
func (s *pageSource) check(h *page.Header, n int) error {
	room := s.end - s.base - int64(s.from+n)
	switch {
	case int64(h.Compressed) > room:
		return fmt.Errorf("a page of %d bytes does not fit in the %d bytes left of its column chunk", h.Compressed, room)
	case h.Uncompressed > s.limit:
		return fmt.Errorf("a page of %d bytes uncompressed is above the limit of %d", h.Uncompressed, s.limit)
	case h.Type == page.Index:
		return nil
	case s.newer && isNewer(h.Encoding):
		return unsupported(h.Encoding)
	case h.Type == page.Dictionary && s.pages > 0:
		return errors.New("a dictionary page is not the first page of its column chunk")
	case h.Type == page.Dictionary:
		return checkDictionary(s.leaf, h)
	case int64(h.NumValues) > s.left():
		return fmt.Errorf("it holds %d values where %d of %d are left", h.NumValues, s.left(), s.values)
	}
	return nil
}

// unsupported returns the error for a valid page that Sluice cannot decode. With ReasonInput, a job could skip its file
// as damaged.
func unsupported(e parquet.Encoding) error {
	name := e.String()
	if strings.HasPrefix(name, "<") { // the library does not know it either
		name = fmt.Sprintf("number %d", int(e))
	}
	return model.Failf(model.ReasonUser, "Sluice cannot read the Parquet encoding %s: write the file again without it, "+
		"or leave the column out with --select", name)
}

// checkDictionary compares the number of entries with the smallest size that they can have in PLAIN form.
func checkDictionary(leaf *schema.Column, h *page.Header) error {
	if leaf.PhysicalType() == parquet.Types.Boolean {
		return errors.New("a boolean column has a dictionary page")
	}
	smallest := cmp.Or(vector.Width(leaf), 4) // a byte array has at least its length
	if h.NumValues > h.Uncompressed/smallest {
		return fmt.Errorf("a dictionary of %d entries does not fit in %d bytes", h.NumValues, h.Uncompressed)
	}
	return nil
}

// need fills the window with the next n bytes, and returns an error if the chunk is shorter.
func (s *pageSource) need(n int) error {
	if err := s.atMost(n); err != nil {
		return err
	}
	if s.to-s.from < n {
		return fmt.Errorf("its pages end after %d of %d values; the file is truncated or corrupt", s.seen, s.values)
	}
	return nil
}

// atMost fills the window with the next n bytes, or with the rest of the chunk if that is shorter.
func (s *pageSource) atMost(n int) error {
	if s.to-s.from >= n || s.hasAll() {
		return nil
	}
	// The unread part moves to the start of the window, or of a larger window if needed.
	window := windowBytes
	switch {
	case s.take != nil:
		window = takenBytes
	case s.headersOnly:
		window = headerWindowBytes
	}
	size := min(int64(max(n, window)), s.end-s.base-int64(s.from))
	switch {
	case s.take != nil:
		next := s.take(int(size))[:size]
		copy(next, s.buf[s.from:s.to])
		s.buf = next
	case int64(cap(s.buf)) < size:
		bigger := make([]byte, size)
		copy(bigger, s.buf[s.from:s.to])
		s.buf = bigger
	default:
		s.buf = s.buf[:cap(s.buf)]
		copy(s.buf, s.buf[s.from:s.to])
	}
	s.base += int64(s.from)
	s.from, s.to = 0, s.to-s.from
	if err := s.file.readAt(s.buf[s.to:size], s.base+int64(s.to)); err != nil {
		return err
	}
	s.to = int(size)
	return nil
}
