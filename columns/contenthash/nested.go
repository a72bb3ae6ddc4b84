package contenthash

import (
	"sync"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
)

// The cell of a nested row is a chain of hashes, each of which needs the one before it. So the rows of a stripe are
// hashed side by side: first the first level entry of all rows, then the second one of those that have one, and so on.

// chains are the rows of a stripe that have level entries left.
type chains struct {
	rows         [stripeRows]uint16 // in the stripe
	levels, ends [stripeRows]uint32 // the next entry, and the end of the row
	cells        [stripeRows]uint64 // up to the next entry

	entries   [stripeRows]uint32 // repetition level * 65536 + definition level
	slots     [stripeRows]uint32 // of the values; then the positions of byte arrays
	withValue [stripeRows]uint64
	source    vector.Dictionary
	values    vector.Values
	fixed     []byte
}

var unusedChains = sync.Pool{New: func() any { return new(chains) }}

// nestedCells computes the cells of rows from, from+1, ... of a leaf in a group or list: at most stripeRows.
func (l *leaf) nestedCells(v *vector.Vector, from int, cells []uint64) {
	c := unusedChains.Get().(*chains) //nolint:errcheck // the pool holds nothing else
	for i := range cells {
		level, end := v.LevelRange(from + i)
		c.rows[i], c.cells[i] = uint16(i), l.seed
		c.levels[i], c.ends[i] = uint32(level), uint32(end)
	}
	for n := len(cells); n > 0; {
		c.hashLevels(v, n)
		copy(c.withValue[:n], c.cells[:n])
		l.eval.XXHash64(c.gather(&v.Values, n), 0, c.withValue[:n])
		n = c.advance(n, uint8(v.Leaf.MaxDefinitionLevel()), cells)
	}
	c.source, c.values = vector.Dictionary{}, vector.Values{} // the vector can be freed
	unusedChains.Put(c)
}

// hashLevels adds the levels of the next entries to n cells.
func (c *chains) hashLevels(v *vector.Vector, n int) {
	maxDef := uint32(v.Leaf.MaxDefinitionLevel())
	for i, level := range c.levels[:n] {
		entry := maxDef
		if len(v.Def) > 0 {
			entry = uint32(v.Def[level])
		}
		if len(v.Rep) > 0 {
			entry |= uint32(v.Rep[level]) << 16
		}
		c.entries[i] = entry
	}
	spark.XXHashInts(c.entries[:n], c.cells[:n])
}

// gather returns the slots of the next entries of n rows, also of those without a value.
func (c *chains) gather(vals *vector.Values, n int) *vector.Values {
	slots := c.levels[:n]
	if vals.Dict != nil {
		for i, level := range slots {
			c.slots[i] = vals.Codes[level]
		}
		slots = c.slots[:n]
		vals = &vals.Dict.Values
	}
	if vals.Width == 0 {
		for i, slot := range slots {
			c.slots[i] = vals.Pos[slot]
		}
		c.values = vector.Values{Data: vals.Data, Pos: c.slots[:n]}
		return &c.values
	}
	c.source.Values = *vals
	coded := vector.Values{Width: vals.Width, Codes: slots, Dict: &c.source}
	c.values = vector.Values{Width: vals.Width}
	c.values.Data, c.fixed = coded.Fixed(c.fixed)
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
