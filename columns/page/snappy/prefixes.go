package snappy

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync"
	"unsafe"
)

// Ids such as user123456 begin alike, and end with a few bytes that differ. A search probes each of these bytes, and
// mispredicts where the next match begins. In PLAIN form the lengths show that: each value can copy its beginning from
// an earlier one, and have the rest as a literal, without a branch.

// MaxTail limits the tail of AppendPrefixed. Values with a longer one still copy from the last of their size.
const MaxTail = 4

const (
	// maxPrefixed is the largest size of a value, with its length, that copies a prefix.
	maxPrefixed = 32
	// Values within these margins of the input are literals, because the loop reads before and after a value.
	prefixBefore = 8 + MaxTail + 1
	prefixAfter  = 2 * maxPrefixed
	// reach is the least offset that a copy of three bytes cannot have.
	reach = 1 << 16
	// A key has prefixBits.
	prefixBits   = 14
	prefixFactor = 0x9e3779b97f4a7c15
)

// prefixes has the position of the last value with each key and of each size, plus reach. So 0 is out of reach. The
// assembly depends on the fields.
type prefixes struct {
	byKey  [1 << prefixBits]uint32
	bySize [maxPrefixed + 1]uint32
}

var prefixTables = sync.Pool{New: func() any { return new(prefixes) }}

// AppendPrefixed appends the elements for byte arrays in PLAIN form, without the length of the block. Each value looks
// for an earlier one that differs only in its last tail bytes, or in one more. 0 <= tail <= MaxTail.
func AppendPrefixed(dst, src []byte, tail int) []byte {
	return appendPrefixed(dst, src, tail, hasPrefixes)
}

func appendPrefixed(dst, src []byte, tail int, assembly bool) []byte {
	if tail < 0 || tail > MaxTail {
		panic("snappy: the tail is out of range")
	}
	p := prefixTables.Get().(*prefixes) //nolint:errcheck // the pool holds nothing else
	defer prefixTables.Put(p)
	*p = prefixes{}
	// A value has at least four bytes, and grows by at most one.
	dst = slices.Grow(dst, len(src)+len(src)/4+2*prefixAfter)
	for at, last := 0, len(src)-prefixAfter; at < len(src); {
		switch {
		case at < prefixBefore || at > last:
		case assembly:
			written, next := copyPrefixesWide(p, &dst[:len(dst)+1][len(dst)], &src[0], at, last, tail)
			dst, at = dst[:len(dst)+written], next
		default:
			dst, at = p.copyPrefixes(dst, src, at, last, tail)
		}
		end := len(src)
		if at <= last {
			end = int(min(uint64(at)+4+uint64(binary.LittleEndian.Uint32(src[at:])), uint64(end)))
		}
		dst, at = appendLiterals(dst, src[at:end]), end
	}
	return dst
}

// appendLiterals appends literals whose lengths fit into their tags.
func appendLiterals(dst, src []byte) []byte {
	for some := range slices.Chunk(src, 60) {
		dst = append(append(dst, byte(len(some)-1)<<2), some...)
	}
	return dst
}

// copyPrefixes appends the values that begin from at to last, and returns the position of the next one. It stops at a
// value that is larger than maxPrefixed.
func (p *prefixes) copyPrefixes(dst, src []byte, at, last, tail int) ([]byte, int) {
	written := len(dst)
	dst = dst[:cap(dst)]
	for at <= last {
		value := unsafe.Pointer(&src[at]) // the margins keep all loads inside src
		length := *(*uint32)(value)
		if length > maxPrefixed-4 {
			break
		}
		size := 4 + int(length)
		slot := func(tail int) *uint32 {
			key := load(value, size-tail-8) + uint64(size)
			return &p.byKey[key*prefixFactor>>(64-prefixBits)]
		}
		longSlot, shortSlot := slot(tail), slot(tail+1)
		here := uint32(at + reach)
		// Without a better value, a copy comes from the last one of this size, or else from anywhere.
		short := reachable(here-*shortSlot, reachable(here-p.bySize[size], prefixBefore))
		long := reachable(here-*longSlot, short)
		*longSlot, *shortSlot = here, here
		p.bySize[size] = here

		n, more := shared(value, short, size), shared(value, long, size)
		offset := short
		if more > n {
			offset = long
		}
		n = max(n, more)
		if n >= 4 {
			binary.LittleEndian.PutUint32(dst[written:written+4], uint32(copy2|(n-1)<<2|offset<<8))
			written += 3
		} else {
			n = 0
		}
		if n < size { // the compiler copies 16 bytes without a call
			rest := (*[1 + maxPrefixed]byte)(dst[written : written+1+maxPrefixed])
			rest[0] = byte(size-n-1) << 2
			*(*[16]byte)(rest[1:]) = *(*[16]byte)(unsafe.Add(value, n))
			*(*[16]byte)(rest[17:]) = *(*[16]byte)(unsafe.Add(value, n+16))
			written += 1 + size - n
		}
		at += size
	}
	return dst[:written], at
}

func load(p unsafe.Pointer, at int) uint64 { return *(*uint64)(unsafe.Add(p, at)) }

// reachable returns an offset if a copy can have it, and otherwise another one. The compiler would translate a
// condition to a branch, because a load depends on it, and that branch is mispredicted.
func reachable(offset uint32, other int) int {
	return other ^ (other^int(offset))&((int(offset)-reach)>>63)
}

// shared returns how many bytes of a value, up to size, equal those at an offset before it. It reads whole words.
func shared(value unsafe.Pointer, offset, size int) int {
	for n := 0; n < size; n += 8 {
		if different := load(value, n) ^ load(value, n-offset); different != 0 {
			return min(n+bits.TrailingZeros64(different)/8, size)
		}
	}
	return size
}
