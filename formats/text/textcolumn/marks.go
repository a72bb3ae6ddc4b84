package textcolumn

import (
	"encoding/binary"
	"math/bits"
)

// Marks are the positions of the bytes of a text that can end a value: bit i%64 of word i/64 is that of byte i.
type Marks []uint64

// Next returns the first marked position from i on, or the length of the marks.
func (m Marks) Next(i int) int {
	w := i >> 6
	if w >= len(m) {
		return len(m) << 6
	}
	word := m[w] >> (i & 63) << (i & 63)
	for word == 0 {
		w++
		if w == len(m) {
			return w << 6
		}
		word = m[w]
	}
	return w<<6 + bits.TrailingZeros64(word)
}

// Mark finds the bytes in b that are one of four characters, or at most low. ascii reports whether b is ASCII. The
// memory of old is reused.
func Mark(old Marks, b []byte, chars [4]byte, low byte) (m Marks, ascii bool) {
	n := (len(b) + 63) / 64
	if cap(old) < n {
		old = make(Marks, n+n/4)
	}
	m = old[:n]
	whole := len(b) / 64
	high := byte(0)
	if whole > 0 {
		high = mark(m[:whole], b[:whole*64], chars, low)
	}
	if whole < n {
		var last [64]byte
		rest := copy(last[:], b[whole*64:])
		high |= mark(m[whole:], last[:], chars, low)
		m[whole] &= 1<<rest - 1
	}
	return m, high < 0x80
}

// markGeneric is mark for all processors. The length of b is a multiple of 64. It returns a byte of at least 0x80 if b
// has one.
func markGeneric(m []uint64, b []byte, chars [4]byte, low byte) (high byte) {
	var marked [256]uint8
	for c := range int(low) + 1 {
		marked[c] = 1
	}
	for _, c := range chars {
		marked[c] = 1
	}
	all := uint64(0)
	for i := range m {
		block, bits := (*[64]byte)(b[i*64:]), uint64(0)
		for j := 56; j >= 0; j -= 8 {
			c := (*[8]byte)(block[j:])
			all |= binary.LittleEndian.Uint64(c[:])
			first := marked[c[0]] + 2*marked[c[1]] + 4*(marked[c[2]]+2*marked[c[3]])
			second := marked[c[4]] + 2*marked[c[5]] + 4*(marked[c[6]]+2*marked[c[7]])
			bits = bits<<8 | uint64(first|second<<4)
		}
		m[i] = bits
	}
	if all&highs != 0 {
		return 0x80
	}
	return 0
}

const highs = 0x8080808080808080
