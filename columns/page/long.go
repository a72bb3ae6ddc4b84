package page

import (
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Some writers limit pages only by their bytes. Nulls and repeated values take almost none, so one page can have many
// millions of slots, each of which takes five bytes or more in a vector. Such a long page is decompressed as a whole,
// and its slots are decoded when they are needed.

// longLevels is the number of slots from which a page is long: two batches of a map task. Tests change it.
var longLevels = 256 << 10

// long is the state of a page whose slots are decoded when they are needed.
type long struct {
	left     int // slots that were not decoded yet
	encoding parquet.Encoding
	body     []byte // the decompressed page
	rep, def runs[uint8]
	values   []byte // the end of body; in the encoding PLAIN without the values that were decoded
	// total is the number of slots with a value, if the encoding needs it, and done the number of decoded values.
	total, done int
	// stream has the values of a large page. body then has only the levels, and values the bytes that were read ahead.
	stream *stream
}

// cursors are the positions in the values of a page, in the encodings in which a value has no fixed place.
type cursors struct {
	codes    runs[uint32]
	booleans runs[uint8]
	numbers  deltaNumbers
	arrays   deltaBytes
}

// isLong reports whether a page has too many slots to decode them at once.
func (d *Decoder) isLong(h *Header) bool { return h.NumValues >= longLevels && d.hasRuns(h) }

// hasRuns reports whether a page has slots whose levels can be decoded some at a time.
func (d *Decoder) hasRuns(h *Header) bool {
	rle := parquet.Encodings.RLE
	inRuns := (d.maxRep == 0 || h.RepEncoding == rle) && (d.maxDef == 0 || h.DefEncoding == rle)
	return h.NumValues > 0 && (h.Type == DataV2 || (h.Type == Data && inRuns))
}

// newLong returns the state at the beginning of a page, which takes over the decoder's buffer.
func (d *Decoder) newLong(h *Header) (long, error) {
	if h.NumValues > MaxLevels || h.Uncompressed > MaxBytes {
		return long{}, corruptf("a page of %d values and %d bytes is above the limits", h.NumValues, h.Uncompressed)
	}
	l := long{left: h.NumValues, encoding: h.Encoding, body: d.body[:0]}
	d.body = nil
	l.rep.width, l.def.width = bits.Len8(d.maxRep), bits.Len8(d.maxDef)
	return l, nil
}

// Open decompresses a page that is long, or for which Picks is true, and decodes no slot yet.
func (d *Decoder) Open(h *Header, stored []byte) error {
	if len(stored) != h.Compressed {
		return corruptf("%d bytes but the page header states %d", len(stored), h.Compressed)
	}
	l, err := d.newLong(h)
	if err != nil {
		return err
	}
	if h.Type == DataV2 {
		err = d.openLongV2(&l, h, stored)
	} else {
		err = d.openLongV1(&l, h, stored)
	}
	if err != nil {
		return err
	}
	l.total = l.left
	if d.maxDef > 0 && !d.picks(l.encoding) {
		if l.total, err = countLevel(l.def, l.left, d.maxDef); err != nil {
			return err
		}
	}
	d.long = l
	return nil
}

func (d *Decoder) openLongV1(l *long, h *Header, stored []byte) error {
	err := d.decompress(&l.body, h, stored)
	l.values = l.body
	if err == nil && d.maxRep > 0 {
		l.rep.src, l.values, err = cutLevels(l.values)
	}
	if err == nil && d.maxDef > 0 {
		l.def.src, l.values, err = cutLevels(l.values)
	}
	return err
}

func (d *Decoder) openLongV2(l *long, h *Header, stored []byte) error {
	end := h.RepBytes + h.DefBytes
	if h.RepBytes < 0 || h.DefBytes < 0 || end > len(stored) {
		return corruptf("the levels of a page are longer than the page")
	}
	l.body = append(l.body, stored[:end]...)
	if err := d.decompressV2(&l.body, h, stored[end:]); err != nil {
		return err
	}
	l.rep.src, l.def.src = l.body[:h.RepBytes], l.body[h.RepBytes:end]
	l.values = l.body[end:]
	return nil
}

// countLevel returns how many of the next n levels equal a level.
func countLevel(levels runs[uint8], n int, level uint8) (count int, err error) {
	some := make([]uint8, 16<<10)
	for ; n > 0 && err == nil; n -= len(some) {
		some = some[:min(len(some), n)]
		err = levels.read(some)
		count += vector.CountPresent(some, level)
	}
	return count, err
}

// Left returns how many slots of the open page were not decoded yet.
func (d *Decoder) Left() int { return d.long.left }

// More appends the next slots of the open page: n of them, or fewer if the page ends or they are large.
func (d *Decoder) More(v *vector.Vector, n int) (err error) {
	l := &d.long
	n = min(n, l.left)
	if d.InLarge() {
		n = min(n, maxPartBytes/l.slotBytes()+1)
	}
	p := open{n: n, present: n, values: l.values, place: -1, before: l.done, total: l.total, partial: true}
	if d.maxRep > 0 {
		if v.Rep, err = appendLevels(v.Rep, &l.rep, n, d.maxRep); err != nil {
			return err
		}
	}
	if d.maxDef > 0 {
		if v.Def, err = appendLevels(v.Def, &l.def, n, d.maxDef); err != nil {
			return err
		}
		def := v.Def[len(v.Def)-n:]
		p.present = vector.CountPresent(def, d.maxDef)
		if p.present < n {
			p.def = def
		}
	}
	if v.Values.Dict == nil && v.Values.Len() == 0 {
		v.Values.Begin()
	}
	switch {
	case d.InLarge():
		err = d.plainOfLarge(&p, v)
	case l.encoding == parquet.Encodings.Plain:
		err = d.plainOfLong(&p, v)
	default:
		err = d.values(l.encoding, &p, v)
	}
	if err != nil {
		return err
	}
	return d.advance(n, p.present)
}

// advance counts slots of the open page, and their values, as decoded.
func (d *Decoder) advance(slots, values int) error {
	d.long.done += values
	if slots == d.long.left {
		return d.Leave()
	}
	d.long.left -= slots
	return nil
}

// Leave ends the open page, if there is one, without decoding its remaining slots.
func (d *Decoder) Leave() (err error) {
	if d.Left() == 0 {
		return nil
	}
	if d.InLarge() {
		err = d.long.stream.finish()
	}
	d.body = d.long.body
	d.long, d.cursors = long{}, cursors{}
	return err
}

// appendLevels appends the next n levels.
func appendLevels(dst []uint8, levels *runs[uint8], n int, maxLevel uint8) ([]uint8, error) {
	at := len(dst)
	dst = kernel.Grow(dst, n)[:at+n]
	if err := levels.read(dst[at:]); err != nil {
		return dst, err
	}
	return dst, checkLevels(dst[at:], maxLevel)
}

// plainOfLong appends the next PLAIN values of a long page.
func (d *Decoder) plainOfLong(p *open, v *vector.Vector) error {
	l := &d.long
	d.uncode(v)
	size := p.present * d.width
	switch {
	case d.boolean:
		skipped := p.before % 8 // bits of the first byte that were decoded
		n := skipped + p.present
		if len(l.values) < (n+7)/8 {
			return corruptf("the page ends before its %d booleans", p.total)
		}
		d.packed = slices.Grow(d.packed[:0], n)[:n]
		unpackBits(d.packed, l.values)
		l.values = l.values[n/8:]
		return d.spread(p, v, d.packed[skipped:])
	case d.width == 0:
		return d.arraysOfLong(p, &v.Values)
	}
	l.values = l.values[min(size, len(l.values)):]
	return d.values(parquet.Encodings.Plain, p, v)
}

// arraysOfLong appends the next PLAIN byte arrays of a long page. It walks them once, to find where they begin and how
// many bytes to copy.
func (d *Decoder) arraysOfLong(p *open, vals *vector.Values) error {
	l, at := &d.long, len(vals.Pos)
	vals.Pos = kernel.Grow(vals.Pos, p.n)[:at+p.n]
	dense := vals.Pos[at+p.n-p.present:]
	size, err := places(dense, nil, 0, l.values, 0)
	if err != nil {
		return err
	}
	if len(vals.Data)+size >= maxVectorBytes {
		return errTooLarge
	}
	base := uint32(len(vals.Data))
	for i := range dense {
		dense[i] += base
	}
	switch {
	case p.present == 0:
		clear(vals.Pos[at:])
	case p.def != nil:
		expand(kernel.Bytes(vals.Pos[at:]), kernel.Bytes(dense), 4, p.def, d.maxDef)
	}
	vals.Data = append(kernel.Grow(vals.Data, size), l.values[:size]...)
	l.values = l.values[size:]
	return nil
}

// LongBytes returns the memory that the decoder needs to continue a long page, and false if it is in none.
func (d *Decoder) LongBytes() (int, bool) {
	entries := &d.dict.Values
	return cap(d.long.body) + d.long.stream.heldBytes() + cap(entries.Data) + 4*cap(entries.Pos), d.long.left > 0
}
