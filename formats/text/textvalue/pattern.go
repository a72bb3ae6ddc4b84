package textvalue

import (
	"fmt"
	"strings"
)

// Pattern is a user-defined form of dates and timestamps.
type Pattern struct {
	text  string
	elems []elem
}

// part is the meaning of a pattern's element.
type part int

const (
	literal part = iota
	year
	year2     // the years 2000 to 2099
	pivotYear // the years 1969 to 2068, of two digits
	month
	monthShort
	monthLong
	day
	hour
	hour12
	halfDay
	minute
	second
	fraction
	weekdayShort
	weekdayLong
	zone     // Z or ±HH:mm
	optional // an optional group
)

type elem struct {
	part part
	// width is the number of digits that are printed. At least lo and at most hi digits are read.
	width, lo, hi int
	text          string // of a literal; of a zone, its form when printed ("", ":" between, "Z" for UTC)
	group         []elem
}

// String is the pattern as it was given.
func (p *Pattern) String() string { return p.text }

// NewPattern reads a pattern: Spark's letters (yyyy-MM-dd'T'HH:mm:ss[.SSS][XXX]), with RR for years from 1969 to 2068,
// or, if there is a per cent sign in it, DuckDB's and C's (%Y-%m-%d %H:%M:%S.%f). It must name year, month and day.
func NewPattern(s string) (*Pattern, error) {
	p := &Pattern{text: s}
	var err error
	if strings.Contains(s, "%") {
		p.elems, err = strftime(s)
		p.allowOneDigit()
	} else {
		p.elems, s, err = letters(s, 0)
		if err == nil && s != "" {
			err = fmt.Errorf("']' has no matching '['")
		}
	}
	if err == nil {
		err = p.checkComplete()
	}
	if err != nil {
		return nil, fmt.Errorf("the date or timestamp format %q: %w", p.text, err)
	}
	return p, nil
}

// checkComplete refuses patterns that do not determine a date.
func (p *Pattern) checkComplete() error {
	has := map[part]bool{}
	var visit func([]elem) error
	visit = func(list []elem) error {
		for _, e := range list {
			if has[e.part] && e.part != literal && e.part != optional {
				return fmt.Errorf("a part of it occurs twice")
			}
			has[e.part] = true
			if err := visit(e.group); err != nil {
				return err
			}
		}
		return nil
	}
	if err := visit(p.elems); err != nil {
		return err
	}
	switch {
	case !has[year] && !has[year2] && !has[pivotYear], !has[month] && !has[monthShort] && !has[monthLong], !has[day]:
		return fmt.Errorf("it must name year, month and day")
	case has[hour12] != has[halfDay]:
		return fmt.Errorf("hours of a half day (h, %%I) and AM or PM (a, %%p) go together")
	}
	return nil
}

// letters reads Spark's patterns, up to the end or the bracket that closes a group.
func letters(s string, depth int) (list []elem, rest string, err error) {
	for s != "" {
		c := s[0]
		switch {
		case c == ']' && depth > 0:
			return list, s, nil
		case c == '[':
			group, rest, err := letters(s[1:], depth+1)
			switch {
			case err != nil:
				return nil, "", err
			case rest == "":
				return nil, "", fmt.Errorf("'[' is not closed")
			case depth > 3:
				return nil, "", fmt.Errorf("too many groups in groups")
			}
			list = append(list, elem{part: optional, group: group})
			s = rest[1:]
		case c == '\'':
			text, rest, err := quotedLiteral(s[1:])
			if err != nil {
				return nil, "", err
			}
			list, s = append(list, elem{text: text}), rest
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z':
			n := len(s) - len(strings.TrimLeft(s, s[:1]))
			e, err := letter(c, n)
			if err != nil {
				return nil, "", err
			}
			list, s = append(list, e), s[n:]
		default:
			list, s = append(list, elem{text: s[:1]}), s[1:]
		}
	}
	return list, s, nil
}

// quotedLiteral reads up to the quote that closes; two quotes stand for one.
func quotedLiteral(s string) (text, rest string, err error) {
	if strings.HasPrefix(s, "'") {
		return "'", s[1:], nil
	}
	n := strings.IndexByte(s, '\'')
	if n < 0 {
		return "", "", fmt.Errorf("a quote is not closed")
	}
	return s[:n], s[n+1:], nil
}

func number(p part, width int) elem {
	if width == 1 {
		return elem{part: p, width: 1, lo: 1, hi: 2}
	}
	return elem{part: p, width: width, lo: width, hi: width}
}

// letter is the element for a letter that is repeated n times.
func letter(c byte, n int) (elem, error) {
	bad := fmt.Errorf("%q is not supported; write a format such as yyyy-MM-dd HH:mm:ss", strings.Repeat(string(c), n))
	if c == 'S' && n <= 9 {
		return elem{part: fraction, width: n, lo: n, hi: n}, nil
	}
	if n > 5 {
		return elem{}, bad
	}
	switch c {
	case 'y', 'u':
		switch n {
		case 2:
			return number(year2, 2), nil
		case 1, 4:
			return number(year, 4), nil
		}
	case 'R':
		if n == 2 {
			return number(pivotYear, 2), nil
		}
	case 'M', 'L':
		switch n {
		case 1, 2:
			return number(month, n), nil
		case 3:
			return elem{part: monthShort}, nil
		case 4:
			return elem{part: monthLong}, nil
		}
	case 'E':
		if n == 4 {
			return elem{part: weekdayLong}, nil
		}
		return elem{part: weekdayShort}, nil
	case 'a':
		return elem{part: halfDay}, nil
	case 'X':
		return elem{part: zone, text: []string{"Z", "Z", "Z:", "Z", "Z:"}[n-1]}, nil
	case 'x':
		return elem{part: zone, text: []string{"", "", ":", "", ":"}[n-1]}, nil
	case 'Z':
		if n <= 3 {
			return elem{part: zone}, nil
		}
	}
	if p, ok := map[byte]part{'d': day, 'H': hour, 'h': hour12, 'm': minute, 's': second}[c]; ok && n <= 2 {
		return number(p, n), nil
	}
	return elem{}, bad
}

// strftime reads C's patterns.
func strftime(s string) (list []elem, err error) {
	for s != "" {
		if s[0] != '%' {
			list, s = append(list, elem{text: s[:1]}), s[1:]
			continue
		}
		width := 2
		s = s[1:]
		if strings.HasPrefix(s, "-") { // as in %-d: without a zero before it
			width = 1
			s = s[1:]
		}
		if s == "" {
			return nil, fmt.Errorf("it ends with %%")
		}
		if whole, ok := map[byte]string{'F': "%Y-%m-%d", 'T': "%H:%M:%S", 'D': "%m/%d/%y", 'R': "%H:%M"}[s[0]]; ok &&
			width == 2 {
			s = whole + s[1:]
			continue
		}
		e, ok := conversions[s[0]]
		if !ok {
			return nil, fmt.Errorf("%%%c is not supported", s[0])
		}
		if width == 1 {
			e = number(e.part, 1)
		}
		list, s = append(list, e), s[1:]
	}
	return list, nil
}

// allowOneDigit lets months, days, hours, minutes and seconds lack a leading zero, as strptime does. A number next to
// another one keeps its width, because 2024111 would be two dates.
func (p *Pattern) allowOneDigit() {
	hasDigits := func(i int) bool {
		if i < 0 || i == len(p.elems) {
			return false
		}
		return p.elems[i].hi > 0 || strings.ContainsAny(p.elems[i].text, "0123456789")
	}
	for i := range p.elems {
		e := &p.elems[i]
		if e.lo == 2 && e.part != year2 && !hasDigits(i-1) && !hasDigits(i+1) {
			e.lo = 1
		}
	}
}

var conversions = map[byte]elem{
	'Y': number(year, 4), 'y': number(year2, 2), 'm': number(month, 2), 'b': {part: monthShort}, 'h': {part: monthShort},
	'B': {part: monthLong}, 'd': number(day, 2), 'H': number(hour, 2), 'I': number(hour12, 2), 'p': {part: halfDay},
	'M': number(minute, 2), 'S': number(second, 2), 'a': {part: weekdayShort}, 'A': {part: weekdayLong}, 'z': {part: zone},
	'f': {part: fraction, width: 6, lo: 1, hi: 9}, 'g': {part: fraction, width: 3, lo: 3, hi: 3},
	'n': {part: fraction, width: 9, lo: 9, hi: 9},
	'%': {text: "%"},
}

var (
	monthNames = []string{"January", "February", "March", "April", "May", "June", "July", "August", "September", "October",
		"November", "December"}
	dayNames = []string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
)
