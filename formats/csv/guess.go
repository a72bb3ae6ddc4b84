package csv

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Whether the first record of a file is its header is found by a comparison with the values below it. See guess.

// firstRole is the role of the first record of a file.
type firstRole byte

const (
	firstHeader firstRole = iota // it has nothing but names
	firstNames                   // the header, although it has numbers, as in country,2019,2020,2021
	firstData                    // a record like the others
	firstEither                  // both are plausible
	firstGaps                    // both are plausible, and so is a title: it has no field above some values
)

// comparedRecords is the number of records that are compared with the first one.
const comparedRecords = 200

// fieldEvidence is a field of the first record, with counts of the values below it. Nulls are not counted.
type fieldEvidence struct {
	text  string
	kind  kind
	shape string // of a text that is a code; see shapeOf

	values    int
	texts     int // values that are plain text
	sameKind  int // values of the same kind, or codes of the same shape
	equal     int // values that equal the field
	siblings  int // texts that differ from the field only in their last digits, as s2 does from s1
	inSeries  int // numbers that can belong to the series of the first record
	fractions int // numbers that are negative or not whole
}

// begin prepares the comparison. A first record with a text in each field is the header, and needs no comparison,
// unless a value has the shape of the text above it: INV-2025 below INV-2024, but no number below sales_2024.
func (s *sample) begin() {
	s.evidence = make([]fieldEvidence, len(s.firstFields))
	texts := make([]string, len(s.firstFields))
	for i, f := range s.firstFields {
		texts[i] = string(f.text)
		s.evidence[i] = fieldEvidence{text: texts[i], kind: kindOf(f.text)}
		if s.evidence[i].kind == kindText {
			s.evidence[i].shape = shapeOf(f.text)
		}
	}
	s.series = seriesOf(texts)
	s.shapes = nil
	if !s.shapeRecurs && !slices.ContainsFunc(s.evidence, func(b fieldEvidence) bool { return b.kind != kindText }) {
		s.shapes = lists.Of(s.evidence, func(b fieldEvidence) string { return b.shape })
		s.evidence = nil
	}
}

// hasShape reports whether the values of a column must be passed to compareShape.
func (s *sample) hasShape(column int) bool { return column < len(s.shapes) && s.shapes[column] != "" }

// compareShape finds out whether the file needs the comparison that begin has left out.
func (s *sample) compareShape(column int, text []byte) {
	if s.shapeRecurs || !s.hasShape(column) || len(text) == 0 {
		return
	}
	shape := s.shapes[column]
	beginsAlike := (text[0]-'0' <= 9) == (shape[0] == '9') // most values fail this cheap test
	s.shapeRecurs = beginsAlike && shapeOf(text) == shape
}

// compare adds a value below the field.
func (b *fieldEvidence) compare(text []byte, names *series) {
	k := kindOf(text)
	if k == kindNone {
		return
	}
	b.values++
	b.texts += countIf(k == kindText)
	b.sameKind += countIf((k > kindText && k == b.kind) || (b.shape != "" && shapeOf(text) == b.shape))
	b.equal += countIf(string(text) == b.text)
	b.siblings += countIf(b.kind == kindText && areSiblings(b.text, string(text)))
	if b.kind == kindNumber && k == kindNumber {
		n, ok := parsed(strings.TrimSpace(string(text)), '.')
		b.inSeries += countIf(ok && names.contains(n))
		b.fractions += countIf(!ok || n < 0 || n != math.Trunc(n))
	}
}

// isRowLabel reports whether the field is a text like those of most rows below it.
func (b *fieldEvidence) isRowLabel() bool { return b.siblings*2 > b.values }

// areSiblings reports whether two texts end with digits, and are equal before them.
func areSiblings(a, b string) bool {
	const digits = "0123456789"
	stemA, stemB := strings.TrimRight(a, digits), strings.TrimRight(b, digits)
	return stemA != "" && stemA == stemB && stemA != a && stemB != b
}

// countIf returns 1 for true and 0 for false.
func countIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// series describes the numbers of a record that begins with a text and otherwise has only texts and whole numbers. Such
// numbers can be the names of columns. Any other record has the zero value.
type series struct {
	numbers      []float64
	years        bool // all are years, in rising or falling order
	ascending    bool // there are several, and each is greater than the one before
	consecutive  bool // each is greater by one than the one before
	fallsEvenly  bool // there are at least three, and each is less by the same amount than the one before
	hasPointZero bool // a number ends with ".0", which is also the usual form of measured values
}

func isYear(n float64) bool { return n >= 1900 && n <= 2100 && n == math.Trunc(n) }

func seriesOf(fields []string) series {
	s := series{years: true, ascending: true, consecutive: true, fallsEvenly: true}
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
			s.ascending = s.ascending && n > before
			s.consecutive = s.consecutive && n == before+1
			falling = falling && n < before
			s.fallsEvenly = s.fallsEvenly && (len(s.numbers) == 1 || before-n == s.numbers[0]-s.numbers[1])
		}
		s.years = s.years && isYear(n)
		s.hasPointZero = s.hasPointZero || pointed
		s.numbers = append(s.numbers, n)
	}
	s.years = s.years && len(s.numbers) > 0 && (s.ascending || falling)
	s.ascending = s.ascending && len(s.numbers) > 1
	s.fallsEvenly = s.fallsEvenly && falling && len(s.numbers) > 2
	return s
}

// countsUp reports whether at least three numbers count up by one.
func (s *series) countsUp() bool { return s.consecutive && len(s.numbers) > 2 }

// countsDown reports whether at least three numbers count down by one to 1 or 0, as the stars of ratings do.
func (s *series) countsDown() bool {
	return s.fallsEvenly && s.numbers[0]-s.numbers[1] == 1 && s.numbers[len(s.numbers)-1] <= 1
}

// likeNames reports whether the numbers are several years, or count up or down.
func (s *series) likeNames() bool {
	return s.countsUp() || s.countsDown() || (s.years && len(s.numbers) > 1)
}

// contains reports whether a value could belong to the series: a year if these are years, otherwise a number in their
// range.
func (s *series) contains(n float64) bool {
	if s.years {
		return isYear(n)
	}
	if len(s.numbers) == 0 {
		return false
	}
	first, last := s.numbers[0], s.numbers[len(s.numbers)-1]
	return n >= min(first, last) && n <= max(first, last)
}

// roleBySeries decides what the first record is by its series alone.
func (s *sample) roleBySeries() firstRole {
	if s.evidence[0].isRowLabel() {
		return firstData
	}
	var sum fieldEvidence
	for _, b := range s.evidence {
		if b.kind != kindNumber {
			continue
		}
		if b.values > 1 && b.equal*2 > b.values {
			return firstData // a column of equal numbers
		}
		sum.values += b.values
		sum.inSeries += b.inSeries
		sum.fractions += b.fractions
	}
	n := &s.series
	outside := sum.inSeries*20 <= sum.values // a few values of a large table are like years by chance
	plain := len(n.numbers) > 0 && !n.hasPointZero
	switch {
	case s.records > 0 && outside && n.likeNames() && (plain || n.years):
		return firstNames
	case plain && n.years && len(n.numbers) == 1 && sum.fractions*2 > sum.values:
		return firstNames // a year above 12.4 and -3
	case plain && n.consecutive && n.numbers[0] == 0 && s.evidence[0].text == "":
		return firstNames // pandas writes the positions of columns without names, next to the index
	case n.countsUp(), n.countsDown(), plain && (n.ascending || n.fallsEvenly), n.years && outside:
		return firstEither
	}
	return firstData
}

// roleByGaps decides what a first record is that has no value like those below it, and no name above such values. It
// can be a row whose values are missing if it has texts, and a gap above values that are not text. Empty fields before
// the first text are no gaps: pandas writes no names for an index.
func (s *sample) roleByGaps() (is firstRole, example string) {
	var gap, label bool
	for _, b := range s.evidence {
		switch {
		case b.kind != kindNone:
			example = cmp.Or(example, record.Shorten([]byte(b.text)))
			label = label || b.isRowLabel()
		case b.texts*2 < b.values:
			gap = gap || example != "" || strings.TrimSpace(b.text) != ""
		}
	}
	switch {
	case !gap:
		return firstHeader, ""
	case label:
		return firstData, example
	}
	return firstGaps, example
}

// guess decides what the first record is. The example is its first field that looks like data.
func (s *sample) guess() (is firstRole, example string) {
	var like, dates, names int // fields that look like data, those of them that are dates, and fields that do not
	for _, b := range s.evidence {
		switch {
		case b.values > 0 && b.sameKind*2 >= b.values, s.records == 0 && b.kind > kindText:
			like++
			dates += countIf(b.kind == kindTime)
			if example == "" {
				example = record.Shorten([]byte(b.text))
			}
		case b.kind != kindNone && b.values > 0 && b.texts == 0:
			names++
		}
	}
	if like == 0 && names == 0 {
		return s.roleByGaps()
	}
	if like == 0 {
		return firstHeader, ""
	}
	is = s.roleBySeries()
	onlyDays := s.records == 0 && s.evidence[0].kind == kindText && dates > 1 && dates == like
	switch {
	case names > 0 && is != firstData:
		return firstNames, example // id,36,38 above numbers
	case names > 0, onlyDays: // the latter can be an export with a column for each day and without rows
		return firstEither, example
	}
	return is, example
}

// roleByKnownColumns decides the role of the first record by Options.Known. It returns firstEither if these columns do
// not show it.
func (s *sample) roleByKnownColumns() firstRole {
	header, places := 0, 0
	known := lists.Set(s.options.Known)
	for i, name := range s.placeNames(len(s.names)) {
		header += countIf(known[s.names[i]])
		places += countIf(known[name])
	}
	switch {
	case header > places:
		return firstHeader
	case places > header:
		return firstData
	}
	return firstEither
}

// decideHeader decides whether the file has a header, and makes the first record one of the others if it has none.
func (s *sample) decideHeader() error {
	if s.firstFields == nil || s.options.Header || s.ambiguity != nil {
		return nil //nolint:nilerr // the ambiguity is reported when all files have been compared
	}
	s.role, s.dataExample = s.guess()
	if known := s.roleByKnownColumns(); known != firstEither {
		s.role = known
	}
	switch s.role {
	case firstEither:
		s.ambiguity = model.Failf(model.ReasonInput,
			"its first line can be the header or data, as %q is like the values below it: use --csv-no-header if the file has no header, or --csv-header if this line is the header",
			model.Value(s.dataExample))
	case firstGaps:
		s.ambiguity = model.Failf(model.ReasonInput,
			"its first line can be the header or a row with missing values, as it names no column of numbers or dates: use --csv-no-header if the file has no header, --csv-header if this line is the header, or --csv-skip-lines %d if it is a title",
			s.layout.above+1)
	case firstData:
		set, err := s.options.With(&s.dialect).check()
		if err != nil {
			return err
		}
		s.dialect.NoHeader = true
		s.names = s.placeNames(len(s.firstFields))
		for i, f := range s.firstFields {
			if !set.isNull(f.text) {
				s.columns[i].Add(f.text, &set.formats)
			}
		}
		s.firstFields = nil
		s.records++
	}
	return nil
}
