// Package period converts periods of pandas, such as the quarter 2024Q1, to text and back. Files store a period as a
// number whose meaning only its frequency determines: 2024Q1 is 216, the number of quarters since 1970.
package period

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/civil"
)

// Frequency is what pandas calls the frequency of periods, such as Q-DEC for the quarters of calendar years.
type Frequency struct {
	unit unit
	// weekday is the last day of a week: 0 for Sunday, 6 for Saturday.
	weekday int64
}

type unit uint8

const (
	year unit = iota + 1
	quarter
	month
	week
	businessDay
	day
	hour
	minute
	second
	milli
	micro
	nano
)

// units are the names of pandas since version 2.2, and the different ones of earlier versions.
var units = map[string]unit{
	"Y": year, "A": year, "Q": quarter, "M": month, "W": week, "B": businessDay, "D": day,
	"h": hour, "H": hour, "min": minute, "T": minute, "s": second, "S": second,
	"ms": milli, "L": milli, "us": micro, "U": micro, "ns": nano, "N": nano,
}

// perDay is the number of periods of a day, for units of a time of day.
var perDay = map[unit]int64{hour: 24, minute: 1440, second: 86_400, milli: 86_400e3, micro: 86_400e6, nano: 86_400e9}

const weekdays = "SUNMONTUEWEDTHUFRISAT"

// Parse returns the frequency with a name, such as Q-DEC, W-SUN or 15min. A multiple such as 2Q prints the first of its
// periods, as pandas does. ok is false for a frequency that no version of pandas has.
func Parse(name string) (f Frequency, ok bool) {
	base, anchor, anchored := strings.Cut(strings.TrimLeft(name, "0123456789"), "-")
	f.unit, ok = units[base]
	if !ok {
		return f, false
	}
	switch {
	case f.unit == week && anchored:
		at := strings.Index(weekdays, anchor)
		f.weekday = int64(at / 3)
		return f, len(anchor) == 3 && at >= 0 && at%3 == 0
	case anchored:
		return f, f.unit == year || f.unit == quarter // the last month, which the text does not contain
	}
	return f, true
}

// Append appends the text of a period, as pandas prints it.
func (f Frequency) Append(dst []byte, ordinal int64) []byte {
	switch f.unit {
	case year:
		return appendYear(dst, 1970+ordinal)
	case quarter:
		years := civil.FloorDiv(ordinal, 4)
		return append(appendYear(dst, 1970+years), 'Q', byte('1'+ordinal-4*years))
	case month:
		years := civil.FloorDiv(ordinal, 12)
		return civil.AppendPadded(append(appendYear(dst, 1970+years), '-'), ordinal-12*years+1, 2)
	case week:
		first := 7*ordinal + f.weekday - 10
		return appendDate(append(appendDate(dst, first), '/'), first+6)
	case businessDay:
		weeks := civil.FloorDiv(ordinal+3, 5)
		return appendDate(dst, 7*weeks+(ordinal+3-5*weeks)-3)
	case day:
		return appendDate(dst, ordinal)
	}
	return f.appendTime(dst, ordinal)
}

func (f Frequency) appendTime(dst []byte, ordinal int64) []byte {
	whole := perDay[f.unit]
	days := civil.FloorDiv(ordinal, whole)
	dst = append(appendDate(dst, days), ' ')
	rest := ordinal - days*whole // periods since midnight
	switch f.unit {
	case hour:
		return append(civil.AppendPadded(dst, rest, 2), ":00"...)
	case minute:
		return civil.AppendPadded(append(civil.AppendPadded(dst, rest/60, 2), ':'), rest%60, 2)
	}
	perSecond := whole / perDay[second]
	dst = civil.AppendClock(dst, rest/perSecond, 1)
	if digits := map[unit]int{milli: 3, micro: 6, nano: 9}[f.unit]; digits > 0 {
		dst = civil.AppendPadded(append(dst, '.'), rest%perSecond, digits)
	}
	return dst
}

// Ordinal is the inverse of Append. ok is false for any other text.
func (f Frequency) Ordinal(text string) (ordinal int64, ok bool) {
	date, clock, _ := strings.Cut(text, " ")
	date, _, _ = strings.Cut(date, "/")
	switch f.unit {
	case year:
		ordinal, ok = number(date)
		ordinal -= 1970
	case quarter:
		at := strings.IndexByte(date, 'Q')
		if at < 0 || len(date) != at+2 {
			return 0, false
		}
		ordinal, ok = number(date[:at])
		ordinal = 4*(ordinal-1970) + int64(date[at+1]-'1')
	case month:
		var days int64
		days, ok = dayOf(date + "-01")
		years, month, _ := civil.Date(days)
		ordinal = 12*(years-1970) + int64(month) - 1
	case week:
		ordinal, ok = dayOf(date)
		ordinal = civil.FloorDiv(ordinal-f.weekday+10, 7)
	case businessDay:
		ordinal, ok = dayOf(date)
		weeks := civil.FloorDiv(ordinal+3, 7)
		ordinal = 5*weeks + (ordinal + 3 - 7*weeks) - 3
	default:
		ordinal, ok = f.momentOf(date, clock)
	}
	return ordinal, ok && string(f.Append(nil, ordinal)) == text
}

// momentOf returns the number of a period of a day or less.
func (f Frequency) momentOf(date, clock string) (int64, bool) {
	days, ok := dayOf(date)
	if !ok || f.unit == day {
		return days, ok
	}
	clock, fraction, _ := strings.Cut(clock, ".")
	var h, m, s int64
	if n, _ := fmt.Sscanf(clock, "%d:%d:%d", &h, &m, &s); n < 2 { // the caller checks the form
		return 0, false
	}
	part, _ := number("0" + fraction)
	seconds := 3600*h + 60*m + s
	whole := perDay[f.unit]
	if whole < perDay[second] {
		return days*whole + seconds/(perDay[second]/whole), true
	}
	return days*whole + seconds*(whole/perDay[second]) + part, true
}

// dayOf returns the day of a date, such as 2024-03-31.
func dayOf(date string) (int64, bool) {
	const rest = len("-03-31")
	if len(date) <= rest {
		return 0, false
	}
	years, ok := number(date[:len(date)-rest])
	month, isMonth := number(date[len(date)-5 : len(date)-3])
	day, isDay := number(date[len(date)-2:])
	if !ok || !isMonth || !isDay || month < 1 || month > 12 {
		return 0, false
	}
	return civil.Days(years, int(month), int(day)), true
}

func number(text string) (int64, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil
}

// appendYear appends at least four characters, of which the sign is one.
func appendYear(dst []byte, year int64) []byte {
	if year < 0 {
		return civil.AppendPadded(append(dst, '-'), -year, 3)
	}
	return civil.AppendPadded(dst, year, 4)
}

func appendDate(dst []byte, days int64) []byte {
	year, month, day := civil.Date(days)
	dst = append(appendYear(dst, year), '-')
	dst = append(civil.AppendPadded(dst, int64(month), 2), '-')
	return civil.AppendPadded(dst, int64(day), 2)
}
