package csv

import (
	"strings"
)

// A file whose header has no delimiter has one column, such as a list of names written as `Miller, Anna`. The commas
// are text.

// single states whether a file has one column, and by which evidence.
type single byte

const (
	singleNo    single = iota
	singleName         // only the header has a delimiter, as in "amount, EUR"
	singleClear        // no value of the sample has a delimiter; later ones can have some
	singleTexts        // values have delimiters, in varying numbers or followed by a space
	singleRows         // the values look like the rows of a table below a title
)

// single decides whether the table that begins after the given number of lines has one column.
func (d *division) single(above int, whole bool) single {
	first := 0
	for first < len(d.records) && (d.records[first].line < above || len(d.records[first].text) == 0) {
		first++
	}
	if first == len(d.records) {
		return singleNo
	}
	if d.onlyHeader(first) {
		return singleName
	}
	h := d.records[first].cells
	oneName := len(h) == 1 && (h[0].quoted || !strings.ContainsAny(h[0].text, ",;\t|"))
	if !oneName {
		return singleNo
	}
	first++
	separated := first < len(d.records) && len(d.records[first].text) == 0
	divided, equal := false, true
	for _, r := range d.records[first:] {
		for _, c := range r.cells[1:] {
			divided = divided || c.text != "" // else the rows only end with delimiters
		}
		equal = equal && (len(r.text) == 0 || len(r.cells) == d.fields)
	}
	switch {
	case !divided && (whole || d.fields != 1):
		return singleNo
	case !divided:
		return singleClear
	case equal && (d.trim == trimNone || separated):
		return singleRows
	}
	return singleTexts
}

// onlyHeader reports whether a record has a space after each delimiter, and no record below it has a delimiter.
func (d *division) onlyHeader(first int) bool {
	h := string(d.records[first].text)
	delimiter := string([]byte{d.delimiter})
	if len(d.records[first].cells) == 1 || first+1 == len(d.records) ||
		strings.Count(h, delimiter) != strings.Count(h, delimiter+" ") {
		return false
	}
	for _, r := range d.records[first+1:] {
		if len(r.cells) != 1 {
			return false
		}
	}
	return true
}

// oneColumn makes l the layout of a text with one column.
func (l *layout) oneColumn(b []byte, whole bool, g given) {
	cr := l.cr
	l.dialect = g.layout.dialect
	l.cr = cr
	l.delimiter = l.lineEnd() // which no field without quotes contains
	found := false
	for _, q := range l.quotings(b, g) {
		try := *l
		try.quote, try.escape = q[0], q[1]
		d := try.divide(b, whole)
		singleQuote := q[0] == '\''
		if d.problems > 0 || (singleQuote && !d.quotesMatter()) || (!singleQuote && found) {
			continue
		}
		found = true
		l.dialect = try.dialect
	}
}
