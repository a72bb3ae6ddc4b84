package partition

import (
	"encoding/binary"
	"sort"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// ranges finds the range that contains the sort key of each row. With a grid, it finds the range that contains the
// position of the row on the curve through the steps of all columns.
type ranges struct {
	slots []int // positions of the leaves in Assigner.leaves
	vecs  []*vector.Vector
	keys  order.Keys

	keyer  *order.Keyer
	bounds *order.Bounds

	grid   []gridColumn
	places []uint64 // bounds on the curve
	cell   []uint32
}

// gridColumn is a column with its steps.
type gridColumn struct {
	keyer *order.Keyer
	steps *order.Bounds
	keys  order.Keys
}

// newRanges prepares range partitioning. Its slots are leaves of the input until the assigner replaces them by
// positions.
func newRanges(p model.Partitioning, input *schema.Schema) (*ranges, error) {
	keyer, err := order.NewKeyer(input, p.By)
	if err != nil {
		return nil, err
	}
	r := &ranges{keyer: keyer, slots: keyer.Leaves(), vecs: make([]*vector.Vector, len(p.By))}
	if len(p.Grid) == 0 {
		r.bounds = order.NewBounds(p.Bounds)
		return r, nil
	}
	if len(p.Grid) != len(p.By) {
		return nil, model.Failf(model.ReasonInternal, "the grid has %d columns, the partitioning has %d", len(p.Grid),
			len(p.By))
	}
	if r.grid, err = gridColumns(input, p.By); err != nil {
		return nil, err
	}
	for i, steps := range p.Grid {
		r.grid[i].steps = order.NewBounds(steps)
	}
	for _, b := range p.Bounds {
		if len(b) != 8 {
			return nil, model.Failf(model.ReasonInternal, "a bound on the curve has %d bytes", len(b))
		}
		r.places = append(r.places, binary.BigEndian.Uint64(b))
	}
	r.cell = make([]uint32, len(r.grid))
	return r, nil
}

func gridColumns(input *schema.Schema, names []string) ([]gridColumn, error) {
	grid := make([]gridColumn, len(names))
	for i, name := range names {
		var err error
		if grid[i].keyer, err = order.NewKeyer(input, []string{name}); err != nil {
			return nil, err
		}
	}
	return grid, nil
}

// numbers fills in the range of each row. vecs are the vectors of the assigner's leaves.
func (r *ranges) numbers(vecs []*vector.Vector, out []uint32) {
	if len(r.grid) == 0 {
		r.find(vecs, &r.keys, out)
		return
	}
	for i, slot := range r.slots {
		r.vecs[i] = vecs[slot]
	}
	readGrid(r.grid, r.vecs)
	for row := range out {
		place := placeOf(r.grid, uint32(row), r.cell)
		out[row] = uint32(sort.Search(len(r.places), func(i int) bool { return place <= r.places[i] }))
	}
}

// find is numbers without a grid. keys is a buffer. Several goroutines may call it.
func (r *ranges) find(vecs []*vector.Vector, keys *order.Keys, out []uint32) {
	of := make([]*vector.Vector, len(r.slots))
	for i, slot := range r.slots {
		of[i] = vecs[slot]
	}
	keys.Reset()
	r.keyer.Append(keys, of)
	r.bounds.FindAll(keys, out)
}

func readGrid(grid []gridColumn, vecs []*vector.Vector) {
	for i := range grid {
		c := &grid[i]
		c.keys.Reset()
		c.keyer.Append(&c.keys, vecs[i:i+1])
	}
}

// placeOf returns the position of a row on the curve.
func placeOf(grid []gridColumn, row uint32, cell []uint32) uint64 {
	for i := range grid {
		cell[i] = uint32(grid[i].steps.Find(&grid[i].keys, row))
	}
	return curve(cell)
}
