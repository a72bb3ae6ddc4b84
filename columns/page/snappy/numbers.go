package snappy

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// numberBytes is the size of the numbers of AppendNumbers and AppendDecimals.
const numberBytes = 8

// Window is the part of numbers that takes few different values: the upper bytes of integers and times, or the exponent
// of a price together with the fraction of the next one.
type Window struct {
	End int // the bytes of a number that end the window, up to 7; 0 if it ends with a number
	// Short and Long are two lengths of it, from 1 to 8. Nearly all numbers repeat the short one, and some the long one.
	Short, Long int
}

const (
	windowBits = 12
	// probedBytes is the part of a page in which numbers refer to each other. Its positions have 16 bits.
	probedBytes  = 1 << 16
	nearOffsets  = 1 << 11 // the limit of the offsets of copy1
	longestCopy  = 64
	windowSpread = 0x9e3779b97f4a7c15
)

// windows has the last position of each short and each long window.
type windows struct{ short, long [1 << windowBits]uint16 }

// AppendNumbers appends the elements for numbers of eight bytes, without the length of the block. It searches nothing:
// each number looks up the last one with the same window, for both lengths, and copies what it shares with the better
// one. The result is valid for any bytes and any window, and is the same on all processors.
func AppendNumbers(dst, src []byte, w Window) []byte { return appendNumbers(dst, src, w, hasNumbers) }

func appendNumbers(dst, src []byte, w Window, assembly bool) []byte {
	// From here on a word ends with the window, which is then its upper bytes.
	from := min(w.End, len(src))
	to := from + (len(src)-from)&^(numberBytes-1)
	dst = slices.Grow(appendLiterals(dst, src[:from]), len(src)+len(src)/numberBytes+3*numberBytes)
	short, long := uint(numberBytes-w.Short)*8, uint(numberBytes-w.Long)*8
	for words := range slices.Chunk(src[from:to], probedBytes) {
		var seen windows
		dst = appendLiterals(dst, words[:numberBytes])
		if room := dst[len(dst):cap(dst)]; assembly {
			dst = dst[:len(dst)+copyWindowsWide(&seen, &room[0], &words[0], len(words), short, long, &forms)]
		} else {
			dst = dst[:len(dst)+seen.copyWindows(room, words, short, long)]
		}
	}
	return appendLiterals(dst, src[to:])
}

// copyWindows writes the elements of all words but the first, and returns their size. short and long are the bits of a
// word below its window.
func (w *windows) copyWindows(dst, words []byte, short, long uint) (at int) {
	le := binary.LittleEndian
	last := le.Uint64(words)
	for i := numberBytes; i < len(words); i += numberBytes {
		v, out := le.Uint64(words[i:]), (*[16]byte)(dst[at:])
		if v == last {
			length := numberBytes
			for ; length < longestCopy && i+numberBytes < len(words) && le.Uint64(words[i+numberBytes:]) == v; i += numberBytes {
				length += numberBytes
			}
			le.PutUint32(out[:], uint32(copy2|(length-1)<<2|numberBytes<<8))
			at += 3
			continue
		}
		last = v
		probe := func(slot *uint16) (form, offset int) {
			before := int(*slot)
			*slot, offset = uint16(i), i-before
			return bits.LeadingZeros64(v^le.Uint64(words[before:]))/8*2 + int(uint(offset-nearOffsets)>>63), offset
		}
		form, offset := probe(&w.short[v>>(short&63)*windowSpread>>(64-windowBits)])
		if other, far := probe(&w.long[v>>(long&63)*windowSpread>>(64-windowBits)]); other > form {
			form, offset = other, far
		}
		f := &forms[form]
		out[0] = f.literal
		le.PutUint64(out[1:], v)
		le.PutUint32(out[f.copyAt:], uint32(f.copy|byte(offset>>3)&f.offsetBits)|uint32(offset)<<8)
		at += int(f.size)
	}
	return at
}

// form describes the elements of a word: a literal with its lower bytes, and a copy of the others. Both are always
// written, and the next word overwrites what is not needed. Branches would be mispredicted.
type form struct {
	literal, copy byte // the tags
	offsetBits    byte // of the tag of the copy
	copyAt, size  byte
	_             [3]byte
}

// forms has the form for n equal bytes at 2n, and at 2n+1 if they are near. So a later form is never longer.
var forms = func() (all [2*numberBytes + 2]form) {
	const minCopy = 4
	for i := range all {
		f, copied := &all[i], byte(i/2)
		if copied < minCopy {
			*f = form{literal: (numberBytes - 1) << 2, copyAt: 1 + numberBytes, size: 1 + numberBytes}
			continue
		}
		if lower := numberBytes - copied; lower > 0 {
			f.literal, f.copyAt = (lower-1)<<2, 1+lower
		}
		f.copy, f.size = copy2|(copied-1)<<2, f.copyAt+3
		if i%2 == 1 {
			f.copy, f.offsetBits, f.size = copy1|(copied-minCopy)<<2, 0xe0, f.copyAt+2
		}
	}
	return all
}()
