package lz

import (
	"math/bits"
	"unsafe"
)

const (
	// eightBytes makes the hash of eight bytes.
	eightBytes = 0x9e3779b97f4a7c15
	// shortTableBits is the size of the hash of five bytes. Both tables together fit into a second-level cache.
	shortTableBits = 15
	// The distance between two probes is 1, and grows by one with every 1<<slowSkipBits literals.
	slowSkipBits = 6
)

// searchTwice is search with two tables. The latest occurrence of a frequent word is seldom the one that continues
// longest, so a match of eight bytes is preferred, even if it begins one byte later.
func (f *Finder) searchTwice(src []byte, at, end, last int) (n, _ int) {
	b := unsafe.Pointer(&src[before])
	// Each of these enters a position, and returns the one that it replaces.
	enterLong := func(at int) int { return exchange(&f.long[load64(b, at)*eightBytes>>(64-maxTableBits)], at) }
	enterShort := func(at int) int { return exchange(&f.table[load64(b, at)*fiveBytes>>(64-shortTableBits)], at) }
	offset, other := 1, 1
	for at <= last {
		long, short := enterLong(at), enterShort(at)
		switch {
		case load32(b, at+1-offset) == load32(b, at+1):
			at++
		case load64(b, long) == load64(b, at):
			offset, other = at-long, offset
		case load32(b, short) == load32(b, at):
			long = enterLong(at + 1)
			if load64(b, long) == load64(b, at+1) {
				at, short = at+1, long
			}
			offset, other = at-short, offset
		default:
			at += 1 + (at-end)>>slowSkipBits
			continue
		}
		start := max(at-bits.LeadingZeros64(load64(b, at-before)^load64(b, at-before-offset))/8, end)
		for {
			probed := at
			at = matchEnd(b, at, offset, last)
			f.matches[n] = Match{Literals: uint32(start - end), Length: uint32(at - start), Offset: uint32(offset)}
			n++
			start, end = at, at
			if at > last {
				break
			}
			// No probe sees the inside of a match, where later text may begin to repeat it.
			enterLong(probed + 2)
			enterShort(probed + 2)
			enterLong(at - 2)
			enterShort(at - 1)
			if load32(b, at) != load32(b, at-other) {
				break
			}
			offset, other = other, offset
		}
	}
	return n, end
}

func exchange(slot *uint32, at int) int {
	old := *slot
	*slot = uint32(at)
	return int(old)
}
