package losers

import (
	"strings"
	"testing"
)

func TestWhichTextsSortAsTheyAreMeant(t *testing.T) {
	for values, ordered := range map[string]bool{
		"2024-05-01,2025-01-31":                               true,
		"2024-05-01 08:00:00,2024-05-01 08:00:00.25":          true,
		"2024-05-01T08:00:00.100Z,2024-05-01T08:00:01.000Z":   true,
		"2024-05-01 08:00:00+02:00,2024-06-01 08:00:00+02:00": true,
		"delete,insert,update_postimage":                      true,
		"2024-05-01T08:00:00Z,2024-05-01T08:00:00.5Z":         false,
		"2024-05-01 08:00:00+02:00,2024-12-01 08:00:00+01:00": false,
		"2024-05-01 09:00:00,2024-05-01T08:00:00":             false,
		"2024-05-01 09:00:00 AM,2024-05-01 10:00:00 AM":       false,
		"2024-05-01 9:00:00":                                  false,
		"01.05.2024":                                          false,
		"8,9":                                                 false,
		"low,high":                                            false,
	} {
		var all Texts
		for value := range strings.SplitSeq(values, ",") {
			var one Texts
			one.addForm(string(appendForm(nil, []byte(value))))
			all.merge(one, builds)
		}
		if all.Unordered == ordered {
			t.Errorf("%s: got %+v", values, all)
		}
	}
}
