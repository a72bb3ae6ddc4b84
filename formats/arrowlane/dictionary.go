package arrowlane

import (
	"bytes"
	"hash/maphash"
	"math/bits"
	"math/rand/v2"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
)

// dictionary numbers the texts of one column of a batch, as long as there are few different ones. Each text is then
// read only once: the content hash, the partitioner and the encoder work with its code.
//
// Entries are only added until begin, so the codes of earlier parts of the column remain valid.
type dictionary struct {
	active  bool
	seen    int // texts that were looked up
	entries vector.Dictionary
	keys    []key             // by code
	slots   *[numSlots]uint16 // a hash table with open addressing: code + 1, or 0 for a free slot
	some    *[keysAtOnce]key  // of the texts that are looked up
	codes   []uint32
}

const (
	// With more entries or bytes, the dictionary would not stay in the processor's cache.
	maxEntries    = 4 << 10
	maxEntryBytes = 256 << 10
	slotBits      = 14
	numSlots      = 1 << slotBits

	// The limits are checked after keysAtOnce texts, which is also the least number of rows that get a dictionary. If
	// more than nine of ten texts are new from then on, the column is one of ids.
	keysAtOnce = 512
)

// key identifies a text. A text of at most keyBytes is its own key: its bytes, zeros, and its length in the last byte.
// The key of a longer text is its hash and longKey.
type key struct{ low, high uint64 }

const (
	keyBytes = 15
	longKey  = 0xff << 56
)

// The seeds differ between processes. They determine the slot of a text, but not its code.
var (
	textSeed = maphash.MakeSeed()
	keySeed  = key{rand.Uint64(), rand.Uint64()}
)

// keyMasks select the bytes of short texts, by their length.
var keyMasks = func() (m [keyBytes + 1]key) {
	for n := range m {
		m[n] = key{low: 1<<(8*n) - 1, high: 1<<(8*max(n-8, 0)) - 1}
	}
	return m
}()

// shortKey returns the key of a text of n bytes, with which two words begin.
func shortKey(low, high uint64, n int) key {
	m := &keyMasks[n&keyBytes]
	return key{low: low & m.low, high: high&m.high | uint64(n)<<56}
}

// keyOf returns the key of any text.
func keyOf(text []byte) key {
	if len(text) > keyBytes {
		return key{low: maphash.Bytes(textSeed, text), high: longKey}
	}
	var b [16]byte
	copy(b[:], text)
	return shortKey(le.Uint64(b[:]), le.Uint64(b[8:]), len(text))
}

// begin prepares for another column.
func (d *dictionary) begin(rows int) {
	d.active = rows >= keysAtOnce
	d.seen = 0
}

func (d *dictionary) reset() {
	if d.slots == nil {
		d.slots, d.some = new([numSlots]uint16), new([keysAtOnce]key)
	}
	clear(d.slots[:])
	d.keys = d.keys[:0]
	d.entries.Values.Reset()
}

// encode returns the n texts of an array as codes. levels is nil, or 0 for each null. After a result of false, the
// dictionary is not used again before begin.
func (d *dictionary) encode(t texts, n int, levels []uint8) (vector.Values, bool) {
	if !d.active {
		return vector.Values{}, false
	}
	if d.seen == 0 {
		d.reset()
	}
	d.codes = slices.Grow(d.codes[:0], n)[:n]
	before := len(d.keys)
	for from := 0; from < n && d.active; from += keysAtOnce {
		keys := d.some[:min(keysAtOnce, n-from)]
		t.keys(keys, from)
		if levels != nil {
			for i, level := range levels[from : from+len(keys)] {
				present := -uint64(level) // a null gets the key of an empty text, without a branch
				keys[i] = key{low: keys[i].low & present, high: keys[i].high & present}
			}
		}
		d.active = d.lookUp(t, keys, from) && d.pays()
	}
	if len(d.keys) > before { // what was computed for the entries is incomplete now
		d.entries.N = len(d.keys)
		d.entries.ID = vector.NewID()
		d.entries.CellsOf = nil
	}
	return vector.Values{Codes: d.codes, Dict: &d.entries}, d.active
}

func (d *dictionary) pays() bool {
	return len(d.keys) <= maxEntries && (d.seen < keysAtOnce || 10*len(d.keys) <= 9*d.seen)
}

// lookUp sets the codes of the texts from, from+1, ..., which have the keys. It returns false if they are too long.
func (d *dictionary) lookUp(t texts, keys []key, from int) bool {
	codes := d.codes[from:][:len(keys)]
	for i := 0; ; i++ {
		i += d.findShort(keys[i:], codes[i:])
		if i == len(keys) {
			d.seen += len(keys)
			return true
		}
		var text []byte
		if keys[i] != (key{}) { // the bytes of a null must not be read
			text = t.at(from + i)
		}
		code, ok := d.code(keys[i], text)
		if !ok {
			return false
		}
		codes[i] = code
	}
}

func (k key) slot() uint64 {
	hi, lo := bits.Mul64(k.low^keySeed.low, k.high^keySeed.high)
	return (hi ^ lo) * 0x9E3779B97F4A7C15 >> (64 - slotBits)
}

// findShort sets the codes of the first keys, up to a text that is long or new, and returns their number. The loop has
// no call, so that its variables stay in registers.
func (d *dictionary) findShort(keys []key, codes []uint32) int {
	slots, known := d.slots, d.keys
	codes = codes[:len(keys)]
	for i, k := range keys {
		for slot := k.slot(); ; slot++ {
			code := uint(slots[slot%numSlots]) - 1
			if code >= uint(len(known)) || k.high == longKey {
				return i
			}
			if known[code] == k {
				codes[i] = uint32(code)
				break
			}
		}
	}
	return len(keys)
}

// code returns the code of a text, and adds the text if it is new. It returns false if there is no room for the text.
func (d *dictionary) code(k key, text []byte) (uint32, bool) {
	values := &d.entries.Values
	slot := k.slot()
	for ; d.slots[slot] != 0; slot = (slot + 1) % numSlots {
		if code := d.slots[slot] - 1; d.keys[code] == k && bytes.Equal(values.At(int(code)), text) {
			return uint32(code), true
		}
	}
	if len(values.Data)+len(text) > maxEntryBytes {
		return 0, false
	}
	values.Append(text)
	d.keys = append(d.keys, k)
	d.slots[slot] = uint16(len(d.keys))
	return uint32(len(d.keys) - 1), true
}
