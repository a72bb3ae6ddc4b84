package block

import (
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

// values returns the values of a page; see page.Decoder.Values.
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

// completeSketches gives a sketch to each page with values, the dictionary included.
func completeSketches(leaf *schema.Column, c *Chunk) error {
	pages, width := c.Pages, vector.Width(leaf)
	s := survey{leaf: leaf, c: c}
	defer s.close()
	for i := range pages {
		if p := &pages[i]; p.Sketch == nil && !p.hasCodes() && p.Nulls < p.Levels {
			values, err := s.values(p)
			if err != nil {
				return err
			}
			p.Sketch = page.SketchOf(width, values)
		}
	}
	return nil
}

// minUniquePages is the least number of pages whose bounds are a sufficient sample.
const minUniquePages = 4

// isSketched reports whether a page of texts gets its sketch when it is made, by its index in the chunk. The others are
// decoded for that only if these sketches or the bounds show repeated values.
func isSketched(index int) bool { return index < minUniquePages-1 || index%4 == 0 }

// seemUnique reports whether the pages of a chunk seem to have few values in common. Their bounds are the sample, as in
// MinHash: two pages have the same least value with about the probability with which any of their values is in both.
// Texts must repeat at both ends, because the empty one is often their only repeated value.
func seemUnique(c *Chunk, texts bool) bool {
	if len(c.Pages) < minUniquePages {
		return false
	}
	seen := make(map[string]bool, 2*len(c.Pages))
	low, high := false, false
	for i := range c.Pages {
		switch p := &c.Pages[i]; {
		case p.Dictionary || p.Nulls == p.Levels:
		case p.Min == nil:
			return false
		default:
			low, high = low || seen[string(p.Min)], high || seen[string(p.Max)]
			seen[string(p.Min)], seen[string(p.Max)] = true, true
		}
	}
	if texts {
		return !low || !high
	}
	return !low && !high
}
