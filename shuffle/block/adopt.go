package block

import (
	"hash/crc32"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
)

// Adopter makes a chunk of the stored pages of a column chunk. Each page keeps its rows and its encoding, and gets a
// new header with a CRC. Its body is compressed only if the stored one cannot be used.
type Adopter struct {
	e    *Encoder
	c    Chunk
	long *extremes
	// stated reports that the bounds of some page come from the file, and not from its values.
	stated bool
	shares bool // some page is in a buffer of the chunk
}

// NewAdopter returns an adopter for a chunk in the codec of the options.
func NewAdopter(leaf *schema.Column, o Options) *Adopter {
	return &Adopter{e: NewEncoder(leaf, o), c: Chunk{Codec: o.Codec, Final: true}}
}

// Take returns a buffer for stored pages, which belongs to the chunk.
func (a *Adopter) Take(n int) []byte {
	b := a.e.o.Buffers.Get(n)
	a.c.Buffers = append(a.c.Buffers, b)
	return b
}

// Add appends a page. If Take was used, the page must be in such a buffer, and its bytes are overwritten.
func (a *Adopter) Add(stored *parquet.StoredPage) (err error) {
	h := &stored.Header
	p := Page{
		Dictionary: h.Type == page.Dictionary, Encoding: h.Encoding, Levels: h.NumValues, Rows: stored.Rows,
		Nulls: stored.Nulls, Min: stored.Min, Max: stored.Max, Loose: stored.Loose, NaNs: stored.NaNs,
	}
	typ := page.Data
	if p.Dictionary {
		typ = page.Dictionary
	}
	if x := stored.Examined; x != nil && !x.Reuses {
		s := a.e.workspace()
		s.body = append(s.body[:0], x.Levels...)
		err = a.e.seal(s, &p, typ, a.c.Codec, body{levels: s.body, values: x.Values})
	} else {
		a.reuse(&p, typ, stored)
	}
	if err != nil {
		return err
	}
	if !p.Dictionary {
		a.c.Rows += int64(p.Rows)
		a.c.Levels += int64(p.Levels)
		a.c.Nulls += int64(p.Nulls)
		if stored.Examined == nil {
			a.stated = true
		} else {
			a.long = a.long.take(a.e.order, &p)
		}
	}
	a.c.Pages = append(a.c.Pages, p)
	return nil
}

// reuse gives p the stored body of a page. If there is room, the new header takes the place of the old one.
func (a *Adopter) reuse(p *Page, typ page.Type, stored *parquet.StoredPage) {
	old := &stored.Header
	h := page.Header{Type: typ, Uncompressed: old.Uncompressed, CRC: old.CRC, NumValues: p.Levels, Encoding: p.Encoding,
		NaNs: p.NaNs}
	from, to := len(stored.Bytes)-old.Compressed, len(stored.Bytes)
	var head, lo, hi []byte
	if x := stored.Examined; x != nil {
		h.Uncompressed = len(x.Levels) + len(x.Values)
		head, from, to = x.Head, from+x.From, from+x.To
		if a.e.statesBounds(p, h.Uncompressed) {
			lo, hi = p.Min, p.Max
		}
	}
	rest := stored.Bytes[from:to]
	h.Compressed = len(head) + len(rest)
	if !old.HasCRC || len(head) > 0 || len(rest) != old.Compressed {
		h.CRC = crc32.Update(crc32.ChecksumIEEE(head), crc32.IEEETable, rest)
	}
	var buf [64]byte
	header := page.AppendBoundedHeader(buf[:0], &h, lo, hi)
	p.HeaderLen, p.Uncompressed = len(header), len(header)+h.Uncompressed
	if start := from - len(header) - len(head); start >= 0 && len(a.c.Buffers) > 0 {
		p.Bytes, p.Shared, a.shares = stored.Bytes[start:to:to], true, true
		copy(p.Bytes[copy(p.Bytes, header):], head)
		return
	}
	p.Bytes = append(append(append(a.e.o.Buffers.Get(len(header)+h.Compressed), header...), head...), rest...)
}

// Finish returns the chunk. stated returns the bounds in the footer of its file, which are needed only if some page
// was not examined. examined reports that all statistics come from the values.
func (a *Adopter) Finish(stated func() parquet.Bounds) (c Chunk, examined bool) {
	a.e.free()
	c = a.c
	if !a.shares {
		(&Chunk{Buffers: c.Buffers}).Recycle(a.e.o.Buffers)
		c.Buffers = nil
	}
	switch {
	case !a.stated:
		c.Min, c.Max = boundsOf(a.e.order, c.Pages, a.long)
	case c.Nulls < c.Levels: // some writers state bounds for a list without elements
		all := stated()
		c.Min, c.Max, c.Loose = all.Min, all.Max, all.Loose
	}
	return c, !a.stated
}
