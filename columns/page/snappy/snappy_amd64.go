//go:build !sluice_noasm

package snappy

import "golang.org/x/sys/cpu"

// fast reports whether the processor has the instructions of decodeMany.
var fast = cpu.X86.HasAVX2 && cpu.X86.HasBMI2

// decodeMany decodes elements from src[s] to dst[d], as long as more than margin bytes are left in both. It stops
// before a long literal and before an invalid element, and returns the positions. It may overwrite dst after the
// returned position.
func decodeMany(dst, src []byte, d, s int) (int, int) {
	return decodeElements(dst, src, d, s, &elements, &repeats)
}

//go:noescape
func decodeElements(dst, src []byte, d, s int, elements *[256]uint32, repeats *[16][64]byte) (int, int)

// Fields of elements.
const (
	lengthBits = 8       // length of the element
	unusual    = 1 << 31 // a copy4, or a literal whose length is not in the tag
)

// elements has, for each tag, the length and above it the offset bits of the tag. A literal also has an offset, which
// is always large enough.
var elements = func() (t [256]uint32) {
	for tag := range uint32(len(t)) {
		length := tag>>2 + 1
		switch tag & 3 {
		case literal:
			t[tag] = length | margin<<lengthBits
			if length > inTag {
				t[tag] = unusual
			}
		case copy1:
			t[tag] = 4 + tag>>2&7 | tag>>5<<8<<lengthBits
		case copy2:
			t[tag] = length
		case copy4:
			t[tag] = unusual
		}
	}
	return t
}()

// repeats has, for each offset, the indexes of the last bytes that a copy repeats.
var repeats = func() (t [16][64]byte) {
	for offset := 1; offset < len(t); offset++ {
		for i := range t[offset] {
			t[offset][i] = byte(i % offset)
		}
	}
	return t
}()
