package csv

import (
	"fmt"
	"strings"
)

// otherDelimiter returns the delimiter of a text that plainly lacks the one of the options: that one divides no record,
// and another one divides all of them alike. It returns "" for any other text.
func otherDelimiter(text string, whole bool, g given) string {
	if g.layout.delimiter == g.layout.lineEnd() { // the options state that there is one column
		return ""
	}
	if first, _, _ := strings.Cut(text, "\n"); strings.IndexByte(first, g.layout.delimiter) >= 0 {
		return ""
	}
	if g.layout.divide([]byte(text), whole).fields > 1 {
		return ""
	}
	g.delimiter, g.layout.delimiter = false, ','
	free := sniff([]byte(text), whole, g)
	if d := free.divide([]byte(text), whole); free.log || d.fields < 2 || !d.consistent() {
		return ""
	}
	return string([]byte{free.delimiter})
}

// describeLacked returns the warning for a file with another delimiter than the options state; "" if it has none.
func (s *sample) describeLacked(file string) string {
	if s.otherDelimiter == "" || len(s.names) != 1 {
		return ""
	}
	return fmt.Sprintf("%s has the delimiter %q and not %q, so each line is read as one field: leave --csv-delimiter out",
		file, s.otherDelimiter, s.options.Delimiter)
}
