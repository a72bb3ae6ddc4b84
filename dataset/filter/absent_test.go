package filter

import (
	"strings"
	"testing"
)

func TestAnAbsentColumnSelectsNoRow(t *testing.T) {
	for text, want := range map[string]string{
		"a is null":                         "a is not null",
		`id = 1 or "a".b IS NULL`:           `id = 1 or "a".b IS not NULL`,
		"not (a is NOT null and id = 1)":    "not (a is null and id = 1)",
		"a is null and not not b is null":   "a is not null and not not b is not null",
		"a is not null or not b is null":    "a is not null or not b is null",
		"id is null or a = 'a is null'":     "id is null or a = 'a is null'",
		"not (id = 1 or not (a is null))  ": "not (id = 1 or not (a is not null))",
	} {
		if got := strings.Join(strings.Fields(DespiteAbsent(text, []string{"a", "b"})), " "); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
