package model

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// Histories, traces and read lists outlive the data, and are read by users who may not read it. So a message states
// which of its parts come from the data, and whoever stores it replaces them.

// NotShown replaces a value in a message.
const NotShown = "(not shown)"

// Value is a text from the user's data among the arguments of Failf, Errorf, Phrasef, Notef or Warningf. It is printed
// like a string, and added to the Values of the result.
type Value string

// Values are the parts of a message that come from the user's data, as the message prints them, one on each line. It is
// a string so that failures and notes can be compared.
type Values string

// With returns the values and some others.
func (vs Values) With(others ...Values) Values {
	all := vs.list()
	for _, other := range others {
		all = append(all, other.list()...)
	}
	// The longest one comes first, because it can contain another.
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return Values(strings.Join(slices.Compact(all), "\n"))
}

func (vs Values) list() []string {
	return strings.FieldsFunc(string(vs), func(r rune) bool { return r == '\n' })
}

// In returns the values that a text has.
func (vs Values) In(text string) Values {
	lacked := func(value string) bool { return hide(text, value) == text }
	return Values(strings.Join(slices.DeleteFunc(vs.list(), lacked), "\n"))
}

// Hide returns a text with NotShown in place of the values.
func (vs Values) Hide(text string) string {
	for _, value := range vs.list() {
		text = hide(text, value)
	}
	return text
}

// hide also replaces the beginning of a value where a long text was cut.
func hide(text, value string) string {
	var b strings.Builder
	for {
		at := strings.IndexByte(text, value[0])
		if at < 0 {
			return b.String() + text
		}
		n := 1
		for n < len(value) && at+n < len(text) && text[at+n] == value[n] {
			n++
		}
		for n > 1 && n < len(value) && at+n < len(text) && !utf8.RuneStart(text[at+n]) {
			n--
		}
		if n == len(value) || (n > 1 && isCutAt(text, at+n)) {
			b.WriteString(text[:at] + NotShown)
			text = text[at+n:]
			continue
		}
		b.WriteString(text[:at+1])
		text = text[at+1:]
	}
}

// isCutAt reports whether a text ends at an index, or has an ellipsis there. Its first dots can equal those of a value.
func isCutAt(text string, at int) bool {
	rest := strings.TrimLeft(text[at:], string(utf8.RuneError))
	return rest == "" || strings.HasPrefix(rest, "…") || strings.HasPrefix(rest, "...") ||
		strings.Contains(text[at-2:min(at+2, len(text))], "...")
}

// quoter is an error or a part of a message that has Values. Its result includes those of the errors that it wraps.
type quoter interface{ Quotes() string }

// ValuesOf returns the values in the text of an error, which may be nil.
func ValuesOf(err error) (vs Values) {
	switch e := err.(type) { //nolint:errorlint // each branch of a joined error counts
	case quoter:
		return Values(e.Quotes())
	case interface{ Unwrap() error }:
		return ValuesOf(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			vs = vs.With(ValuesOf(part))
		}
		return vs
	}
	if q := quoter(nil); errors.As(err, &q) {
		return Values(q.Quotes())
	}
	return ""
}

// valuesAmong returns the values in the text of a format and its arguments.
func valuesAmong(format string, a []any) (vs Values) {
	a = slices.Clone(a)
	marked := false
	for i, arg := range a {
		switch arg := arg.(type) {
		case Value:
			a[i], marked = recorder{arg, &vs}, true
		case quoter:
			vs = vs.With(Values(arg.Quotes()))
		case error:
			vs = vs.With(ValuesOf(arg))
		}
	}
	if marked {
		_, _ = fmt.Fprintf(io.Discard, format, a...)
	}
	return vs
}

// recorder learns how a format prints a value.
type recorder struct {
	value Value
	into  *Values
}

func (r recorder) Format(s fmt.State, verb rune) {
	*r.into = r.into.With(Values(fmt.Sprintf(fmt.FormatString(s, verb), r.value)))
}
