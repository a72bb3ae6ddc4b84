package textinfer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
)

// A column can be text although its values are times: its day and month were open, or another program has written it.
// This file reads such values one by one, so that they can be put in order.

// TimeReader reads the times in a column of text. The zero value has no patterns of options. Several goroutines may use
// it.
type TimeReader struct{ given []*textvalue.Pattern }

// NewTimeReader returns a reader that prefers the patterns of the options. They may be "".
func NewTimeReader(dateFormat, timestampFormat string) (r TimeReader, _ error) {
	var f textvalue.Formats
	err := f.SetPatterns(dateFormat, timestampFormat)
	r.given = lists.Filter([]*textvalue.Pattern{f.Date, f.Timestamp}, func(p *textvalue.Pattern) bool { return p != nil })
	return r, err
}

// The errors of TimeReader.Read.
var (
	ErrNoTime   = errors.New("the text is no time")
	ErrOpenTime = errors.New("the text has the form of a time, but does not show which time it is")
)

// Read returns the time for which a text stands.
func (r TimeReader) Read(b []byte) (textvalue.Time, error) {
	b = bytes.TrimSpace(b)
	if t, ok := textvalue.ParseISO(b); ok {
		return t, nil
	}
	for _, p := range r.given {
		if t, ok := p.Time(b); ok {
			return t, nil
		}
	}
	for _, p := range certainForms() {
		if t, ok := p.Time(b); ok {
			return t, nil
		}
	}
	if !HasOtherDateForm(b) {
		return textvalue.Time{}, ErrNoTime
	}
	return r.readOtherForm(b)
}

// readOtherForm returns the time on which all forms that fit a text agree.
func (r TimeReader) readOtherForm(b []byte) (found textvalue.Time, err error) {
	err = ErrOpenTime
	for _, f := range dateForms {
		if f.shortYear { // a single value does not show which of its numbers is the year
			continue
		}
		t, ok := f.pattern.Time(b)
		if !ok {
			continue
		}
		contradicts := func(p *textvalue.Pattern) bool { return f.order != 0 && p.Order() != f.pattern.Order() }
		if (err == nil && t != found) || slices.ContainsFunc(r.given, contradicts) {
			return found, ErrOpenTime
		}
		found, err = t, nil
	}
	return found, err
}

// certainForms are common in names and in exports of SAS, although inference does not take them for times. Each text has
// only one meaning in them.
var certainForms = sync.OnceValue(func() []*textvalue.Pattern {
	forms := []string{"yyyyMMdd", "yyyy-MM-dd'T'HH", "yyyy-MM-dd HH", "yyyy-MM-dd H:mm[:ss]", "yyyy-MM-dd HH:mm:ss,SSS",
		"yyyy-MM-dd h:mm[:ss] a", "yyyyMMddHHmm[ss]", "yyyyMMdd'T'HHmm[ss][X]", "yyyyMMdd_HHmm[ss]",
		"dMMMyyyy[:H:mm[:ss]]"}
	return lists.Of(forms, func(text string) *textvalue.Pattern {
		p, err := textvalue.NewPattern(text)
		if err != nil {
			panic(err) // a mistake in this list
		}
		return p
	})
})

// otherDateForm matches the beginning of a date. With points or hyphens and a year of two digits, day and month have two
// digits, as in dateForms.
var otherDateForm = lazy.Regexp(`^(([0-3]?\d[/.-][0-3]?\d[/.-]\d{4}|\d\d?/[0-3]?\d/\d\d|\d\d[.-][0-3]\d[.-]\d\d|` +
	`[12]\d{3}[/.-][01]?\d[/.-][0-3]?\d)($|[ ,T])|` +
	`(?i:([a-z]{3,9},? )?(\d\d?[ /-]` + monthName + `[ /-]\d\d|` + monthName + ` +\d\d?,? .*\d{4})|` +
	`[0-3]?\d` + monthName + `(\d\d){1,2}($|[ :])))`)

const monthName = `(jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|` +
	`nov(ember)?|dec(ember)?)`

// OtherDatePattern returns a regular expression for other programs. It matches the texts of HasOtherDateForm, months
// whose year comes last, and dates of ISO 8601.
func OtherDatePattern() string {
	const month = `^(?i:(0?[1-9]|1[0-2])[/ -]|(0[1-9]|1[0-2])\.|` + monthName + `[-/., ]*)(19|20)\d\d$`
	return otherDateForm().String() + "|" + month
}

// HasOtherDateForm reports whether a text begins with a date in another form than that of ISO 8601.
func HasOtherDateForm(b []byte) bool {
	if len(b) < len("1/1/24") || textvalue.BeginsWithDay(b) {
		return false
	}
	// These tests spare ids, hashes and numbers the regular expression.
	head := b[:min(len(b), len("30 September "))]
	if b[0]-'0' > 9 {
		return bytes.IndexByte(head, ' ') >= 0 && otherDateForm().Match(b)
	}
	if b[2] > '9' && b[3] > '9' && (len(b) <= len("02MAR2026") || bytes.ContainsAny(head[len("2MAR26"):], " :")) {
		return otherDateForm().Match(b)
	}
	separators := 0
	for _, c := range head {
		if c == '/' || c == '.' || c == '-' || c == ' ' {
			separators++
		}
	}
	return separators > 1 && bytes.ContainsAny(head[:len("2024/")], "/.- ") && otherDateForm().Match(b)
}

// FirstDay returns the beginning of a year or a month that is written like 2026, 2026-03, 202603, 03/2026 or Mar 2026.
func FirstDay(b []byte) (_ textvalue.Time, ok bool) {
	const yearBytes = len("2026")
	if b = bytes.TrimSpace(b); len(b) < yearBytes || len(b) > len("September, 2026") {
		return textvalue.Time{}, false
	}
	year, rest := b[:yearBytes], b[yearBytes:]
	yearFirst := IsYear(year)
	if !yearFirst {
		year, rest = b[len(b)-yearBytes:], b[:len(b)-yearBytes]
	}
	text := bytes.Trim(rest, "-/., ")
	month := monthOf(text)
	switch {
	case len(rest) == 0:
		month = 1
	case month == 0 || text[0] > '9':
	case len(text) == len(rest) && (!yearFirst || len(text) < 2), len(text) < 2 && bytes.IndexByte(rest, '.') >= 0:
		month = 0 // a number, such as 122025 or 3.2025
	}
	if month == 0 || !IsYear(year) {
		return textvalue.Time{}, false
	}
	number, _ := strconv.Atoi(string(year))
	return textvalue.Time{Seconds: time.Date(number, month, 1, 0, 0, 0, 0, time.UTC).Unix()}, true
}

// IsYear reports whether a text is a year from 1900 to 2099.
func IsYear(b []byte) bool {
	return len(b) == len("2026") && (string(b[:2]) == "19" || string(b[:2]) == "20") && b[2]-'0' <= 9 && b[3]-'0' <= 9
}

// monthOf returns the month with a number or an English name, of which three letters suffice; 0 if there is none.
func monthOf(b []byte) time.Month {
	for m := time.January; m <= time.December; m++ {
		name := m.String()
		isName := len(b) >= len("Jan") && len(b) <= len(name) && strings.EqualFold(string(b), name[:len(b)])
		if isName || (len(b) <= 2 && string(bytes.TrimPrefix(b, []byte("0"))) == strconv.Itoa(int(m))) {
			return m
		}
	}
	return 0
}

// namedMonth matches the name of a month next to a number.
var namedMonth = lazy.Regexp(`(?i)\d\W*` + monthName + `|` + monthName + `\W*\d`)

// MayBeDate reports whether a text that is in no known form has the parts of a date: four digits, two numbers, or a
// number and a month.
func MayBeDate(b []byte) bool {
	digits, numbers := 0, 0
	for i, c := range b {
		if c-'0' <= 9 {
			digits++
			if i == 0 || b[i-1]-'0' > 9 {
				numbers++
			}
		}
	}
	return digits >= len("2026") || numbers > 1 || (digits > 0 && namedMonth().Match(b))
}

// PatternAdvice returns the options that state the form of a text for which Read has returned ErrOpenTime.
func PatternAdvice(value string) string {
	value = strings.TrimSpace(value)
	option, clock := "--date-format", strings.Contains(value, ":")
	if clock {
		option = "--timestamp-format"
	}
	var orders, choices []string
	for _, p := range candidates(value) {
		if _, ok := p.Time([]byte(value)); !ok || slices.Contains(orders, p.Order()) {
			continue
		}
		pattern := p.String()
		if !clock {
			pattern = strings.TrimSuffix(pattern, optionalClock)
		}
		orders = append(orders, p.Order())
		choices = append(choices, fmt.Sprintf("%s (%s first)", quote.Always(pattern), firstParts[p.Order()[0]]))
	}
	return option + " " + cmp.Or(strings.Join(choices, " or "), "PATTERN")
}
