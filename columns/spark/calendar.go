package spark

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strings"

	"github.com/sluice-engine/sluice/internal/civil"
)

const (
	secondsPerDay = 86_400
	maxYear       = 999_999_999 // beyond what 64 bits of milliseconds hold
)

// parseDate parses the format of civil.AppendDate.
func parseDate(s string) (int64, bool) {
	sign := int64(1)
	if s != "" && (s[0] == '-' || s[0] == '+') {
		if s[0] == '-' {
			sign = -1
		}
		s = s[1:]
	}
	parts := strings.Split(s, "-")
	if len(parts) != 3 || len(parts[0]) < 4 || len(parts[1]) != 2 || len(parts[2]) != 2 {
		return 0, false
	}
	year, ok1 := parseDigits(parts[0], maxYear)
	month, ok2 := parseDigits(parts[1], 12)
	day, ok3 := parseDigits(parts[2], 31)
	if !ok1 || !ok2 || !ok3 || month < 1 || day < 1 {
		return 0, false
	}
	days := civil.Days(sign*year, int(month), int(day))
	if _, m, d := civil.Date(days); m != int(month) || d != int(day) {
		return 0, false
	}
	return days, true
}

// TicksPerDay returns the unit of a date or timestamp, and 0 for values of other types.
func (l *Leaf) TicksPerDay() int64 {
	switch l.kind {
	case kindDate:
		return 1
	case kindTimestamp:
		return l.unit * secondsPerDay
	case kindInt96:
		return 1_000_000 * secondsPerDay
	}
	return 0
}

// Ticks returns a date or timestamp as its distance from 1970-01-01 in the unit of TicksPerDay.
func (l *Leaf) Ticks(v []byte) int64 {
	switch l.kind {
	case kindTimestamp:
		return int64(binary.LittleEndian.Uint64(v))
	case kindInt96:
		return int96Micros(v)
	}
	return l.integer(v)
}

// parseTimestamp parses a date and a time of day with a space between them.
func parseTimestamp(s string, perSecond int64) (int64, bool) {
	date, clock, found := strings.Cut(s, " ")
	days, ok := parseDate(date)
	if !found || !ok {
		return 0, false
	}
	ticks, ok := parseClock(clock, perSecond)
	if !ok || ticks < 0 || ticks >= secondsPerDay*perSecond {
		return 0, false
	}
	perDay := perSecond * secondsPerDay
	// Negative values are computed in two steps, because days*perDay alone can be just outside 64 bits.
	if days < 0 {
		days, ticks = days+1, ticks-perDay
	}
	v := days * perDay
	if days != 0 && v/days != perDay {
		return 0, false
	}
	sum := v + ticks
	return sum, (sum < v) == (ticks < 0)
}

// parseClock parses the format of civil.AppendClock.
func parseClock(s string, perSecond int64) (int64, bool) {
	sign := int64(1)
	if s != "" && s[0] == '-' {
		sign, s = -1, s[1:]
	}
	clock, fraction, hasFraction := strings.Cut(s, ".")
	parts := strings.Split(clock, ":")
	if len(parts) != 3 || len(parts[0]) < 2 || len(parts[1]) != 2 || len(parts[2]) != 2 {
		return 0, false
	}
	const maxHours = math.MaxInt64 / 1000 / 3600 // of milliseconds, the coarsest unit
	h, ok1 := parseDigits(parts[0], maxHours)
	m, ok2 := parseDigits(parts[1], 59)
	sec, ok3 := parseDigits(parts[2], 59)
	f := int64(0)
	ok4 := true
	if hasFraction {
		f, ok4 = parseFraction(fraction, perSecond)
	}
	if !ok1 || !ok2 || !ok3 || !ok4 {
		return 0, false
	}
	hi, size := bits.Mul64(uint64(h*3600+m*60+sec), uint64(perSecond))
	size, carry := bits.Add64(size, uint64(f), 0)
	exceedsInt64 := size > 1<<63 || (size == 1<<63 && sign > 0)
	if hi+carry != 0 || exceedsInt64 {
		return 0, false
	}
	return sign * int64(size), true
}

// parseFraction parses the fraction of a second. Digits beyond the resolution must be 0.
func parseFraction(s string, perSecond int64) (int64, bool) {
	if s == "" || len(s) > 18 {
		return 0, false
	}
	f := int64(0)
	for _, c := range []byte(s) {
		if c < '0' || c > '9' {
			return 0, false
		}
		perSecond /= 10
		if perSecond == 0 && c != '0' {
			return 0, false
		}
		f += int64(c-'0') * perSecond
	}
	return f, true
}

func parseDigits(s string, limit int64) (int64, bool) {
	v := int64(0)
	for _, c := range []byte(s) {
		if c < '0' || c > '9' {
			return 0, false
		}
		v = v*10 + int64(c-'0')
		if v > limit {
			return 0, false
		}
	}
	return v, s != ""
}
