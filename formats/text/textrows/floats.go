package textrows

import (
	"math"
	"math/bits"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// printDouble has a shortcut for prices and measurements, which have at most six decimals. If a number of up to 15
// digits is read back as the double, no other number of that length is, so it is the shortest text.
func printDouble(dst, value []byte) []byte {
	word := le.Uint64(value)
	v := math.Float64frombits(word)
	signed, size := append(dst, '-')[:len(dst)+int(word>>63)], math.Abs(v)
	if size < 1e9 {
		if millionths := int64(float64(size*1e6) + 0.5); float64(millionths)/1e6 == size {
			return appendFraction(appendUint(signed, uint64(millionths)/1e6), uint64(millionths)%1e6*100)
		}
	}
	if text := appendShortest(signed, size, word&(1<<52-1)|1<<52, 1075-int(word>>52&0x7ff)); text != nil {
		return text
	}
	return textvalue.AppendFloat(dst, v, 64)
}

func printFloat(dst, value []byte) []byte {
	word := le.Uint32(value)
	v := float64(math.Float32frombits(word))
	signed := append(dst, '-')[:len(dst)+int(word>>31)]
	if text := appendShortest(signed, math.Abs(v), uint64(word&(1<<23-1)|1<<23), 150-int(word>>23&0xff)); text != nil {
		return text
	}
	return textvalue.AppendFloat(dst, v, 32)
}

// powersOfFive go up to the 22 decimals that a double from 1e-6 on can have.
var powersOfFive = func() (p [23]uint64) {
	p[0] = 1
	for i := range p[1:] {
		p[i+1] = 5 * p[i]
	}
	return p
}()

// appendShortest appends the shortest text that is read back as size, which is mantissa / 2^places. It returns nil for
// the rare numbers that need more care: very small and large ones, powers of two, whose neighbours are not equally far
// away, and those in the middle between two texts.
//
// The number is multiplied by the power of ten that puts its neighbours between 1 and 10 away, which is exact in 128
// bits. Then at most one multiple of ten is nearer to it than to them, and is the shortest text. If there is none, the
// nearest whole number is.
func appendShortest(dst []byte, size float64, mantissa uint64, places int) []byte {
	if size < 1e-6 || places < 2 || mantissa&(mantissa-1) == 0 {
		return nil
	}
	decimals := places*1233>>12 + 1 // 1233/4096 is the logarithm of 2
	gap, shift := powersOfFive[decimals], uint(places-decimals)&63
	one := uint64(1) << shift
	high, low := bits.Mul64(mantissa, gap)
	whole, rest := high<<(-shift&63)|low>>shift, low&(one-1)
	if 2*rest == one {
		return nil
	}
	digits := whole + 2*rest>>shift
	// gap is odd, so no multiple of ten is exactly in the middle between two floats.
	if ten := (whole + (rest+gap/2)>>shift) / 10 * 10; int64((whole-ten)<<shift+rest) <= int64(gap/2) {
		digits = ten
	}
	before := uint64(int64(size))
	return appendDecimals(appendUint(dst, before), digits-before*gap<<(decimals&63), decimals)
}

// appendDecimals appends a point and a fraction of up to 22 decimals, without the zeros after the first one.
func appendDecimals(dst []byte, fraction uint64, decimals int) []byte {
	dst = append(dst, '.')
	if more := decimals - 16; more > 0 {
		dst = appendFirst(dst, (eightDigits(fraction/1e16)|zeros)>>((64-8*more)&63), more)
		fraction %= 1e16
	} else {
		fraction *= powersOfFive[-more] << (-more & 63)
	}
	first, last := eightDigits(fraction/1e8), eightDigits(fraction%1e8)
	switch {
	case last != 0:
		return appendFirst(le.AppendUint64(dst, first|zeros), last|zeros, 8-bits.LeadingZeros64(last)/8)
	case first == 0 && decimals > 16: // at most 17 digits are significant, so the one before is not zero
		return dst
	}
	return appendFirst(dst, first|zeros, 8-bits.LeadingZeros64(first|1)/8)
}
