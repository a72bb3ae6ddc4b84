package csv

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// Whether the first record of a file is its header is found by a comparison with the values below it. See guess.

// first is the role of the first record of a file.
type first byte

const (
	firstHeader first = iota // it has nothing but names
	firstNames               // the header, although it has numbers, as in country,2019,2020,2021
	firstData                // a record like the others
	firstEither              // both are plausible
)

// comparedRecords is the number of records that are compared with the first one.
const comparedRecords = 200

// below is a field of the first record, with counts of the values below it. Nulls are not counted.
type below struct {
	text  string
	kind  kind
	shape string // of a text that is a code; see shapeOf

	values    int
	texts     int // values that are plain text
	alike     int // values of the same kind, or codes of the same shape
	equal     int // values that equal the field
	inside    int // numbers that can belong to the series of the first record
	fractions int // numbers that are negative or not whole
}

// begin prepares the comparison. A first record of plain texts is the header, and needs no comparison.
func (s *sample) begin() {
	s.below = make([]below, len(s.first))
	texts := make([]string, len(s.first))
	for i, f := range s.first {
		texts[i] = string(f.text)
		s.below[i] = below{text: texts[i], kind: kindOf(f.text)}
		if s.below[i].kind == kindText {
			s.below[i].shape = shapeOf(f.text)
		}
	}
	s.series = seriesOf(texts)
	if !slices.ContainsFunc(s.below, func(b below) bool { return b.kind > kindText || b.shape != "" }) {
		s.below = nil
	}
}

// compare adds a value below the field.
func (b *below) compare(text []byte, names *series) {
	k := kindOf(text)
	if k == kindNone {
		return
	}
	b.values++
	b.texts += one(k == kindText)
	b.alike += one((k > kindText && k == b.kind) || (b.shape != "" && shapeOf(text) == b.shape))
	b.equal += one(string(text) == b.text)
	if b.kind == kindNumber && k == kindNumber {
		n, ok := parsed(strings.TrimSpace(string(text)), '.')
		b.inside += one(ok && names.contains(n))
		b.fractions += one(!ok || n < 0 || n != math.Trunc(n))
	}
}

// one returns 1 for true and 0 for false.
func one(is bool) int {
	if is {
		return 1
	}
	return 0
}

// series describes the numbers of a record that begins with a text and otherwise has only texts and whole numbers. Such
// numbers can be the names of columns. Any other record has the zero value.
type series struct {
	numbers []float64
	years   bool // all are years, in rising or falling order
	rising  bool // there are several, and each is greater than the one before
	steps   bool // each is greater by one than the one before
	pointed bool // a number ends with ".0", which is also the usual form of measured values
}

func isYear(n float64) bool { return n >= 1900 && n <= 2100 && n == math.Trunc(n) }

func seriesOf(fields []string) series {
	s := series{years: true, rising: true, steps: true}
	falling := true
	for i, text := range fields {
		if kindOf([]byte(text)) <= kindText {
			continue
		}
		digits, pointed := strings.CutSuffix(strings.TrimSpace(text), ".0")
		whole, err := strconv.ParseUint(digits, 10, 64)
		if err != nil || i == 0 {
			return series{}
		}
		n := float64(whole)
		if len(s.numbers) > 0 {
			before := s.numbers[len(s.numbers)-1]
			s.rising = s.rising && n > before
			s.steps = s.steps && n == before+1
			falling = falling && n < before
		}
		s.years = s.years && isYear(n)
		s.pointed = s.pointed || pointed
		s.numbers = append(s.numbers, n)
	}
	s.years = s.years && len(s.numbers) > 0 && (s.rising || falling)
	s.rising = s.rising && len(s.numbers) > 1
	return s
}

// counts reports whether at least three numbers count up by one.
func (s *series) counts() bool { return s.steps && len(s.numbers) > 2 }

// likeNames reports whether the numbers are several years or count up.
func (s *series) likeNames() bool { return s.counts() || (s.years && len(s.numbers) > 1) }

// contains reports whether a value could belong to the series: a year if these are years, otherwise a number in their
// range.
func (s *series) contains(n float64) bool {
	if s.years {
		return isYear(n)
	}
	return len(s.numbers) > 0 && n >= s.numbers[0] && n <= s.numbers[len(s.numbers)-1]
}

// numbered decides what the first record is by its series alone.
func (s *sample) numbered() first {
	var sum below
	for _, b := range s.below {
		if b.kind != kindNumber {
			continue
		}
		if b.values > 1 && b.equal*2 > b.values {
			return firstData // a column of equal numbers
		}
		sum.values += b.values
		sum.inside += b.inside
		sum.fractions += b.fractions
	}
	n := &s.series
	outside := sum.inside*20 <= sum.values // a few values of a large table are like years by chance
	plain := len(n.numbers) > 0 && !n.pointed
	switch {
	case s.records > 0 && outside && n.likeNames() && (plain || n.years):
		return firstNames
	case plain && n.years && len(n.numbers) == 1 && sum.fractions*2 > sum.values:
		return firstNames // a year above 12.4 and -3
	case plain && n.steps && n.numbers[0] == 0 && s.below[0].text == "":
		return firstNames // pandas writes the positions of columns without names, next to the index
	case n.counts(), plain && n.rising, n.years && outside:
		return firstEither
	}
	return firstData
}

// guess decides what the first record is. The example is its first field that looks like data.
func (s *sample) guess() (is first, example string) {
	var like, dates, names int // fields that look like data, those of them that are dates, and fields that do not
	for _, b := range s.below {
		switch {
		case b.values > 0 && b.alike*2 >= b.values, s.records == 0 && b.kind > kindText:
			like++
			dates += one(b.kind == kindTime)
			if example == "" {
				example = record.Shorten([]byte(b.text))
			}
		case b.kind != kindNone && b.values > 0 && b.texts == 0:
			names++
		}
	}
	if like == 0 {
		return firstHeader, ""
	}
	is = s.numbered()
	onlyDays := s.records == 0 && s.below[0].kind == kindText && dates > 1 && dates == like
	switch {
	case names > 0 && is != firstData:
		return firstNames, example // id,36,38 above numbers
	case names > 0, onlyDays: // the latter can be an export with a column for each day and without rows
		return firstEither, example
	}
	return is, example
}

// known decides the role of the first record by Options.Known. It returns firstEither if these columns do not show it.
func (s *sample) known() first {
	header, places := 0, 0
	for i, name := range placeNames(len(s.names)) {
		header += one(slices.Contains(s.options.Known, s.names[i]))
		places += one(slices.Contains(s.options.Known, name))
	}
	switch {
	case header > places:
		return firstHeader
	case places > header:
		return firstData
	}
	return firstEither
}

// head decides whether the file has a header, and makes the first record one of the others if it has none.
func (s *sample) head() error {
	if s.first == nil || s.options.Header || s.doubt != nil {
		return nil //nolint:nilerr // the ambiguity is reported when all files have been compared
	}
	s.is, s.like = s.guess()
	if known := s.known(); known != firstEither {
		s.is = known
	}
	switch s.is {
	case firstEither:
		s.doubt = model.Failf(model.ReasonInput,
			"its first line can be the header or data, as %q is like the values below it: use --csv-no-header if the file has no header, or --csv-header if this line is the header",
			s.like)
	case firstData:
		set, err := s.options.With(&s.dialect).check()
		if err != nil {
			return err
		}
		s.dialect.NoHeader = true
		s.names = placeNames(len(s.first))
		for i, f := range s.first {
			if !set.isNull(f.text) {
				s.columns[i].Add(f.text, &set.formats)
			}
		}
		s.first = nil
		s.records++
	}
	return nil
}

// sameHead refuses files of which only some have a header.
func sameHead(files []record.Source, samples []*sample) error {
	with := slices.IndexFunc(samples, (*sample).hasHeader)
	without := slices.IndexFunc(samples, (*sample).lacksHeader)
	if with < 0 || without < 0 {
		return nil
	}
	return record.InputFailure(files[without].Name, model.Failf(model.ReasonInput,
		"its first line looks like data, as %q is like the values below it, but %s has a header: use --csv-header if both have one, --csv-no-header if none has one, or leave files out with --exclude",
		samples[without].like, files[with].Name))
}
