package block

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// batch is the vector that rows are gathered from, with its values in the form that is copied.
type batch struct {
	v     *vector.Vector
	def   []uint8 // definition levels of v; nil if every slot holds a value
	coded bool
	codes []uint32 // of each slot, in the encoder's dictionary; used if coded
	data  []byte   // values of all slots; used if not coded
	pos   []uint32 // positions of byte arrays in data
	pages windows  // replace data if the values are located
	ahead int      // see fetchSize
	// ascending reports that rows are appended in ascending order, and adjacent that the batch is an Ordered.
	ascending, adjacent bool
	// touched prevents the compiler from removing the reads of fetch.
	touched byte

	// mapped is the ID of the source's dictionary that workspace.known refers to; 0 for none.
	mapped uint64
}

// load prepares for gathering rows of v. v must be indexed, and must not change until the next call.
func (e *Encoder) load(v *vector.Vector) error {
	e.batches++
	e.before, e.at = e.at, e.at+int64(v.Rows)
	if !v.Like(e.leaf) {
		return fmt.Errorf("column %s: values of column %s cannot be appended: it has another type", e.leaf.Path(),
			v.Leaf.Path())
	}
	b := &e.batch
	b.hold(v)
	b.ascending = true
	givesUp := e.onlyRecodes && v.Values.Dict == nil && v.NumPresent() > 0
	b.coded = !e.plain && !givesUp && e.encode(v)
	if b.coded {
		return nil
	}
	e.plain = true
	s := e.workspace()
	if e.width > 0 {
		b.data, s.fixed = v.Values.Fixed(s.fixed)
	} else {
		b.data, b.pos, s.places = v.Values.Arrays(s.places)
		b.ahead = fetchSize(b.data, b.pos)
	}
	return nil
}

// free releases the batch and the encoder's workspace. The next call takes another workspace, so free may follow any
// call.
func (e *Encoder) free() {
	e.batch = batch{}
	e.batches++
	if e.s != nil {
		workspaces.Put(e.s)
		e.s = nil
	}
}

// hold sets the vector.
func (b *batch) hold(v *vector.Vector) {
	b.v = v
	b.pages = nil
	b.ascending, b.adjacent = false, false
	b.def = v.Def
	if v.NumPresent() == v.NumLevels() {
		b.def = nil
	}
}

// Limits at which the encoder stops using a dictionary. They are loose at the beginning: even in a column with many
// repeated values, most of the first values are new.
const (
	firstValues = 16      // from here on documents are recognized
	earlyValues = 2 << 10 // from here on at most nine of ten values may be new
	laterValues = 64 << 10
	fullValues  = 512 << 10
)

// pays reports whether the leaf keeps its dictionary: the number of different values stays below a quarter of all
// values, and the dictionary within its size limit. Numbers must repeat much more often: their codes are not much
// shorter than the values, and a chunk has only a part of all rows.
//
// The footer of the source can show that values will repeat although the first ones all differ, as the ids of devices
// that report in turn.
func (e *Encoder) pays(source *vector.Dictionary) bool {
	switch {
	case e.dict.bytes() > int64(e.o.DictionaryBytes), e.sole.onlyRuns:
		return false
	case e.repeats || (e.areFew(e.dict.n, e.seen) && !e.areDocuments()):
		return true
	}
	willRepeat := source != nil && source.Uses >= minUses*int64(source.N)
	return (willRepeat && e.areFew(max(e.dict.n, source.N), e.seen+source.Uses)) || e.stretch()
}

// areDocuments reports whether the first values are long and nearly all different. Before there are enough of them for
// areFew, they would make a dictionary page of many megabytes, which one thread copies twice and compresses.
func (e *Encoder) areDocuments() bool {
	return e.seen >= firstValues && e.dict.bytes() > maxSearchedBytes && e.seen < earlyValues &&
		int64(e.dict.n)*20 > e.seen*19
}

// areLong reports whether values are so long on average that areDocuments may hold for them.
func areLong(v *vector.Values) bool {
	if v.Dict != nil {
		v = &v.Dict.Values
	}
	return len(v.Data) > v.Len()*(maxSearchedBytes/earlyValues)
}

// minUses is how often a source must use its entries on average, so that its later values are expected to repeat.
const minUses = 4

// areFew reports whether a number of entries is small enough for a number of values.
func (e *Encoder) areFew(entries int, values int64) bool {
	n := int64(entries)
	later := int64(2)
	if e.width > 0 && e.width <= 8 {
		later = 4
	}
	switch {
	case values < earlyValues:
		return true
	case values < laterValues:
		return n*10 <= values*9
	case values < fullValues:
		return n*later <= values
	}
	return n*e.fullUses() <= values
}

// fullUses is how often the entries must be used on average from fullValues on.
func (e *Encoder) fullUses() int64 {
	if e.width > 0 && e.width <= 8 {
		return 32
	}
	return 4
}

// encode finds the codes of a vector's slots. It returns false if the dictionary does not pay any more.
func (e *Encoder) encode(v *vector.Vector) bool {
	if e.dict == nil {
		e.dict = newDictionary(e.width)
	}
	n := v.NumLevels()
	s := e.workspace()
	s.slots = slices.Grow(s.slots[:0], n)[:n]
	e.batch.codes = s.slots
	step := earlyValues
	if e.seen < earlyValues && areLong(&v.Values) {
		step = firstValues
	}
	for from := 0; from < n; from += step {
		to := min(from+step, n)
		if v.Values.Dict != nil {
			e.recode(v, from, to)
		} else {
			e.lookUp(v, from, to)
		}
		e.countRuns(from, to)
		if !e.pays(v.Values.Dict) {
			e.repeated = e.seen - int64(e.dict.n)
			return false
		}
	}
	return true
}

// recode maps the codes of the source's dictionary to those of the encoder's. An entry is looked up when the first slot
// refers to it: a dictionary may have entries that no row uses.
func (e *Encoder) recode(v *vector.Vector, from, to int) {
	b := &e.batch
	d := v.Values.Dict
	s := e.s
	if b.mapped != d.ID || b.mapped == 0 {
		size := d.Values.Len()
		s.known = slices.Grow(s.known[:0], size)[:size]
		forget(s.known)
		b.mapped = d.ID
	}
	known := s.known
	source := v.Values.Codes[from:to]
	codes := b.codes[from:to]
	kernel.Gather(codes, known, source)
	if b.def == nil {
		e.seen += int64(len(source))
	} else {
		kernel.ClearAbsent(codes, b.def[from:to], e.maxDef)
		e.seen += int64(vector.CountPresent(b.def[from:to], e.maxDef))
	}
	if kernel.Max(codes) != unknown {
		return
	}
	// The loops have no branch that depends on a slot: new values are in no order.
	var missing [earlyValues]uint16
	n := findUnknown(&missing, codes)
	fresh, numFresh := resized(s.fresh, n), 0
	for _, i := range missing[:n] {
		c := source[i]
		fresh[numFresh] = c
		numFresh += int(equal(known[c], unknown))
		known[c] = 0 // until its code is known
	}
	s.fresh = fresh[:numFresh]
	s.found = e.dict.codes(s.found[:0], &d.Values, s.fresh)
	for i, c := range s.fresh {
		known[c] = s.found[i]
	}
	for _, i := range missing[:n] {
		codes[i] = known[source[i]]
	}
}

// findUnknown stores the indices of the unknown codes, and returns their number. Usually there are few, so it first
// finds the groups of eight that have one. No other code has the highest bit.
func findUnknown(indices *[earlyValues]uint16, codes []uint32) int {
	var groups [earlyValues / 8]uint16
	var numGroups, n uint32
	pairs := numbers[uint64](kernel.Bytes(codes))
	for i := 0; i+4 <= len(pairs); i += 4 {
		p := (*[4]uint64)(pairs[i : i+4])
		all := p[0] | p[1] | p[2] | p[3]
		groups[numGroups%uint32(len(groups))] = uint16(2 * i)
		numGroups += uint32(all|all>>32) >> 31
	}
	for _, first := range groups[:numGroups] {
		for i, c := range (*[8]uint32)(codes[first:]) {
			indices[n%earlyValues] = first + uint16(i)
			n += c >> 31
		}
	}
	for i := len(codes) &^ 7; i < len(codes); i++ {
		indices[n%earlyValues] = uint16(i)
		n += codes[i] >> 31
	}
	return int(n)
}

// equal returns 1 if two numbers are equal, else 0.
func equal[T uint8 | uint32 | uint64](a, b T) uint32 {
	if a == b {
		return 1
	}
	return 0
}

// lookUp finds the codes of values.
func (e *Encoder) lookUp(v *vector.Vector, from, to int) {
	if e.width == 0 {
		e.lookUpArrays(v, from, to)
		return
	}
	codes, data := e.batch.codes, v.Values.Data
	if e.batch.def == nil && (e.width == 4 || e.width == 8) {
		if e.width == 4 {
			numberCodes(e.dict, codes[from:to], numbers[uint32](data)[from:to], e.dict.code32)
		} else {
			numberCodes(e.dict, codes[from:to], numbers[uint64](data)[from:to], e.dict.code64)
		}
		e.seen += int64(to - from)
		return
	}
	for i := from; i < to; i++ {
		if e.batch.def != nil && e.batch.def[i] != e.maxDef {
			codes[i] = 0
			continue
		}
		switch e.width {
		case 8:
			codes[i] = e.dict.code64(binary.LittleEndian.Uint64(data[i*8:]))
		case 4:
			codes[i] = e.dict.code32(binary.LittleEndian.Uint32(data[i*4:]))
		case 16:
			codes[i] = e.dict.code128((*[16]byte)(data[i*16:]))
		default:
			codes[i] = e.dict.code(v.Values.At(i))
		}
		e.seen++
	}
}

// lookUpArrays is lookUp for byte arrays, which are looked up together.
func (e *Encoder) lookUpArrays(v *vector.Vector, from, to int) {
	s := e.s
	codes := e.batch.codes
	if e.batch.def == nil {
		e.dict.codes(codes[from:from], &v.Values, everything(to)[from:])
		e.seen += int64(to - from)
		return
	}
	clear(codes[from:to])
	s.fresh = resized(s.fresh, to-from)
	s.fresh = s.fresh[:kernel.Narrow(s.fresh, everything(to)[from:], e.batch.def[from:to], e.maxDef)]
	s.found = e.dict.codes(s.found[:0], &v.Values, s.fresh)
	for i, slot := range s.fresh {
		codes[slot] = s.found[i]
	}
	e.seen += int64(len(s.fresh))
}

// indices is 0, 1, 2, ... for all encoders. A longer slice replaces it when one is needed.
var indices atomic.Pointer[[]uint32]

// everything returns the indices of n rows, which must not be changed.
func everything(n int) []uint32 {
	if all := indices.Load(); all != nil && len(*all) >= n {
		return (*all)[:n:n]
	}
	all := make([]uint32, 1<<bits.Len(uint(max(n-1, 0))))
	for i := range all {
		all[i] = uint32(i)
	}
	indices.Store(&all)
	return all[:n:n]
}
