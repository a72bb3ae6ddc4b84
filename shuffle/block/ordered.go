package block

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Only one thread at a time appends to the chunks of a leaf. Short values take most of that time to be found, one by
// one. So other threads can put the rows of a batch into the order of their partitions first. The encoder then copies
// the rows of a partition at once, and makes the same pages.

// Ordered is a copy of a batch whose rows have another order. Its byte arrays are adjacent, and a slot without a value
// has the position of the next one.
type Ordered struct {
	vec     vector.Vector
	scratch []uint32
}

const (
	// maxOrderedBytes is the mean size of byte arrays from which their second copy takes about as long as the first.
	maxOrderedBytes = 48
	// maxLongBytes replaces it if threads are plentiful: up to this size, the second copy still is the faster one.
	maxLongBytes = 512
)

// Fill copies some rows of v. It returns false if that would not save the encoder's time. With long, a small saving
// is enough.
func (o *Ordered) Fill(v *vector.Vector, rows []uint32, long bool) bool {
	from, width := &v.Values, v.Values.Width
	if from.Dict != nil {
		from = &from.Dict.Values
	}
	if len(v.Rep) > 0 || (width != 0 && width != 4 && width != 8) {
		return false
	}
	to := &o.vec
	to.SetLeaf(v.Leaf)
	to.Rows = len(rows)
	slots := rows
	if v.Values.Dict != nil {
		o.scratch = resized(o.scratch, len(rows))
		gather(o.scratch, v.Values.Codes, rows)
		slots = o.scratch
	}
	var def []uint8 // nil if all rows have a value
	to.Def = append(to.Def, v.Def...)
	if v.NumPresent() < v.Rows {
		gather(to.Def, v.Def, rows)
		def = to.Def
	}
	if width == 0 && long && v.Values.Dict == nil { // codes of long arrays would take far more memory than before
		return o.fillArrays(from, slots, def, maxLongBytes)
	}
	if width == 0 {
		return o.fillArrays(from, slots, def, maxOrderedBytes)
	}
	to.Values.Data = resized(to.Values.Data, len(rows)*width)
	if width == 8 {
		gather(numbers[uint64](to.Values.Data), numbers[uint64](from.Data), slots)
	} else {
		gather(numbers[uint32](to.Values.Data), numbers[uint32](from.Data), slots)
	}
	return true
}

// fillArrays copies the byte arrays of some slots, unless their mean size is above a limit.
func (o *Ordered) fillArrays(from *vector.Values, slots []uint32, def []uint8, limit int) bool {
	const samples = 64
	data, sampled := from.Data, 0
	for i := range samples {
		sampled += 4 + int(binary.LittleEndian.Uint32(data[from.Pos[slots[i*len(slots)/samples]]:]))
	}
	if sampled > samples*limit {
		return false
	}
	to := &o.vec.Values
	maxDef := uint8(o.vec.Leaf.MaxDefinitionLevel())
	to.Pos = resized(to.Pos, len(slots))
	places := to.Pos
	gather(places, from.Pos, slots)
	buf := resized(to.Data, sampled*len(slots)/samples*9/8+wide)
	buf = buf[:cap(buf)]
	at := 0
	for i, place := range places {
		places[i] = uint32(at)
		if def != nil && def[i] != maxDef {
			continue
		}
		p := int(place)
		size := 4 + int(binary.LittleEndian.Uint32(data[p:]))
		if at+size+wide > len(buf) {
			if at+size > 2*limit*len(slots) {
				return false
			}
			buf = slices.Grow(buf, size+wide)
			buf = buf[:cap(buf)]
		}
		if size <= wide && p+wide <= len(data) {
			copyWide(buf[at:at+wide], data[p:p+wide])
		} else {
			copy(buf[at:], data[p:p+size])
		}
		at += size
	}
	to.Data = buf[:at]
	return true
}

// resized returns a slice of n elements with any content.
func resized[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+n/16)
	}
	return s[:n]
}

// Plain reports whether the encoder has stopped using a dictionary. That is permanent.
func (e *Encoder) Plain() bool { return e.plain }

// Ordered prepares for copying consecutive rows of o. The encoder must be Plain.
func (s Session) Ordered(o *Ordered) (Rows, error) {
	rows, err := s.Rows(&o.vec)
	s.e.batch.adjacent = true
	return rows, err
}

// consecutive reports whether some rows of the batch follow each other.
func (b *batch) consecutive(rows []uint32) bool {
	return b.ascending && int(rows[len(rows)-1]-rows[0]) == len(rows)-1
}

// gatherAdjacent is gatherArrays for consecutive rows of an Ordered. It makes the same pages, in the same buffers.
func (e *Encoder) gatherAdjacent(o *Open, rows []uint32) int {
	data, pos := e.batch.data, e.batch.pos[rows[0]:]
	start := func(row int) int {
		if row == len(pos) {
			return len(data)
		}
		return int(pos[row])
	}
	n, most := 0, min(len(rows), maxPageRows-o.pageRows)
	for n < most {
		from := start(n)
		if size := start(n+1) - from; size > 0 {
			if len(o.vals)+size > e.o.PageBytes && o.pageRows+n > 0 {
				break
			}
			o.vals = e.room(o, o.vals, size)
		}
		n++
		end := from + min(cap(o.vals)-wide, e.o.PageBytes) - len(o.vals)
		n += sort.Search(most-n, func(i int) bool { return start(n+i+1) > end })
		o.vals = append(o.vals, data[from:start(n)]...)
	}
	present := n
	if def := e.batch.def; def != nil {
		present = vector.CountPresent(def[rows[0]:][:n], e.maxDef)
	}
	e.gatherLevels(o, rows[:n], present)
	return n
}
