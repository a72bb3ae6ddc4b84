// Package lztest makes pages with known matches, for the tests of package lz and of the encoder that uses it.
package lztest

import (
	"math/rand/v2"

	"github.com/sluice-engine/sluice/columns/page/lz"
)

// Page returns about size bytes and their matches. Each page has its own alphabet, and its own ranges of lengths and
// offsets: from a single value to all that fit.
func Page(r *rand.Rand, size int) (src []byte, matches []lz.Match) {
	letters := 1 << r.IntN(9)
	literals := numbers(r)
	length := numbers(r)
	offset := numbers(r)
	for len(src) < size {
		m := lz.Match{Length: uint32(lz.MinLength + length())}
		n := max(literals(), 1-len(src))
		for range min(n, size-len(src)) {
			src = append(src, byte(r.IntN(1+r.IntN(letters))))
			m.Literals++
		}
		if len(src)+int(m.Length) > size {
			break
		}
		m.Offset = uint32(min(1+offset(), len(src)))
		if len(matches) > 0 && r.IntN(3) == 0 {
			m.Offset = matches[max(len(matches)-1-r.IntN(3), 0)].Offset
		}
		for range m.Length {
			src = append(src, src[len(src)-int(m.Offset)])
		}
		matches = append(matches, m)
	}
	return src, matches
}

// numbers returns a source of numbers below a random power of two. Small ones are more frequent.
func numbers(r *rand.Rand) func() int {
	bits := 1 + r.IntN(1+r.IntN(18))
	return func() int { return r.IntN(1 << r.IntN(bits)) }
}

// Size returns the size of a page: of any magnitude, and often the largest.
func Size(r *rand.Rand) int { return min(r.IntN(1<<r.IntN(20)), lz.MaxBytes) }
