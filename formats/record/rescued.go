package record

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/model"
)

// Rescued collects the texts of one record that do not fit, for the column model.RescuedColumn.
type Rescued struct {
	object []byte         // without its closing brace
	names  map[string]int // how often each was added
	texts  int64
}

// RescuedField returns the position of model.RescuedColumn in a schema; -1 if the policy does not use it.
func RescuedField(sc *arrow.Schema, policy model.OnBadRecord) (int, error) {
	if policy != model.BadRecordRescue {
		return -1, nil
	}
	i := slices.IndexFunc(sc.Fields(), func(f arrow.Field) bool { return f.Name == model.RescuedColumn })
	if i < 0 {
		return i, model.Failf(model.ReasonUser,
			"on_bad_record: rescue needs the column %s, which these rows cannot get: use skip or null", model.RescuedColumn)
	}
	return i, nil
}

// Add adds the text of a column. A second text of the same column gets the name "column (2)".
func (r *Rescued) Add(column string, text []byte) {
	separator := byte(',')
	if r.texts == 0 {
		separator = '{'
		r.object = r.object[:0]
		r.names = map[string]int{}
	}
	r.texts++
	r.names[column]++
	if n := r.names[column]; n > 1 {
		column = fmt.Sprintf("%s (%d)", column, n)
	}
	r.object = appendString(append(r.object, separator), []byte(column))
	r.object = appendString(append(r.object, ':'), text)
}

// Take counts the texts that were added, and returns them as a JSON object, which is valid until the next Add; nil if
// there are none.
func (r *Rescued) Take(seen *Counts) []byte {
	if r.texts == 0 {
		return nil
	}
	seen.RescuedRecords++
	seen.RescuedValues += r.texts
	r.texts = 0
	return append(r.object, '}')
}

// appendString appends a JSON string. JSON has no form for a byte that is not UTF-8, so it becomes a text such as \xe4.
func appendString(dst, text []byte) []byte {
	dst = append(dst, '"')
	for len(text) > 0 {
		c, n := utf8.DecodeRune(text)
		switch {
		case c == utf8.RuneError && n == 1:
			dst = fmt.Appendf(dst, `\\x%02x`, text[0])
		case c == '"' || c == '\\':
			dst = append(dst, '\\', text[0])
		case c < ' ':
			dst = fmt.Appendf(dst, `\u%04x`, c)
		default:
			dst = append(dst, text[:n]...)
		}
		text = text[n:]
	}
	return append(dst, '"')
}
