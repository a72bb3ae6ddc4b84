package partition

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"
)

// pairs numbers the different pairs of two numbers, in the order of their first use. It is a hash table with open
// addressing and linear probing. The zero value is empty.
type pairs struct {
	list  []uint64 // the pair of each number
	slots []uint32 // number + 1, 0 if free; the length is a power of two
}

// get returns the number of a pair. found is false if the pair is new and was not added because the table has limit
// pairs.
func (p *pairs) get(left, right uint32, limit int) (number uint32, found bool) {
	if 2*len(p.list) >= len(p.slots) {
		p.grow()
	}
	pair := uint64(left)<<32 | uint64(right)
	mask := len(p.slots) - 1
	for i := mix(pair) & mask; ; i = (i + 1) & mask {
		s := p.slots[i]
		if s == 0 {
			if len(p.list) >= limit {
				return 0, false
			}
			p.list = append(p.list, pair)
			p.slots[i] = uint32(len(p.list))
			return uint32(len(p.list) - 1), true
		}
		if p.list[s-1] == pair {
			return s - 1, true
		}
	}
}

// reset removes all pairs and keeps the memory.
func (p *pairs) reset() {
	p.list = p.list[:0]
	clear(p.slots)
}

// tuples numbers pairs: some are stored for all batches, and others are valid for one batch.
type tuples struct {
	kept, batch pairs
}

// number returns the number of a pair.
func (t *tuples) number(left, right uint32, limit int) uint32 {
	if left < temporary && right < temporary {
		if n, ok := t.kept.get(left, right, limit); ok {
			return n
		}
	}
	n, _ := t.batch.get(left, right, math.MaxInt)
	return n | temporary
}

// at returns the pair of a number.
func (t *tuples) at(number uint32) (left, right uint32) {
	list, i := t.kept.list, number
	if number >= temporary {
		list, i = t.batch.list, number-temporary
	}
	pair := list[i]
	return uint32(pair >> 32), uint32(pair)
}

// join replaces left[i] by the number of the pair (left[i], right[i]).
func (t *tuples) join(left, right []uint32, limit int) {
	last := uint32(0) // left of the previous row
	for i, l := range left {
		if i > 0 && right[i] == right[i-1] && l == last {
			left[i] = left[i-1]
			continue
		}
		last = l
		left[i] = t.number(l, right[i], limit)
	}
}

func (p *pairs) grow() {
	p.slots = make([]uint32, max(64, 2*len(p.slots)))
	mask := len(p.slots) - 1
	for n, pair := range p.list {
		i := mix(pair) & mask
		for p.slots[i] != 0 {
			i = (i + 1) & mask
		}
		p.slots[i] = uint32(n + 1)
	}
}

// mix distributes a number over all bits: both halves of its product with the golden ratio, combined by XOR.
func mix(v uint64) int {
	hi, lo := bits.Mul64(v^0x9e3779b97f4a7c15, 0x9e3779b97f4a7c15)
	return int(hi ^ lo)
}

// values stores a number for each different byte string. It is a hash table with open addressing and linear probing;
// the strings are in one buffer. The zero value is empty.
type values struct {
	data  []byte
	count int
	slots []slot // the length is a power of two
}

// slot is free if to is 0; see add.
type slot struct {
	hash     uint64
	from, to int
	tag      uint32
}

// reset removes all values and keeps the memory.
func (t *values) reset() {
	t.data, t.count = t.data[:0], 0
	clear(t.slots)
}

// find returns the tag of a value, or the hash that add needs.
func (t *values) find(b []byte) (tag uint32, hash uint64, found bool) {
	hash = xxh3.Hash(b)
	if len(t.slots) == 0 {
		return 0, hash, false
	}
	mask := len(t.slots) - 1
	for i := int(hash) & mask; ; i = (i + 1) & mask {
		s := &t.slots[i]
		if s.to == 0 {
			return 0, hash, false
		}
		if s.hash == hash && bytes.Equal(t.data[s.from:s.to], b) {
			return s.tag, hash, true
		}
	}
}

// add stores a value that find has not found.
func (t *values) add(b []byte, hash uint64, tag uint32) {
	if len(t.data) == 0 {
		t.data = append(t.data, 0) // so that no value ends at 0
	}
	from := len(t.data)
	t.data = append(t.data, b...)
	t.count++
	if 2*t.count > len(t.slots) {
		old := t.slots
		t.slots = make([]slot, max(64, 2*len(old)))
		for _, s := range old {
			if s.to != 0 {
				t.put(s)
			}
		}
	}
	t.put(slot{hash: hash, from: from, to: len(t.data), tag: tag})
}

func (t *values) put(s slot) {
	mask := len(t.slots) - 1
	i := int(s.hash) & mask
	for t.slots[i].to != 0 {
		i = (i + 1) & mask
	}
	t.slots[i] = s
}
