package filter

import (
	"bytes"
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
)

// If an expression orders a column of text by a time, as in day < '2025-01-01', the texts that are times are compared as
// times: by its characters, 03/02/2026 would be the earlier day. A text that may be a date in an unknown form is
// refused, and other texts are compared by their characters.

// textWord precedes a value that is compared by its characters, although it has the form of a time.
const textWord = "text"

// AsText returns the value of an expression for a text that is to be ordered by its characters. Programs need it for the
// bounds that they have found in that order.
func AsText(text string) string {
	value := "'" + strings.ReplaceAll(text, "'", "''") + "'"
	_, isClock := clockOf([]byte(text))
	if _, isTime := parseTime(text); isTime || isClock || isOtherTime(text) || shortDate().MatchString(text) {
		return textWord + " " + value
	}
	return value
}

// ReadTimesAs sets the patterns of the job for the times in columns of text. They may be "".
func (e *Expr) ReadTimesAs(dateFormat, timestampFormat string) {
	e.formats = &timeFormats{date: dateFormat, timestamp: timestampFormat}
}

type timeFormats struct{ date, timestamp string }

// OrdersTextByTime reports whether the patterns of ReadTimesAs can matter. f may be nil.
func (f *Filter) OrdersTextByTime() (found bool) {
	if f != nil {
		f.root.each(func(n *node) { found = found || (n.test != nil && n.test.time != nil && n.test.time.clock == nil) })
	}
	return found
}

// timeBound is the time by which a column of text is ordered.
type timeBound struct {
	textvalue.Time
	// clock takes the place of Time for a time of day without a date.
	clock *clock
	// isDay reports a date without a time. It is compared with the day that a text spells, in whatever zone.
	isDay bool
	// before and after are its day, or else those next to its day in UTC. No zone moves a text beyond them to its other
	// side.
	before, after []byte
	zone          string // as it is written; "" for none and for UTC
	column, text  string
	reader        textinfer.TimeReader
	hasOptions    bool // the options of the job can state the form of the texts
}

// isOtherTime reports whether a value is a time in another form than that of parseTime. 10.11.12 and 20250101 are as
// likely a version and a code.
func isOtherTime(text string) bool {
	if _, isMonth := textinfer.FirstDay([]byte(text)); isMonth {
		return leadingDigits(text) < len("2025") && strings.Trim(text, "0123456789") != "."
	}
	isShort := len(text) <= len("10.11.12") && !strings.Contains(text, "/") && !hasYearFirst(text)
	if isShort || leadingDigits(text) > len("2025") {
		return false
	}
	_, err := textinfer.TimeReader{}.Read([]byte(text))
	return !errors.Is(err, textinfer.ErrNoTime)
}

func leadingDigits(text string) int { return len(text) - len(strings.TrimLeft(text, "0123456789")) }

func hasYearFirst(text string) bool { return leadingDigits(text) == len("2025") }

// timeBoundOf returns the bound for a value that a column of text is ordered by; nil if the value is no time.
func (f *Filter) timeBoundOf(column, text string) (_ *timeBound, err error) {
	b := &timeBound{column: column, text: text, hasOptions: f.formats != nil}
	if c, isClock := clockOf([]byte(text)); isClock {
		b.clock = &c
		return b, nil
	}
	if written, isTime := parseTime(text); isTime {
		utc, problem := written.inUTC(true)
		if problem != "" { // such as 2025-01-01 report
			return nil, nil
		}
		b.Time, _ = textvalue.ParseISO([]byte(utc))
		if !timezone.IsUTC(written.zone) {
			b.zone = written.zone
		}
	} else if !isOtherTime(text) {
		return nil, nil
	} else if b.Time, err = b.reader.Read([]byte(text)); err != nil || !hasYearFirst(text) {
		return nil, model.Failf(model.ReasonUser, "where: column %q is text, and %q has the form of a date: write it "+
			"as in '2025-01-31' to compare times, or write %s to compare characters", column, text, AsText(text))
	}
	day, margin := time.Unix(b.Seconds, 0).UTC(), 1
	if b.isDay = len(text) <= len(time.DateOnly); b.isDay {
		margin = 0
	}
	b.before = day.AddDate(0, 0, -margin).AppendFormat(nil, time.DateOnly)
	b.after = []byte("9999-12-31")
	if next := day.AddDate(0, 0, margin); next.Year() <= 9999 {
		b.after = next.AppendFormat(nil, time.DateOnly)
	}
	if f.formats != nil {
		if b.reader, err = textinfer.NewTimeReader(f.formats.date, f.formats.timestamp); err != nil {
			return nil, model.AsFailure(err, model.ReasonUser)
		}
	}
	return b, nil
}

// compare compares a text with the bound.
func (b *timeBound) compare(value []byte) (int, error) {
	if b.clock != nil {
		return b.compareClock(value), nil
	}
	if textvalue.BeginsWithDay(value) { // nearly all values need no parsing
		switch day := value[:len(time.DateOnly)]; {
		case bytes.Compare(day, b.before) < 0:
			return -1, nil
		case bytes.Compare(day, b.after) > 0:
			return 1, nil
		}
	}
	t, err := b.reader.Read(value)
	if errors.Is(err, textinfer.ErrNoTime) {
		var isMonth bool
		if t, isMonth = textinfer.FirstDay(value); !isMonth {
			return b.compareOther(value)
		}
		err = nil
	}
	switch {
	case err != nil:
		return 0, b.errOpen(string(value))
	case b.zone != "" && !t.Zoned:
		return 0, model.Failf(model.ReasonUser, "where: %q cannot be compared with column %q, which has times without a "+
			"zone, such as %q: remove %s", b.text, b.column, model.Value(brief.Value(value)), b.zone)
	case b.isDay:
		t.Seconds += t.Offset
	}
	return t.Compare(b.Time), nil
}

// compareOther is compare for a text that is in no known form of a time.
func (b *timeBound) compareOther(value []byte) (int, error) {
	if year, ok := firstYear(value); ok && !textvalue.BeginsWithDay(value) {
		if c := bytes.Compare(year, b.before[:len(year)]); c < 0 || bytes.Compare(year, b.after[:len(year)]) > 0 {
			return c, nil
		}
	}
	if textvalue.BeginsWithDay(value) || !textinfer.MayBeDate(value) {
		return cmp.Compare(string(value), b.text), nil
	}
	return 0, b.errOpen(string(value))
}

// firstYear returns the year with which a text such as 2026-W10 or 2026030209 begins.
func firstYear(text []byte) (year []byte, ok bool) {
	year = text[:min(len(text), len("2026"))]
	if leadingDigits(string(text)) < len("20260302") {
		return year, hasYearFirst(string(text)) && textinfer.IsYear(year)
	}
	_, err := textinfer.TimeReader{}.Read(text[:len("20260302")])
	return year, err == nil && textinfer.IsYear(year)
}

func (b *timeBound) errOpen(value string) error {
	advice := "name the partitions with = or in"
	if b.hasOptions {
		advice = "state their form with " + textinfer.PatternAdvice(value)
	}
	if !textinfer.HasOtherDateForm([]byte(value)) {
		advice += ", or write " + AsText(b.text) + " to compare characters"
	}
	return model.Failf(model.ReasonUser, "column %q has texts such as %q, which do not show what date they are, so "+
		"they cannot be compared with %q: %s", b.column, model.Value(brief.Value(value)), b.text, advice)
}

// mayAsTimes is node.may for texts between two bounds, which are in the order of their characters.
func (n *node) mayAsTimes(low, high []byte) (canHold, canFail bool) {
	b := n.test.time
	if b.clock != nil && len(low) > 0 && bytes.Equal(low, high) {
		holds := n.accepts(b.compareClock(low))
		return holds, !holds
	}
	if b.clock != nil {
		return true, true // 1:05 lies between 10:00 and 23:00
	}
	if !textvalue.BeginsWithDay(low) || !textvalue.BeginsWithDay(high) || !bytes.Equal(low[:2], high[:2]) {
		return true, true // a date of any year can lie between them
	}
	if bytes.Equal(low, high) {
		c, err := b.compare(low)
		return err != nil || n.accepts(c), err != nil || !n.accepts(c)
	}
	// Dates without zeros can be earlier than the lower bound: 2025-1-5 follows 2025-09-30.
	first := low[:len(time.DateOnly)]
	if !bytes.HasPrefix(high, low[:len("2025-09-3")]) {
		first = low[:len("2025-09")]
	}
	if !bytes.HasPrefix(high, low[:len("2025-0")]) {
		first = low[:len("2025")]
	}
	switch {
	case bytes.Compare(high[:len(time.DateOnly)], b.before) < 0:
		return n.accepts(-1), !n.accepts(-1)
	case bytes.Compare(first, b.after) > 0:
		return n.accepts(1), !n.accepts(1)
	}
	return true, true
}

// shortDate matches a year, a month, or a time without separators. Such a value may as well be a code, so it is
// compared by its characters.
var shortDate = lazy.Regexp(`^(19|20)\d\d(-?[01]\d|[01]\d[0-3]\d([T_]?(\d\d){1,3}Z?)?)?$`)

// contradictsShortDate reports whether a text is a date whose characters cannot be compared with those of the node's
// value, which matches shortDate.
func (n *node) contradictsShortDate(text []byte) bool {
	value := n.values[0].text
	const year = len("2025")
	hasHyphen := len(value) > year && value[year] == '-'
	if textvalue.BeginsWithDay(text) {
		return len(value) > year && !hasHyphen
	}
	if len(text) > year && text[year]-'0' <= 9 && textinfer.IsYear(text[:year]) { // it has no separators
		return hasHyphen
	}
	_, isMonth := textinfer.FirstDay(text)
	if !textinfer.HasOtherDateForm(text) && (!isMonth || len(text) == year) {
		return false
	}
	isLikeValue := isMonth && hasHyphen && shortDate().Match(text)
	return !hasYearFirst(string(text)) || (len(value) > year && !isLikeValue)
}

func (n *node) errShortDate(text []byte) error {
	return model.Failf(model.ReasonUser, "where: column %q has dates such as %q, which cannot be compared with %q: write "+
		"a whole date, as in '2025-01-31'", strings.Join(n.path, "."), model.Value(brief.Value(text)), n.values[0].text)
}
