package block

import "slices"

// numberCodes finds the codes of numbers. The result is that of one look-up after another.
//
// The first loop has no branch that depends on a value, so the processor waits for many slots and entries together. It
// finds the values that are in their first slot; the second loop searches or adds the others.
func numberCodes[T uint32 | uint64](d *dictionary, codes []uint32, values []T, code func(T) uint32) {
	if d.n == 0 && len(values) > 0 {
		code(values[0])
	}
	var missed [256]uint8
	for len(values) > 0 {
		some := values[:min(len(values), len(missed))]
		found := codes[:len(some)]
		slots, entries := d.slots, numbers[T](d.vals.Data)
		mask := uint64(len(slots) - 1)
		for i, v := range some {
			found[i] = uint32(slots[mix(uint64(v))>>32&mask])
		}
		n := 0
		for i, v := range some {
			c := found[i] - 1 + equal(found[i], 0)
			found[i] = c
			missed[uint8(n)] = uint8(i)
			n += int(1 - equal(entries[c], v))
		}
		for _, i := range missed[:n] {
			found[i] = code(some[i])
		}
		values, codes = values[len(some):], codes[len(some):]
	}
}

// chosenCodes appends the codes of the numbers in some slots.
func chosenCodes[T uint32 | uint64](d *dictionary, dst []uint32, all []T, slots []uint32,
	code func(T) uint32) []uint32 {
	var values [64]T
	for some := range slices.Chunk(slots, len(values)) {
		gather(values[:], all, some)
		at := len(dst)
		dst = slices.Grow(dst, len(some))[:at+len(some)]
		numberCodes(d, dst[at:], values[:len(some)], code)
	}
	return dst
}
