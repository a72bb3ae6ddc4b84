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
	longest int // bytes of a byte array
}

// NewBatch returns a batch whose leaves must still be set.
func (l *Layout) NewBatch() *Batch { return &Batch{layout: l, leaves: make([]leaf, len(l.leaves))} }

// Set sets a leaf to an indexed vector, and prints its dictionary unless the previous vector had the same. uses is the
// number of values that refer to the dictionary, in this batch and later ones. Leaves may be set concurrently.
func (b *Batch) Set(i int, v *vector.Vector, uses int64) {
	l, d := &b.leaves[i], v.Values.Dict
	l.Vector = v
	e := &l.entries
	if d == nil || d.ID == e.id {
		return
	}
	e.id = d.ID
	e.longest = 0
	for _, pos := range d.Values.Pos {
		e.longest = max(e.longest, int(binary.LittleEndian.Uint32(d.Values.Data[pos:])))
	}
	n := b.layout.leaves[i]
	// An entry that is declined may be one that no row uses. Then the values are printed one by one.
	e.printed = d.N > 0 && d.N <= maxEntries && int64(d.N)*minUsesPerEntry <= uses &&
		n.print(&e.cells, &d.Values, nil, new(scratch))
	e.null = spanOf(0, len(n.style.Before)+len(n.style.Null)+len(n.style.After))
}

// Bytes estimates the text of some rows. The text is often half as long, and longer only through escapes and numbers
// with many digits.
func (b *Batch) Bytes(from, to int) (size int64) {
	const short = 32 // it does not pay to add up the lengths of such texts
	for i := range b.leaves {
		l := &b.leaves[i]
		first, end := l.slots(from, to)
		size += int64(end-first) * int64(b.layout.leaves[i].fixedBytes)
		switch v := &l.Values; {
		case v.Width > 0:
		case v.Dict == nil:
			for _, pos := range v.Pos[first:end] {
				size += int64(binary.LittleEndian.Uint32(v.Data[pos:]))
			}
		case l.entries.longest <= short:
			size += int64(end-first) * int64(l.entries.longest)
		default:
			for slot := first; slot < end; slot++ {
				if l.Present(slot) {
					size += int64(len(v.At(slot)))
				}
			}
		}
	}
	return size
}

// slots returns the range of the slots of some rows.
func (l *leaf) slots(from, to int) (first, end int) {
	first, _ = l.LevelRange(from)
	_, end = l.LevelRange(to - 1)
	return first, end
}
