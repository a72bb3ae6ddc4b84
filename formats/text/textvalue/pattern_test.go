package textvalue

import "testing"

func TestNumbersBetweenSeparatorsMayLackAZero(t *testing.T) {
	for _, c := range []struct {
		pattern, text string
		fits          bool
	}{
		{"%m/%d/%Y", "3/7/2024", true},
		{"%m/%d/%Y", "03/07/2024", true},
		{"%m/%d/%Y", "003/7/2024", false},
		{"%-m/%-d/%Y", "3/7/2024", true},
		{"%F %T", "2024-03-07 9:5:1", true},
		{"%d%b%Y", "7Mar2024", true},
		{"%Y%m%d", "2024111", false},
		{"%Y%m%d %H", "20240111 9", true},
		{"%d.%m.%y", "7.3.4", false},
		{"MM/dd/yyyy", "3/7/2024", false},
	} {
		p, err := NewPattern(c.pattern)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, fits := p.Match([]byte(c.text)); fits != c.fits {
			t.Errorf("%s, %s: fits %t, want %t", c.pattern, c.text, fits, c.fits)
		}
	}
}

func TestAnExampleShowsTheOrderOfAPattern(t *testing.T) {
	for _, c := range []struct{ pattern, date, whole string }{
		{"M/d/RR[ H:mm[:ss]]", "12/31/99", "12/31/99 23:45:50"},
		{"RR/M/d", "99/12/31", "99/12/31"},
		{"%d %b %Y", "31 Dec 1999", "31 Dec 1999"},
		{"d/M/yyyy h:mm[:ss] a", "31/12/1999 11:45 PM", "31/12/1999 11:45:50 PM"},
		{"of a later version", "of a later version", "of a later version"},
	} {
		if date, whole := Example(c.pattern, false), Example(c.pattern, true); date != c.date || whole != c.whole {
			t.Errorf("%s: got %q and %q, want %q and %q", c.pattern, date, whole, c.date, c.whole)
		}
	}
}
