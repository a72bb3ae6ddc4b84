package textrows

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/text/textcolumn"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// scratch is memory that is needed while one node is printed.
type scratch struct {
	text      []byte
	decoded   []byte
	positions []uint32
	marks     textcolumn.Marks
	unusual   []int // slots whose texts need a call of Spell
}

// print sets c to a cell for each slot of a leaf. def has the definition levels, or is empty if all slots have a value.
func (n *node) print(c *cells, v *vector.Values, def []uint8, s *scratch) bool {
	switch {
	case n.number.appendTo != nil && n.printNumbers(c, v, def, s):
		return c.complete()
	case isStoredAsText(n.part.Field.Type):
		return n.printTexts(c, v, def, s) && c.complete()
	}
	return n.printThroughArrow(c, v, def, s) && c.complete()
}

// isStoredAsText reports whether the stored bytes of a type's values are their text.
func isStoredAsText(dt arrow.DataType) bool {
	extension, ok := dt.(arrow.ExtensionType)
	return dt.ID() == arrow.STRING || (ok && extension.ExtensionName() == "arrow.json")
}

// printNumbers returns false if a value is too unusual for the node's number.
func (n *node) printNumbers(c *cells, v *vector.Values, def []uint8, s *scratch) bool {
	var data []byte
	data, s.decoded = v.Fixed(s.decoded)
	null := c.begin(n.style)
	width := v.Width
	spans := slices.Grow(c.spans, len(data)/width)[:len(data)/width]
	text := c.text
	small := 0
	if n.number.signed && 2*vector.CountPresent(def, n.part.Def) >= len(def) { // it also prints the slots of nulls
		text, small = n.number.appendSmall(text, spans, data, width)
	}
	for i, level := range def[:min(small, len(def))] {
		if level != n.part.Def {
			spans[i] = null
		}
	}
	for i := small; i < len(spans); i++ {
		if len(def) > 0 && def[i] != n.part.Def {
			spans[i] = null
			continue
		}
		start := len(text)
		text = n.number.appendTo(n.number.before.appendTo(text), data[i*width:(i+1)*width])
		if text == nil {
			return false
		}
		if len(n.number.after) > 0 {
			text = n.number.after.appendTo(text)
		}
		spans[i] = spanOf(start, len(text))
	}
	c.text, c.spans = text, spans
	return true
}

// printThroughArrow prints values of any type.
func (n *node) printThroughArrow(c *cells, v *vector.Values, def []uint8, s *scratch) bool {
	a, err := n.part.Slots(v, def, memory.DefaultAllocator)
	if err != nil {
		return false
	}
	defer a.Release()
	show, err := textvalue.NewPrinter(a, n.style.Formats)
	onlyNulls := a.DataType().ID() == arrow.NULL
	if err != nil || (onlyNulls && n.style.NoNull) {
		return false
	}
	null := c.begin(n.style)
	for i := range a.Len() {
		if onlyNulls || (len(def) > 0 && def[i] != n.part.Def) {
			c.spans = append(c.spans, null)
		} else if s.text, err = show(s.text[:0], i); err != nil || !n.add(c, s.text) {
			return false
		}
	}
	return true
}

// add adds the cell of a value with a text.
func (n *node) add(c *cells, value []byte) bool {
	cell, ok := n.spell(c, value)
	c.spans = append(c.spans, cell)
	return ok
}

// spell appends the text of such a cell, and returns its span.
func (n *node) spell(c *cells, value []byte) (span, bool) {
	start := len(c.text)
	text, ok := n.before.appendTo(c.text), true
	if n.style.Spell == nil {
		text = append(text, value...)
	} else {
		text, ok = n.style.Spell(text, value)
	}
	if len(n.after) > 0 {
		text = n.after.appendTo(text)
	}
	c.text = text
	return spanOf(start, len(text)), ok
}
