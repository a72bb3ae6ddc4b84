package textvalue

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
)

// ErrCode is the error of a text that could be read as a number, and that inference keeps as text. See Formats.Strict.
const ErrCode = Misfit("is written like a code, which a number does not keep")

// ErrNoZone is the error of a local time among points in time. See Formats.Strict.
const ErrNoZone = Misfit("has no time zone, unlike the other values")

// NeedsType reports whether an error is that of a text which is read if the user sets the type of its column.
func NeedsType(err error) bool {
	return errors.Is(err, ErrCode) || errors.Is(err, ErrNoZone) || errors.Is(err, ErrRoundedKey)
}

// errExponent is the error of 1e3 in a column of integers. Programs write such values as 1e+03 or 1.0E3.
const errExponent = Misfit("is not written like a whole number")

// checkStrict refuses a number that is written in a way that a type does not keep: 01067, +4930, 12e3, or with more
// digits than a floating-point number has. Texts that are no numbers are left to the caller.
func checkStrict(b []byte, id arrow.Type) error {
	digits, _ := sign(b)
	if len(digits) == 0 || digits[0] > '9' {
		return nil // no number, or NaN
	}
	var misfit error
	last := len(digits) - 1
	padded := last > 0 && digits[0] == '0' && digits[1]-'0' <= 9
	if padded || b[0] == '+' || digits[last] == '.' {
		misfit = ErrCode
	}
	for e := last - 1; e > 0 && e > last-maxExponent && misfit == nil; e-- {
		switch {
		case digits[e] <= '9':
		case !usualExponent(digits[:e], digits[e+1:]):
			misfit = ErrCode
		case e == 1 && digits[e+1]-'0' <= 9 && arrow.IsInteger(id):
			misfit = errExponent
		}
	}
	if misfit != nil && isNumber(b) {
		return misfit
	}
	if len(digits) > ExactDigits && arrow.IsFloating(id) && losesDigits(b, digits) {
		return ErrCode
	}
	return nil
}

func isNumber(b []byte) bool {
	_, err := readNumber(b)
	return err == nil
}

const (
	// maxExponent is the length of the longest exponent that is looked for, with its letter and sign.
	maxExponent = 8
	// ExactDigits is the number of digits that a double always keeps.
	ExactDigits = 15
	// printedDigits is the largest number of digits that identify a double.
	printedDigits = 17
)

// losesDigits reports whether a long number is an identifier that a double would change, and no measurement.
func losesDigits(b, digits []byte) bool {
	fraction := bytes.IndexByte(digits, '.') >= 0
	if fraction && len(digits) <= maxRounded+1 {
		return false
	}
	w, err := readNumber(b)
	if err != nil || fraction {
		return err == nil && len(w.digits) > maxRounded
	}
	v, err := strconv.ParseFloat(unsafeString(b), 64)
	return err == nil && !sameDigits(v, w)
}

// plainNumbers returns a function that converts the numbers of a column of a type to the form in which programs write
// them. Its result is valid until the next call. It returns nil if numbers need no conversion and no check.
func (f *Formats) plainNumbers(id arrow.Type) func(text []byte) ([]byte, error) {
	decimal := f.Decimal
	strict := f.Strict
	if decimal == 0 && !strict {
		return nil
	}
	var buf []byte
	return func(text []byte) ([]byte, error) {
		text = trim(text)
		plain := text
		if decimal != 0 {
			var ok bool
			buf, ok = PlainNumber(buf[:0], text, decimal)
			if ok {
				plain = buf
			} else if len(text) == 0 || classifyWord(text) != FormNaN {
				return nil, errNumber
			}
			if ok && strict && text[0] == '+' {
				return nil, ErrCode
			}
		}
		if strict {
			return plain, checkStrict(plain, id)
		}
		return plain, nil
	}
}

// checked returns parse for the numbers of a column of a type that f describes.
func checked[T any](f *Formats, id arrow.Type, parse func([]byte) (T, error)) func([]byte) (T, error) {
	plain := f.plainNumbers(id)
	if plain == nil {
		return parse
	}
	return func(text []byte) (v T, err error) {
		if text, err = plain(text); err != nil {
			return v, err
		}
		return parse(text)
	}
}

// NewInt64s returns a function that reads whole numbers of 64 bits as an Appender does.
func NewInt64s(f *Formats) func(text []byte) (int64, error) {
	return checked(f, arrow.INT64, ParseInt64)
}

// NewInt32s is NewInt64s for 32 bits.
func NewInt32s(f *Formats) func(text []byte) (int64, error) {
	parse := func(text []byte) (int64, error) { return parseInt(text, math.MinInt32, math.MaxInt32) }
	return checked(f, arrow.INT32, parse)
}

// NewFloat32s is NewFloat64s for 32 bits.
func NewFloat32s(f *Formats) func(text []byte) (float64, error) {
	return checked(f, arrow.FLOAT32, f.float32s())
}

// NewFloat64s returns a function that reads numbers as an Appender does.
func NewFloat64s(f *Formats) func(text []byte) (float64, error) {
	parse := checked(f, arrow.FLOAT64, f.float64s())
	if f.Decimal != 0 || !f.Strict || f.Exact {
		return parse
	}
	return func(text []byte) (float64, error) {
		if isMeasurement(text) {
			return ParseFloat64(text)
		}
		return parse(text)
	}
}

// isMeasurement reports whether a text is a long fraction as programs print it, which checkStrict accepts. It is
// faster than that check.
func isMeasurement(b []byte) bool {
	if len(b) > 0 && b[0] == '-' {
		b = b[1:]
	}
	if len(b) < 10 || len(b) > maxRounded+1 || b[0]-'0' > 9 {
		return false
	}
	if NoDigits(binary.LittleEndian.Uint64(b[len(b)-8:])^zeros) != 0 {
		return false
	}
	return b[1] == '.' || (b[0] != '0' && bytes.IndexByte(b, '.') >= 0)
}
