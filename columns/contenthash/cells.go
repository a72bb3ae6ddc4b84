package contenthash

import (
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// maxUnused limits the number of dictionary entries per row of the batch. A larger dictionary is not hashed as a whole,
// because the batch may use only a few of its entries.
const maxUnused = 8

// entries returns the cells of the dictionary of a leaf outside of lists. They are computed once and kept for the next
// batches. The result is nil if the rows should be hashed one by one.
func (l *leaf) entries(v *vector.Vector, rows int) []uint64 {
	d := v.Values.Dict
	if l.repeated || d == nil || d.N > maxUnused*rows {
		return nil
	}
	if d.CellsOf != any(l) {
		n := d.Values.Len()
		d.Cells = slices.Grow(d.Cells[:0], n)[:n]
		d.CellsOf = l
		l.flatCells(&vector.Vector{Leaf: v.Leaf, Values: d.Values}, 0, d.Cells)
	}
	return d.Cells
}

// flatCells computes the cells of rows from, from+1, ... of a leaf outside of lists.
func (l *leaf) flatCells(v *vector.Vector, from int, cells []uint64) {
	fill(cells, l.starts[len(l.starts)-1])
	if l.boolean && v.Values.Dict == nil {
		for i, b := range v.Values.Data[from : from+len(cells)] {
			cells[i] = l.booleans[b&1]
		}
	} else {
		l.eval.XXHash64(&v.Values, from, cells)
	}
	if l.emptyNull && l.flat && v.Values.Width == 0 {
		for i := range cells {
			if len(v.Values.At(from+i)) == 0 {
				cells[i] = l.seed
			}
		}
	}
	l.nulls(v, from, cells)
}

// fill sets all cells to one value. Copying takes a fifth of the time of a loop, which stores one cell at a time.
func fill(cells []uint64, cell uint64) {
	n := min(len(cells), 16)
	for i := range cells[:n] {
		cells[i] = cell
	}
	for n < len(cells) {
		n += copy(cells[n:], cells[:n])
	}
}

// codedCells is flatCells for a dictionary-coded vector; entries are the cells of its dictionary.
func (l *leaf) codedCells(v *vector.Vector, from int, cells, entries []uint64) {
	kernel.Gather(cells, entries, v.Values.Codes[from:from+len(cells)])
	l.nulls(v, from, cells)
}

// nulls sets the cells of rows without a value.
func (l *leaf) nulls(v *vector.Vector, from int, cells []uint64) {
	if len(v.Def) == 0 {
		return
	}
	maxDef := uint8(v.Leaf.MaxDefinitionLevel())
	def := v.Def[from : from+len(cells)]
	switch {
	case vector.CountPresent(def, maxDef) == len(def):
	case maxDef == 1:
		kernel.SetAbsent(cells, def, maxDef, l.starts[0])
	default:
		for i, cell := range cells {
			if absent := l.starts[def[i]]; def[i] != maxDef { // the store is unconditional to avoid a branch
				cell = absent
			}
			cells[i] = cell
		}
	}
}
