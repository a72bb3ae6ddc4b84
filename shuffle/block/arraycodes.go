package block

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
	"unsafe"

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
	var room [lookAhead]arrayKey
	keys := room[:len(slots)]
	for i := 0; ; i++ {
		if i == 0 || keys[i-1].length <= shortBytes { // long arrays are seldom alone
			i += shortKeys(keys[i:], src, slots[i:])
		}
		if i == len(slots) {
			break
		}
		keys[i] = keyOf(vector.PlainAt(src.Data, src.Pos[slots[i]]))
	}
	if ahead := fetchSize(d.vals.Data, d.vals.Pos); ahead > 0 {
		var found [lookAhead]uint32 // the value that is compared first, or any
		table := d.slots
		for i := range keys {
			code := uint32(table[int(keys[i].hash)&(len(table)-1)])
			found[i] = code - 1 + equal(code, 0)
		}
		d.touched = fetch(d.vals.Data, d.vals.Pos, found[:len(slots)], ahead)
	}
	dst = slices.Grow(dst, len(slots))[:len(dst)+len(slots)]
	codes := dst[len(dst)-len(slots):]
	for i := 0; ; i++ {
		if i < len(slots) && keys[i].length <= shortBytes {
			i += d.findShort(codes[i:], keys[i:])
		}
		if i == len(slots) {
			return dst
		}
		codes[i] = d.codeOf(uint64(keys[i].hash)<<32, vector.PlainAt(src.Data, src.Pos[slots[i]]))
	}
}

// arrayKey is what a look-up needs of a byte array.
type arrayKey struct {
	short        words  // unless the array is longer
	hash, length uint32 // the upper half of the hash
}

func keyOf(array []byte) arrayKey {
	n := uint32(len(array))
	if n > shortBytes {
		return arrayKey{hash: uint32(maphash.Bytes(seed, array) >> 32), length: n}
	}
	var padded [shortBytes]byte
	copy(padded[:], array)
	w := wordsOf(&padded, n)
	return arrayKey{w, uint32(w.hash(n) >> 32), n}
}

// shortKeys makes the keys of the first slots, as long as their arrays are short, and returns their number. Like
// findShort it calls nothing, so its variables stay in registers.
func shortKeys(keys []arrayKey, src *vector.Values, slots []uint32) int {
	data, pos := unsafe.Pointer(unsafe.SliceData(src.Data)), src.Pos
	keys, last := keys[:len(slots)], len(src.Data)-len(shortArray{})
	for i, slot := range slots {
		if int(pos[slot]) > last {
			return i
		}
		entry := (*shortArray)(unsafe.Add(data, pos[slot]))
		n := binary.LittleEndian.Uint32(entry[:])
		if n > shortBytes {
			return i
		}
		w := wordsOf((*[shortBytes]byte)(entry[4:]), n)
		keys[i] = arrayKey{w, uint32(w.hash(n) >> 32), n}
	}
	return len(slots)
}

// shortArray begins with a short array in PLAIN form.
type shortArray [4 + shortBytes]byte

// findShort finds the codes of the first keys, as long as they are short and known, and returns their number. It reads
// beyond the end of values, for which add reserves memory.
func (d *dictionary) findShort(codes []uint32, keys []arrayKey) int {
	table, codes := d.slots, codes[:len(keys)]
	for i := range keys {
		k := &keys[i]
		at := int(k.hash) & (len(table) - 1)
		for uint32(table[at]>>32) != k.hash && table[at] != 0 {
			at = (at + 1) & (len(table) - 1)
		}
		code, n := uint32(table[at])-1, k.length
		if table[at] == 0 || n > shortBytes {
			return i
		}
		entry := (*shortArray)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(d.vals.Data)), d.vals.Pos[code]))
		if binary.LittleEndian.Uint32(entry[:]) != n || wordsOf((*[shortBytes]byte)(entry[4:]), n) != k.short {
			return i
		}
		codes[i] = code
	}
	return len(keys)
}
