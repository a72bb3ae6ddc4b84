package filter

import (
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/columns/spark"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Each task parses its condition again, so none may read a clock. The planner replaces a term such as
// now() - interval '30 days' by utc '2026-12-02 17:00:00'. Unlike a text, that value is compared only with times.

// fixedWord precedes the text of such a value.
const fixedWord = "utc"

// FixTimes returns a condition with the values that now(), current_timestamp and current_date have at a time. The error
// is that of Parse.
func FixTimes(text string, now time.Time) (string, error) {
	if !model.ReadsClock(text) {
		return text, nil
	}
	p := &parser{text: text, now: now.UTC().Truncate(time.Second)} // a column of any unit can store it
	if _, err := p.parse(); err != nil {
		return "", err
	}
	var out strings.Builder
	copied := 0
	for _, term := range p.times {
		out.WriteString(text[copied:term.at] + fixedWord + " '" + term.text + "'")
		copied = term.end
	}
	return out.String() + text[copied:], nil
}

// beginsWithTime reports whether a comparison begins with a time, and not with a column such as now or current_date.
func (p *parser) beginsWithTime() bool {
	ahead := *p
	switch {
	case ahead.word(fixedWord):
		return ahead.next.kind == tokenText
	case ahead.word("now"), ahead.word("current_timestamp"), ahead.word("current_date"):
		return ahead.sign("(") || ahead.sign("-") || ahead.sign("+")
	}
	return false
}

// time reads the current time or date with its intervals, or a value of FixTimes. ok is false if neither follows.
func (p *parser) time() (_ literal, ok bool) {
	from, t := p.next.at, p.now
	isDate := p.word("current_date")
	switch {
	case isDate:
		t = t.Truncate(24 * time.Hour)
	case p.word(fixedWord):
		value := literal{text: p.next.text, isTime: true}
		if _, err := time.Parse(time.DateTime, value.text); err != nil {
			p.fail("a time such as '2026-03-01 12:00:00' is expected")
		}
		p.advance()
		return value, true
	case !p.word("now") && !p.word("current_timestamp"):
		return literal{}, false
	}
	if p.now.IsZero() {
		p.fail("the current time is not known here, so write a date")
	}
	if p.sign("(") {
		p.want(")")
	}
	for {
		switch {
		case p.sign("-"):
			t = p.interval(t, -1, isDate)
		case p.sign("+"):
			t = p.interval(t, 1, isDate)
		case p.next.kind == tokenNumber && strings.ContainsAny(p.next.text[:1], "+-"): // current_date-7
			t = p.interval(t, 1, isDate)
		default:
			p.times = append(p.times, token{text: t.Format(time.DateTime), at: from, end: p.taken})
			return literal{text: t.Format(time.DateTime), isTime: true}, true
		}
	}
}

// interval reads an interval as DuckDB, Spark or Trino write it, or after a date a number of days, and adds it to t.
func (p *parser) interval(t time.Time, sign int64, afterDate bool) time.Time {
	const expected = "an interval of whole seconds, minutes, hours, days, weeks, months or years, such as " +
		"interval '30 days', is expected"
	start := *p
	hasKeyword := p.word("interval")
	words := strings.Fields(p.next.text)
	p.advance()
	switch {
	case !hasKeyword && afterDate && start.next.kind == tokenNumber:
		words = append(words, "days")
	case !hasKeyword || len(words) == 0:
		start.fail(expected)
	case len(words)%2 == 1:
		words = append(words, p.next.text)
		p.advance()
	}
	var sum intervalUnit
	for ; len(words) > 0; words = words[2:] {
		n, err := strconv.ParseInt(words[0], 10, 32)
		unit, known := intervalUnits[strings.TrimSuffix(strings.ToLower(words[1]), "s")]
		if err != nil || !known {
			start.fail(expected)
		}
		sum.months += sign * n * unit.months
		sum.seconds += sign * n * unit.seconds
	}
	moved := t.AddDate(0, int(sum.months), 0)
	if moved.Day() != t.Day() { // a month before March 31 is the end of February
		moved = moved.AddDate(0, 0, -moved.Day())
	}
	moved = time.Unix(moved.Unix()+sum.seconds, 0).UTC()
	if moved.Year() < 1 || moved.Year() > 9999 {
		start.fail("the time is outside of the years 1 to 9999")
	}
	return moved
}

type intervalUnit struct{ months, seconds int64 }

var intervalUnits = map[string]intervalUnit{
	"second": {seconds: 1}, "minute": {seconds: 60}, "hour": {seconds: 3600}, "day": {seconds: 86400},
	"week": {seconds: 7 * 86400}, "month": {months: 1}, "year": {months: 12},
}

// keyOfTime returns the sort key of a value of FixTimes for a column. As in SQL, a date stands for its midnight.
func keyOfTime(l *spark.Leaf, name, text string) ([]byte, error) {
	if isText(l.Column()) { // dates have the order of their texts, and a later time sorts between two of them
		return l.AppendKey(nil, []byte(strings.TrimSuffix(text, " 00:00:00")), true), nil
	}
	var later []byte
	if day, clock, _ := strings.Cut(text, " "); l.TicksPerDay() == 1 {
		text = day
		if clock != "00:00:00" {
			later = []byte{0} // the key is then between those of two days
		}
	}
	v, err := l.ParseString(nil, text)
	if err != nil || l.TicksPerDay() == 0 {
		return nil, errNoTimes(name, model.Phrasef("is %s", pq.Describe(l.Column().SchemaNode())))
	}
	return append(l.AppendKey(nil, v, true), later...), nil
}

func errNoTimes(column string, problem model.Phrase) error {
	return model.Failf(model.ReasonUser, "where: now() and current_date are compared only with dates, timestamps and "+
		"partitions such as 2024-05-01, and column %q %s: write the value as the column has it", column, problem)
}

// IsDate reports whether a text is a date such as 2024-05-01.
func IsDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// TextDates returns the columns of text that the expression compares with a time. Only partitions can show beforehand
// that all their values are dates, so a plan calls CheckDates for each of these columns.
func (f *Filter) TextDates() (columns []string) {
	f.root.each(func(n *node) {
		if n.test != nil && n.test.dates {
			columns = lists.AppendNew(columns, strings.Join(n.path, "."))
		}
	})
	return columns
}

// CheckDates refuses one of TextDates unless it is a partition column whose values are dates or empty.
func CheckDates(column string, isPartition bool, values ...string) error {
	if !isPartition {
		return errNoTimes(column, model.Phrase{Text: "is text"})
	}
	for _, v := range values {
		if v != "" && !IsDate(v) {
			return errNoTimes(column, model.Phrasef("has the text %q", model.Value(v)))
		}
	}
	return nil
}
