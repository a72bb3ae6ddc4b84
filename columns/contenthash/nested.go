package contenthash

import (
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
)

// The cell of a list is a chain of hashes, each of which needs the one before it. So the rows of a stripe are
// hashed side by side: first the first level entry of all rows, then the second one of those that have one, and so on.

// chains are the rows of a stripe that have level entries left.
type chains struct {
	rows         [stripeRows]uint16 // in the stripe
	levels, ends [stripeRows]uint32 // the next entry, and the end of the row
	cells        [stripeRows]uint64 // up to the next entry

	entries   [stripeRows]uint32 // repetition level * 65536 + definition level
	slots     [stripeRows]uint32 // of the values; then the positions of byte arrays
	withValue [stripeRows]uint64
	values    vector.Values
	fixed     []byte

	tile tile
}

var unusedChains = sync.Pool{New: func() any { return new(chains) }}

// nestedCells computes the cells of rows from, from+1, ... of a leaf in a list: at most stripeRows.
func (l *leaf) nestedCells(v *vector.Vector, from int, cells []uint64) {
	c := unusedChains.Get().(*chains) //nolint:errcheck // the pool holds nothing else
	for i := range cells {
		level, end := v.LevelRange(from + i)
		c.rows[i], c.cells[i] = uint16(i), l.seed
		c.levels[i], c.ends[i] = uint32(level), uint32(end)
	}
	isLong := int(c.ends[len(cells)-1]-c.levels[0]) > 2*tileSteps*len(cells)
	for n := len(cells); n > 0; isLong = false {
		c.hashLevels(v, n)
		copy(c.withValue[:n], c.cells[:n])
		l.eval.XXHash64(c.gather(&v.Values, n), 0, c.withValue[:n])
		n = c.advance(n, uint8(v.Leaf.MaxDefinitionLevel()), cells)
		if isLong {
			c.tile.hashMiddles(l, v, c, n)
		}
	}
	c.values = vector.Values{} // the vector can be freed
	unusedChains.Put(c)
}

// hashLevels adds the levels of the next entries to n cells.
func (c *chains) hashLevels(v *vector.Vector, n int) {
	def, rep := v.Def, v.Rep[:len(v.Def)] // a list has both kinds of levels
	entries := c.entries[:n]
	for i, level := range c.levels[:n] {
		entries[i] = uint32(rep[level])<<16 | uint32(def[level])
	}
	spark.XXHashInts(c.entries[:n], c.cells[:n])
}

// gather returns the slots of the next entries of n rows, also of those without a value.
func (c *chains) gather(vals *vector.Values, n int) *vector.Values {
	slots := c.levels[:n]
	if vals.Dict != nil {
		kernel.Gather(c.slots[:n], vals.Codes, slots)
		slots = c.slots[:n]
		vals = &vals.Dict.Values
	}
	if vals.Width == 0 {
		kernel.Gather(c.slots[:n], vals.Pos, slots)
		c.values = vector.Values{Data: vals.Data, Pos: c.slots[:n]}
		return &c.values
	}
	c.fixed = slices.Grow(c.fixed[:0], n*vals.Width)[:n*vals.Width]
	kernel.GatherFixed(c.fixed, vals.Data, vals.Width, slots)
	c.values = vector.Values{Width: vals.Width, Data: c.fixed}
	return &c.values
}

// advance ends the next entry of n rows and stores their cells. It returns the number of rows with further entries.
func (c *chains) advance(n int, maxDef uint8, cells []uint64) (left int) {
	for i, row := range c.rows[:n] {
		cell, withValue := c.cells[i], c.withValue[i]
		if uint8(c.entries[i]) == maxDef {
			cell = withValue
		}
		cells[row] = cell
		level, end := c.levels[i]+1, c.ends[i]
		c.rows[left], c.cells[left] = row, cell
		c.levels[left], c.ends[left] = level, end
		left += int((uint64(level) - uint64(end)) >> 63) // 1 if level < end, without a branch
	}
	return left
}
