package page

import (
	"hash/crc32"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page/snappy"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
)

// Sizes of the values of a page that is copied. The header and the entry in the page index make a smaller page too
// expensive, and readers hold a larger one in memory for too long.
const (
	minCopiedBytes = 8 << 10
	maxCopiedBytes = 4 << 20
)

// Copied is a PLAIN data page of version 1 that was made without an encoder. Only its stored values come from the
// input. Its header, CRC, counts and bounds are new, and follow from the decoded values.
type Copied struct {
	First       int64 // number of its first row in the column chunk of the input
	Rows, Nulls int
	Codec       Codec
	// Bytes has the header, which has HeaderLen bytes, and the stored body. It comes from CopyRules.Buffers.
	Bytes     []byte
	HeaderLen int
	BodyBytes int // before compression
	// Min and Max are the results of MinMax.
	Min, Max []byte
	Sketch   *Sketch // see CopyRules.Sketches
	NaNs     NaNs
}

// CopyRules describe the column chunks that copied pages become a part of. Their leaf is not repeated and not boolean,
// and has the width and the levels of the leaf that is read.
type CopyRules struct {
	Codec Codec
	// MaxStored is the compression ratio above which a page is made without compression.
	MaxStored float64
	Order     Order
	Buffers   *memory.Buffers
	// LargeBytes is the size up to which PLAIN pages are copied although they are large, and are then decoded as a whole.
	LargeBytes int
	// Sketches gives the pages a sketch. It is set when the first page is accepted, because many columns accept none.
	Sketches atomic.Bool
}

// Copier decodes the pages of a column chunk, and makes new pages of the stored bytes of two kinds of them:
//
//   - A PLAIN page is valid in any column chunk of its leaf and its codec. In version 2, its levels are spliced in.
//   - A dictionary whose codes are 0, 1, 2, ... has the values of the first rows in PLAIN form. Only their levels are
//     missing; see Codec.Splice.
//
// A Copier is used for one step of reading, between which the vector only grows. With a nil Copier, pages are only
// decoded.
type Copier struct {
	*CopyRules
	// From and To are the rows of the chunk within which a page must begin and end.
	From, To int64
	// Pages are the results, in the order of their rows. The caller owns their bytes.
	Pages []Copied

	dict candidate
	room *copyRoom // nil before it is needed
}

// candidate is a dictionary whose codes were 0, 1, 2, ... in all pages so far. Its values are nil if there is none.
type candidate struct {
	stored, values []byte
	codes          int // that have occurred
}

// copyRoom is the memory of a Copier.
type copyRoom struct{ stored, levels, head []byte }

var copyRooms = sync.Pool{New: func() any { return new(copyRoom) }}

func (c *Copier) memory() *copyRoom {
	if c.room == nil {
		c.room = copyRooms.Get().(*copyRoom) //nolint:errcheck // the pool holds nothing else
	}
	return c.room
}

// Close releases the memory of the copier, except that of Pages.
func (c *Copier) Close() {
	if c.room != nil {
		copyRooms.Put(c.room)
	}
	c.room, c.dict = nil, candidate{}
}

// Undecided reports whether further pages must be decoded to know if the dictionary becomes a page.
func (c *Copier) Undecided() bool { return c != nil && c.dict.values != nil }

// Pass states that a page is decoded without the copier.
func (c *Copier) Pass() {
	if c != nil {
		c.dict = candidate{}
	}
}

// takes reports whether the codec and the size of a page are suitable.
func (c *Copier) takes(d *Decoder, h *Header) bool {
	if c == nil || (d.codec != c.Codec && d.codec != None) {
		return false
	}
	return h.Uncompressed >= minCopiedBytes && h.Uncompressed < max(maxCopiedBytes, c.LargeBytes)
}

// Dictionary is Decoder.Dictionary. stays reports that stored remains valid while the next pages are read.
func (c *Copier) Dictionary(d *Decoder, h *Header, stored []byte, stays bool) error {
	if !c.takes(d, h) || c.From > 0 {
		return d.Dictionary(h, stored)
	}
	d.seen = seen{wanted: true}
	defer func() { d.seen = seen{} }()
	if err := d.Dictionary(h, stored); err != nil || d.seen.extended {
		return err
	}
	if !stays {
		room := c.memory()
		room.stored = append(room.stored[:0], stored...)
		stored = room.stored
	}
	c.dict = candidate{stored: stored, values: d.seen.values}
	return nil
}

// MayCopy reports whether the place and the size of a page permit a copy. It begins at row first of its chunk. The
// caller must pass such a page to Begin, even if it is large.
func (c *Copier) MayCopy(d *Decoder, h *Header, first int64) bool {
	if c == nil || first < c.From || first+int64(h.NumValues) > c.To || d.isLong(h) {
		return false
	}
	return !d.IsLarge(h) || (h.Uncompressed < c.LargeBytes && c.takes(d, h))
}

// Begin is Decoder.Begin for a page that begins at row first of its chunk.
func (c *Copier) Begin(d *Decoder, h *Header, stored []byte, v *vector.Vector, n int, first int64) error {
	if c == nil {
		return d.Begin(h, stored, v, n)
	}
	dict := c.dict
	c.dict = candidate{}
	end := first + int64(h.NumValues)
	suitable := c.MayCopy(d, h, first)
	isCoded := h.Encoding == parquet.Encodings.RLEDict || h.Encoding == parquet.Encodings.PlainDict
	hasUsualLevels := d.maxDef == 0 || h.Type == DataV2 || h.DefEncoding == parquet.Encodings.RLE
	switch {
	case suitable && isCoded && dict.values != nil && end < int64(longLevels):
		return c.codes(d, h, stored, v, dict)
	case suitable && h.Encoding == parquet.Encodings.Plain && hasUsualLevels && c.takes(d, h):
		return c.plain(d, h, stored, v, first)
	}
	return d.Begin(h, stored, v, n)
}

// codes decodes a page of codes after a candidate. v has all rows of the chunk so far.
func (c *Copier) codes(d *Decoder, h *Header, stored []byte, v *vector.Vector, dict candidate) error {
	at := v.NumLevels()
	if err := d.Page(h, stored, v); err != nil {
		return err
	}
	var def []uint8
	if d.maxDef > 0 {
		def = v.Def[at:]
	}
	var ascend bool
	dict.codes, ascend = countUp(v.Values.Codes[at:], def, d.maxDef, dict.codes)
	switch {
	case !ascend:
	case dict.codes < d.dict.N:
		c.dict = dict
	default:
		p := Copied{Rows: v.NumLevels(), Nulls: v.NumLevels() - dict.codes}
		c.add(p, d.codec, c.levels(v.Def, p.Nulls, d.maxDef), dict.stored, len(dict.values), dict.values, d.width)
	}
	return nil
}

// countUp reports whether the codes of the slots with a value are next, next+1, ..., and returns the one that follows.
func countUp(codes []uint32, def []uint8, maxDef uint8, next int) (after int, ok bool) {
	want := uint32(next)
	if len(def) == 0 {
		for i, code := range codes {
			if code != want+uint32(i) {
				return 0, false
			}
		}
		return next + len(codes), true
	}
	def = def[:len(codes)]
	for i, code := range codes { // no branch depends on a null
		has := uint32(0)
		if def[i] == maxDef {
			has = 1
		}
		if (code^want)&-has != 0 {
			return 0, false
		}
		want += has
	}
	return int(want), true
}

// plain decodes a PLAIN page.
func (c *Copier) plain(d *Decoder, h *Header, stored []byte, v *vector.Vector, first int64) error {
	d.seen = seen{wanted: true}
	defer func() { d.seen = seen{} }()
	if err := d.Page(h, stored, v); err != nil || d.seen.extended || len(d.seen.values) < minCopiedBytes {
		return err
	}
	p := Copied{First: first, Rows: h.NumValues}
	var def []uint8
	if d.maxDef > 0 {
		def = v.Def[len(v.Def)-p.Rows:]
		p.Nulls = p.Rows - vector.CountPresent(def, d.maxDef)
	}
	values := d.seen.values
	switch {
	case d.seen.endsEarly && h.Type == Data: // its levels are part of the stored bytes
	case h.Type == DataV2: // its levels are not compressed
		stored = stored[h.RepBytes+h.DefBytes:]
		c.add(p, d.codecOf(h), c.levels(def, p.Nulls, d.maxDef), stored, len(values), values, d.width)
	case c.shrinks(d.codec, stored, h.Uncompressed):
		c.add(p, d.codec, nil, stored, h.Uncompressed, values, d.width)
	default:
		c.add(p, None, c.levels(def, p.Nulls, d.maxDef), values, len(values), values, d.width)
	}
	return nil
}

// shrinks reports whether a body is small enough to stay compressed.
func (c *Copier) shrinks(codec Codec, stored []byte, size int) bool {
	return codec != None && float64(len(stored)) <= c.MaxStored*float64(size)
}

// levels returns definition levels in the form of a page. They are valid until the next call.
func (c *Copier) levels(def []uint8, nulls int, maxDef uint8) []byte {
	room := c.memory()
	switch {
	case maxDef == 0:
		return nil
	case maxDef == 1 && nulls == 0:
		room.levels = AppendBitLevels(room.levels[:0], nil, len(def), len(def))
	default:
		room.levels = AppendLevels(room.levels[:0], def, maxDef)
	}
	return room.levels
}

// add completes a page whose body is levels, followed by a stored body of size bytes that ends with values.
func (c *Copier) add(p Copied, codec Codec, levels, stored []byte, size int, values []byte, width int) {
	if !c.shrinks(codec, stored, size) {
		codec, stored = None, values
	}
	room := c.memory()
	head, rest, ok := codec.Splice(room.head[:0], levels, stored, size)
	if !ok {
		return
	}
	room.head = head
	p.Codec = codec
	p.BodyBytes = len(levels) + size
	p.NaNs.Counted = c.Order.Floating()
	p.Min, p.Max, p.NaNs.Count = MinMax(c.Order, width, values)
	if c.Sketches.Load() {
		p.Sketch = SketchOf(width, values)
	}
	var buf [64]byte
	header := AppendHeader(buf[:0], &Header{
		Type: Data, Uncompressed: p.BodyBytes, Compressed: len(head) + len(rest),
		CRC:       crc32.Update(crc32.ChecksumIEEE(head), crc32.IEEETable, rest),
		NumValues: p.Rows, Encoding: parquet.Encodings.Plain, NaNs: p.NaNs,
	})
	p.HeaderLen = len(header)
	p.Bytes = append(append(append(c.Buffers.Get(len(header)+len(head)+len(rest)), header...), head...), rest...)
	c.Pages = append(c.Pages, p)
}

// seen is what a decoder has found in a page, if that is to be copied.
type seen struct {
	wanted bool
	// values are the PLAIN values; nil if other bytes follow them.
	values []byte
	// endsEarly reports a packed run of levels or codes that lacks its last bytes.
	endsEarly bool
	// extended reports an extension of Snappy, which other readers refuse.
	extended bool
}

// record records the PLAIN values of a page: the first n of some bytes.
func (s *seen) record(b []byte, n int) {
	if s.wanted && len(b) == n {
		s.values = b
	}
}

// standardSnappy appends a body of size bytes to dst, and reports whether it has no extension and no error.
func standardSnappy(dst *[]byte, stored []byte, size int) bool {
	if uint64(size) > Snappy.maxExpanded(len(stored)) {
		return false
	}
	n := len(*dst)
	out := grow(*dst, size)[:n+size]
	ok := snappy.DecodeStandard(out[n:n+size:n+size], stored)
	if ok {
		*dst = out
	}
	return ok
}
