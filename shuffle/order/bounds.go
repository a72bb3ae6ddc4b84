package order

import (
	"math/bits"
	"sort"
)

// Bounds separate ranges of keys, in ascending order: range i has the keys above bound i-1, up to and including bound
// i.
type Bounds struct {
	keys  [][]byte
	heads []uint64
}

// NewBounds returns bounds from keys or prefixes of keys.
func NewBounds(keys [][]byte) *Bounds {
	b := &Bounds{keys: keys}
	for _, k := range keys {
		b.heads = append(b.heads, head(k))
	}
	return b
}

// Find returns the range that contains the key of a row.
func (b *Bounds) Find(k *Keys, row uint32) int {
	n := k.number[row]
	first := b.below(n)
	if first == len(b.heads) || b.heads[first] != n {
		return first
	}
	return first + sort.Search(len(b.keys)-first, func(i int) bool {
		return b.heads[first+i] > n || k.CompareKey(row, b.keys[first+i]) <= 0
	})
}

// below returns the number of heads below n. The search has no branch that depends on n: for rows in random order the
// processor would predict half of them wrongly.
func (b *Bounds) below(n uint64) int {
	first := 0
	for left := len(b.heads); left > 0; left /= 2 {
		_, less := bits.Sub64(b.heads[first+left/2], n, 0)
		first += (left - left/2) & -int(less)
	}
	return first
}

// Divide returns the bounds that divide sorted rows into n ranges of about the same number of rows. Rows with equal
// keys are in one range, so there may be fewer ranges. Bounds are shortened to maxBytes.
func (k *Keys) Divide(rows []uint32, n, maxBytes int) [][]byte {
	var bounds [][]byte
	for i := 1; i < n && len(rows) > 0; i++ {
		last := rows[min(max(len(rows)*i/n, 1), len(rows))-1]
		key := k.AppendKey(nil, last)
		key = key[:min(len(key), maxBytes)]
		if m := len(bounds); m == 0 || string(bounds[m-1]) < string(key) {
			bounds = append(bounds, key)
		}
	}
	return bounds
}

// Subdivide returns the bounds that divide each range between the given bounds into a number of parts of about the same
// number of rows. rows are sorted. Rows with equal keys are in one part, so that others can be empty: the bounds
// ascend, and some can be equal.
func (k *Keys) Subdivide(rows []uint32, bounds [][]byte, parts, maxBytes int) [][]byte {
	var all [][]byte
	from := 0
	for i := range len(bounds) + 1 {
		to := len(rows)
		if i < len(bounds) {
			to = k.UpTo(rows, bounds[i])
		}
		for part := 1; part < parts; part++ {
			var key []byte
			if n := from + (to-from)*part/parts; n > from {
				key = k.AppendKey(nil, rows[n-1])
			} else if i > 0 {
				key = bounds[i-1]
			}
			all = append(all, key[:min(len(key), maxBytes)])
		}
		if i < len(bounds) {
			all = append(all, bounds[i])
		}
		from = to
	}
	return all
}
