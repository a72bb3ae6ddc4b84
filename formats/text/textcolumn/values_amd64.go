//go:build !sluice_noasm

package textcolumn

import (
	"math"

	"golang.org/x/sys/cpu"
)

// assembly reports whether the processor has the instructions of the functions in this file.
var assembly = cpu.X86.HasAVX2 && cpu.X86.HasBMI1

// divideWords is divideGeneric for n words; n is positive. It writes up to spareFields further fields.
//
//go:noescape
func divideWords(list *Field, m *uint64, n int)

func divide(list []Field, m Marks) {
	if !assembly {
		divideGeneric(list, m)
		return
	}
	divideWords(&list[0], &m[0], len(m))
}

// numberTables are the constants with which a number at the end of 16 bytes is converted.
type numberTables struct {
	last [32]byte // the 16 bytes from n on select the last n bytes
	// By the position of the point, or 16 without one: the order of the bytes that removes it, and the divisor.
	order   [17][16]byte
	divisor [17]float64

	// The constants for four short numbers.
	minus, eight, padded, points, tens, hundreds, myriad, large [4]uint64
	powers                                                      [8]uint32
}

var tables = func() (t numberTables) {
	const zero = 0x80
	t.divisor[16] = 1
	for point, power := 15, 1.0; point >= 0; point, power = point-1, power*10 {
		t.last[16+point] = 0xff
		t.order[16][point] = byte(point)
		t.divisor[point] = power
		t.order[point][0] = zero
		for i := 1; i < 16; i++ {
			t.order[point][i] = byte(i)
			if i <= point {
				t.order[point][i]--
			}
		}
	}
	t.order[15][15] = 15 // a point at the end stays, so that the text is refused
	for i := range 4 {
		t.minus[i], t.eight[i] = ('-'^'0')<<56, 8
		t.padded[i], t.points[i] = 0xf0ff, ones*('.'^'0')
		t.tens[i], t.hundreds[i] = 0x010a010a010a010a, 0x0001006400010064
		t.myriad[i], t.large[i] = 10_000, math.Float64bits(1<<52)
	}
	for i, p := range powers {
		t.powers[i] = uint32(p)
	}
	return t
}()

//go:noescape
func shortInts(out []byte, f *Fields, first int, t *numberTables) int

//go:noescape
func shortFloats(out []byte, f *Fields, first int, t *numberTables) int

//go:noescape
func intVectors(out []byte, f *Fields, first int, t *numberTables) int

//go:noescape
func floatVectors(out []byte, f *Fields, first int, t *numberTables) int

//go:noescape
func textVectors(data []byte, pos []uint32, f *Fields, first, least int) (n, size int)

func manyInts(out []byte, f *Fields, first int) int {
	if !assembly {
		return intsGeneric(out, f, first)
	}
	n := shortInts(out, f, first, &tables)
	if 8*n < len(out) {
		n += intVectors(out[8*n:], f, first+n*f.Width, &tables)
	}
	return n
}

func manyFloats(out []byte, f *Fields, first int) int {
	if !assembly {
		return floatsGeneric(out, f, first)
	}
	n := shortFloats(out, f, first, &tables)
	if 8*n < len(out) {
		n += floatVectors(out[8*n:], f, first+n*f.Width, &tables)
	}
	return n
}

func manyTexts(data []byte, pos []uint32, f *Fields, first, least int) (n, size int) {
	if !assembly {
		return textsGeneric(data, pos, f, first, least)
	}
	return textVectors(data, pos, f, first, least)
}
