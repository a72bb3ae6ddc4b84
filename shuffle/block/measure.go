package block

import (
	"bytes"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Measured describes the values of a data page, whatever their length.
type Measured struct {
	// Min and Max are the least and the greatest value that is not NaN, in the form of Page; nil if there is none.
	Min, Max []byte
	NaNs     int
}

// measurer finds the least and the greatest values of pages. It decodes one page at a time, and keeps its buffers.
type measurer struct {
	dec page.Decoder
	vec vector.Vector
}

var measurers = sync.Pool{New: func() any { return new(measurer) }}

// Measure calls visit for a chunk, or for each of its data pages that has a value. The bytes of Measured are valid
// until visit returns. It uses the statistics if they are complete, so they must be those of an Encoder or of Restate.
// With prefixes, the first page.MaxExactBytes of a value may stand for it.
func Measure(leaf *schema.Column, c *Chunk, prefixes bool, visit func(Measured)) error {
	floating := page.OrderOf(leaf).Floating()
	longEnough := prefixes || max(len(c.Min), len(c.Max)) <= page.MaxExactBytes
	if c.Min != nil && !c.Loose && !floating && longEnough {
		visit(Measured{Min: c.Min, Max: c.Max})
		return nil
	}
	m := measurers.Get().(*measurer) //nolint:errcheck // the pool holds nothing else
	defer measurers.Put(m)
	begun := false
	pages := c.DataPages()
	for i := range pages {
		p := &pages[i]
		mayHaveNaNs := floating && !p.NaNs.None()
		switch {
		case p.Nulls == p.Levels:
			continue
		case p.Min != nil && p.Max != nil && !p.Loose && !mayHaveNaNs:
			visit(Measured{Min: p.Min, Max: p.Max})
			continue
		case !begun:
			begun = true
			if err := m.begin(leaf, c); err != nil {
				return err
			}
		}
		found, err := m.decode(leaf, p)
		if err != nil {
			return err
		}
		visit(found)
	}
	return nil
}

// Restate replaces the bounds of a chunk that another program has written, and those of its pages, by the bounds of the
// values. It returns false if the chunk cannot be decoded, or if it has other numbers of rows, nulls or NaN than it
// states.
func Restate(leaf *schema.Column, c *Chunk) bool {
	m := measurers.Get().(*measurer) //nolint:errcheck // the pool holds nothing else
	defer measurers.Put(m)
	if m.begin(leaf, c) != nil {
		return false
	}
	order := page.OrderOf(leaf)
	var long *extremes
	pages := c.DataPages()
	for i := range pages {
		p := &pages[i]
		found, err := m.decode(leaf, p)
		if err != nil || found.NaNs != p.NaNs.Count {
			return false
		}
		p.Min, p.Max = nil, nil
		p.Loose = false
		if found.NaNs == 0 && max(len(found.Min), len(found.Max)) <= order.BoundBytes(vector.Width(leaf)) {
			p.Min, p.Max = bytes.Clone(found.Min), bytes.Clone(found.Max)
			long = long.take(order, p)
		}
	}
	c.Min, c.Max = boundsOf(order, pages, long)
	c.Loose = false
	return true
}

// begin prepares the decoder for the data pages of a chunk.
func (m *measurer) begin(leaf *schema.Column, c *Chunk) error {
	m.dec.Reset(leaf, c.Codec)
	if !c.HasDictionary() {
		return nil
	}
	return decodePage(&m.dec, &c.Pages[0], nil)
}

// decode measures a data page by its values.
func (m *measurer) decode(leaf *schema.Column, p *Page) (found Measured, _ error) {
	v := &m.vec
	v.SetLeaf(leaf)
	if err := decodePage(&m.dec, p, v); err != nil {
		return found, corruptf("column %s: %w", leaf.Path(), err)
	}
	order := page.OrderOf(leaf)
	for i := range v.NumLevels() {
		if !v.Present(i) {
			continue
		}
		switch value := v.Values.At(i); {
		case order.IsNaN(value):
			found.NaNs++
		case found.Min == nil:
			found.Min, found.Max = value, value
		case order.Compare(value, found.Min) < 0:
			found.Min = value
		case order.Compare(value, found.Max) > 0:
			found.Max = value
		}
	}
	if order.Floating() {
		found.Min, found.Max = order.Numbers(found.Min, found.Max)
	}
	return found, nil
}
