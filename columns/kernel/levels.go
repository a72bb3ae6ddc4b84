package kernel

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

const (
	lowBits  = 0x0101010101010101
	highBits = 0x8080808080808080
)

// ClearAbsent sets the codes of the slots without a value to 0.
func ClearAbsent(codes []uint32, def []uint8, maxDef uint8) {
	def = def[:len(codes)]
	n := clearAbsentFirst(codes, def, maxDef)
	setAbsent(codes[n:], def[n:], maxDef, 0)
}

// SetAbsent sets the words of the slots without a value.
func SetAbsent(words []uint64, def []uint8, maxDef uint8, to uint64) {
	def = def[:len(words)]
	n := setAbsentFirst(words, def, maxDef, to)
	setAbsent(words[n:], def[n:], maxDef, to)
}

// setAbsent visits only the slots without a value. It finds those among 64 at once, so that only the end of their loop
// is mispredicted.
func setAbsent[T uint32 | uint64](values []T, def []uint8, maxDef uint8, to T) {
	for present := repeated(maxDef); len(def) >= 64; values, def = values[64:], def[64:] {
		slots, absent := (*[64]T)(values), uint64(0) // bit k of byte j stands for slot 8*k+j
		for _, word := range (*[8]uint64)(Values[uint64](def)) {
			word ^= present
			absent = absent>>1 | (word&^highBits+lowBits*0x7f|word)&highBits
		}
		for ; absent != 0; absent &= absent - 1 {
			bit := bits.TrailingZeros64(absent)
			slots[(bit<<3|bit>>3)&63] = to
		}
	}
	for i, level := range def {
		values[i] = to ^ (to^values[i])&-T(isLevel(level, maxDef))
	}
}

// isLevel returns 1 if two levels are equal, else 0. Nulls are in no order, so a branch would be mispredicted.
func isLevel(a, b uint8) int {
	if a == b {
		return 1
	}
	return 0
}

// Narrow copies the codes of the slots with a value, and returns their number. def is nil if all have one. dst needs
// room for all slots.
func Narrow[T Code](dst []T, codes []uint32, def []uint8, maxDef uint8) (n int) {
	dst = dst[:len(codes)]
	if def == nil {
		for i, c := range codes {
			dst[i] = T(c)
		}
		return len(codes)
	}
	for i, level := range def[:len(codes)] {
		dst[n] = T(codes[i])
		n += isLevel(level, maxDef)
	}
	return n
}

// Compact moves the values of the slots that have one to the beginning, and returns their number.
func Compact(values []byte, width int, def []uint8, maxDef uint8) (n int) {
	switch width {
	case 1:
		return compact(values, def, maxDef)
	case 4:
		return compact(Values[uint32](values), def, maxDef)
	case 8:
		return compact(Values[uint64](values), def, maxDef)
	case 16:
		return compact(Values[Wide](values), def, maxDef)
	}
	for i, level := range def {
		copy(values[n*width:][:width], values[i*width:])
		n += isLevel(level, maxDef)
	}
	return n
}

func compact[T any](values []T, def []uint8, maxDef uint8) (n int) {
	values = values[:len(def)]
	for i, level := range def {
		values[n] = values[i]
		n += isLevel(level, maxDef)
	}
	return n
}

// Exceeds reports whether a level is above a maximum.
func Exceeds(levels []uint8, maximum uint8) bool {
	if maximum < 0x80 {
		var above uint64
		for add := repeated(0x7f - maximum); len(levels) >= 8; levels = levels[8:] {
			word := binary.LittleEndian.Uint64(levels)
			above |= (word + add) | word
		}
		if above&highBits != 0 {
			return true
		}
	}
	return slices.ContainsFunc(levels, func(l uint8) bool { return l > maximum })
}

// AppendStarts appends the positions at which rows begin in the repetition levels rep[from:], until starts has a number
// of elements.
func AppendStarts(starts []uint32, rep []uint8, from, most int) []uint32 {
	starts, i := appendStartsFirst(starts, rep, from, most)
	for ; i+8 <= len(rep) && len(starts)+8 <= most; i += 8 {
		levels := (*[8]uint8)(rep[i : i+8])
		if word := binary.LittleEndian.Uint64(levels[:]); (word-lowBits)&^word&highBits == 0 {
			continue // inside a long list
		}
		starts = Grow(starts, len(levels))
		found, n := (*[8]uint32)(starts[len(starts):][:8]), 0
		for k, level := range levels {
			found[n&7] = uint32(i + k)
			n += isLevel(level, 0)
		}
		starts = starts[:len(starts)+n]
	}
	for len(starts) < most {
		next := bytes.IndexByte(rep[i:], 0)
		if next < 0 {
			break
		}
		starts = append(starts, uint32(i+next))
		i += next + 1
	}
	return starts
}
