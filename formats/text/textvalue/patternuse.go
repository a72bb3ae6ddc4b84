package textvalue

import (
	"bytes"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/civil"
)

// parse reads a whole text by the pattern.
func (p *Pattern) parse(b []byte, m *moment) bool {
	c := cursor{b}
	m.hasDate = true
	return c.elems(p.elems, m) && len(c.rest) == 0 && m.valid()
}

// Match reports whether a text has the form of the pattern. The form is that of a date if it has no time of day.
func (p *Pattern) Match(b []byte) (k Form, year int64, ok bool) {
	var m moment
	if !p.parse(trim(b), &m) {
		return FormText, 0, false
	}
	if !m.hasClock && !m.zoned {
		return FormDate, m.year, true
	}
	k = m.form()
	return k, m.year, k != FormText
}

func (c *cursor) elems(list []elem, m *moment) bool {
	for i := range list {
		if !c.elem(&list[i], m) {
			return false
		}
	}
	return true
}

func (c *cursor) elem(e *elem, m *moment) bool {
	switch e.part {
	case literal:
		rest, ok := bytes.CutPrefix(c.rest, []byte(e.text))
		if ok {
			c.rest = rest
		}
		return ok
	case optional:
		trial, n := *c, *m
		if trial.elems(e.group, &n) {
			*c, *m = trial, n
		}
		return true
	case year, year2, pivotYear, month, day, hour, hour12, minute, second:
		v, ok := c.digits(e.lo, e.hi)
		m.set(e.part, v)
		return ok
	case fraction:
		return c.fraction(m, e.lo, e.hi)
	case monthShort, monthLong:
		n := c.name(monthNames, e.part == monthShort)
		m.month = n
		return n > 0
	case weekdayShort, weekdayLong: // redundant: the date determines it
		return c.name(dayNames, e.part == weekdayShort) > 0
	case halfDay:
		m.hasHalf = true
		n := c.name([]string{"AM", "PM"}, false)
		m.pm = n == 2
		return n > 0
	case zone:
		m.zoned = true
		return c.byte('Z') || c.offset(m)
	}
	return false
}

func (m *moment) set(p part, v int64) {
	switch p {
	case year:
		m.year = v
	case year2:
		m.year = 2000 + v
	case pivotYear:
		m.year = 2000 + v
		if v >= 69 {
			m.year = 1900 + v
		}
	case month:
		m.month = int(v)
	case day:
		m.day = int(v)
	case hour:
		m.hour, m.hasClock = int(v), true
	case hour12:
		m.hour = int(v)
		m.hour12 = true
		m.hasClock = true
	case minute:
		m.minute = int(v)
	case second:
		m.second = int(v)
	}
}

// name reads one of the names, in any case of letters, and returns its place from 1; 0 is none.
func (c *cursor) name(names []string, short bool) int {
	for i, n := range names {
		if short {
			n = n[:3]
		}
		if len(c.rest) >= len(n) && strings.EqualFold(string(c.rest[:len(n)]), n) {
			c.rest = c.rest[len(n):]
			return i + 1
		}
	}
	return 0
}

// append prints a moment in UTC. The zone is printed only if the moment has one.
func (p *Pattern) append(dst []byte, m *moment) []byte { return appendElems(dst, p.elems, m) }

// Example returns the last day of 1999 as a pattern writes it, for messages: its year, month and day cannot be mistaken
// for each other. Optional parts appear only with whole. A text that is no pattern is returned unchanged.
func Example(pattern string, whole bool) string {
	p, err := NewPattern(pattern)
	if err != nil {
		return pattern
	}
	if !whole {
		p.elems = slices.DeleteFunc(p.elems, func(e elem) bool { return e.part == optional })
	}
	return string(p.append(nil, &moment{year: 1999, month: 12, day: 31, hour: 23, minute: 45, second: 50, zoned: true}))
}

func appendElems(dst []byte, list []elem, m *moment) []byte {
	for i := range list {
		dst = list[i].append(dst, m)
	}
	return dst
}

func (e *elem) append(dst []byte, m *moment) []byte {
	switch e.part {
	case literal:
		return append(dst, e.text...)
	case optional:
		return appendElems(dst, e.group, m)
	case year:
		return civil.AppendYear(dst, m.year)
	case year2, pivotYear:
		return civil.AppendPadded(dst, (m.year%100+100)%100, 2)
	case month:
		return civil.AppendPadded(dst, int64(m.month), e.width)
	case day:
		return civil.AppendPadded(dst, int64(m.day), e.width)
	case hour:
		return civil.AppendPadded(dst, int64(m.hour), e.width)
	case hour12:
		return civil.AppendPadded(dst, int64((m.hour+11)%12+1), e.width)
	case minute:
		return civil.AppendPadded(dst, int64(m.minute), e.width)
	case second:
		return civil.AppendPadded(dst, int64(m.second), e.width)
	case fraction:
		digits := civil.AppendPadded(nil, int64(m.nano), 9)
		return append(dst, digits[:e.width]...)
	}
	return e.appendName(dst, m)
}

func (e *elem) appendName(dst []byte, m *moment) []byte {
	switch e.part {
	case monthShort:
		return append(dst, monthNames[m.month-1][:3]...)
	case monthLong:
		return append(dst, monthNames[m.month-1]...)
	case weekdayShort, weekdayLong:
		n := dayNames[(civil.Days(m.year, m.month, m.day)%7+11)%7] // 1970-01-01 was a Thursday
		if e.part == weekdayShort {
			n = n[:3]
		}
		return append(dst, n...)
	case halfDay:
		if m.hour >= 12 {
			return append(dst, "PM"...)
		}
		return append(dst, "AM"...)
	case zone:
		if !m.zoned {
			return dst
		}
		switch e.text {
		case "Z", "Z:":
			return append(dst, 'Z')
		case ":":
			return append(dst, "+00:00"...)
		}
		return append(dst, "+0000"...)
	}
	return dst
}

// momentOf is the moment of ticks since 1970.
func momentOf(ticks, perSecond int64) moment {
	days := civil.FloorDiv(ticks, perSecond*secondsPerDay)
	rest := ticks - days*perSecond*secondsPerDay
	m := moment{nano: int(rest % perSecond * (1_000_000_000 / perSecond))}
	m.year, m.month, m.day = civil.Date(days)
	seconds := int(rest / perSecond)
	m.hour = seconds / 3600
	m.minute = seconds / 60 % 60
	m.second = seconds % 60
	return m
}

// Order returns the order of year, month and day in the pattern, such as "dmy". A text that matches two patterns with
// the same order is the same day in both, or one of another century.
func (p *Pattern) Order() string { return string(appendOrder(nil, p.elems)) }

func appendOrder(dst []byte, list []elem) []byte {
	for _, e := range list {
		switch e.part {
		case year, year2, pivotYear:
			dst = append(dst, 'y')
		case month, monthShort, monthLong:
			dst = append(dst, 'm')
		case day:
			dst = append(dst, 'd')
		default:
			dst = appendOrder(dst, e.group)
		}
	}
	return dst
}
