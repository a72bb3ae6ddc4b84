package textcolumn

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// Count returns the number of marks.
func (m Marks) Count() (n int) {
	for _, word := range m {
		n += bits.OnesCount64(word)
	}
	return n
}

// RemoveQuoted removes the marks between the first and the second quote, the third and the fourth, and so on.
func (m Marks) RemoveQuoted(quotes Marks) {
	inside := uint64(0)
	for i, q := range quotes {
		q ^= q << 1
		q ^= q << 2
		q ^= q << 4
		q ^= q << 8
		q ^= q << 16
		q ^= q<<32 ^ inside
		m[i] &^= q
		inside = uint64(int64(q) >> 63)
	}
}

// spareFields is the room after the list that divide may overwrite.
const spareFields = 16

// Divide returns the texts before each of the n marks. The memory of old is reused.
func (m Marks) Divide(old []Field, n int) []Field {
	list := slices.Grow(old[:0], n+spareFields)[:n]
	if n > 0 {
		divide(list, m)
	}
	return list
}

// divideGeneric is divide for all processors.
func divideGeneric(list []Field, m Marks) {
	start, next := 0, 0
	for w, word := range m {
		for ; word != 0; word &= word - 1 {
			at := w<<6 + bits.TrailingZeros64(word)
			list[next] = Plain(start, at)
			start = at + 1
			next++
		}
	}
}

// End returns the position after the text of a field.
func (f Field) End() int { return int(f.At + f.size&maxText) }

// Separators are the marks of a text of CSV.
type Separators struct {
	Ends, Quotes Marks // Ends has the delimiters and the line ends
	Lines        int
	ASCII        bool
}

// Find finds the delimiter, the line end and the quote, which are chars, in one pass. The line end is not 0.
func (s *Separators) Find(b []byte, chars [3]byte) {
	n, whole := (len(b)+63)/64, len(b)/64
	s.Ends, s.Quotes = slices.Grow(s.Ends[:0], n)[:n], slices.Grow(s.Quotes[:0], n)[:n]
	s.Lines, s.ASCII = separate(s.Ends[:whole], s.Quotes, b, &chars)
	if whole < n {
		var last [64]byte
		rest := copy(last[:], b[whole*64:])
		lines, ascii := separate(s.Ends[whole:], s.Quotes[whole:], last[:], &chars)
		s.Ends[whole] &= 1<<rest - 1
		s.Quotes[whole] &= 1<<rest - 1
		s.Lines, s.ASCII = s.Lines+lines, s.ASCII && ascii
	}
}

// separateGeneric is separate for all processors. b has 64 bytes for each word of ends.
func separateGeneric(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool) {
	b = b[:64*len(ends)]
	blocks := kernel.Values[[8]uint64](b)
	delimiter, newline := ones*uint64(chars[0]), ones*uint64(chars[1])
	all := uint64(0)
	for i := range blocks {
		block, others := &blocks[i], uint64(0)
		for j := 0; j < len(block); j += 2 {
			x, y := block[j], block[j+1]
			all |= x | y
			others = shiftIn(others, nonzero(x^delimiter)&nonzero(x^newline))
			others = shiftIn(others, nonzero(y^delimiter)&nonzero(y^newline))
		}
		ends[i] = ^others
	}
	if bytes.IndexByte(b, chars[2]) < 0 {
		clear(quotes[:len(ends)])
	} else {
		markOne(quotes, blocks, chars[2])
	}
	return bytes.Count(b, chars[1:2]), all&highs == 0
}

// markOne marks one character.
func markOne(m Marks, blocks [][8]uint64, c byte) {
	wanted := ones * uint64(c)
	for i := range blocks {
		block, others := &blocks[i], uint64(0)
		for j := 0; j < len(block); j += 2 {
			others = shiftIn(shiftIn(others, nonzero(block[j]^wanted)), nonzero(block[j+1]^wanted))
		}
		m[i] = ^others
	}
}

// nonzero sets the highest bit of each byte that is not 0. The other bits have no meaning.
func nonzero(x uint64) uint64 { return x&^highs + ones*0x7f | x }

// shiftIn shifts the highest bits of the bytes of x into marks, from above.
func shiftIn(marks, x uint64) uint64 {
	const gather = 0x0002040810204081 // moves these bits to the last byte
	return marks>>8 | x&highs*gather&(0xff<<56)
}
