package page

import (
	"encoding/binary"
	"io"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// DuckDB writes PLAIN pages of up to 100 MB. Such a large page is decoded like a long one, but only its levels are in
// memory. Its values come from a stream.

// partsBytes is the size from which a page is large. Tests change it.
var partsBytes = 4 << 20

const (
	// maxPartBytes limits the slots of a large page that are decoded at a time, if they have the mean size.
	maxPartBytes = 2 << 20
	// aheadBytes is how much is read from a stream when a byte array is incomplete.
	aheadBytes = 32 << 10
)

// Begin is Page for a page that may be decoded in parts. For a large or long page it appends at most n slots; More
// appends the others. stored must not change until all slots were appended.
func (d *Decoder) Begin(h *Header, stored []byte, v *vector.Vector, n int) (err error) {
	switch {
	case d.IsLarge(h) && len(stored) == h.Compressed:
		err = d.OpenLarge(h, inMemory(stored))
	case d.isLong(h):
		err = d.Open(h, stored)
	default:
		return d.Page(h, stored, v)
	}
	if err != nil {
		return err
	}
	return d.More(v, n)
}

// IsLarge reports whether a page can be decompressed in parts, and is large enough for it.
func (d *Decoder) IsLarge(h *Header) bool {
	return h.Uncompressed >= partsBytes && h.Encoding == parquet.Encodings.Plain && !d.boolean && d.codec.streams() &&
		d.hasRuns(h)
}

// PeakBytes returns the most memory that a page needs while it is decoded: its stored form and its decoded form.
func (d *Decoder) PeakBytes(h *Header) int {
	const slotBytes = 4 + 1 // code or position, and level
	switch {
	case d.IsLarge(h):
		return partsBytes
	case d.isLong(h):
		return h.Compressed + h.Uncompressed
	}
	return h.Compressed + h.Uncompressed + slotBytes*h.NumValues
}

// OpenLarge is Open for a large page. It reads only the levels, and More reads the values.
func (d *Decoder) OpenLarge(h *Header, stored Stored) error {
	l, err := d.newLong(h)
	if err != nil {
		return err
	}
	if h.Type == DataV2 {
		err = d.openLargeV2(&l, h, stored)
	} else {
		err = d.openLargeV1(&l, h, stored)
	}
	if err == nil {
		d.long = l
	}
	return err
}

func (d *Decoder) openLargeV1(l *long, h *Header, stored Stored) (err error) {
	l.stream, err = openStream(d.codec, stored, 0, h.Compressed, h.Uncompressed)
	if err == nil && d.maxRep > 0 {
		l.rep.src, err = l.readLevels()
	}
	if err == nil && d.maxDef > 0 {
		l.def.src, err = l.readLevels()
	}
	return err
}

// readLevels reads the encoded levels of a page of version 1, which follow their length.
func (l *long) readLevels() (_ []byte, err error) {
	at := len(l.body)
	if l.body, err = l.stream.appendTo(l.body, 4); err != nil {
		return nil, err
	}
	l.body, err = l.stream.appendTo(l.body, int(binary.LittleEndian.Uint32(l.body[at:])))
	return l.body[at+4:], err
}

func (d *Decoder) openLargeV2(l *long, h *Header, stored Stored) (err error) {
	if err := l.readLevelsV2(h, stored); err != nil {
		return err
	}
	codec, levels := d.codec, len(l.body)
	if (!h.ValuesCompressed && !d.Quirks.DeniedCodec) || levels == h.Compressed {
		codec = None
	}
	l.stream, err = openStream(codec, stored, levels, h.Compressed, h.Uncompressed-levels)
	return err
}

// readLevelsV2 reads the encoded levels of a page of version 2, which are not compressed.
func (l *long) readLevelsV2(h *Header, stored Stored) error {
	end := h.RepBytes + h.DefBytes
	if h.RepBytes < 0 || h.DefBytes < 0 || end > h.Compressed {
		return corruptf("the levels of a page are longer than the page")
	}
	l.body = kernel.Grow(l.body, end)[:end]
	l.rep.src, l.def.src = l.body[:h.RepBytes], l.body[h.RepBytes:]
	_, err := io.ReadFull(stored(0), l.body)
	return err
}

// InLarge reports whether the decoder is in the middle of a large page.
func (d *Decoder) InLarge() bool { return d.long.stream != nil }

// slotBytes returns the mean size of the remaining slots of a large page, rounded up.
func (l *long) slotBytes() int { return l.stream.left/l.left + 1 }

// plainOfLarge appends the next values of a large page.
func (d *Decoder) plainOfLarge(p *open, v *vector.Vector) (err error) {
	s, vals := d.long.stream, &v.Values
	d.uncode(v)
	switch {
	case len(vals.Data)+p.n*d.width > maxVectorBytes:
		return errTooLarge
	case d.width == 0:
		return d.arraysOfLarge(p, vals)
	case p.def == nil:
		vals.Data, err = s.appendTo(vals.Data, p.n*d.width)
		return err
	}
	if d.packed, err = s.appendTo(d.packed[:0], p.present*d.width); err != nil {
		return err
	}
	return d.spread(p, v, d.packed)
}

// arraysOfLarge appends the next byte arrays of a large page.
func (d *Decoder) arraysOfLarge(p *open, vals *vector.Values) (err error) {
	l := &d.long
	at, slots := len(vals.Data), len(vals.Pos)
	data := append(kernel.Grow(vals.Data, p.present*l.slotBytes()+2*aheadBytes), l.values...)
	vals.Pos = kernel.Grow(vals.Pos, p.n)[:slots+p.n]
	pos := vals.Pos[slots:]
	for i := range pos {
		if p.def != nil && p.def[i] != d.maxDef {
			pos[i] = 0
			continue
		}
		if len(data) < at+4 {
			if data, err = l.readUpTo(data, at+4); err != nil {
				return err
			}
		}
		pos[i] = uint32(at)
		at += 4 + int(binary.LittleEndian.Uint32(data[at:]))
		if len(data) < at {
			if data, err = l.readUpTo(data, at); err != nil {
				return err
			}
		}
	}
	vals.Data, l.values = data[:at], append(l.values[:0], data[at:]...)
	return nil
}

// readUpTo appends bytes of the stream until data has at least a length.
func (l *long) readUpTo(data []byte, length int) ([]byte, error) {
	if length >= maxVectorBytes {
		return nil, errTooLarge
	}
	return l.stream.appendTo(data, max(length-len(data), min(aheadBytes, l.stream.left)))
}
