package textrows

import (
	"bytes"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Rows are printed in steps of about stepSlots values, whose cells stay in the processor's cache until they are joined.
// A step has at least minStepRows, so that the work for each column is spread over enough values.
const (
	stepSlots   = 4 << 10
	minStepRows = 32
)

// Printer has the memory with which one goroutine prints rows.
type Printer struct {
	batch   *Batch
	views   []vector.Vector // by leaf: the rows of the step
	own     []cells         // by node
	stack   []cells         // the cells of the children of the nodes that are being printed
	scratch scratch
}

// NewPrinter returns a printer for batches of the layout.
func (l *Layout) NewPrinter() *Printer {
	return &Printer{views: make([]vector.Vector, len(l.leaves)), own: make([]cells, l.numNodes)}
}

// Append appends the lines of the rows from to to-1. If it declines them, it returns false and an arbitrary text.
func (p *Printer) Append(dst []byte, b *Batch, from, to int) ([]byte, bool) {
	p.batch = b
	slots := 0
	for i := range b.leaves {
		first, end := b.leaves[i].slots(from, to)
		slots += end - first
	}
	step := max(int(stepSlots*int64(to-from)/int64(slots)), minStepRows)
	for ; from < to; from += step {
		rows := min(step, to-from)
		for i := range b.leaves {
			first, end := b.leaves[i].slots(from, from+rows)
			b.leaves[i].View(&p.views[i], first, end)
		}
		p.stack = p.stack[:0]
		columns, ok := p.push(b.layout.columns)
		if !ok || len(columns[0].spans) != rows {
			return dst, false
		}
		dst = appendRows(dst, columns)
	}
	return dst, true
}

// push prints some nodes, which must have equally many values, and puts their cells on the stack.
func (p *Printer) push(nodes []*node) ([]cells, bool) {
	base := len(p.stack)
	for i, n := range nodes {
		var c cells
		var ok bool
		if n.children == nil {
			c, ok = p.leaf(n)
		} else {
			c, ok = p.nested(n)
		}
		p.stack = append(p.stack[:base+i], c)
		if !ok || len(c.spans) != len(p.stack[base].spans) {
			return nil, false
		}
	}
	return p.stack[base:], true
}

// leaf returns the cells of a leaf.
func (p *Printer) leaf(n *node) (cells, bool) {
	v, own := &p.views[n.part.Leaf], &p.own[n.id]
	def := v.Def
	if bytes.Count(def, []byte{n.part.Def}) == len(def) {
		def = nil
	}
	if def != nil && n.style.NoNull {
		return cells{}, false
	}
	var c cells
	if e := &p.batch.leaves[n.part.Leaf].entries; v.Values.Dict != nil && e.printed {
		own.spans = e.pick(own.spans, v.Values.Codes, def, n.part.Def)
		c = cells{text: e.text, spans: own.spans}
	} else if n.print(own, &v.Values, def, &p.scratch) {
		c = *own
	} else {
		return c, false
	}
	if n.item == 0 || def == nil {
		return c, true
	}
	elements := 0 // the other slots stand for lists that are empty or null
	for i, level := range def {
		c.spans[elements] = c.spans[i]
		if level >= n.item {
			elements++
		}
	}
	c.spans = c.spans[:elements]
	return c, true
}

// pick returns the spans of some codes, in the memory of spans.
func (e *entries) pick(spans []span, codes []uint32, def []uint8, present uint8) []span {
	spans = slices.Grow(spans[:0], len(codes))[:len(codes)]
	all := e.spans
	for i, code := range codes {
		spans[i] = all[code]
	}
	for i, level := range def {
		if level != present {
			spans[i] = e.null
		}
	}
	return spans
}

// nested returns the cells of a struct, a list or a map.
func (p *Printer) nested(n *node) (cells, bool) {
	children, ok := p.push(n.children)
	if !ok {
		return cells{}, false
	}
	v, c := &p.views[n.part.Leaf], &p.own[n.id]
	null := c.begin(n.style)
	next := 0 // cell of the children
	for slot, slots := 0, v.NumLevels(); slot < slots; {
		level := n.part.Def
		if len(v.Def) > 0 {
			level = v.Def[slot]
		}
		var count int
		slot, count = n.skip(v, slot)
		if level < n.item {
			continue
		}
		first := next
		next += count
		isNull := level < n.part.Def
		if next > len(children[0].spans) || (isNull && n.style.NoNull) {
			return cells{}, false
		}
		if isNull {
			c.spans = append(c.spans, null)
			continue
		}
		start := len(c.text)
		text := n.before.appendTo(c.text)
		if n.style.Spell == nil {
			text = n.join(text, children, first, next)
		} else {
			p.scratch.text = n.join(p.scratch.text[:0], children, first, next)
			text, ok = n.style.Spell(text, p.scratch.text)
			if !ok {
				return cells{}, false
			}
		}
		c.text = n.after.appendTo(text)
		c.spans = append(c.spans, spanOf(start, len(c.text)))
	}
	ok = c.complete() && next == len(children[0].spans)
	return *c, ok
}

// skip returns the slot after the nested value that begins at a slot, and how many cells it has in each child.
func (n *node) skip(v *vector.Vector, slot int) (end, count int) {
	count = 1
	for end = slot + 1; end < len(v.Rep) && v.Rep[end] > n.rep; end++ {
		if v.Rep[end] == n.part.Rep { // never in a struct, for which it is 0
			count++
		}
	}
	if n.brackets != "" && v.Def[slot] < n.part.Item {
		return end, 0
	}
	return end, count
}

// join appends a nested value that consists of the cells from to to-1 of its children.
func (n *node) join(dst []byte, children []cells, from, to int) []byte {
	switch {
	case n.brackets == "":
		return appendAcross(dst, children, from)
	case from == to:
		return append(dst, n.brackets[0], n.brackets[1])
	}
	start := len(dst)
	dst = appendAll(dst, children[0].text, children[0].spans[from:to])
	dst[start] = n.brackets[0] // instead of the comma before the first element
	return append(dst, n.brackets[1])
}
