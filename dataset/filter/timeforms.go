package filter

import (
	"bytes"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// Other programs order text by its characters. This file finds the times that get a wrong order that way.

// The results of TimeForm for the forms of ISO 8601.
const (
	DayForm     = "0000-00-00"
	MinutesForm = "00:00"
	SecondsForm = "00:00:00"
)

// IsOtherDate reports whether a text is a date in another form than that of ISO 8601, or a month such as 03/2026.
func IsOtherDate(text []byte) bool {
	if textvalue.BeginsWithDay(text) {
		return false
	}
	const year = len("2026")
	if len(text) > year && text[len(text)-1]-'0' <= 9 && !textinfer.IsYear(text[:year]) {
		if _, isMonth := textinfer.FirstDay(text); isMonth {
			return true
		}
	}
	return textinfer.HasOtherDateForm(text)
}

// IsClock reports whether a text is a time of day, such as 9:05 or 17:00:00.
func IsClock(text []byte) bool {
	_, ok := clockOf(text)
	return ok
}

// TimeForm returns "" for a text that is neither a date nor a time of day. The characters of texts with the same result
// have the order of their times.
func TimeForm(text []byte) string {
	switch {
	case textvalue.BeginsWithDay(text):
		return DayForm
	case IsClock(text):
		return clockForm(text)
	case !IsOtherDate(text):
		return ""
	case !textinfer.IsYear(text[:len("2026")]):
		return string(text)
	}
	form := bytes.Clone(text[:min(len(text), len(DayForm))])
	for i, c := range form {
		if c-'0' <= 9 {
			form[i] = '0'
		}
	}
	return string(form)
}

func clockForm(text []byte) string {
	last := text[len(text)-1]
	switch {
	case text[len("17")] != ':' || last == 'M' || last == 'm':
	case len(text) == len(MinutesForm):
		return MinutesForm
	case text[len(MinutesForm)] == ':':
		return SecondsForm
	}
	return string(text)
}

// TimeCount decides from the texts of a column whether it is to be ordered by their times.
type TimeCount struct {
	// WithDate and WithClock state that the column is compared with a constant date, or with a time of day. Then each
	// such text counts, however many others there are.
	WithDate, WithClock bool
	// Values is the number of texts that are not empty, and Times that of the times among them.
	Values, Times int
}

// Add counts a text, and returns its TimeForm; "" unless it counts as a time.
func (c *TimeCount) Add(text []byte) (form string) {
	if len(text) == 0 {
		return ""
	}
	c.Values++
	if form = TimeForm(text); form == "" || !c.counts(text) {
		return ""
	}
	c.Times++
	return form
}

// counts reports whether a text with the form of a time is likely to be one.
func (c *TimeCount) counts(text []byte) bool {
	if IsClock(text) {
		return c.WithClock || !c.WithDate
	}
	mayBeVersion := len(text) <= len("10.11.12") && bytes.IndexByte(text, '/') < 0
	return c.WithDate || (!c.WithClock && !mayBeVersion)
}

// HasTimes reports whether the times decide the order. A few among other texts do not.
func (c *TimeCount) HasTimes() bool { return c.WithDate || c.WithClock || 2*c.Times >= c.Values }
