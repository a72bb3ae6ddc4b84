package fastzstd

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/page/lz"
)

// The fields of a sequence, in the order of their tables in a block.
const (
	literalsField = iota
	offsetField
	lengthField
	numFields
)

// sequence is a match as the format stores it. Each field has a symbol in its lowest byte, and its value above it. The
// symbol stands for a range of values, and the lowest bits of the value select one of them (3.1.1.3.2.1.1).
type sequence [numFields]uint32

// extraBits has the number of these bits, by field and symbol.
var extraBits = func() (t [numFields][maxSymbols]uint8) {
	copy(t[literalsField][16:], []uint8{1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16})
	copy(t[lengthField][32:], []uint8{1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16})
	for symbol := range t[offsetField] {
		t[offsetField][symbol] = uint8(symbol)
	}
	return t
}()

// From listed on, each power of two has one symbol.
const listed = 128

// The symbols of the numbers of literals and of the lengths below listed.
var literalsSymbols, lengthSymbols = symbolsOf(literalsField), symbolsOf(lengthField)

func symbolsOf(field int) (t [listed]uint8) {
	for value, symbol := 0, uint8(0); value < listed; symbol++ {
		for range 1 << extraBits[field][symbol] {
			t[value] = symbol
			value++
		}
	}
	return t
}

// symbolOf returns the symbol of a number of literals or of a length.
func symbolOf(symbols *[listed]uint8, value uint32) uint32 {
	if value < listed {
		return uint32(symbols[value])
	}
	return uint32(symbols[listed-1]) + uint32(bits.Len32(value/listed))
}

// How lengths and offsets become values.
const (
	leastLength  = 3 // has the value 0
	offsetsBegin = 3 // is added to an offset; the values up to it stand for recent offsets (3.1.1.5)
)

// code converts matches to e.sequences, and counts their symbols.
func (e *Encoder) code(matches []lz.Match) {
	counts := &e.counts
	sequences := e.sequences[:len(matches)]
	var latest, other uint32 // the two most recent offsets; 0 if no match has set them
	for i := range matches {
		m := &matches[i]
		literals, length := m.Literals, m.Length-leastLength
		// Without literals the latest offset cannot be repeated, and the other one gets its value.
		offset, hasLiterals := m.Offset+offsetsBegin, min(literals, 1)
		if m.Offset == other {
			offset = 1 + hasLiterals
		}
		nextOther := latest
		if (m.Offset^latest)|(1-hasLiterals) == 0 { // one condition needs no branch
			offset, nextOther = 1, other
		}
		latest, other = m.Offset, nextOther
		literalsSymbol, lengthSymbol := symbolOf(&literalsSymbols, literals), symbolOf(&lengthSymbols, length)
		offsetSymbol := uint32(bits.Len32(offset|1) - 1)
		counts[literalsField][literalsSymbol%maxSymbols]++
		counts[offsetField][offsetSymbol%maxSymbols]++
		counts[lengthField][lengthSymbol%maxSymbols]++
		s := &sequences[i]
		s[literalsField] = literals<<8 | literalsSymbol
		s[offsetField] = offset<<8 | offsetSymbol
		s[lengthField] = length<<8 | lengthSymbol
	}
}

// maxSequenceBytes limits the bits of a sequence: 26 for the three states, and 55 extra ones.
const maxSequenceBytes = 11

// appendSequences appends the section of sequences (3.1.1.3.2).
func (e *Encoder) appendSequences(dst []byte, assembly bool) []byte {
	const longCount = 0x7f00
	n := len(e.sequences)
	switch {
	case n == 0:
		return append(dst, 0)
	case n < 1<<7:
		dst = append(dst, byte(n))
	case n < longCount:
		dst = append(dst, byte(n>>8|1<<7), byte(n))
	default:
		dst = appendNumber(append(dst, 0xff), uint64(n-longCount), 2)
	}
	modes := len(dst)
	dst = append(dst, 0)
	for field := range numFields {
		var mode byte
		dst, mode = e.tables[field].choose(dst, field, &e.counts[field], n)
		dst[modes] |= mode << (6 - 2*field)
	}

	// A decoder reads the bits backwards, so the last sequence comes first. Its symbols are the initial states.
	dst = slices.Grow(dst, (n+2)*maxSequenceBytes)
	w := stream{buf: dst[:cap(dst)], size: len(dst)}
	last := &e.sequences[n-1]
	for field := range numFields {
		w.states[field] = e.tables[field].firstState(uint8(last[field]))
	}
	w.putExtraBits(last)
	if assembly {
		putWide(&w, e.sequences[:n-1], &e.tables)
	} else {
		w.putSequences(e.sequences[:n-1], &e.tables)
	}
	for _, field := range [...]int{lengthField, offsetField, literalsField} {
		w.put(w.states[field], e.tables[field].log)
	}
	w.put(1, 1) // marks the end
	return w.close()
}

// stream writes bits, the lowest first. The assembly depends on its fields.
type stream struct {
	buf        []byte // has 8 bytes more than are written
	size       int    // complete bytes in buf
	pending    uint64 // further bits
	numPending uint64
	states     [numFields]uint32
}

// put adds the lowest n bits of value. At most 56 bits may be added between two calls of flush.
func (w *stream) put(value uint32, n uint8) {
	w.pending |= uint64(value&(1<<(n&31)-1)) << (w.numPending & 63)
	w.numPending += uint64(n)
}

// flush moves the complete bytes to buf.
func (w *stream) flush() {
	binary.LittleEndian.PutUint64(w.buf[w.size:], w.pending)
	w.size += int(w.numPending / 8)
	w.pending >>= w.numPending & 56
	w.numPending %= 8
}

// close fills the last byte with zeros, and returns all bytes.
func (w *stream) close() []byte {
	w.flush()
	return w.buf[:w.size+int(w.numPending+7)/8]
}

// room returns the address of the next byte. It checks that n bytes and a word fit, so that a loop need not.
func (w *stream) room(n int) unsafe.Pointer { return unsafe.Pointer(&w.buf[w.size:][:n+8][0]) }

// lowest has the masks of the lowest bits, by their number.
var lowest = func() (masks [256]uint32) {
	for n := range masks {
		masks[n] = 1<<n - 1
	}
	return masks
}()

// putSequences writes sequences, beginning with the last. The pending bits are local variables, so that they stay in
// registers.
func (w *stream) putSequences(sequences []sequence, tables *[numFields]table) {
	pending, numPending := w.pending, w.numPending
	begin := w.room(len(sequences) * maxSequenceBytes)
	out, states := begin, w.states
	put := func(value uint32, n uint8) {
		pending |= uint64(value&lowest[n]) << (numPending & 63)
		numPending += uint64(n)
	}
	flush := func() {
		*(*uint64)(out) = pending
		out = unsafe.Add(out, numPending/8)
		pending >>= numPending & 56
		numPending %= 8
	}
	putSymbol := func(field int, value uint32) (extraBits uint8) {
		t, state := &tables[field], states[field]
		c := &t.symbols[value%maxSymbols]
		n := uint8((state + c.deltaBits) >> 16)
		states[field] = uint32(t.states[(state>>(n&31)+uint32(c.deltaState))%maxStates])
		put(state, n)
		return c.extraBits
	}
	for i := len(sequences) - 1; i >= 0; i-- {
		s := &sequences[i]
		offsetBits := putSymbol(offsetField, s[offsetField])
		lengthBits := putSymbol(lengthField, s[lengthField])
		literalsBits := putSymbol(literalsField, s[literalsField])
		if numPending+uint64(offsetBits+lengthBits+literalsBits) >= 64 {
			flush()
		}
		put(s[literalsField]>>8, literalsBits)
		put(s[lengthField]>>8, lengthBits)
		put(s[offsetField]>>8, offsetBits)
		flush()
	}
	w.pending, w.numPending = pending, numPending
	w.states = states
	w.size += int(uintptr(out) - uintptr(begin))
}

// putSymbol changes the state of a field to one of its symbol, and writes the bits that lead a decoder back.
func (w *stream) putSymbol(field int, t *table, value uint32) {
	c, state := &t.symbols[value%maxSymbols], w.states[field]
	n := uint8((state + c.deltaBits) >> 16)
	w.put(state, n)
	w.states[field] = uint32(t.states[(state>>(n&31)+uint32(c.deltaState))%maxStates])
}

func (w *stream) putExtraBits(s *sequence) {
	w.put(s[literalsField]>>8, extraBits[literalsField][s[literalsField]%maxSymbols])
	w.put(s[lengthField]>>8, extraBits[lengthField][s[lengthField]%maxSymbols])
	w.put(s[offsetField]>>8, extraBits[offsetField][s[offsetField]%maxSymbols])
	w.flush()
}
