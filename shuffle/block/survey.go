package block

import (
	"encoding/binary"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// survey decodes the pages of a chunk whose descriptions are incomplete. Pieces store neither long bounds nor sketches,
// and the row groups of other writers may have no bounds.
type survey struct {
	leaf *schema.Column
	c    *Chunk
	m    *measurer // nil until a page is decoded
}

// values returns the values of a page; see page.Decoder.Values. Codes are only read for their bounds, so a large
// dictionary of texts is not copied: the result has the least and the greatest value.
func (s *survey) values(p *Page) (values []byte, err error) {
	defer func() {
		if err != nil {
			err = corruptf("column %s: %w", s.leaf.Path(), err)
		}
	}()
	if s.m == nil {
		s.m = measurers.Get().(*measurer) //nolint:errcheck // the pool holds nothing else
		if err := s.m.begin(s.leaf, s.c); err != nil {
			return nil, err
		}
	}
	if p.Dictionary {
		return s.m.dec.EntryValues()
	}
	if p.hasCodes() && vector.Width(s.leaf) == 0 && s.c.Pages[0].Uncompressed > maxSearchedBytes {
		found, err := s.m.decode(s.leaf, p)
		for _, v := range [][]byte{found.Min, found.Max} {
			values = append(binary.LittleEndian.AppendUint32(values, uint32(len(v))), v...)
		}
		return values, err
	}
	h, stored, err := p.open()
	if err != nil {
		return nil, err
	}
	return s.m.dec.Values(&h, stored, &s.m.vec)
}

func (s *survey) close() {
	if s.m != nil {
		measurers.Put(s.m)
	}
}

// completeBounds gives a chunk and its pages the bounds that they lack. A final chunk with bounds is not decoded for
// those of its pages.
func completeBounds(leaf *schema.Column, c *Chunk) error {
	order, width := page.OrderOf(leaf), vector.Width(leaf)
	if !order.Known() || width > page.MaxBoundBytes || c.NaNs().Count > 0 || (c.Final && c.Min != nil) {
		return nil
	}
	s := survey{leaf: leaf, c: c}
	defer s.close()
	var long *extremes
	pages := c.DataPages()
	for i := range pages {
		p := &pages[i]
		isKnown := p.Min != nil && (!p.Loose || c.Min != nil)
		if isKnown || p.Nulls == p.Levels {
			continue
		}
		p.Loose = false
		p.Min, p.Max = p.headerBounds()
		if p.Min == nil || width > 0 {
			values, err := s.values(p)
			if err != nil {
				return err
			}
			p.Min, p.Max, p.NaNs.Count = page.MinMax(order, width, values)
			p.NaNs.Counted = order.Floating()
		}
		long = long.take(order, p)
	}
	if c.Min == nil {
		c.Min, c.Max = boundsOf(order, pages, long)
	}
	return nil
}

// sketch gives a page its sketch, unless it has one or has no values of its own.
func (s *survey) sketch(p *Page) error {
	if p.Sketch != nil || p.hasCodes() || p.Nulls == p.Levels {
		return nil
	}
	values, err := s.values(p)
	if err == nil {
		p.Sketch = page.SketchOf(vector.Width(s.leaf), values)
	}
	return err
}

// EachValue calls visit at least once with each value of a chunk, and with all entries of its dictionary. It does not
// decode pages of codes. Byte arrays are passed without their length, and are valid until visit returns.
func EachValue(leaf *schema.Column, c *Chunk, visit func([]byte)) error {
	s := survey{leaf: leaf, c: c}
	defer s.close()
	for i := range c.Pages {
		p := &c.Pages[i]
		if p.hasCodes() || p.Nulls == p.Levels {
			continue
		}
		values, err := s.values(p)
		if err != nil {
			return err
		}
		page.EachPlain(vector.Width(leaf), values, visit)
	}
	return nil
}
