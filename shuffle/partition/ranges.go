package partition

import (
	"bytes"
	"encoding/binary"
	"slices"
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
	for row := range out {
		out[row] = uint32(r.bounds.Find(keys, uint32(row)))
	}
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

// Sample collects the keys of some rows of an input, to choose ranges from them.
type Sample struct {
	by     []string
	leaves []int
	keyer  *order.Keyer // nil for a curve
	grid   []gridColumn
	keys   order.Keys
	batch  order.Keys
}

// NewSample returns an empty sample. onCurve reports that all columns have the same weight.
func NewSample(input *schema.Schema, by []string, onCurve bool) (*Sample, error) {
	keyer, err := order.NewKeyer(input, by)
	if err != nil {
		return nil, err
	}
	s := &Sample{by: by, leaves: keyer.Leaves(), keyer: keyer}
	if onCurve {
		s.keyer = nil
		s.grid, err = gridColumns(input, by)
	}
	return s, err
}

// Leaves returns the ordinals of the leaves that Add needs.
func (s *Sample) Leaves() []int { return s.leaves }

// Add adds some rows of a batch, given by their indices. vecs are the indexed vectors of Leaves.
func (s *Sample) Add(vecs []*vector.Vector, rows []uint32) {
	if s.keyer != nil {
		s.batch.Reset()
		s.keyer.Append(&s.batch, vecs)
		s.keys.Take(&s.batch, rows)
		return
	}
	for i := range s.grid {
		s.batch.Reset()
		s.grid[i].keyer.Append(&s.batch, vecs[i:i+1])
		s.grid[i].keys.Take(&s.batch, rows)
	}
}

// AddAll adds the keys of another sample of the same columns.
func (s *Sample) AddAll(o *Sample) {
	s.keys.AppendAll(&o.keys)
	for i := range s.grid {
		s.grid[i].keys.AppendAll(&o.grid[i].keys)
	}
}

// Lay sets the bounds of a partitioning into p.N ranges of about the same number of rows, and of their parts. If many
// rows have the same key, their part would be too large, so that there are no parts. tooLong reports that keys have
// such a long common beginning that the plan has no room for all bounds between them.
func (s *Sample) Lay(p *model.Partitioning) (tooLong bool) {
	if s.keyer == nil {
		return s.layCurve(p)
	}
	rows := sorted(&s.keys)
	if p.Parts > 0 {
		l := lengths(model.MaxBoundBytes, p.N*p.Parts)
		bounds, tooShort := s.keys.Divide(rows, p.N, l)
		all := s.keys.Subdivide(rows, bounds, p.Parts, l)
		if !tooShort && len(slices.CompactFunc(slices.Clone(all), bytes.Equal)) == len(all) {
			p.Bounds = all
			return false
		}
		p.Parts = 0
	}
	p.Bounds, tooLong = s.keys.Divide(rows, p.N, lengths(model.MaxBoundBytes, p.N))
	for n := p.N / 2; tooLong && n > len(p.Bounds)+1; n /= 2 { // fewer bounds can be longer
		if bounds, _ := s.keys.Divide(rows, n, lengths(model.MaxBoundBytes, n)); len(bounds) > len(p.Bounds) {
			p.Bounds = bounds
		}
	}
	return tooLong
}

// lengths returns the limits for each of n bounds.
func lengths(usual, n int) order.Lengths {
	return order.Lengths{Usual: usual, Most: max(model.MaxAllBoundBytes/max(n, 1), usual)}
}

// layCurve is Lay for positions on a curve.
func (s *Sample) layCurve(p *model.Partitioning) (tooLong bool) {
	p.Grid, p.Bounds = nil, nil
	for i := range s.grid {
		keys := &s.grid[i].keys
		steps, tooShort := keys.Divide(sorted(keys), 1<<gridBits, lengths(model.MaxBoundBytes/2, len(s.grid)<<gridBits))
		tooLong = tooLong || tooShort
		s.grid[i].steps = order.NewBounds(steps)
		p.Grid = append(p.Grid, steps)
	}
	cell := make([]uint32, len(s.grid))
	places := make([]uint64, s.grid[0].keys.Len())
	for row := range places {
		places[row] = placeOf(s.grid, uint32(row), cell)
	}
	slices.Sort(places)
	last := uint64(0)
	for i := 1; i < p.N && len(places) > 0; i++ {
		if b := places[max(len(places)*i/p.N, 1)-1]; len(p.Bounds) == 0 || b > last {
			p.Bounds = append(p.Bounds, binary.BigEndian.AppendUint64(nil, b))
			last = b
		}
	}
	return tooLong
}

// InOrder reports whether the input is nearly in the order of the keys: each row group has a range of keys for itself.
// least has the least key of each row group, nil where it is not known.
func (s *Sample) InOrder(least [][]byte) bool {
	if s.keyer == nil || len(least) < 2 || s.keys.Len() == 0 {
		return false
	}
	rows := sorted(&s.keys)
	below := 0
	for _, key := range least {
		if key != nil {
			below += s.keys.Below(rows, key)
		}
	}
	// If the row groups do not overlap, the least key of each one is above the rows of all before it.
	const nearly = 0.8
	mean := float64(below) / float64(len(least)) / float64(len(rows))
	return mean >= nearly*float64(len(least)-1)/float64(2*len(least))
}

// sorted returns the rows of keys in their order.
func sorted(keys *order.Keys) []uint32 {
	rows := make([]uint32, keys.Len())
	for i := range rows {
		rows[i] = uint32(i)
	}
	var sorter order.Sorter
	sorter.Sort(keys, rows)
	return rows
}
