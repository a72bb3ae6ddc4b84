package textvalue

import "testing"

func TestNumbersBetweenSeparatorsMayLackAZero(t *testing.T) {
	for _, c := range []struct {
		pattern, text    string
		fits, lacksZeros bool
	}{
		{"%m/%d/%Y", "3/7/2024", true, true},
		{"%m/%d/%Y", "03/07/2024", true, false},
		{"%m/%d/%Y", "003/7/2024", false, false},
		{"%-m/%-d/%Y", "3/7/2024", true, false},
		{"%F %T", "2024-03-07 9:5:1", true, true},
		{"%d%b%Y", "7Mar2024", true, true},
		{"%Y%m%d", "2024111", false, false},
		{"%Y%m%d %H", "20240111 9", true, true},
		{"%d.%m.%y", "7.3.4", false, false},
		{"MM/dd/yyyy", "3/7/2024", false, false},
	} {
		p, err := NewPattern(c.pattern)
		if err != nil {
			t.Fatal(err)
		}
		_, _, fits := p.Match([]byte(c.text))
		if lacks := p.LacksZeros([]byte(c.text)); fits != c.fits || lacks != c.lacksZeros {
			t.Errorf("%s, %s: fits %t and lacks zeros %t, want %t and %t", c.pattern, c.text, fits, lacks, c.fits,
				c.lacksZeros)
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
