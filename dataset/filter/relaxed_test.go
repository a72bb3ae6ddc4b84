package filter

import (
	"reflect"
	"testing"
)

func TestRelaxedKeepsOnlyWhatSomeColumnsDecide(t *testing.T) {
	for text, want := range map[string]string{
		"day = 1":                                  "day = 1",
		"id = 1":                                   "",
		"day.hour = 1":                             "",
		"id = 1 and day = 1":                       "day = 1",
		"id = 1 or day = 1":                        "",
		"not (id = 1 and day = 1)":                 "",
		"not (day = 1 or id = 1)":                  "not day = 1",
		"(day = 1 and id = 1) or day = 2":          "day = 1 or day = 2",
		"not (not (day = 1 and id = 1) or id = 2)": "not (not day = 1)",
	} {
		e, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		got := e.Relaxed([]string{"day"})
		wanted, _ := Parse(want)
		if (got == nil) != (want == "") || (got != nil && !reflect.DeepEqual(got.root, wanted.root)) {
			t.Errorf("%s is not relaxed to %q", text, want)
		}
	}
}
