package textrows

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/vector"
)

// A dictionary is printed if its entries are used at least twice on average. A larger one than maxEntries does not stay
// in the processor's cache, so that fetching a text takes as long as printing it.
const (
	minUsesPerEntry = 2
	maxEntries      = 128 << 10
)

// Batch is rows to be printed. Several printers may read it at the same time.
type Batch struct {
	layout *Layout
	leaves []leaf
}

type leaf struct {
	*vector.Vector
	entries entries
}

// entries are the cells of a dictionary.
type entries struct {
	cells
	id      uint64 // of the dictionary
	printed bool
	null    span
	longest int // bytes of a cell; estimated if they are not printed
}

// NewBatch returns a batch whose leaves must still be set.
func (l *Layout) NewBatch() *Batch { return &Batch{layout: l, leaves: make([]leaf, len(l.leaves))} }

// Set sets a leaf to an indexed vector, and prints its dictionary unless the previous vector had the same. uses is the
// number of values that refer to the dictionary, in this batch and later ones. Leaves may be set concurrently.
func (b *Batch) Set(i int, v *vector.Vector, uses int64) {
	l, d := &b.leaves[i], v.Values.Dict
	l.Vector = v
	e := &l.entries
	if d == nil || (d.ID == e.id && d.ID != 0) {
		return
	}
	e.id = d.ID
	n := b.layout.leaves[i]
	// An entry that is declined may be one that no row uses. Then the values are printed one by one.
	e.printed = d.N > 0 && d.N <= maxEntries && int64(d.N)*minUsesPerEntry <= uses &&
		n.print(&e.cells, &d.Values, nil, new(scratch))
	e.null = spanOf(0, len(n.style.Before)+len(n.style.Null)+len(n.style.After))
	e.longest = 0
	if e.printed {
		for _, s := range e.spans {
			e.longest = max(e.longest, int(s.size))
		}
		return
	}
	for _, pos := range d.Values.Pos {
		e.longest = max(e.longest, int(binary.LittleEndian.Uint32(d.Values.Data[pos:])))
	}
	e.longest += n.valueBytes
}

// Bytes estimates the text of some rows. The text can be half as long, and is longer only through escapes and numbers
// with many digits.
func (b *Batch) Bytes(from, to int) (size int64) {
	const short = 32 // it does not pay to add up the lengths of such texts
	for i := range b.leaves {
		l, n := &b.leaves[i], b.layout.leaves[i]
		first, end := l.slots(from, to)
		each := n.valueBytes
		switch v := &l.Values; {
		case v.Dict != nil && l.entries.longest <= n.valueBytes+short:
			each = max(l.entries.longest, 1)
		case v.Width > 0:
		case v.Dict == nil:
			for _, pos := range v.Pos[first:end] {
				size += int64(binary.LittleEndian.Uint32(v.Data[pos:]))
			}
		default:
			for slot := first; slot < end; slot++ {
				if l.Present(slot) {
					size += int64(len(v.At(slot)))
				}
			}
		}
		size += int64(end-first) * int64(each+n.outerBytes)
	}
	return size
}

// slots returns the range of the slots of some rows.
func (l *leaf) slots(from, to int) (first, end int) {
	first, _ = l.LevelRange(from)
	_, end = l.LevelRange(to - 1)
	return first, end
}
