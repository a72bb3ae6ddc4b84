package textvalue

import (
	"bytes"
	"math"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow/float16"

	"github.com/sluice-engine/sluice/internal/half"
)

// This file finds the numbers that a floating-point type would round. A number fits if the stored value, printed with as
// many digits, equals it: 0.1 fits into 32 bits, and 2345678.91 does not.

// ErrRounded is the error of a number that a type of fewer than 64 bits would round. See Formats.Strict.
const ErrRounded = Misfit("has more digits than its type keeps")

// ErrRoundedKey is ErrRounded for a double. See Formats.Exact.
const ErrRoundedKey = Misfit("has more digits than a double keeps, so it could equal another value")

// float32s returns a function that reads numbers of 32 bits in the standard form.
func (f *Formats) float32s() func(text []byte) (float64, error) {
	strict := f.Strict
	return func(text []byte) (float64, error) {
		v, err := parseFloat(text, 32)
		if err == nil && strict && isRounded(text, v, 32) {
			return 0, ErrRounded
		}
		return v, err
	}
}

// float64s is float32s for 64 bits.
func (f *Formats) float64s() func(text []byte) (float64, error) {
	if !f.Exact {
		return ParseFloat64
	}
	return func(text []byte) (float64, error) {
		v, err := ParseFloat64(text)
		if err == nil && isRounded(text, v, 64) {
			return 0, ErrRoundedKey
		}
		return v, err
	}
}

// halves is float32s for 16 bits.
func (f *Formats) halves() func(text []byte) (float16.Num, error) {
	strict := f.Strict
	return func(text []byte) (float16.Num, error) {
		h, err := parseHalf(text)
		if err == nil && strict && isRounded(text, float64(half.Float(h.Uint16())), 32) {
			return h, ErrRounded
		}
		return h, err
	}
}

// isRounded reports whether v, which was read from a text with some bits, has other digits than the text.
func isRounded(text []byte, v float64, bits int) bool {
	// Printing is slow. A double has room for 52 bits of digits, and for the product of a narrower number.
	if m, scale, ok := plainDigits(text); ok {
		scaled := float64(math.Abs(v) * float64(powersOf10[scale])) // the conversion keeps arm64 from fusing
		if (bits == 64 && m < 1<<52) || (m < 1e12 && math.Abs(scaled-float64(m)) < 0.5) {
			return false
		}
	}
	w, err := readNumber(text)
	if err != nil || len(w.digits) == 0 { // NaN, an infinity or zero
		return false
	}
	var buf [40]byte
	for _, precision := range []int{len(w.digits) - 1, -1} { // the shortest digits can be the other ones of a tie
		printed, err := readNumber(strconv.AppendFloat(buf[:0], v, 'e', precision, bits))
		if err == nil && printed.point == w.point && bytes.Equal(printed.digits, w.digits) {
			return false
		}
	}
	return true
}

// plainDigits returns the digits of a short number without an exponent, and how many of them follow its point.
func plainDigits(text []byte) (m uint64, scale int, ok bool) {
	text, _ = sign(text)
	if len(text) >= len(powersOf10) {
		return 0, 0, false
	}
	for i, c := range text {
		switch {
		case c-'0' <= 9:
			m = m*10 + uint64(c-'0')
		case c == '.':
			scale = len(text) - i - 1
		default:
			return 0, 0, false
		}
	}
	return m, scale, true
}
