package losers

import (
	"bytes"
	"encoding/binary"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
)

// This file finds out what the numbers in a column of text are: counters, decimals, versions, or parts of an id.

// uniform records whether some numbers are all equal. 0 is no number.
type uniform struct {
	First   uint64 `json:"first,omitempty"`
	Differs bool   `json:"differs,omitempty"`
}

func (u *uniform) add(n uint64) {
	if u.First == 0 {
		u.First = n
	}
	u.Differs = u.Differs || (n != 0 && n != u.First)
}

func (u *uniform) merge(o uniform) {
	u.add(o.First)
	u.Differs = u.Differs || o.Differs
}

// signs is a set of the things that some value has shown.
type signs uint16

const (
	hasHex         signs = 1 << iota // 16B37A0, 0x1f, 0/9F, a UUID or a ULID
	mayHaveHex                       // 16B3748, but also the build 22A3354
	hasToken                         // a long word in which letters and digits alternate
	hasCode                          // a word that is a code if all have its length, such as 000z
	hasName                          // a word such as v9, which cannot be hexadecimal
	hasVersion                       // 3.10.1 or v3.10
	hasDecimal                       // 3.05, 3.1415 or -3.1
	hasOtherOrder                    // -5 or 9:05 PM, which do not sort by their bytes at any length
	hasYearLast                      // 52/2025
	hasOtherEnd                      // a value with digits that does not end with a year
	hasOtherPeriod                   // a value that ends with a year, and is no month
)

// shapes describes the values that have digits, and are no times. Values with the same shape sort by their bytes.
type shapes struct {
	// Runs has hashes of the places of the digits, and Words of the lengths of the words that may be numbers. Both leave
	// out a fraction at the end.
	Runs  uniform `json:"runs,omitzero"`
	Words uniform `json:"words,omitzero"`
	// Minors has the numbers of digits after each openPoint, and Years the last two digits of a year at the end.
	Minors uniform `json:"minors,omitzero"`
	Years  uniform `json:"years,omitzero"`
	Signs  signs   `json:"signs,omitempty"`
}

func (s *shapes) has(some signs) bool { return s.Signs&some != 0 }

func (s *shapes) merge(o *shapes) {
	s.Runs.merge(o.Runs)
	s.Words.merge(o.Words)
	s.Minors.merge(o.Minors)
	s.Years.merge(o.Years)
	s.Signs |= o.Signs
}

func mix(hash, n uint64) uint64 { return (hash + n) * 0x9e3779b97f4a7c15 }

// addNumber is add for a value that has only digits.
func (s *shapes) addNumber(digits int) {
	shape := mix(0, uint64(digits))
	s.Runs.add(shape)
	s.Words.add(shape)
	s.Signs |= hasOtherEnd
}

const ulidLength, uuidLength = 26, 36

// add adds any value. Frequent kinds are not divided into words, because that is slow.
func (s *shapes) add(value []byte) {
	if len(value) == uuidLength && value[8] == '-' && value[13] == '-' && value[18] == '-' && value[23] == '-' {
		s.addID(uuidLength)
		return
	}
	seen, separators := byte(0), 0
	for _, c := range value {
		if seen |= classes[c]; classes[c] == 0 {
			separators++
		}
	}
	switch {
	case seen&(digit|otherLetter) == otherLetter: // a name, such as insert
		return
	case len(value) == ulidLength && value[0] == '0' && separators == 0:
		s.addID(ulidLength)
		return
	case seen == digit|hexLetter && separators == 1 && bytes.IndexByte(value, '/') > 0: // a position in PostgreSQL's log
		s.Signs |= hasHex
	}
	s.addWords(value)
}

func (s *shapes) addID(length uint64) {
	s.Runs.add(length)
	s.Words.add(length)
	s.Signs |= hasHex | hasOtherEnd
}

func (s *shapes) addWords(value []byte) {
	var runs, words uint64
	for i := 0; i < len(value); i++ {
		if classes[value[i]] == 0 {
			continue
		}
		w := firstWord(value[i:])
		if w.classes == digit {
			runs = mix(runs, uint64(len(w.text)))
		} else if w.classes&digit != 0 {
			runs = mix(runs, w.places<<32|w.places>>32)
		}
		if w.mayBeNumber() {
			words = mix(words, uint64(len(w.text)))
		}
		if w.classes != digit {
			s.Signs |= w.signs(i > 0 && value[i-1] == '.')
		}
		i += len(w.text)
		if kind, end := pointAt(value, i); kind != noPoint && s.addPoint(kind, value[i+1:end]) && end == len(value) {
			break
		}
	}
	s.Runs.add(runs)
	s.Words.add(words)
	if runs != 0 {
		s.addEnds(value)
	}
}

// signs returns what a word with letters shows. A short one after a point ends a version, such as 3.13.0a1.
func (w *word) signs(afterPoint bool) signs {
	const minToken = 12
	n, isPadded := len(w.text), w.text[0] == '0'
	isHex := w.classes&otherLetter == 0
	switch {
	case w.classes&digit == 0:
		return 0
	case isHex && afterPoint && n < len("0a123"):
		return hasName
	case isHex && (w.changes >= 3 || n%8 == 0 || (isPadded && n >= 4)):
		return hasHex
	case isHex && w.changes == 2:
		return mayHaveHex
	case isHex:
		return 0
	case isPadded && (n == ulidLength || w.text[1] == 'x'):
		return hasHex
	case n >= minToken && w.changes >= 6:
		return hasToken
	case isPadded, n >= 8 && w.changes >= 3:
		return hasCode
	}
	return hasName
}

// addPoint adds the digits after a point, and reports whether they may be a fraction.
func (s *shapes) addPoint(kind point, digits []byte) bool {
	switch kind {
	case versionPoint:
		s.Signs |= hasVersion
		return false
	case openPoint:
		s.Minors.add(uint64(len(digits)))
		if len(digits) > len("100") || (len(digits) > 1 && digits[0] == '0') {
			s.Signs |= hasDecimal
		}
	default:
	}
	return true
}

// addEnds adds what the beginning and the end of a value with digits show.
func (s *shapes) addEnds(value []byte) {
	if isNegative(value) {
		s.Signs |= hasOtherOrder | hasDecimal
	} else if _, _, ok := cutHalfDay(value); ok {
		s.Signs |= hasOtherOrder
	}
	if s.has(hasOtherEnd) {
		return
	}
	period, year, ok := cutLastYear(value)
	_, isMonth := textinfer.FirstDay(value)
	// Only a month or a second number makes 2025 a year: it is a counter in batch-2025, and a fraction in 3.2025.
	if !ok || (!isMonth && (!isDigit(period[len(period)-2]) || period[len(period)-1] == '.')) {
		s.Signs |= hasOtherEnd
		return
	}
	s.Signs |= hasYearLast
	s.Years.add(uint64(binary.BigEndian.Uint16(year[len(year)-2:])))
	if !isMonth {
		s.Signs |= hasOtherPeriod
	}
}

// orders returns the order of the values, and a second one that is as plausible, or else the same. hasNulls states that
// words for null are among them, which only the order ByBytes takes for values.
func (s *shapes) orders(hasNulls bool) (likely, other Order) {
	sameWidth := !s.Words.Differs && !s.Minors.Differs && !s.has(hasOtherOrder)
	areCodes := sameWidth && (s.has(hasHex|hasCode) || !s.has(hasName))
	byNumbers := ByDecimals
	if s.has(hasVersion) {
		byNumbers = ByRuns
	}
	switch endInYears := s.has(hasYearLast) && !s.has(hasOtherEnd); {
	case endInYears && !s.has(hasOtherPeriod):
		return ByTime, ByTime
	case endInYears && s.Years.Differs:
		return ByRuns, ByYear
	case s.has(hasToken), s.Runs.First == 0:
		return ByBytes, ByBytes
	case areCodes && !hasNulls:
		return ByBytes, ByBytes
	case areCodes, s.has(hasHex):
		return ByWords, ByWords
	case s.has(mayHaveHex) && !s.has(hasName):
		return byNumbers, ByWords
	case s.Minors.Differs && !s.has(hasVersion|hasDecimal):
		return ByDecimals, ByRuns
	case s.Runs.Differs, s.Minors.Differs && s.has(hasVersion), s.has(hasOtherOrder), hasNulls:
		return byNumbers, byNumbers
	}
	return ByBytes, ByBytes
}
