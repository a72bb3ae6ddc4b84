package textvalue

import (
	"errors"
	"testing"
	"time"
)

func TestCountsAreExactOrRefused(t *testing.T) {
	for _, c := range []struct {
		text       string
		unit, tick time.Duration
		ofDay      bool
		want       int64
		err        error
	}{
		{"1714557600000", time.Millisecond, time.Microsecond, false, 1714557600000000, nil},
		{"-1.5", time.Second, time.Millisecond, false, -1500, nil},
		{"1.7145576e+09", time.Second, time.Second, false, 1714557600, nil},
		{"86400000", time.Millisecond, oneDay, false, 1, nil},
		{"86400001", time.Millisecond, oneDay, false, 0, errTimeOfDay},
		{"1001", time.Nanosecond, time.Microsecond, false, 0, errMicros},
		{"0.0001", time.Second, time.Millisecond, false, 0, errMillis},
		{"1714557600000000", time.Millisecond, time.Microsecond, false, 0, errYears},
		{"9223372036854775807", time.Second, time.Nanosecond, false, 0, errRange},
		{"-1", time.Millisecond, time.Microsecond, true, 0, errNotOfDay},
	} {
		got, number, err := NewCounts(c.unit, c.tick, c.ofDay).Parse([]byte(c.text))
		if got != c.want || !number || !errors.Is(err, c.err) {
			t.Errorf("%s in %v: got %d, %t, %v; want %d, %v", c.text, c.unit, got, number, err, c.want, c.err)
		}
	}
}
