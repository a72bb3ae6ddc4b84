package names

import (
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lazy"
)

const (
	yearText  = `(?:19|20)\d\d`
	monthText = `(?:0[1-9]|1[0-2])`
	dayText   = `(?:0[1-9]|[12]\d|3[01])`
	hourText  = `(?:[01]\d|2[0-3])`
	sixtyText = `(?:[-_.:hm]|%3[Aa])?[0-5]\d`
	dateText  = yearText + `[-_.]?` + monthText + `[-_.]?` + dayText
	// yearLastText is a date such as 31.05.2024 or 05312024.
	yearLastText = `(?:\d\d?[-_.]\d\d?[-_.]|` + dayText + dayText + `)` + yearText
	// shortDateText is a date such as 240531.
	shortDateText = `[12]\d` + monthText + dayText

	periodNames = `fy|cy|yr|year|qtr|quarter|month|wk|cw|week|day|hour`
	monthNames  = `(?i:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|` +
		`oct(?:ober)?|(?:nov|dec)(?:ember)?)`

	// nextLevel separates two parts of a date in a path.
	nextLevel = `(?:[-_.]|/(?:\w+=)?)`
	monthPath = `(?:\w+=)?` + yearText + `(?:` + monthText + `|` + nextLevel + `(?:0?[1-9]|1[0-2]))`
)

// The first group of these expressions is the time. The characters around it only show where it ends.
var (
	// moment matches a date with at least the hour and the minute, which are the second group.
	moment = lazy.Regexp(`(?:^|\D)((?:` + dateText + `|` + yearLastText + `|` + shortDateText + `[-_T])[-_.Tt ]{0,2}(` +
		hourText + sixtyText + `(?:` + sixtyText + `(?:\.?\d+|[-_,](?:\d{3}){1,3})?)?)(?:[Zs]|\+\d\d:?\d\d)?)(?:\D|$)`)
	// calendar matches a year, a month, a week, a day or an hour.
	calendar = lazy.Regexp(`(?:^|\D)(` + dateText + `(?:[-_.T ]?` + hourText + `|[-_T ]\d)?|` + shortDateText + `|` +
		yearLastText + `|` + monthText + `[-_.]` + yearText + `|\d\d-\d\d-\d\d|` +
		`\d\d?[-_. ]?` + monthNames + `(?:[-_. ]?` + yearText + `|[-_. ]?\d\d|\b)|` +
		yearText + `(?:[-_.]?(?:[QWHqwh]|` + monthNames + `[-_.]?)\d\d?|(?:[-_.]\d\d?){1,2}|` + monthText + `)?)(?:\D|$)`)
	// namedTime matches a part of a time in the form of a partition, such as day=01.
	namedTime = lazy.Regexp(`(?i)(?:^|\PL)((?:year|quarter|month|week|day|hour|minute|[ymdh])=\d+)`)
)

var (
	// numberedWord matches a word with the numbers next to it, and periodWord those that are periods. In salesQ1 a
	// capital letter begins the period.
	numberedWord = lazy.Regexp(`\d*\pL+(?:[-_ ]?\d+)?`)
	periodWord   = lazy.Regexp(`\p{Ll}(Q[1-4]|H[12]|[FC]Y\d\d)$|^(?i:([1-4]q|[12]h)([-_ ]?\d+)?|` +
		`\d*(q[1-4]|h[12]|w(0[1-9]|[1-5]\d)|(` + periodNames + `|` + monthNames + `)[-_ ]?\d\d?))$`)

	// monthDirectory matches a path that ends with a year or a month.
	monthDirectory = lazy.Regexp(`(?i)(^|/)((y=|yr=|\w*year=)?` + yearText + `|` + monthPath + `)$`)
	// dayDirectory matches a path that ends with a day or an hour.
	dayDirectory = lazy.Regexp(`(^|/)` + monthPath + `(` + dayText + `|(` + nextLevel + `\d\d?){1,2})$`)
	numberName   = lazy.Regexp(`(?i)^(month|week|day|hour)?[-_]?(\d+)$`)
)

// span is a range of the bytes of a name.
type span struct{ from, to int }

// spansOf returns a function that finds the first group of each match of an expression. Matches may overlap outside of
// this group, as the years in 2023-2024 share their dash.
func spansOf(expr func() *regexp.Regexp) func(text string) []span {
	return func(text string) (spans []span) {
		for at := 0; at < len(text); {
			m := expr().FindStringSubmatchIndex(text[at:])
			if m == nil {
				break
			}
			spans, at = append(spans, span{at + m[2], at + m[3]}), at+m[3]
		}
		return spans
	}
}

// periodsIn finds the parts of a name in which a word shows that a short number is a time: FY22, Q1, week_07, jan24.
func periodsIn(text string) (spans []span) {
	for _, m := range numberedWord().FindAllStringIndex(text, -1) {
		if periodWord().MatchString(text[m[0]:m[1]]) {
			spans = append(spans, span{m[0], m[1]})
		}
	}
	return spans
}

// hasTimeOfDay reports whether a name has a moment that is more than a date. Midnight is not, and neither is a counter
// after the date, such as 0001.
func hasTimeOfDay(text string) bool {
	m := moment().FindStringSubmatch(text)
	if m == nil {
		return false
	}
	clock := strings.Join(digits().FindAllString(strings.ReplaceAll(m[2], "%3", ""), -1), "")
	return !strings.HasPrefix(clock, "0000") && (len(clock) > len("0001") || clock >= "0100")
}

// continueDate reports whether the numbers that some names consist of continue the date of their directory, as in
// 2024/03/01.parquet. One number that only a counter has shows that all are counters: 0, one above 59, or a single
// digit below a day.
func continueDate(dir string, texts []string) bool {
	isDay := dayDirectory().MatchString(dir)
	if !isDay && !monthDirectory().MatchString(dir) {
		return false
	}
	for _, text := range texts {
		m := numberName().FindStringSubmatch(text)
		if m == nil || m[1] != "" {
			continue
		}
		n := m[2]
		isTime := (len(n) == 2 && n < "60") || (len(n) == 1 && n != "0" && !isDay)
		if !isTime && (n == "0" || n[0] != '0') { // 00000000 is the name of another writer
			return false
		}
	}
	return true
}

// continuation finds a name that can continue a date.
func continuation(text string) []span {
	if m := numberName().FindStringSubmatch(text); m != nil && (m[1] != "" || len(m[2]) <= 2) {
		return []span{{0, len(text)}}
	}
	return nil
}

var (
	// timeColumn matches the names of the columns that count time.
	timeColumn = lazy.Regexp(`(?i)(^|_)(year|quarter|month|week|day|date|dt|ds|hour|minute|time|timestamp|ts|` +
		`period|yr|hr|yyyy|yyyymm|ym|mm|dd|hh)$|^[ymdh]$`)
	// timeValue matches 2026-03, 2026-W10, 2026Q1, and a day with its hour or more. 202603 can be the number of a shop.
	timeValue = lazy.Regexp(`^(` + yearText + `([-_]` + monthText + `|-?[WQ]\d\d?)|` +
		dateText + `([-_T ]?` + hourText + `[-_.:\dZ]*)?)$`)
	plainDay = lazy.Regexp(`^` + dateText + `$`)
)

// IsTime reports whether the name of a directory is a time: day=7, at=2026-03-02 or 2026-03-02. Other numbers can be
// shops.
func IsTime(dir string) bool {
	column, value, _, isColumn := hive.ParseDir(dir)
	if !isColumn {
		return plainDay().MatchString(dir)
	}
	kind, _ := hive.Meaning(value)
	return kind == hive.KindDate || kind == hive.KindTimestamp || timeColumn().MatchString(column) ||
		timeValue().MatchString(value)
}

// DifferOnlyInTime reports whether two sibling directories are times of the same column, or both plain dates.
func DifferOnlyInTime(a, b string) bool {
	return IsTime(a) && IsTime(b) && a[:strings.IndexByte(a, '=')+1] == b[:strings.IndexByte(b, '=')+1]
}
