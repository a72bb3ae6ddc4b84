package textvalue

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
)

func TestStrictNumbersRefuseWhatInferenceKeepsAsText(t *testing.T) {
	strict := &Formats{Strict: true}
	wholes, floats := NewInt64s(strict), NewFloat64s(strict)
	for _, text := range strings.Fields("01067 -007 00 +4930 12e3 0e5 5. 01.0 007.00000000 +1.00000000") {
		if form := Classify([]byte(text), nil); form != FormText {
			t.Errorf("%s has the form %d, want text", text, form)
		}
		_, wholeErr := wholes([]byte(text))
		_, floatErr := floats([]byte(text))
		if !errors.Is(wholeErr, ErrCode) || !errors.Is(floatErr, ErrCode) {
			t.Errorf("%s: got %v and %v, want %v", text, wholeErr, floatErr, ErrCode)
		}
		if _, err := NewInt64s(&Formats{})([]byte(text)); err != nil {
			t.Errorf("%s with a type of the user: %v, want a number", text, err)
		}
	}
	for _, text := range strings.Fields("0 -5 6.0 1e+05 1.0E7 9223372036854775807") {
		if _, err := wholes([]byte(text)); err != nil {
			t.Errorf("%s: %v, want a whole number", text, err)
		}
	}
	for _, text := range strings.Fields("0.5 -.5 1e3 1.5e-10 0E-10 NaN +inf 41.6666666666666667 100000000000000000000") {
		if _, err := floats([]byte(text)); err != nil {
			t.Errorf("%s: %v, want a number", text, err)
		}
	}
	for _, text := range strings.Fields("9007199254740993 1.2345678901234567890123") {
		if _, err := floats([]byte(text)); !errors.Is(err, ErrCode) {
			t.Errorf("%s, whose digits a double loses: got %v, want %v", text, err, ErrCode)
		}
	}
	german := NewFloat64s(&Formats{Strict: true, Decimal: ','})
	for _, text := range strings.Fields("007,5 +1,5 0.123") {
		if _, err := german([]byte(text)); !errors.Is(err, ErrCode) {
			t.Errorf("%s with a decimal comma: got %v, want %v", text, err, ErrCode)
		}
	}
}

func TestAFloatTakesOnlyTheNumbersThatItKeeps(t *testing.T) {
	strict, given := NewFloat32s(&Formats{Strict: true}), NewFloat32s(&Formats{})
	for _, text := range strings.Fields("0 -0.0 0.1 19.99 2345679 16777216 0.100000001 0.10000000149011612 " +
		"123456700.0 0.500000000 1e10 3.4028235e38 1e-45 NaN -inf") {
		if _, err := strict([]byte(text)); err != nil {
			t.Errorf("%s: %v, want a number", text, err)
		}
	}
	for _, text := range strings.Fields("2345678.91 -16777217 0.123456789 3.141592653589793 2.34567891e6 1e-50") {
		if _, err := strict([]byte(text)); !errors.Is(err, ErrRounded) {
			t.Errorf("%s: got %v, want %v", text, err, ErrRounded)
		}
		if _, err := given([]byte(text)); err != nil {
			t.Errorf("%s with a type of the user: %v, want a number", text, err)
		}
	}
	for bits := uint32(1); bits < 0x7f800000; bits += 0x7f801 {
		v := float64(math.Float32frombits(bits))
		for _, text := range []string{strconv.FormatFloat(v, 'g', -1, 32), fmt.Sprint(v), fmt.Sprintf("%.9g", v)} {
			if got, err := strict([]byte(text)); err != nil || got != v {
				t.Errorf("%s, which a float prints: got %v, %v", text, got, err)
			}
		}
	}
}

func TestAKeyIsNeverRounded(t *testing.T) {
	exact := NewFloat64s(&Formats{Strict: true, Exact: true})
	for text, fits := range map[string]bool{
		"1.50": true, "1700000000.123456": true, "0.30000000000000004": true, "1e-7": true,
		"1700000000.123456789": false, "1700000000.12345678": false, "9007199254740993": false,
	} {
		if _, err := exact([]byte(text)); (err == nil) != fits || (!fits && !NeedsType(err)) {
			t.Errorf("%s: got %v, want that it fits: %t", text, err, fits)
		}
	}
}
