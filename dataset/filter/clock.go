package filter

import (
	"bytes"
	"cmp"
)

// clock is a time of day in a text. Spreadsheets write its hour without a zero, so by its characters 9:05:00 would be
// later than 17:00:00.
type clock struct {
	hour int
	// minute has two digits. rest follows them, such as ":30.5", and is ":00" if nothing does.
	minute, rest []byte
}

var noSeconds = []byte(":00")

// clockOf reads a text that begins like 9:05 or 17:00. It applies AM and PM.
func clockOf(text []byte) (c clock, ok bool) {
	hour, after, _ := bytes.Cut(text[:min(len(text), len("17:00"))], []byte(":"))
	if len(hour) == 0 || len(after) < 2 || !areDigits(hour) || !areDigits(after[:2]) {
		return c, false
	}
	for _, digit := range hour {
		c.hour = 10*c.hour + int(digit-'0')
	}
	c.minute, c.rest = after[:2], text[len(hour)+len(":00"):]
	if end := len(c.rest) - len("PM"); end >= 0 && c.hour <= 12 {
		switch half := c.rest[end:]; {
		case bytes.EqualFold(half, []byte("AM")):
			c.hour, c.rest = c.hour%12, bytes.TrimSpace(c.rest[:end])
		case bytes.EqualFold(half, []byte("PM")):
			c.hour, c.rest = c.hour%12+12, bytes.TrimSpace(c.rest[:end])
		}
	}
	if len(c.rest) == 0 {
		c.rest = noSeconds
	}
	return c, c.rest[0]-'0' > 9
}

func areDigits(text []byte) bool { return len(bytes.TrimLeft(text, "0123456789")) == 0 }

// compareClock is compare for a bound that is a time of day. Other texts are compared by their characters.
func (b *timeBound) compareClock(value []byte) int {
	c, ok := clockOf(value)
	if !ok {
		return cmp.Compare(string(value), b.text)
	}
	return cmp.Or(cmp.Compare(c.hour, b.clock.hour), bytes.Compare(c.minute, b.clock.minute),
		bytes.Compare(c.rest, b.clock.rest))
}
