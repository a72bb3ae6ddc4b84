package block

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Byte arrays that do not compress, such as hashes, images and encrypted values, have the same form in their pages as
// in a vector. So they are not copied into a Collected, but *located*: they are gathered from their pages.

// windows give positions of 32 bits to the bytes of pages that are not adjacent in memory. Each window has windowBytes
// positions, and each page begins a new one. The slice of a window reaches to the end of its page.
type windows [][]byte

const (
	windowBits  = 14
	windowBytes = 1 << windowBits
	maxWindows  = 1 << (32 - windowBits)
)

// at returns the rest of a page from a position on.
func (w windows) at(pos uint32) []byte { return w[pos>>windowBits][pos%windowBytes:] }

// locates reports whether the values of chunks can be gathered from their pages.
func (e *Encoder) locates(chunks []*Chunk) bool {
	if !e.plain || e.width > 0 || e.maxRep > 0 {
		return false
	}
	n := 0
	for _, c := range chunks {
		for i := range c.Pages {
			p := &c.Pages[i]
			if c.Codec != page.None || p.Dictionary || p.Encoding != parquet.Encodings.Plain {
				return false
			}
			n += len(p.Bytes)/windowBytes + 1
		}
	}
	return n <= maxWindows
}

// locate appends the rows of a chunk to c, which then refers to its pages. It checks what DecodeChunk checks.
func (e *Encoder) locate(c *Collected, d *page.Decoder, chunk *Chunk) error {
	locatePage := func(h *page.Header, stored []byte, v *vector.Vector) error {
		first := len(v.Values.Pos)
		if err := d.Locate(h, stored, v); err != nil {
			return err
		}
		base, pos := uint32(len(c.pages))<<windowBits, v.Values.Pos[first:]
		for i := range pos {
			pos[i] += base
		}
		for at := 0; at < len(stored); at += windowBytes {
			c.pages = append(c.pages, stored[at:])
		}
		return nil
	}
	return decodePages(d, locatePage, e.leaf, chunk, &c.vec, func() error { return nil })
}

const (
	// locatedRows is how many rows gatherLocated takes at a time. Their positions are read first, in a loop in which the
	// processor waits for many of them together.
	locatedRows = 512
	// locatedAhead is how many rows in advance a value is prefetched.
	locatedAhead = 12
	// lineBytes is added to the bytes that are prefetched, because few values begin at the start of a cache line.
	lineBytes = 48
)

// gatherLocated is gatherArrays for located values. It makes the same pages.
func (e *Encoder) gatherLocated(o *Open, rows []uint32) int {
	rows = rows[:min(len(rows), locatedRows, max(maxPageRows-o.pageRows, 0))]
	s := e.workspace()
	s.places = slices.Grow(s.places[:0], len(rows))[:len(rows)]
	places := s.places
	gather(places, e.batch.pos, rows)
	pages, def := e.batch.pages, e.batch.def
	buf := o.vals
	n, present := 0, 0
	for ; n < len(rows); n++ {
		if next := n + locatedAhead; next < len(places) {
			prefetch(unsafe.SliceData(pages.at(places[next])), e.batch.ahead)
		}
		if len(def) > 0 && def[rows[n]] != e.maxDef {
			continue
		}
		value := pages.at(places[n])
		size := 4 + int(binary.LittleEndian.Uint32(value))
		if len(buf)+size > e.o.PageBytes && o.pageRows+n > 0 {
			break
		}
		if cap(buf)-len(buf) < size+wide {
			buf = e.room(o, buf, size)
		}
		buf = append(buf, value[:size]...)
		present++
	}
	o.vals = buf
	e.gatherLevels(o, rows[:n], present)
	return n
}
