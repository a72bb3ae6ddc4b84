package order

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// radixRows is the number of rows from which a radix sort is faster than comparing.
const radixRows = 256

// Sorter sorts rows by their keys, and keeps its buffers. One goroutine at a time uses it.
type Sorter struct {
	rows, other []uint64
}

// Sort sorts rows, given by ascending indices, by their keys. Rows with equal keys keep their order.
func (s *Sorter) Sort(k *Keys, rows []uint32) {
	if k.Sorted(rows) {
		return
	}
	s.rows = slices.Grow(s.rows[:0], len(rows))[:len(rows)]
	s.other = slices.Grow(s.other[:0], len(rows))[:len(rows)]
	k.sort(rows, s.rows, s.other)
}

// Sorted reports whether rows are sorted by their keys.
func (k *Keys) Sorted(rows []uint32) bool {
	for i := 1; i < len(rows); i++ {
		a, b := rows[i-1], rows[i]
		if x, y := k.number[a], k.number[b]; x > y || (x == y && k.Compare(a, k, b) > 0) {
			return false
		}
	}
	return true
}

// A radix sort looks at digits of digitBits bits, and at windowDigits of them at a time. Two digits separate some
// millions of numbers that are spread evenly.
const (
	digitBits    = 11
	digitMask    = 1<<digitBits - 1
	windowDigits = 2
	indexBits    = 32
	// insertionRows is the number of rows up to which inserting is faster than comparing.
	insertionRows = 24
)

// sort is Sort with two buffers that are as long as rows.
func (k *Keys) sort(rows []uint32, a, b []uint64) {
	switch {
	case len(rows) >= radixRows:
		k.radix(rows, a, b)
	case len(rows) > insertionRows:
		k.sortByComparing(rows)
	default:
		for i := 1; i < len(rows); i++ {
			for j := i; j > 0 && k.Compare(rows[j-1], k, rows[j]) > 0; j-- {
				rows[j-1], rows[j] = rows[j], rows[j-1]
			}
		}
	}
}

func (k *Keys) sortByComparing(rows []uint32) {
	slices.SortFunc(rows, func(a, b uint32) int {
		if x, y := k.number[a], k.number[b]; x != y {
			return cmp.Compare(x, y)
		}
		return cmp.Or(k.Compare(a, k, b), cmp.Compare(a, b))
	})
}

// radix sorts by a window of the highest bits in which the numbers of the keys differ, with one counting sort for each
// digit, and then each run of rows in which these bits are equal. The counting sorts move one word for each row: its
// window, followed by its index.
func (k *Keys) radix(rows []uint32, a, b []uint64) {
	a, b = a[:len(rows)], b[:len(rows)]
	least, most := uint64(math.MaxUint64), uint64(0)
	for i, r := range rows {
		n := k.number[r]
		a[i] = n
		least, most = min(least, n), max(most, n)
	}
	onlyNumbers := len(k.ends) == 0 && len(k.nulls) == 0
	if least == most {
		if !onlyNumbers {
			k.sortByComparing(rows)
		}
		return
	}
	shift := max(bits.Len64(most-least)-windowDigits*digitBits, 0)
	var low, high digitCounts
	for i, r := range rows {
		window := (a[i] - least) >> (shift & 63)
		low[window&digitMask]++
		high[window>>digitBits&digitMask]++
		a[i] = window<<indexBits | uint64(r)
	}
	low.distribute(b, a, indexBits)
	high.distribute(a, b, indexBits+digitBits)
	for i, word := range a {
		rows[i] = uint32(word)
	}
	if shift == 0 && onlyNumbers {
		return
	}
	for first, end := 0, 1; first < len(a); first, end = end, end+1 {
		for end < len(a) && a[end]>>indexBits == a[first]>>indexBits {
			end++
		}
		if end-first > 1 {
			k.sort(rows[first:end], a[first:end], b[first:end])
		}
	}
}

// digitCounts has the number of words with each value of a digit.
type digitCounts [digitMask + 1]uint32

// distribute copies words in the order of the digit that begins at a bit, and keeps the order of equal ones. It changes
// the counts.
func (c *digitCounts) distribute(to, from []uint64, bit int) {
	at := uint32(0)
	for i, n := range c {
		c[i], at = at, at+n
	}
	for _, word := range from {
		digit := word >> (bit & 63) & digitMask
		to[c[digit]] = word
		c[digit]++
	}
}
