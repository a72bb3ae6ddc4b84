package order

import (
	"cmp"
	"math/bits"
	"slices"
)

// radixRows is the number of rows from which a radix sort is faster than comparing.
const radixRows = 256

// Sorter sorts rows by their keys, and keeps its buffers. One goroutine at a time uses it.
type Sorter struct {
	rows, other []keyed
}

// keyed is a row with the number of its key.
type keyed struct {
	number uint64
	row    uint32
}

// Sort sorts rows, given by ascending indices, by their keys. Rows with equal keys keep their order.
func (s *Sorter) Sort(k *Keys, rows []uint32) {
	if k.Sorted(rows) {
		return
	}
	s.rows = slices.Grow(s.rows[:0], len(rows))[:len(rows)]
	for i, r := range rows {
		s.rows[i] = keyed{number: k.number[r], row: r}
	}
	if len(rows) < radixRows {
		slices.SortFunc(s.rows, func(a, b keyed) int {
			if a.number != b.number {
				return cmp.Compare(a.number, b.number)
			}
			return cmp.Or(k.Compare(a.row, k, b.row), cmp.Compare(a.row, b.row))
		})
	} else {
		s.other = slices.Grow(s.other[:0], len(rows))[:len(rows)]
		radix(s.rows, s.other)
		s.ties(k)
	}
	for i := range rows {
		rows[i] = s.rows[i].row
	}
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
	windowDigits = 2
	// insertionRows is the number of rows up to which inserting is faster than comparing.
	insertionRows = 24
)

// radix sorts rows by number and keeps the order of equal ones. It sorts by the highest bits in which the numbers
// differ, with one counting sort for each digit, and then each run of rows in which these bits are equal. other is a
// buffer of the same length.
func radix(rows, other []keyed) {
	least, most := rows[0].number, rows[0].number
	for _, r := range rows {
		least, most = min(least, r.number), max(most, r.number)
	}
	if least == most {
		return
	}
	shift := max(bits.Len64(most-least)-windowDigits*digitBits, 0)
	const mask = 1<<digitBits - 1
	var counts [windowDigits][mask + 1]uint32
	for _, r := range rows {
		window := (r.number - least) >> shift
		counts[0][window&mask]++
		counts[1][window>>digitBits&mask]++
	}
	from, to := rows, other
	for d := range counts { // an even number of passes ends in rows
		c := &counts[d]
		at := uint32(0)
		for i, n := range c {
			c[i], at = at, at+n
		}
		below := (shift + d*digitBits) & 63
		for _, r := range from {
			digit := (r.number - least) >> below & mask
			to[c[digit]] = r
			c[digit]++
		}
		from, to = to, from
	}
	if shift == 0 {
		return
	}
	for first := 0; first < len(rows); {
		end, window := first+1, (rows[first].number-least)>>shift
		for end < len(rows) && (rows[end].number-least)>>shift == window {
			end++
		}
		if end-first > 1 {
			sortRun(rows[first:end], other[first:end])
		}
		first = end
	}
}

// sortRun is radix for any number of rows. Rows with equal numbers are in ascending order.
func sortRun(rows, other []keyed) {
	switch {
	case len(rows) >= radixRows:
		radix(rows, other)
	case len(rows) > insertionRows:
		slices.SortFunc(rows, func(a, b keyed) int {
			return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.row, b.row))
		})
	default:
		for i := 1; i < len(rows); i++ {
			for k := i; k > 0 && rows[k-1].number > rows[k].number; k-- {
				rows[k-1], rows[k] = rows[k], rows[k-1]
			}
		}
	}
}

// ties sorts rows with equal numbers by the whole keys.
func (s *Sorter) ties(k *Keys) {
	if len(k.ends) == 0 && len(k.nulls) == 0 {
		return
	}
	for from := 0; from < len(s.rows); {
		to := from + 1
		for to < len(s.rows) && s.rows[to].number == s.rows[from].number {
			to++
		}
		if to-from > 1 {
			slices.SortFunc(s.rows[from:to], func(a, b keyed) int {
				return cmp.Or(k.Compare(a.row, k, b.row), cmp.Compare(a.row, b.row))
			})
		}
		from = to
	}
}
