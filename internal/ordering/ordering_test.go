package ordering

import (
	"strings"
	"testing"
)

func TestOrder(t *testing.T) {
	for lists, want := range map[string]string{
		"cab":       "cab",
		"cab cab":   "cab",
		"cb cab":    "cab",
		"ab ca":     "cab",
		"a ca ab b": "cab",
		"ab ba":     "",
		"ab bc ca":  "",
		"ab ac":     "",
		"ab c":      "",
	} {
		var s Set
		for list := range strings.FieldsSeq(lists) {
			s.AddList(strings.Split(list, ""))
		}
		if order, ok := s.Order(); strings.Join(order, "") != want || ok != (want != "") {
			t.Errorf("%s: got %v, %v; want %q", lists, order, ok, want)
		}
	}
}
