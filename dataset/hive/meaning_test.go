package hive

import "testing"

func TestSpellingsOfOneValueHaveOneMeaning(t *testing.T) {
	seen := map[string]string{}
	for _, same := range [][]string{
		{"10", "010", "+10", "10.0", "10.", "1e1", "1.0E+1"}, {"8"}, {"0", "00", "0.0"}, {"-0.0"}, {"0.5", ".50"},
		{"9007199254740993"}, {"9007199254740992"}, {"true", "True"}, {"NaN", "nan"}, {"", "NULL"}, {"0x10"}, {"1e1000"},
		{"2024-05-01", "2024-05-01 00:00:00.000", "2024-05-01T00:00:00Z", "2024-05-01 02:00:00+02"},
		{"2024-05-01 00:00:00.000000001"}, {"10:00:00", "10:00:00.000000"}, {"Rome"}, {"rome"},
	} {
		_, want := Meaning(same[0])
		if other, twice := seen[want]; twice {
			t.Errorf("%q and %q both mean %q, want different values", other, same[0], want)
		}
		seen[want] = same[0]
		for _, text := range same[1:] {
			if _, got := Meaning(text); got != want {
				t.Errorf("%q means %q, want %q", text, got, want)
			}
		}
	}
}
