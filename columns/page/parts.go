package page

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page/snappy"
	"github.com/sluice-engine/sluice/columns/vector"
)

// partsBytes is the size from which a page of byte arrays is decoded in parts. DuckDB writes pages of up to 100 MB,
// which would otherwise stay in memory decompressed while their rows are read. Tests change it.
var partsBytes = 4 << 20

// historyBytes is the largest distance of a copy in a Snappy block. Only other libraries than Google's write larger
// ones.
const historyBytes = 64 << 10

// parts is the state of a page that is decoded in parts.
type parts struct {
	left     int     // slots that were not decoded yet
	def      []uint8 // levels of these slots; empty if every slot has a value
	stored   []byte  // the whole stored page
	elements []byte  // the part that was not decompressed yet
	tail     []byte  // the last bytes that were decompressed
	begun    int     // how many bytes of tail belong to slots that were not decoded yet
	done     int     // number of bytes that were decompressed
	size     int     // size of the decompressed page
}

// Begin is Page for a page that may be decoded in parts. For a large or long page it appends only n slots; More
// appends the others. stored must not change until all slots were appended.
func (d *Decoder) Begin(h *Header, stored []byte, v *vector.Vector, n int) error {
	if !d.inParts(h) && !d.isLong(h) {
		return d.Page(h, stored, v)
	}
	if len(stored) != h.Compressed || h.NumValues > MaxLevels || h.Uncompressed > MaxBytes {
		return corruptf("%d bytes but the page header states %d", len(stored), h.Compressed)
	}
	if d.isLong(h) {
		if err := d.beginLong(h, stored); err != nil {
			return err
		}
		return d.More(v, n)
	}
	p := &d.parts
	*p = parts{left: h.NumValues, def: p.def[:0], stored: stored, tail: p.tail[:0], size: h.Uncompressed}
	var err error
	if p.elements, err = snappy.Elements(stored); err != nil {
		return corruptf("snappy: %w", err)
	}
	if d.maxDef > 0 {
		if err := p.levels(d.maxDef); err != nil {
			return err
		}
	}
	return d.More(v, n)
}

// inParts reports whether a page can be decoded in parts and is large enough for it.
func (d *Decoder) inParts(h *Header) bool {
	return h.Uncompressed >= partsBytes && h.NumValues > 0 && d.width == 0 && d.maxRep == 0 && d.codec == Snappy &&
		snappy.InPieces() &&
		h.Type == Data && h.Encoding == parquet.Encodings.Plain && (d.maxDef == 0 || h.DefEncoding == parquet.Encodings.RLE)
}

// PeakBytes returns the most memory that a page needs while it is decoded: its stored form and its decoded form.
func (d *Decoder) PeakBytes(h *Header) int {
	const slotBytes = 4 + 1 // code or position, and level
	if d.isLong(h) {
		return h.Compressed + h.Uncompressed
	}
	if d.inParts(h) {
		return h.Compressed + h.NumValues
	}
	return h.Compressed + h.Uncompressed + slotBytes*h.NumValues
}

// levels decodes the levels of all slots, which are at the start of the page.
func (p *parts) levels(maxDef uint8) error {
	for want := 4; len(p.tail) < want; {
		if err := p.next(&p.tail, 0, want-len(p.tail)); err != nil {
			return err
		}
		if len(p.tail) < want {
			return corruptf("the levels are truncated")
		}
		want = 4 + int(binary.LittleEndian.Uint32(p.tail))
		if want > p.size {
			return corruptf("levels of %d bytes in a page of %d", want, p.size)
		}
	}
	p.def = slices.Grow(p.def, p.left)[:p.left]
	values, err := decodeLevels(p.def, p.tail, maxDef)
	p.begun = len(values)
	if err == nil && vector.CountPresent(p.def, maxDef) == p.left {
		p.def = p.def[:0]
	}
	return err
}

// next decompresses at least n more bytes, if the page has as many, and appends them to dst. dst has the preceding
// bytes from position from on.
func (p *parts) next(dst *[]byte, from, n int) (err error) {
	before := len(*dst)
	*dst, p.elements, err = snappy.Next(*dst, p.elements, from, n)
	p.done += len(*dst) - before
	if err != nil {
		return corruptf("snappy: %w", err)
	}
	endsEarly := len(p.elements) == 0 && p.done < p.size
	if p.done > p.size || endsEarly {
		return corruptf("a page has %d bytes or more but its header states %d", p.done, p.size)
	}
	return nil
}

// atLeast decompresses until dst has at least end bytes. If it has to decompress, it decompresses at least more bytes.
func (p *parts) atLeast(dst *[]byte, from, end, more int) error {
	if len(*dst) >= end {
		return nil
	}
	if end > maxVectorBytes {
		return errTooLarge
	}
	if err := p.next(dst, from, max(end-len(*dst), more)); err != nil {
		return err
	}
	if len(*dst) < end {
		return corruptf("a byte array is truncated")
	}
	return nil
}

// Left returns how many slots of the page were not appended yet.
func (d *Decoder) Left() int { return d.parts.left + d.long.left }

// More appends the next n slots, or the remaining ones if they are fewer.
func (d *Decoder) More(v *vector.Vector, n int) error {
	if d.long.left > 0 {
		return d.moreOfLong(v, min(n, d.long.left))
	}
	d.uncode(v)
	v.Values.Begin()
	p := &d.parts
	data := len(v.Values.Data)
	pos := len(v.Values.Pos)
	next := p.done - p.begun
	err := d.some(v, min(n, p.left))
	if errors.Is(err, snappy.ErrElement) {
		// The block can refer to bytes before the tail. In that case the whole page is decompressed.
		var whole []byte
		if whole, err = d.codec.Decompress(nil, p.stored, p.size); err != nil {
			return err
		}
		p.tail = whole[next:]
		p.begun = len(whole) - next
		p.done = len(whole)
		p.elements = nil
		v.Values.Data, v.Values.Pos = v.Values.Data[:data], v.Values.Pos[:pos]
		err = d.some(v, p.left)
	}
	if p.left == 0 {
		*p = parts{def: p.def[:0]}
	}
	return err
}

// some appends the next n slots.
func (d *Decoder) some(v *vector.Vector, n int) error {
	p := &d.parts
	vals := &v.Values
	from := len(vals.Data)
	vals.Data = append(vals.Data, p.tail...)
	at := len(vals.Data) - p.begun
	for i := range n {
		if len(p.def) > 0 && p.def[i] != d.maxDef {
			vals.Pos = append(vals.Pos, 0)
			continue
		}
		more := (p.size - p.done) / (p.left - i) * (n - i) // estimate that assumes slots of average length
		if err := p.atLeast(&vals.Data, from, at+4, more); err != nil {
			return err
		}
		end := at + 4 + int(binary.LittleEndian.Uint32(vals.Data[at:]))
		if err := p.atLeast(&vals.Data, from, end, more); err != nil {
			return err
		}
		vals.Pos = append(vals.Pos, uint32(at))
		at = end
	}
	if n == p.left && len(p.elements) > 0 { // no value needs the remaining bytes, but the size must be checked
		if err := p.next(&vals.Data, from, p.size-p.done+1); err != nil {
			return err
		}
	}
	switch {
	case len(p.def) > 0:
		v.Def = append(v.Def, p.def[:n]...)
		p.def = p.def[n:]
	case d.maxDef > 0:
		for range n {
			v.Def = append(v.Def, d.maxDef)
		}
	}
	p.left -= n
	p.begun = len(vals.Data) - at
	p.tail = append(p.tail[:0], vals.Data[max(len(vals.Data)-max(historyBytes, p.begun), from):]...)
	return nil
}
