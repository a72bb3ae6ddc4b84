// Package lz finds the repeated parts of a page, for the encoder of zstd.
//
// The searches are the greedy ones of zstd's levels 1 and 3, so pages get about the same sizes. In pages of text a
// match follows every twenty bytes, and mispredicted branches take much of the time. So short matches are extended in
// both directions without a loop, and they are encoded in a second pass.
package lz

import (
	"iter"
	"math/bits"
	"unsafe"
)

// MaxBytes is the size of a block of zstd. No match continues in the next block.
const MaxBytes = 128 << 10

// MinLength is the length of the shortest match.
const MinLength = 4

// Match is a number of literals, followed by Length bytes that equal those Offset bytes before them.
type Match struct{ Literals, Length, Offset uint32 }

// Search is a way to find matches.
type Search uint8

const (
	// Quick looks for six equal bytes. In text, shorter matches take more bits than their literals.
	Quick Search = iota
	// Short looks for five. That is what rising timestamps share, and doubles with the same decimal fraction: Quick
	// leaves them up to 30 % larger.
	Short
	// Thorough looks for eight bytes first, and then for five. Prose and source code get 5 to 9 % smaller.
	Thorough
	// Neighbours searches nothing: each number of eight bytes copies its upper bytes from the one before it. That is
	// nearly all that ids and times have in common. Other matches would cost as many bits as they save.
	Neighbours
)

// Finder has the memory of a search. The zero value is ready. One goroutine at a time uses it.
type Finder struct {
	table   [1 << maxTableBits]uint32 // the last position of each hash
	long    [1 << maxTableBits]uint32 // the same for hashes of eight bytes
	matches [MaxBytes / MinLength]Match
}

const (
	// A hash has up to blockTableBits for an input of one block, and maxTableBits for a larger one. With one more bit,
	// some pages are 1 % smaller, and all take longer.
	blockTableBits = 14
	maxTableBits   = 16
	// These factors make the hashes of six and five bytes: the multiplication drops the upper ones of eight.
	sixBytes  = 0x79b97f4a7c15 << 16
	fiveBytes = 0xb97f4a7c15 << 24
	// step is the distance between two probes. It grows by one with every 1<<skipBits literals, so that random bytes take
	// little time. With a larger step the bytes that timestamps share are missed.
	step     = 2
	skipBits = 5
)

// The search reads before and after a position without a check, so it leaves out the ends of the input. Positions are
// counted from the end of the first margin.
const (
	before = 8          // how far a match is extended backwards
	stride = 32         // how many bytes are compared at once
	after  = stride + 2 // a probe can find a match two bytes after its position
)

// Blocks yields the blocks of src, each with its matches, which may refer to earlier blocks. The bytes after the last
// match are literals. The matches are valid until the next block. They depend only on the arguments, and are the same
// on all processors. src has less than 4 GiB.
func (f *Finder) Blocks(src []byte, s Search) iter.Seq2[[]byte, []Match] {
	return f.blocks(src, s, fast)
}

func (f *Finder) blocks(src []byte, s Search, assembly bool) iter.Seq2[[]byte, []Match] {
	return func(yield func([]byte, []Match) bool) {
		tableBits := min(bits.Len(uint(len(src))), blockTableBits) // a small input clears a small table
		switch {
		case s == Thorough:
			tableBits = shortTableBits
			clear(f.long[:])
		case len(src) > MaxBytes:
			tableBits = maxTableBits
		}
		clear(f.table[:1<<tableBits])
		for from := 0; from < len(src); from += MaxBytes {
			to := min(from+MaxBytes, len(src))
			if !yield(src[from:to], f.find(src[:to], from, s, 64-tableBits, assembly)) {
				return
			}
		}
	}
}

// find returns the matches of src[from:].
func (f *Finder) find(src []byte, from int, s Search, shift int, assembly bool) []Match {
	if s == Neighbours {
		return f.findNeighbours(src, from)
	}
	n, end := 0, from-before
	first, last := max(end, 1), len(src)-before-after
	factor := uint64(sixBytes)
	if s == Short {
		factor = fiveBytes
	}
	switch {
	case last < first:
	case s == Thorough && assembly:
		n, end = searchTwiceWide(&src[before], f, first, end, last)
	case s == Thorough:
		n, end = f.searchTwice(src, first, end, last)
	case assembly:
		n, end = searchWide(&src[before], f, factor, shift, first, end, last)
	default:
		n, end = f.search(src, factor, shift, first, end, last)
	}
	if n > 0 { // the last match may continue in the margin
		m := &f.matches[n-1]
		for end += before; end < len(src) && src[end] == src[end-int(m.Offset)]; end++ {
			m.Length++
		}
	}
	return f.matches[:n]
}

// These loads check no bounds. The margins keep them inside the input, which a test places next to unreadable memory.
func load64(b unsafe.Pointer, at int) uint64 { return *(*uint64)(unsafe.Add(b, at)) }
func load32(b unsafe.Pointer, at int) uint32 { return *(*uint32)(unsafe.Add(b, at)) }

// search probes the positions from at to last, in a block that begins at end. It returns the number of matches, and the
// position after the last one.
//
// A probe tries two entries of the table, and the offset of the previous match, which is the distance of equal parts in
// values of one length. After a match, the other one of the last two offsets is tried.
func (f *Finder) search(src []byte, factor uint64, shift, at, end, last int) (n, _ int) {
	b := unsafe.Pointer(&src[before])
	slot := func(bytes uint64) *uint32 { return &f.table[(bytes*factor)>>(shift&63)%(1<<maxTableBits)] }
	offset, other := 1, 1
	for at <= last {
		bytes := load64(b, at)
		firstSlot, secondSlot := slot(bytes), slot(bytes>>8)
		first, second := int(*firstSlot), int(*secondSlot)
		*firstSlot = uint32(at)
		*secondSlot = uint32(at + 1)
		switch {
		case load32(b, at+2-offset) == uint32(bytes>>16):
			at += 2
		case load32(b, first) == uint32(bytes):
			offset, other = at-first, offset
		case load32(b, second) == uint32(bytes>>8):
			at++
			offset, other = at-second, offset
		default:
			at += step + (at-end)>>skipBits
			continue
		}
		start := max(at-bits.LeadingZeros64(load64(b, at-before)^load64(b, at-before-offset))/8, end)
		for {
			at = matchEnd(b, at, offset, last)
			f.matches[n] = Match{Literals: uint32(start - end), Length: uint32(at - start), Offset: uint32(offset)}
			n++
			start, end = at, at
			if at > last || load32(b, at) != load32(b, at-other) {
				break
			}
			offset, other = other, offset
		}
	}
	return n, end
}

// matchEnd returns the position at which a match ends. No stride but the first begins after last.
func matchEnd(b unsafe.Pointer, at, offset, last int) int {
	for {
		for next := at + stride; at < next; at += 8 {
			if different := load64(b, at) ^ load64(b, at-offset); different != 0 {
				return at + bits.TrailingZeros64(different)/8
			}
		}
		if at > last {
			return at
		}
	}
}
