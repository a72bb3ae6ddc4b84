package textrows

import (
	"math"
	"slices"
	"unicode/utf8"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/text/textcolumn"
)

// Few texts need an escape, and a search in each short one takes longer than its copy. So all texts of a step are
// copied first, and searched together. Only those in which the search finds something are printed again.

// Unusual describes the texts that need a call of Style.Spell, besides empty ones and those that are not UTF-8. Around
// any other text, Spell only puts Style.Quote.
type Unusual struct {
	// A text is unusual if it contains one of Bytes, or a byte of at most Low.
	Bytes [4]byte
	Low   byte
	// First has the bytes that are unusual only at the beginning of a text.
	First string
}

// copier copies the usual texts of a leaf.
type copier struct {
	before, after affix // with the quotes
	joint         affix // after and before, as between two texts
	marks         int   // unusual bytes in these two
	first         [256]bool
}

// newCopier returns nil if each text needs a call of Spell.
func newCopier(s *Style) *copier {
	u := s.Unusual
	if u == nil {
		return nil
	}
	c := &copier{before: newAffix(s.Before + s.Quote), after: newAffix(s.Quote + s.After)}
	if !utf8.Valid(c.before) || !utf8.Valid(c.after) {
		return nil
	}
	c.joint = newAffix(string(c.after) + string(c.before))
	marks, _ := textcolumn.Mark(nil, c.joint, u.Bytes, u.Low)
	c.marks = marks.Count()
	for b := range c.first { // such a byte could complete a character that the text before has begun
		c.first[b] = !utf8.RuneStart(byte(b))
	}
	for _, b := range []byte(u.First) {
		c.first[b] = true
	}
	return c
}

// printTexts sets c to the cells of a leaf of byte arrays.
func (n *node) printTexts(c *cells, v *vector.Values, def []uint8, s *scratch) bool {
	data, positions, buf := v.Arrays(s.positions)
	s.positions, s.unusual = buf, s.unusual[:0]
	null := c.begin(n.style)
	c.spans = slices.Grow(c.spans, len(positions))[:len(positions)]
	copied := 0
	for i := 0; i < len(positions); {
		end := len(positions)
		if len(def) > 0 {
			end = i + kernel.RunLength(def[i:])
		}
		for isNull := len(def) > 0 && def[i] != n.part.Def; isNull && i < end; i++ {
			c.spans[i] = null
		}
		for i < end {
			count := n.copier.copy(c, c.spans[i:end], data, positions[i:end])
			if count == 0 {
				c.spans[i] = null
				s.unusual = append(s.unusual, i)
			}
			copied += count
			i += max(count, 1)
		}
	}
	if copied > 0 && !n.findUnusual(c, null, copied, s) {
		return false
	}
	for _, i := range s.unusual {
		var ok bool
		c.spans[i], ok = n.spell(c, vector.PlainAt(data, positions[i]))
		if !ok {
			return false
		}
	}
	return true
}

// reservedShare limits the texts for which the most room is reserved at a time to a part of the step, because each of
// thousands of columns keeps that room.
const reservedShare = 8

// copy makes the cells of the first texts, sets their spans, and returns their number. It is 0 if the beginning of the
// first text shows that it is unusual.
func (k *copier) copy(c *cells, spans []span, data []byte, positions []uint32) int {
	value := vector.PlainAt(data, positions[0])
	if k == nil || len(value) == 0 || k.first[value[0]] || len(c.text)+len(value) > math.MaxInt32 {
		return 0
	}
	start := len(c.text)
	most := maxMovedBytes + len(k.joint)
	spans = spans[:min(len(spans), max(len(c.spans)/reservedShare, 1))]
	text := slices.Grow(k.before.appendTo(c.text), len(spans)*most+shortBytes)
	n := k.moveShort(unsafe.Add(address(text), len(k.before)), start, spans, data, positions)
	if n == 0 {
		c.text = k.after.appendTo(append(text, value...))
		spans[0] = spanOf(start, len(c.text))
		return 1
	}
	c.text = text[:spans[n-1].from+spans[n-1].size]
	return n
}

// moveShort copies texts as long as they are short, each followed by the joint. The text of a cell that begins at a
// position goes to that offset from to. The loop calls nothing, so its variables stay in registers.
func (k *copier) moveShort(to unsafe.Pointer, at int, spans []span, data []byte, positions []uint32) int {
	from, last := address(data), len(data)-4-maxMovedBytes
	for i, pos := range positions[:len(spans)] {
		if int(pos) > last {
			return i
		}
		value := unsafe.Add(from, pos)
		size := int(le.Uint32((*[4]byte)(value)[:]))
		if uint(size-1) >= maxMovedBytes || k.first[*(*byte)(unsafe.Add(value, 4))] {
			return i
		}
		moveAll(unsafe.Add(to, at), unsafe.Add(value, 4), size)
		moveAll(unsafe.Add(to, at+size), address(k.joint), len(k.joint))
		size += len(k.joint)
		spans[i] = span{uint32(at), uint32(size)}
		at += size
	}
	return len(spans)
}

// findUnusual searches a number of copied cells, which follow the text of null, and adds those with an unusual byte to
// s.unusual. It returns false if one is not UTF-8.
func (n *node) findUnusual(c *cells, null span, copied int, s *scratch) bool {
	k, text := n.copier, c.text[null.size:]
	var ascii bool
	s.marks, ascii = textcolumn.Mark(s.marks, text, n.style.Unusual.Bytes, n.style.Unusual.Low)
	if !ascii && !utf8.Valid(text) {
		return false
	}
	if s.marks.Count() == copied*k.marks {
		return true
	}
	next := -1 // the first mark from the beginning of a text on
	for i, cell := range c.spans {
		if cell == null {
			continue
		}
		start := int(cell.from - null.size)
		if next < start+len(k.before) {
			next = s.marks.Next(start + len(k.before))
		}
		if next < start+int(cell.size)-len(k.after) {
			s.unusual = append(s.unusual, i)
		}
	}
	return true
}
