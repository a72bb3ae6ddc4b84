package textcolumn

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/columns/vector"
)

// texts finds the codes of texts. Repeated texts are stored once, and what later steps compute for a text is computed
// once for all its rows.
type texts struct {
	dict  *vector.Dictionary // that the table describes; nil: none
	table []entry
	seed  maphash.Seed
	// tooMany is set when a batch has had more than maxTexts different texts. Later texts are not looked up.
	tooMany bool
}

// entry is a text of the dictionary. It is free if next is 0.
type entry struct {
	key  key
	size uint32
	next uint32 // its code + 1
}

// key has all bytes of a text of at most keyBytes, so that such a text is found without reading the dictionary. For a
// longer text it has a hash.
type key struct{ first, last uint64 }

const keyBytes = 16

// maxTexts limits the entries of a dictionary. The encoder of pages looks up each of them again, and it searches large
// tables faster, because it has all values of a batch at once.
const maxTexts = 512

// strings converts texts, which must be UTF-8.
func (c *Column) strings(to *vector.Vector, f *Fields, field int) int {
	rows := f.Rows()
	def := levels(to, rows)
	vals := &to.Values
	if vals.Dict == nil && len(vals.Pos) == 0 && !c.texts.tooMany && !c.Uncoded {
		c.texts.begin(vals)
	}
	if vals.Dict != nil {
		if n := c.coded(vals, def, f, field); !c.texts.tooMany {
			return n
		}
		if len(vals.Codes) == 0 { // no row needs the entries
			vals.Dict = nil
		}
		Decode(to)
	}
	vals.Begin()
	vals.Pos = slices.Grow(vals.Pos, rows)
	least := 0 // length from which no text means null
	for _, n := range c.Nulls {
		least = max(least, len(n)+1)
	}
	var pause Pause
	for i := 0; i < rows; i++ {
		if f.IsUTF8() && pause.Over() {
			at := len(vals.Pos)
			n, size := manyTexts(vals.Data, vals.Pos[at:at+rows-i], f, i*f.Width+field, least)
			vals.Data, vals.Pos = vals.Data[:size], vals.Pos[:at+n]
			pause.Record(n > 0)
			i += n
			if i == rows {
				break
			}
		}
		x := f.List[i*f.Width+field]
		text, null, ok := c.text(f, x)
		if !ok || (null && def == nil) {
			return i
		}
		if null {
			def[i] = 0
			vals.Pos = append(vals.Pos, 0)
			continue
		}
		vals.Pos = append(vals.Pos, uint32(len(vals.Data)))
		vals.Data = binary.LittleEndian.AppendUint32(vals.Data, uint32(len(text)))
		vals.Data = append(vals.Data, text...)
	}
	return rows
}

// text returns the text of a field.
func (c *Column) text(f *Fields, x Field) (text []byte, null, ok bool) {
	if x.Null() {
		return nil, true, c.Nullable
	}
	text = f.Bytes(x)
	if !x.Quoted() && c.isNull(text) {
		return nil, true, c.Nullable
	}
	return text, false, f.IsUTF8() || utf8.Valid(text)
}

// coded appends the codes of texts. If it sets tooMany, it has appended none.
func (c *Column) coded(vals *vector.Values, def []uint8, f *Fields, field int) int {
	rows := f.Rows()
	at := len(vals.Codes)
	vals.Codes = slices.Grow(vals.Codes, rows)[:at+rows]
	codes := vals.Codes[at:]
	for i := range rows {
		x := f.List[i*f.Width+field]
		text, null, ok := c.text(f, x)
		if !ok || (null && def == nil) {
			return i
		}
		if null {
			def[i], codes[i] = 0, 0
			continue
		}
		codes[i] = c.texts.code(text)
		if c.texts.dict.N > maxTexts {
			c.texts.tooMany, vals.Codes = true, vals.Codes[:at]
			return 0
		}
	}
	return rows
}

// begin makes an empty dictionary for a batch.
func (t *texts) begin(vals *vector.Values) {
	if t.table == nil {
		t.table = make([]entry, 64)
		t.seed = maphash.MakeSeed()
	}
	clear(t.table)
	last := t.dict
	t.dict = &vector.Dictionary{ID: vector.NewID()}
	if last != nil { // it will be about as large, and growing takes five times the memory
		t.dict.Values.Data = make([]byte, 0, len(last.Values.Data)*9/8)
		t.dict.Values.Pos = make([]uint32, 0, last.N*9/8)
	}
	t.dict.Values.AppendNone() // code 0 is always valid
	t.dict.N = 1
	vals.Dict = t.dict
}

// code returns the code of a text, which is added if it is new.
func (t *texts) code(text []byte) uint32 {
	k, size := t.keyOf(text), uint32(len(text))
	mask := uint64(len(t.table) - 1)
	for i := k.hash(size) & mask; ; i = (i + 1) & mask {
		e := &t.table[i]
		if e.next == 0 {
			return t.add(i, k, text)
		}
		if e.key == k && e.size == size && (size <= keyBytes || string(t.dict.Values.At(int(e.next-1))) == string(text)) {
			return e.next - 1
		}
	}
}

func (t *texts) add(i uint64, k key, text []byte) uint32 {
	code := uint32(t.dict.N)
	t.dict.N++
	t.dict.Values.Append(text)
	t.table[i] = entry{k, uint32(len(text)), code + 1}
	if 2*t.dict.N > len(t.table) {
		old := t.table
		t.table = make([]entry, 4*len(old))
		mask := uint64(len(t.table) - 1)
		for _, e := range old {
			if e.next == 0 {
				continue
			}
			i := e.key.hash(e.size) & mask
			for t.table[i].next != 0 {
				i = (i + 1) & mask
			}
			t.table[i] = e
		}
	}
	return code
}

func (t *texts) keyOf(b []byte) key {
	switch n := len(b); {
	case n > keyBytes:
		return key{first: maphash.Bytes(t.seed, b)}
	case n >= 8:
		return key{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[n-8:])}
	case n >= 4:
		return key{uint64(binary.LittleEndian.Uint32(b)), uint64(binary.LittleEndian.Uint32(b[n-4:]))}
	case n > 0:
		return key{uint64(b[0]) | uint64(b[n/2])<<8, uint64(b[n-1])}
	}
	return key{}
}

// hash returns the hash of a text of some size. Only its lowest bits must be well distributed.
func (k key) hash(size uint32) uint64 {
	high, low := bits.Mul64(k.first^0x9e3779b97f4a7c15, k.last^0xd6e8feb86659fd93^uint64(size)<<56)
	return high ^ low
}

// Decode changes a vector of texts from codes to positions, so that any text can be appended.
func Decode(v *vector.Vector) {
	vals := &v.Values
	if vals.Dict == nil {
		return
	}
	d := &vals.Dict.Values
	vals.Data = append(vals.Data[:0], d.Data...)
	vals.Pos = slices.Grow(vals.Pos[:0], len(vals.Codes))
	for _, code := range vals.Codes {
		vals.Pos = append(vals.Pos, d.Pos[code])
	}
	vals.Dict, vals.Codes = nil, vals.Codes[:0]
}
