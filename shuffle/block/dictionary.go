package block

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
)

// dictionary numbers the different values of a leaf in the order of their first use. Its codes are never written: a
// chunk gets a dictionary page with only the values that it uses.
//
// It is a hash table with open addressing. A slot holds the upper 32 bits of the hash, followed by the number of the
// value + 1; 0 is a free slot. The search begins at the slot that these bits select. At most half of the slots are
// used.
type dictionary struct {
	width int
	slots []uint64
	spare []uint64      // the former slots, before the table was doubled
	vals  vector.Values // the values by code
	n     int
	// shortest and longest are lengths of values, if there are any.
	shortest, longest int
	// touched prevents the compiler from removing the reads of fetch.
	touched byte
}

const minSlots = 512

// seed differs between processes. It determines the slot of a value, but not its code.
var seed = maphash.MakeSeed()

func newDictionary(width int) *dictionary {
	d := &dictionary{width: width, slots: make([]uint64, minSlots), vals: vector.Values{Width: width}}
	d.vals.Begin()
	return d
}

// reset empties the dictionary.
func (d *dictionary) reset() {
	d.slots, d.spare = d.slots[:minSlots], d.spare[:0]
	clear(d.slots)
	d.vals.Reset()
	d.vals.Begin()
	d.n = 0
}

// renew empties a dictionary, and prepares it for about a number of values of a width.
func (d *dictionary) renew(width, entries int) {
	d.slots = resized(d.slots, max(1<<bits.Len(uint(2*entries)), minSlots))
	clear(d.slots)
	d.width, d.n = width, 0
	d.vals = vector.Values{Width: width, Data: resized(d.vals.Data, entries*width*9/8)[:0], Pos: d.vals.Pos[:0]}
	d.vals.Begin()
}

// view returns a dictionary with the same entries, in which nothing can be looked up.
func (d *dictionary) view() *dictionary {
	return &dictionary{width: d.width, vals: d.vals, n: d.n, shortest: d.shortest, longest: d.longest}
}

// bytes is the size of the values in PLAIN form.
func (d *dictionary) bytes() int64 { return int64(len(d.vals.Data)) }

// memory is the number of bytes in use.
func (d *dictionary) memory() int64 {
	return int64((len(d.slots)+len(d.spare))*8+len(d.vals.Pos)*4) + d.bytes()
}

// codeWidth is the number of bytes of the largest code.
func (d *dictionary) codeWidth() uint8 {
	switch {
	case d.n <= 1<<8:
		return 1
	case d.n <= 1<<16:
		return 2
	}
	return 4
}

// codeBits is the number of bits of the largest code.
func (d *dictionary) codeBits() int { return max(1, bits.Len(uint(max(d.n-1, 0)))) }

// entry returns the value of a code in PLAIN form.
func (d *dictionary) entry(code uint32) []byte {
	if d.width > 0 {
		return d.vals.Data[int(code)*d.width : (int(code)+1)*d.width]
	}
	at := d.vals.Pos[code]
	return d.vals.Data[at : at+4+binary.LittleEndian.Uint32(d.vals.Data[at:])]
}

// code returns the number of a value, and adds the value if it is new. The value has a fixed width.
func (d *dictionary) code(v []byte) uint32 {
	switch d.width {
	case 4:
		return d.code32(binary.LittleEndian.Uint32(v))
	case 8:
		return d.code64(binary.LittleEndian.Uint64(v))
	case 16:
		return d.code128((*[16]byte)(v))
	}
	return d.codeOf(maphash.Bytes(seed, v), v)
}

// codeOf is code for a value with a known hash.
func (d *dictionary) codeOf(h uint64, v []byte) uint32 {
	mask := uint64(len(d.slots) - 1)
	for i := h >> 32 & mask; ; i = (i + 1) & mask {
		s := d.slots[i]
		if s == 0 {
			return d.add(i, h, v)
		}
		if s>>32 == h>>32 {
			if k := uint32(s) - 1; string(d.at(k)) == string(v) {
				return k
			}
		}
	}
}

// codes appends the numbers of some slots of src. The result is that of one look-up after another.
func (d *dictionary) codes(dst []uint32, src *vector.Values, slots []uint32) []uint32 {
	if d.width == 8 {
		return chosenCodes(d, dst, numbers[uint64](src.Data), slots, d.code64)
	}
	if d.width == 4 {
		return chosenCodes(d, dst, numbers[uint32](src.Data), slots, d.code32)
	}
	if d.width > 0 {
		for _, i := range slots {
			dst = append(dst, d.code(src.At(int(i))))
		}
		return dst
	}
	for some := range slices.Chunk(slots, lookAhead) {
		dst = d.arrayCodes(dst, src, some)
	}
	return dst
}

// code32 and code64 are code for numbers.
func (d *dictionary) code32(v uint32) uint32 {
	h := mix(uint64(v))
	mask := uint64(len(d.slots) - 1)
	for i := h >> 32 & mask; ; i = (i + 1) & mask {
		s := d.slots[i]
		if s == 0 {
			return d.add(i, h, binary.LittleEndian.AppendUint32(make([]byte, 0, 4), v))
		}
		if s>>32 == h>>32 {
			if k := uint32(s) - 1; binary.LittleEndian.Uint32(d.vals.Data[k*4:]) == v {
				return k
			}
		}
	}
}

func (d *dictionary) code64(v uint64) uint32 {
	h := mix(v)
	mask := uint64(len(d.slots) - 1)
	for i := h >> 32 & mask; ; i = (i + 1) & mask {
		s := d.slots[i]
		if s == 0 {
			return d.add(i, h, binary.LittleEndian.AppendUint64(make([]byte, 0, 8), v))
		}
		if s>>32 == h>>32 {
			if k := uint32(s) - 1; binary.LittleEndian.Uint64(d.vals.Data[k*8:]) == v {
				return k
			}
		}
	}
}

// code128 is code for wide decimals and UUIDs.
func (d *dictionary) code128(v *[16]byte) uint32 {
	h := wordsOf(v, 16).hash(16)
	mask := uint64(len(d.slots) - 1)
	for i := h >> 32 & mask; ; i = (i + 1) & mask {
		s := d.slots[i]
		if s == 0 {
			return d.add(i, h, v[:])
		}
		if s>>32 == h>>32 {
			if k := uint32(s) - 1; *(*[16]byte)(d.vals.Data[k*16:]) == *v {
				return k
			}
		}
	}
}

// at returns the value of a code.
func (d *dictionary) at(code uint32) []byte {
	if d.width > 0 {
		return d.vals.Data[int(code)*d.width : (int(code)+1)*d.width]
	}
	return vector.PlainAt(d.vals.Data, d.vals.Pos[code])
}

// mix spreads a number over 64 bits: the folded product with an odd constant (wyhash).
func mix(x uint64) uint64 {
	hi, lo := bits.Mul64(x^0xa0761d6478bd642f, 0xe7037ed1a0b428db)
	return hi ^ lo
}

// add puts a new value in a free slot.
func (d *dictionary) add(slot, hash uint64, v []byte) uint32 {
	d.slots[slot] = hash&^(1<<32-1) | uint64(d.n+1)
	d.vals.Data = kernel.Grow(d.vals.Data, len(v)+4+shortBytes)
	d.vals.Append(v)
	if d.n == 0 {
		d.shortest, d.longest = len(v), len(v)
	}
	d.shortest, d.longest = min(d.shortest, len(v)), max(d.longest, len(v))
	d.n++
	if d.n*2 > len(d.slots) {
		d.rehash()
	}
	return uint32(d.n - 1)
}

// rehash doubles the table.
func (d *dictionary) rehash() {
	size := 2 * len(d.slots)
	next := d.spare
	if cap(next) < size {
		next = make([]uint64, size)
	}
	next = next[:size]
	clear(next) // also for a new table: reading memory before writing it costs two page faults
	mask := uint64(size - 1)
	for _, s := range d.slots {
		if s == 0 {
			continue
		}
		i := s >> 32 & mask
		for next[i] != 0 {
			i = (i + 1) & mask
		}
		next[i] = s
	}
	d.slots, d.spare = next, d.slots
}

// plainSize returns the size of an open chunk's values in PLAIN form. If it is above limit, the result is only known to
// be above limit too.
func (d *dictionary) plainSize(o *Open, limit int) int {
	if d.width > 0 {
		return o.numValues * d.width
	}
	if least := o.numValues * (4 + d.shortest); least > limit || d.shortest == d.longest {
		return least
	}
	switch o.codeWidth {
	case 1:
		return arraysSize(&d.vals, o.vals[:o.numValues], limit)
	case 2:
		return arraysSize(&d.vals, numbers[uint16](o.vals)[:o.numValues], limit)
	}
	return arraysSize(&d.vals, numbers[uint32](o.vals)[:o.numValues], limit)
}

// arraysSize is plainSize for byte arrays. They are adjacent, so their positions show their sizes, and the arrays
// themselves need not be fetched from memory.
func arraysSize[T kernel.Code](entries *vector.Values, codes []T, limit int) (n int) {
	pos := entries.Pos
	for _, c := range codes {
		end := len(entries.Data)
		if next := int(c) + 1; next < len(pos) {
			end = int(pos[next])
		}
		n += end - int(pos[c])
		if n > limit {
			break
		}
	}
	return n
}

// code returns code i of an open chunk.
func (o *Open) code(i int) uint32 {
	switch o.codeWidth {
	case 1:
		return uint32(o.vals[i])
	case 2:
		return uint32(binary.LittleEndian.Uint16(o.vals[i*2:]))
	}
	return binary.LittleEndian.Uint32(o.vals[i*4:])
}
