package block

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"github.com/sluice-engine/sluice/columns/vector"
)

// lookAhead is the number of byte arrays that are looked up together.
const lookAhead = 64

// shortBytes is the size up to which a byte array is hashed and compared as two numbers, without a call.
const shortBytes = 16

// words is a short byte array, filled with zeros.
type words struct{ low, high uint64 }

// masks select the bytes of short arrays, by their length.
var masks = func() (m [shortBytes + 1]words) {
	for n := range m {
		m[n] = words{low: 1<<(8*n) - 1, high: 1<<(8*max(n-8, 0)) - 1}
	}
	return m
}()

// shortSeed is seed for short arrays.
var shortSeed = words{low: maphash.String(seed, "low"), high: maphash.String(seed, "high")}

// wordsOf returns the first n bytes of b.
func wordsOf(b *[shortBytes]byte, n uint32) words {
	m := &masks[n]
	return words{low: binary.LittleEndian.Uint64(b[:]) & m.low, high: binary.LittleEndian.Uint64(b[8:]) & m.high}
}

// hash returns the hash of a short array of n bytes.
func (w words) hash(n uint32) uint64 {
	hi, lo := bits.Mul64(w.low^shortSeed.low, w.high^shortSeed.high)
	return mix(hi ^ lo + uint64(n))
}

// arrayCodes is codes for at most lookAhead byte arrays.
//
// Slots and values of a large dictionary are not in the processor's caches. So each step is done for all arrays before
// the next step: then no read depends on another one, and the processor waits for all of them together.
func (d *dictionary) arrayCodes(dst []uint32, src *vector.Values, slots []uint32) []uint32 {
	var (
		hashes  [lookAhead]uint64
		short   [lookAhead]words
		lengths [lookAhead]uint32
	)
	data := src.Data
	for i, slot := range slots {
		at := int(src.Pos[slot]) + 4
		n := binary.LittleEndian.Uint32(data[at-4:])
		lengths[i] = n
		if n > shortBytes {
			hashes[i] = maphash.Bytes(seed, data[at:at+int(n)])
			continue
		}
		if at+shortBytes <= len(data) {
			short[i] = wordsOf((*[shortBytes]byte)(data[at:]), n)
		} else {
			var last [shortBytes]byte
			copy(last[:], data[at:])
			short[i] = wordsOf(&last, n)
		}
		hashes[i] = short[i].hash(n)
	}
	if ahead := fetchSize(d.vals.Data, d.vals.Pos); ahead > 0 {
		var found [lookAhead]uint32 // the value that is compared first, or any
		mask := uint64(len(d.slots) - 1)
		for i := range slots {
			found[i] = max(uint32(d.slots[hashes[i]>>32&mask]), 1) - 1
		}
		d.touched = fetch(d.vals.Data, d.vals.Pos, found[:len(slots)], ahead)
	}
	for i, slot := range slots {
		if lengths[i] <= shortBytes {
			if code, ok := d.findShort(hashes[i], short[i], lengths[i]); ok {
				dst = append(dst, code)
				continue
			}
		}
		dst = append(dst, d.codeOf(hashes[i], vector.PlainAt(data, src.Pos[slot])))
	}
	return dst
}

// findShort returns the code of a short array of n bytes, if the dictionary has it. It reads beyond the end of values,
// for which add reserves memory.
func (d *dictionary) findShort(h uint64, w words, n uint32) (code uint32, ok bool) {
	mask := uint64(len(d.slots) - 1)
	for i := h >> 32 & mask; d.slots[i] != 0; i = (i + 1) & mask {
		if s := d.slots[i]; s>>32 == h>>32 {
			at := int(d.vals.Pos[uint32(s)-1])
			entry := d.vals.Data[at : at+4+shortBytes]
			if binary.LittleEndian.Uint32(entry) == n && wordsOf((*[shortBytes]byte)(entry[4:]), n) == w {
				return uint32(s) - 1, true
			}
		}
	}
	return 0, false
}
