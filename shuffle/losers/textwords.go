package losers

import (
	"bytes"
	"encoding/binary"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
)

// This file divides a text into words and numbers, and makes keys in which the numbers sort by their values.

// The classes of the bytes in a word.
const (
	digit = 1 << iota
	hexLetter
	otherLetter
)

var classes = func() (all [256]byte) {
	for c := range byte(128) {
		switch lower := c | 0x20; {
		case isDigit(c):
			all[c] = digit
		case lower >= 'a' && lower <= 'f':
			all[c] = hexLetter
		case lower > 'f' && lower <= 'z':
			all[c] = otherLetter
		}
	}
	return all
}()

func isDigit(c byte) bool { return c-'0' <= 9 }

func isLetter(c byte) bool { return classes[c] > digit }

// endOfDigits returns the position after the digits that begin at i.
func endOfDigits(text []byte, i int) int {
	for i < len(text) && isDigit(text[i]) {
		i++
	}
	return i
}

// word is a run of letters and digits.
type word struct {
	text    []byte
	classes byte
	changes int    // between a letter and a digit
	places  uint64 // a hash of its length, and of the places of its digits
}

// firstWord returns the word with which a text begins. No branch depends on the kind of a byte, which is random in ids.
func firstWord(text []byte) word {
	var seen byte
	n, changes, places, last := 0, 0, uint64(0), classes[text[0]]
	for ; n < len(text) && classes[text[n]] != 0; n++ {
		class := classes[text[n]]
		seen |= class
		changes += int((class ^ last) & digit)
		places, last = places*3+1+uint64(class&digit), class
	}
	return word{text: text[:n], classes: seen, changes: changes, places: places}
}

// mayBeNumber reports whether the word can be a number with letters among its digits. A longer one is a token that
// sorts by its bytes at any length, such as a position in a change stream of MongoDB.
func (w *word) mayBeNumber() bool {
	const maxDigits = 32
	return w.classes == digit || ((w.classes&digit != 0 || w.classes == hexLetter) && len(w.text) <= maxDigits)
}

// point is the meaning of a point or a comma between digits.
type point int

const (
	noPoint      point = iota
	decimalPoint       // as in 9:05:00.25, 1700000000.25, 1.25s and 3,25
	versionPoint       // as in 3.10.1 and v3.10
	openPoint          // as in 3.10
)

// pointAt returns the meaning of the byte at i, and the position after the digits that follow it.
func pointAt(text []byte, i int) (_ point, end int) {
	joins := func(at int) bool {
		return at > 0 && at+1 < len(text) && text[at] == text[i] && isDigit(text[at-1]) && isDigit(text[at+1])
	}
	if i == len(text) || (text[i] != '.' && text[i] != ',') || !joins(i) {
		return noPoint, i
	}
	start := i - 1
	for start > 0 && isDigit(text[start-1]) {
		start--
	}
	whole, end := i-start, endOfDigits(text, i+1)
	afterSeconds := (whole >= len("235959") && whole != len("20261231")) || (start > 0 && text[start-1] == ':')
	switch {
	case joins(start-1) || joins(end):
		return versionPoint, end
	case afterSeconds, text[i] == ',', end+1 == len(text) && text[end]|0x20 == 's':
		return decimalPoint, end
	}
	for _, c := range text[:start] {
		if isLetter(c) {
			return versionPoint, end
		}
	}
	return openPoint, end
}

func isNegative(text []byte) bool {
	if len(text) < 2 || text[0] != '-' || !isDigit(text[1]) {
		return false
	}
	_, end := pointAt(text, endOfDigits(text, 1))
	return end == len(text)
}

// cutHalfDay divides a text that begins like 9:05 PM into its hour from 0 to 23, and the rest of its time.
func cutHalfDay(text []byte) (hour int, rest []byte, ok bool) {
	n := endOfDigits(text, 0)
	if n == 0 || n > 2 {
		return 0, nil, false
	}
	end := n
	for end < len(text) && (isDigit(text[end]) || text[end] == ':' || (text[end] == '.' && end > n)) {
		end++
	}
	half := bytes.TrimLeft(text[end:], " \u00a0\u202f")
	for pm, letter := range []byte("ap") {
		if len(half) < 2 || half[0]|0x20 != letter {
			continue
		}
		m := bytes.TrimPrefix(half[1:], []byte("."))
		if len(m) > 0 && m[0]|0x20 == 'm' && (len(m) == 1 || classes[m[1]] == 0) {
			for _, c := range text[:n] {
				hour = hour*10 + int(c-'0')
			}
			return hour%12 + 12*pm, text[n:end], true
		}
	}
	return 0, nil, false
}

// cutLastYear divides a text such as 52/2025, Q4 2025, Dec-2025 or 12/25 into its period and its year.
func cutLastYear(text []byte) (period, year []byte, ok bool) {
	start := len(text)
	for start > 0 && isDigit(text[start-1]) {
		start--
	}
	period, year = text[:start], text[start:]
	if start < 2 || start > len("September, ") || (period[0] == '0' && !isDigit(period[1])) {
		return nil, nil, false
	}
	if len(year) == 2 {
		return period, year, start <= len("12/") && endOfDigits(period, 0) == start-1 && period[start-1] == '/'
	}
	return period, year, textinfer.IsYear(year)
}

// appendNumber appends bytes that sort by the value of some digits, and at the place of a digit among other bytes.
func appendNumber(dst, digits []byte) []byte {
	for len(digits) > 0 && digits[0] == '0' {
		digits = digits[1:]
	}
	if len(digits) < 0xff {
		return append(append(dst, '0', byte(len(digits))), digits...)
	}
	return append(binary.BigEndian.AppendUint32(append(dst, '0', 0xff), uint32(len(digits))), digits...)
}

// appendByNumbers appends bytes that sort as a text does in one of the orders ByRuns, ByDecimals and ByWords.
func appendByNumbers(dst, text []byte, order Order) []byte {
	if isNegative(text) {
		from := len(dst) + 1
		dst = append(appendByNumbers(append(dst, '-'), text[1:], order), 0)
		for i := from; i < len(dst); i++ {
			dst[i] = ^dst[i]
		}
		return dst
	}
	if hour, rest, ok := cutHalfDay(text); ok {
		text = append([]byte{'0' + byte(hour/10), '0' + byte(hour%10)}, rest...)
	}
	for i := 0; i < len(text); {
		end := endOfDigits(text, i)
		isNumber := end > i
		if order == ByWords && classes[text[i]] != 0 {
			w := firstWord(text[i:])
			end, isNumber = i+len(w.text), w.mayBeNumber()
		}
		if !isNumber {
			end = max(end, i+1)
			dst, i = append(dst, text[i:end]...), end
			continue
		}
		dst, i = appendNumber(dst, text[i:end]), end
		if kind, end := pointAt(text, i); kind == decimalPoint || (kind == openPoint && order == ByDecimals) {
			dst, i = append(append(dst, text[i:end]...), 1), end // .5Z is less than .55Z
		}
	}
	return dst
}
