package losers

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
)

// A single text does not show how versions are ordered: 0099 can be a number, or a position in a log next to 009a. So a
// search compares bytes, and describes what it has seen. If that needs another order, the caller searches again.

// Order is the way in which the texts of a column of Key.NewestBy are compared.
type Order int

// The orders. In the last two, words such as NULL are as old as null.
const (
	ByBytes Order = iota
	ByNumber
	ByTime
)

// TextOrders state how the columns of Key.NewestBy are compared. The zero value compares bytes.
type TextOrders struct {
	Columns map[string]Order `json:"columns,omitempty"`
	// DateFormat and TimestampFormat are the options of the job.
	DateFormat      string `json:"date_format,omitempty"`
	TimestampFormat string `json:"timestamp_format,omitempty"`
}

// apply gives columns their orders.
func (o *TextOrders) apply(columns []column) error {
	if len(o.Columns) == 0 {
		return nil
	}
	times, err := textinfer.NewTimeReader(o.DateFormat, o.TimestampFormat)
	if err != nil {
		return model.AsFailure(err, model.ReasonUser)
	}
	for i := range columns {
		columns[i].order, columns[i].times = o.Columns[columns[i].name], times
	}
	return nil
}

// Texts describes the values of a column of Key.NewestBy whose values are bytes.
type Texts struct {
	// Form is what the values that begin like 2024-05-01 have in common, such as the digits and the zone of their times.
	Form string `json:"form,omitempty"`
	// Unsorted reports that some values are times whose bytes can have another order.
	Unsorted bool `json:"unsorted,omitempty"`
	// Dotted reports a value such as 10.11.12, which is a date unless other values show it to be a version.
	Dotted bool `json:"dotted,omitempty"`
	// Digits is the length of the numbers, up to a point; 0 if there are none. Ragged reports that the lengths differ.
	Digits int  `json:"digits,omitempty"`
	Ragged bool `json:"ragged,omitempty"`
	// NullWords reports a value such as NULL.
	NullWords bool `json:"null_words,omitempty"`
	// Preimage reports that a row is the state before an update in Delta's change feed. It sorts after the update.
	Preimage bool `json:"preimage,omitempty"`
}

// Order returns the order that the values need. It is ByBytes wherever that gives the same result.
func (t *Texts) Order() Order {
	hasNumbers := t.Digits > 0
	switch {
	case t.Unsorted, t.Dotted && !hasNumbers, t.Form != "" && (hasNumbers || t.NullWords):
		return ByTime
	case t.Ragged, hasNumbers && (t.NullWords || t.Dotted):
		return ByNumber
	}
	return ByBytes
}

// appendForm appends a value with zeros for the digits of its date and time. A zone stays as it is. A fraction at the
// end is left out, because its length does not change the order.
func appendForm(form, value []byte) []byte {
	end := min(len(value), len("2006-01-02 15:04:05"))
	if rest := value[end:]; len(rest) > 0 && (rest[0] == '.' || rest[0] == ',') {
		if zone := bytes.TrimLeft(rest[1:], "0123456789"); len(zone) == 0 {
			value = value[:end]
		} else {
			end = len(value) - len(zone)
		}
	}
	for _, c := range value[:end] {
		if c >= '0' && c <= '9' {
			c = '0'
		}
		form = append(form, c)
	}
	return append(form, value[end:]...)
}

func (t *Texts) addBatch(v *values) {
	var form []byte
	for row := 0; row < v.vec.Rows && v.form.bytes; row++ {
		if !v.mayBeNull || !v.isNull(row) {
			form = t.add(v.vec.Values.At(row), form)
		}
	}
}

// add adds a value. It uses a buffer, and returns it.
func (t *Texts) add(value, buffer []byte) []byte {
	const day = len("2006-01-02")
	switch digits := wholeDigits(value); {
	case textvalue.BeginsWithDay(value):
		// Names such as 2024-05-01_b.csv are no times.
		if len(value) > day && (len(value) < day+2 || (value[day] != ' ' && value[day] != 'T') || value[day+1]-'0' > 9) {
			break
		}
		if buffer = appendForm(buffer[:0], value); string(buffer) != t.Form {
			t.addForm(string(buffer))
		}
	case textinfer.HasOtherDateForm(value):
		dotted := digits > 0 && len(value) == len("10.11.12") && value[2] == '.' && value[5] == '.'
		t.Dotted, t.Unsorted = t.Dotted || dotted, t.Unsorted || !dotted
	case digits > 0:
		t.addDigits(digits)
	case string(value) == "update_preimage":
		t.Preimage = true
	case len(value) > 0 && isNullWord(value):
		t.NullWords = true
	}
	return buffer
}

func isNullWord(value []byte) bool {
	return len(value) <= len("#DIV/0!") && textinfer.MeansNull(string(value))
}

// wholeDigits returns the number of digits of a number, up to a point; 0 for other texts.
func wholeDigits(value []byte) int {
	n := 0
	for n < len(value) && value[n]-'0' <= 9 {
		n++
	}
	if n < len(value) && value[n] != '.' {
		return 0
	}
	return n
}

func (t *Texts) addForm(form string) {
	if t.Form == "" {
		t.Form = form
	}
	hasHalfDay := len(form) > 0 && form[len(form)-1]|0x20 == 'm'
	t.Unsorted = t.Unsorted || hasHalfDay || (form != "" && form != t.Form)
}

func (t *Texts) addDigits(n int) {
	if t.Digits == 0 {
		t.Digits = n
	}
	t.Ragged = t.Ragged || (n != 0 && n != t.Digits)
}

// merge adds the values of an item. Stored rows cannot be left out any more, so their preimages do not count.
func (t *Texts) merge(o Texts, of side) {
	t.addForm(o.Form)
	t.addDigits(o.Digits)
	t.Unsorted = t.Unsorted || o.Unsorted
	t.Dotted = t.Dotted || o.Dotted
	t.Ragged = t.Ragged || o.Ragged
	t.NullWords = t.NullWords || o.NullWords
	t.Preimage = t.Preimage || (o.Preimage && of == builds)
}

// appendOrdered appends bytes that sort as a text does in the order of its column. It appends none for the oldest.
func (c *column) appendOrdered(dst, value []byte) ([]byte, error) {
	if isNullWord(value) || bytes.HasPrefix(value, []byte("0000-00-00")) {
		return dst, nil
	}
	if c.order == ByNumber {
		digits := wholeDigits(value)
		if digits == 0 {
			return append(dst, value...), nil
		}
		zeros := digits - len(bytes.TrimLeft(value[:digits], "0"))
		dst = binary.BigEndian.AppendUint32(append(dst, '0'), uint32(digits-zeros))
		return append(dst, value[zeros:]...), nil
	}
	t, err := c.times.Read(value)
	switch {
	case errors.Is(err, textinfer.ErrNoTime):
		return dst, model.Failf(model.ReasonUser, "newest_by: column %q has times in several forms, and %q is in no "+
			"known form, so it is not clear which row is the newest: correct the value, or state its form with "+
			"--timestamp-format", c.name, model.Value(brief.Value(value)))
	case err != nil:
		return dst, model.Failf(model.ReasonUser, "newest_by: column %q has texts such as %q, which do not show what "+
			"date they are: state their form with %s", c.name, model.Value(brief.Value(value)),
			textinfer.PatternAdvice(string(value)))
	}
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.Seconds)^1<<63)
	return binary.BigEndian.AppendUint32(dst, uint32(t.Nanos)), nil
}
