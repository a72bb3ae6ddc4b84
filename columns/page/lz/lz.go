// Package lz finds the repeated parts of a page, for the encoder of zstd.
//
// The search is the greedy one of zstd's fastest level, so pages get about the same size. In pages of text a match
// follows every twenty bytes, and mispredicted branches take much of the time. So short matches are extended in both
// directions without a loop, and they are encoded in a second pass.
package lz

import (
	"encoding/binary"
	"math/bits"
)

// MaxBytes limits the input of Find. It is the size of a block of zstd.
const MaxBytes = 128 << 10

// MinLength is the length of the shortest match.
const MinLength = 4

// Match is a number of literals, followed by Length bytes that equal those Offset bytes before them.
type Match struct{ Literals, Length, Offset uint32 }

// Finder has the memory of a search. The zero value is ready. One goroutine at a time uses it.
type Finder struct {
	table   [1 << maxTableBits]uint32 // the last position of each hash
	matches [MaxBytes / MinLength]Match
}

const (
	// maxTableBits is the size of a hash. With one more bit, some pages are 1 % smaller, and all take longer.
	maxTableBits = 14
	// factor makes the hash of six bytes: the multiplication drops the upper two of eight. Shorter matches would take more
	// bits than their literals.
	factor = 0x79b97f4a7c15 << 16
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

// Find returns the matches of src, which has at most MaxBytes. The bytes after the last match are literals. The result
// is valid until the next call. It depends only on src, and is the same on all processors.
func (f *Finder) Find(src []byte) []Match { return f.find(src, fast) }

func (f *Finder) find(src []byte, assembly bool) []Match {
	if len(src) > MaxBytes {
		panic("lz: the input is larger than MaxBytes")
	}
	last := len(src) - before - after
	if last < 1 {
		return nil
	}
	tableBits := min(bits.Len(uint(len(src))), maxTableBits) // a small input clears a small table
	clear(f.table[:1<<tableBits])
	var n, end int
	if assembly {
		n, end = searchWide(&src[before], &f.table[0], &f.matches[0], factor, 64-tableBits, last)
	} else {
		n, end = f.search(src, 64-tableBits, last)
	}
	if n > 0 { // the last match may continue in the margin
		m := &f.matches[n-1]
		for end += before; end < len(src) && src[end] == src[end-int(m.Offset)]; end++ {
			m.Length++
		}
	}
	return f.matches[:n]
}

func load64(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at : at+8]) }
func load32(b []byte, at int) uint32 { return binary.LittleEndian.Uint32(b[at : at+4]) }

// search probes the positions up to last. It returns the number of matches, and the position after the last one.
//
// A probe tries two entries of the table, and the offset of the previous match, which is the distance of equal parts in
// values of one length. After a match, the other one of the last two offsets is tried.
func (f *Finder) search(src []byte, shift, last int) (n, end int) {
	b := src[before:]
	slot := func(bytes uint64) *uint32 { return &f.table[(bytes*factor)>>(shift&63)%(1<<maxTableBits)] }
	offset, other := 1, 1
	end = -before
	for at := 1; at <= last; {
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
		// In src, at is the position of the bytes before the match.
		start := max(at-bits.LeadingZeros64(load64(src, at)^load64(src, at-offset))/8, end)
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
func matchEnd(b []byte, at, offset, last int) int {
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
