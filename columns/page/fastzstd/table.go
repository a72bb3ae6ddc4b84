package fastzstd

import (
	"math/bits"
	"slices"
)

// Limits of the tables of finite state entropy (4.1).
const (
	maxSymbols = 64
	minLog     = 5
	maxStates  = 1 << 9
)

// maxLogs has the logarithm of the largest number of states, by field.
var maxLogs = [numFields]int{literalsField: 9, offsetField: 8, lengthField: 9}

// table encodes the symbols of one field. It has 1<<log states, which are numbered from 1<<log on. Each symbol has a
// share of them that corresponds to its frequency. The assembly depends on the fields.
type table struct {
	symbols [maxSymbols]coding
	states  [maxStates]uint16 // ordered by symbol
	log     uint8
}

// coding leads from any state to a state of one symbol. The lowest (state+deltaBits)>>16 bits of the state are written.
// The other bits, plus deltaState, are the index of the next state.
type coding struct {
	deltaBits  uint32
	deltaState int16
	extraBits  uint8
}

// rare is the share of a symbol that is less frequent than one state. Only predefined tables have it.
const rare = -1

// predefined are the tables that need no description (3.1.1.3.2.2).
var predefined = func() (t [numFields]table) {
	ones := func(n int) []int { return slices.Repeat([]int{1}, n) }
	twos := func(n int) []int { return slices.Repeat([]int{2}, n) }
	rares := func(n int) []int { return slices.Repeat([]int{rare}, n) }
	t[literalsField].build(literalsField,
		slices.Concat([]int{4, 3}, twos(11), ones(3), twos(9), []int{3, 2}, ones(5), rares(4)), 6)
	t[offsetField].build(offsetField, slices.Concat(ones(6), twos(3), ones(15), rares(5)), 5)
	t[lengthField].build(lengthField, slices.Concat([]int{1, 4, 3}, twos(6), ones(37), rares(7)), 6)
	return t
}()

// Modes of a table (3.1.1.3.2.1).
const (
	predefinedMode = 0
	oneSymbolMode  = 1
	describedMode  = 2
)

// minDescribed is the least number of sequences for which a table saves the size of its description.
const minDescribed = 48

// choose makes t the table for n symbols of a field, and appends what a decoder needs to make it, too.
func (t *table) choose(dst []byte, field int, counts *[maxSymbols]uint32, n int) (_ []byte, mode byte) {
	used, highest := 0, 0
	for symbol, count := range counts {
		if count > 0 {
			used++
			highest = symbol
		}
	}
	switch {
	case used == 1 && n > 1: // the only state takes no bits
		t.symbols[highest] = coding{extraBits: extraBits[field][highest]}
		t.states[0], t.log = 0, 0
		return append(dst, byte(highest)), oneSymbolMode
	case n < minDescribed:
		*t = predefined[field]
		return dst, predefinedMode
	}
	log := min(max(bits.Len(uint(n))-2, bits.Len(uint(used))+1, minLog), maxLogs[field])
	var room [maxSymbols]int
	shares := room[:highest+1]
	divide(shares, counts, n, 1<<log)
	t.build(field, shares, log)
	return appendDescription(dst, shares, log), describedMode
}

// divide divides states among symbols, in proportion to their counts, whose sum is n. Each symbol that occurs gets at
// least one. The largest shares make up for the rounding.
func divide(shares []int, counts *[maxSymbols]uint32, n, states int) {
	left := states
	for symbol := range shares {
		if count := int(counts[symbol]); count > 0 {
			shares[symbol] = max((count*states+n/2)/n, 1)
			left -= shares[symbol]
		}
	}
	for left != 0 {
		largest := &shares[slices.Index(shares, slices.Max(shares))]
		change := max(left, -(*largest+7)/8)
		*largest += change
		left -= change
	}
}

// build makes the table for shares whose sum is 1<<log (4.1.1).
func (t *table) build(field int, shares []int, log int) {
	size := 1 << log
	var owners [maxStates]uint8 // the symbol of each state
	var next [maxSymbols]int    // index in t.states
	spread, total := size, 0    // states from spread on belong to rare symbols
	for symbol, share := range shares {
		if share == rare {
			spread--
			owners[spread] = uint8(symbol)
			share = 1
		}
		if share == 0 {
			continue
		}
		most := log + 1 - bits.Len(uint(share)) // of the bits that are written; lower states write one less
		t.symbols[symbol] = coding{deltaBits: uint32(most<<16 - share<<most), deltaState: int16(total - share),
			extraBits: extraBits[field][symbol]}
		next[symbol] = total
		total += share
	}
	at, step := 0, size>>1+size>>3+3
	for symbol, share := range shares {
		for range share {
			owners[at] = uint8(symbol)
			at = (at + step) & (size - 1)
			for at >= spread {
				at = (at + step) & (size - 1)
			}
		}
	}
	for state, symbol := range owners[:size] {
		t.states[next[symbol]] = uint16(size + state)
		next[symbol]++
	}
	t.log = uint8(log)
}

// firstState returns the lowest state of a symbol. A decoder reads at least one bit to leave it, unless it is the only
// state. It finds the end of Huffman weights by that.
func (t *table) firstState(symbol uint8) uint32 {
	c := &t.symbols[symbol]
	most := (c.deltaBits + 1<<15) >> 16
	share := (most<<16 - c.deltaBits) >> most
	return uint32(t.states[int(share)+int(c.deltaState)])
}

// appendDescription appends shares, of which the last is not 0 (4.1.1).
func appendDescription(dst []byte, shares []int, log int) []byte {
	dst = slices.Grow(dst, 2*len(shares)+10)
	w := stream{buf: dst[:cap(dst)], size: len(dst)}
	w.put(uint32(log-minLog), 4)
	left := 1 << log
	for i := 0; i < len(shares); i++ {
		// The value is at most left+1. As far as this leaves numbers unused, the lowest values take one bit less.
		value, n := shares[i]+1, bits.Len(uint(left+1))
		switch unused := 1<<n - 1 - (left + 1); {
		case value < unused:
			n--
		case value >= 1<<(n-1):
			value += unused
		}
		w.put(uint32(value), uint8(n))
		left -= shares[i]
		// After a share of 0, numbers of two bits state how many more follow. After a 3 comes another number.
		for more := shares[i] == 0; more; {
			zeros := 0
			for zeros < 3 && shares[i+1] == 0 {
				zeros++
				i++
			}
			w.put(uint32(zeros), 2)
			w.flush()
			more = zeros == 3
		}
		w.flush()
	}
	return w.close()
}
