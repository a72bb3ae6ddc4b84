package block

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Collected is the rows of several batches, so that they can be gathered in another order than that of the batches.
// They are codes of the encoder's dictionary as long as it has one.
type Collected struct {
	vec      vector.Vector
	expected int     // rows
	stated   int     // bytes of values; see ExpectBytes
	touched  int     // bytes of the buffer of values that have memory
	pages    windows // have the values if they are located; vec then has only their positions
	batches  Batches // of chunks with codes, on their way to vec
}

func (c *Collected) Rows() int { return c.vec.Rows }

// ExpectBytes announces the size that the source states for the values. Their buffer then need not grow by copying.
func (c *Collected) ExpectBytes(n int64) { c.stated = int(min(n, maxCollected)) }

// Bytes is the memory in use.
func (c *Collected) Bytes() int64 {
	v := &c.vec
	return int64(cap(v.Def) + cap(v.Rep) + cap(v.Values.Data) + 4*cap(v.Values.Pos) + 4*cap(v.Values.Codes))
}

// startCollecting empties c and prepares it for rows of the encoder's leaf. rows is the expected number of rows. Memory
// for all of them is reserved at once, up to maxRoom.
func (e *Encoder) startCollecting(c *Collected, rows int) {
	c.vec.SetLeaf(e.leaf)
	c.expected = rows
	c.pages = nil
}

// maxRoom limits the elements for which memory is reserved in advance, unless that is less than four times the elements
// that exist: the first rows may be much larger than later ones.
const maxRoom = 48 << 20

// room reserves n more elements in s, which belong to the last rows of c, and as many for each expected row as earlier
// rows have.
func room[T any](c *Collected, s []T, n int) []T { return roomUpTo(c, s, n, maxRoom) }

// roomUpTo is room with another limit than maxRoom.
func roomUpTo[T any](c *Collected, s []T, n, most int) []T {
	if cap(s)-len(s) >= n {
		return s
	}
	if rows := c.vec.Rows; rows < c.expected {
		have := len(s) + n
		all := int(float64(have) / float64(rows) * float64(c.expected) * 1.1)
		n = max(n, min(all, max(4*have, most))-len(s))
	}
	more := make([]T, len(s), len(s)+n) // slices.Grow would clear the memory first
	copy(more, s)
	return more
}

// maxCollected limits the bytes of collected values: positions of byte arrays have 32 bits.
const maxCollected = math.MaxUint32

// collect appends all rows of the batch to c.
func (e *Encoder) collect(c *Collected) error { return e.collectRange(c, 0, e.batch.v.Rows) }

// collectRange appends the rows from to to-1 of the batch to c.
func (e *Encoder) collectRange(c *Collected, from, to int) error {
	if from == to {
		return nil
	}
	dst, src := &c.vec, e.batch.v
	first, _ := src.LevelRange(from)
	_, last := src.LevelRange(to - 1)
	dst.Rows += to - from
	if e.maxDef > 0 {
		dst.Def = append(room(c, dst.Def, last-first), src.Def[first:last]...)
	}
	if e.maxRep > 0 {
		dst.Rep = append(room(c, dst.Rep, last-first), src.Rep[first:last]...)
	}
	switch vals := &dst.Values; {
	case e.batch.coded:
		vals.Dict = e.ownDictionary()
		vals.Codes = append(room(c, vals.Codes, last-first), e.batch.codes[first:last]...)
	case e.width > 0:
		e.uncollect(dst)
		vals.Data = append(c.roomForValues(e.crew, (last-first)*e.width), e.batch.data[first*e.width:last*e.width]...)
	default:
		e.uncollect(dst)
		if len(vals.Data)+len(e.batch.data) > maxCollected {
			return fmt.Errorf("column %s: the values of %d rows take more than %d bytes: use a lower memory limit, so that fewer rows are sorted at once", e.leaf.Path(), dst.Rows, maxCollected)
		}
		e.collectArrays(c, first, last)
	}
	return nil
}

// collectRows appends rows of the batch to c, given by their indices in any order.
func (e *Encoder) collectRows(c *Collected, rows []uint32) error {
	for _, r := range rows {
		if err := e.collectRange(c, int(r), int(r)+1); err != nil {
			return err
		}
	}
	return nil
}

// collectArrays appends byte arrays. Adjacent arrays are copied together.
func (e *Encoder) collectArrays(c *Collected, first, last int) {
	vals := &c.vec.Values
	vals.Begin()
	data, pos := e.batch.data, e.batch.pos[first:last]
	if e.batch.v.Values.Dict != nil && last-first < len(e.batch.v.Values.Dict.Values.Pos) {
		for i, p := range pos {
			if e.batch.v.Present(first + i) {
				vals.Append(vector.PlainAt(data, p))
			} else {
				vals.AppendNone()
			}
		}
		return
	}
	const begin = 4 // the empty array that slots without a value refer to
	lo, hi := uint32(len(data)), uint32(0)
	for _, p := range pos {
		if p != 0 {
			lo, hi = min(lo, p), max(hi, p)
		}
	}
	if hi == 0 {
		lo, hi = begin, begin
	} else {
		hi += 4 + binary.LittleEndian.Uint32(data[hi:])
	}
	shift := uint32(len(vals.Data)) - lo
	vals.Data = append(c.roomForValues(e.crew, int(hi-lo)), data[lo:hi]...)
	vals.Pos = room(c, vals.Pos, len(pos))
	for _, p := range pos {
		if p != 0 {
			p += shift
		}
		vals.Pos = append(vals.Pos, p)
	}
}

// collectChunks replaces the rows of c by those of chunks. Values without a dictionary are decoded into c directly.
func (e *Encoder) collectChunks(c *Collected, d *page.Decoder, chunks []*Chunk) error {
	rows, size := int64(0), int64(0)
	for _, chunk := range chunks {
		rows += chunk.Rows
		size += chunk.UncompressedSize()
		e.plain = e.plain || chunk.Varied
	}
	e.startCollecting(c, int(rows))
	if e.locates(chunks) {
		for _, chunk := range chunks {
			if err := e.locate(c, d, chunk); err != nil {
				return err
			}
		}
		return nil
	}
	if e.plain && cap(c.vec.Values.Data) < int(size) {
		c.vec.Values.Data = make([]byte, 0, size)
	}
	add := func(v *vector.Vector) error {
		if err := e.load(v); err != nil {
			return err
		}
		return e.collect(c)
	}
	for _, chunk := range chunks {
		if e.plain && c.vec.Values.Dict == nil && !chunk.HasDictionary() {
			if err := DecodeChunk(d, e.leaf, chunk, &c.vec); err != nil {
				return err
			}
			continue
		}
		if err := DecodeBatches(d, e.leaf, chunk, &c.batches, maxPageRows, add); err != nil {
			return err
		}
	}
	return nil
}

// ownDictionary returns the encoder's dictionary for vectors. It has at least one value, for code 0.
func (e *Encoder) ownDictionary() *vector.Dictionary {
	e.own.Values, e.own.N = e.dict.vals, e.dict.n
	if e.dict.n == 0 { // no slot has a value
		e.own.Values = vector.Values{Width: e.width}
		e.own.Values.AppendNone()
	}
	return &e.own
}

// uncollect converts codes to values, after the encoder has stopped using its dictionary.
func (e *Encoder) uncollect(v *vector.Vector) {
	if v.Values.Dict == nil {
		return
	}
	codes := v.Values.Codes
	vals := vector.Values{Width: e.width, Data: v.Values.Data[:0], Pos: v.Values.Pos[:0], Codes: codes[:0]}
	own := e.ownDictionary()
	size := len(codes) * e.width
	for i, code := range codes {
		if e.width == 0 && v.Present(i) {
			size += 4 + len(own.Values.At(int(code)))
		}
	}
	vals.Data = kernel.Grow(vals.Data, size+4) // value by value, it would take five times as much
	for i, code := range codes {
		if v.Present(i) {
			vals.Append(own.Values.At(int(code)))
		} else {
			vals.AppendNone()
		}
	}
	v.Values = vals
}

// loadCollected is load for collected rows. They can be appended in any order.
func (e *Encoder) loadCollected(c *Collected) {
	b := &e.batch
	v := &c.vec
	e.batches++
	v.Index()
	b.hold(v)
	b.coded = false
	switch {
	case v.Values.Dict != nil && !e.plain:
		s := e.workspace()
		s.slots = append(s.slots[:0], v.Values.Codes...)
		b.coded, b.codes = true, s.slots
		return
	case v.Values.Dict != nil:
		e.uncollect(v)
	}
	b.data, b.pos = v.Values.Data, v.Values.Pos
	b.ahead = fetchSize(b.data, b.pos)
	b.pages = c.pages
	if len(b.pages) > 0 {
		b.ahead = min(len(b.pages)*windowBytes/len(b.pos)+lineBytes, fetchBytes)
	}
}
