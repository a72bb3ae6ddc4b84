package textvalue

import (
	"bytes"
	"cmp"

	"github.com/sluice-engine/sluice/internal/civil"
)

// Time is a date or a timestamp of any range and precision, for comparisons. A date is its midnight, and a time without
// a zone counts as UTC.
type Time struct {
	Seconds int64 // since 1970
	Nanos   int
	Zoned   bool
	// Offset is the number of seconds by which the clock in the text is ahead of UTC.
	Offset int64
}

// Compare returns -1, 0 or 1 if t is before, at or after o.
func (t Time) Compare(o Time) int {
	return cmp.Or(cmp.Compare(t.Seconds, o.Seconds), cmp.Compare(t.Nanos, o.Nanos))
}

// ParseISO reads a date or a timestamp in ISO 8601.
func ParseISO(b []byte) (Time, bool) {
	var m moment
	if !parseStamp(b, &m) {
		return Time{}, false
	}
	return m.time(), true
}

// Time reads a date or a timestamp that has the form of the pattern.
func (p *Pattern) Time(b []byte) (Time, bool) {
	var m moment
	if !p.parse(b, &m) {
		return Time{}, false
	}
	return m.time(), true
}

func (m *moment) time() Time {
	return Time{Seconds: m.seconds(), Nanos: m.nano, Zoned: m.zoned, Offset: m.zone}
}

// seconds is the time since 1970, in UTC if there is a zone.
func (m *moment) seconds() int64 {
	return civil.Days(m.year, m.month, m.day)*secondsPerDay + int64(m.hour*3600+m.minute*60+m.second) - m.zone
}

// HasOffset reports whether a timestamp is written in another time zone than UTC. p is nil for ISO 8601.
func HasOffset(b []byte, p *Pattern) bool {
	var m moment
	if p != nil {
		return p.parse(trim(b), &m) && m.zone != 0
	}
	isUTC := bytes.HasSuffix(b, []byte("Z")) || bytes.HasSuffix(b, []byte("+00:00"))
	return !isUTC && parseStamp(trim(b), &m) && m.zone != 0
}

// BeginsWithDay reports whether a text begins like 2024-12-31. Such beginnings have the order of their bytes.
func BeginsWithDay(b []byte) bool {
	if len(b) < len("2024-12-31") || b[4] != '-' || b[7] != '-' {
		return false
	}
	return max(b[0]-'0', b[1]-'0', b[2]-'0', b[3]-'0', b[5]-'0', b[6]-'0', b[8]-'0', b[9]-'0') <= 9
}
