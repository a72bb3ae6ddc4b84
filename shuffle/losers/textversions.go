package losers

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
)

// A single text does not show how versions are ordered: 0099 can be a number, or a position in a log next to 009a. So a
// search compares bytes, and describes what it has seen. If that needs another order, the caller searches again.

// Order is the way in which the texts of a column of Key.NewestBy are compared.
type Order int

// The orders. In all but the first, words such as NULL are as old as null.
const (
	ByBytes    Order = iota
	ByRuns           // each run of digits by its value: 3.9 is less than 3.10
	ByDecimals       // the same, but 3.10 is less than 3.9
	ByWords          // each word as one number, whose digits include letters: 19 is less than 1a
	ByYear           // by a year at the end, and then ByRuns
	ByTime
)

// TextOrders state how the columns of Key.NewestBy are compared. The zero value compares bytes.
type TextOrders struct {
	Columns map[string]Order `json:"columns,omitempty"`
	// Others has the columns with a second order that is as plausible; see Texts.Undecided.
	Others map[string]Order `json:"-"`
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

// tryOtherOrders sets Texts.Undecided in the result of the search.
func (s *Search) tryOtherOrders(ctx context.Context, result *Result) error {
	for k, name := range s.key.NewestBy {
		if other, ok := s.key.Orders.Others[name]; ok {
			same, err := s.keepsSameRows(ctx, result, name, other)
			if err != nil {
				return err
			}
			result.Versions[k].Undecided = !same
		}
	}
	return nil
}

// keepsSameRows repeats the search with another order for a column, and reports whether the same rows lose.
func (s *Search) keepsSameRows(ctx context.Context, result *Result, column string, order Order) (_ bool, err error) {
	key := s.key
	key.Orders.Columns, key.Orders.Others = maps.Clone(key.Orders.Columns), nil
	key.Orders.Columns[column] = order
	again := Begin(s.o, key, s.rule)
	defer func() { err = errors.Join(err, again.Close()) }()
	for _, r := range s.added.news {
		if err := again.AddNew(ctx, r); err != nil {
			return false, err
		}
	}
	for _, r := range s.added.stored {
		if err := again.AddStored(ctx, r); err != nil {
			return false, err
		}
	}
	other, err := again.Resolve(ctx)
	if err != nil {
		return false, err
	}
	agree := func(a, b Chunk) bool { return a.Agrees(&b) }
	return slices.EqualFunc(result.New, other.New, agree) && slices.EqualFunc(result.Stored, other.Stored, agree), nil
}

// Texts describes the values of a column of Key.NewestBy whose values are bytes.
type Texts struct {
	// Form is what the values that begin like 2024-05-01 have in common, such as the digits and the zone of their times.
	Form string `json:"form,omitempty"`
	// Unsorted reports that some values are times whose bytes can have another order.
	Unsorted bool `json:"unsorted,omitempty"`
	// Dotted reports a value such as 10.11.12, which is a date unless other values show it to be a version.
	Dotted bool `json:"dotted,omitempty"`
	// Numbers reports a value that is a number, up to a point.
	Numbers bool `json:"numbers,omitempty"`
	// Shapes describe the values that are no times.
	Shapes shapes `json:"shapes,omitzero"`
	// NullWords reports a value such as NULL.
	NullWords bool `json:"null_words,omitempty"`
	// Preimage reports that a row is the state before an update in Delta's change feed. It sorts after the update.
	Preimage bool `json:"preimage,omitempty"`
	// Undecided reports that other rows would win with the order in TextOrders.Others.
	Undecided bool `json:"-"`
}

// Orders returns the order that the values need. It is ByBytes wherever that is known to give the same result. If the
// values can be read in two ways, other is the second order; otherwise it equals the first.
func (t *Texts) Orders() (likely, other Order) {
	hasOthers := t.Numbers || t.NullWords || t.Shapes.has(hasYearLast)
	if t.Unsorted || (t.Dotted && !t.Numbers) || (t.Form != "" && hasOthers) {
		return ByTime, ByTime
	}
	return t.Shapes.orders(t.NullWords)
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
	switch digits := endOfDigits(value, 0); {
	case digits > 0 && digits == len(value): // the most frequent versions need no closer look
		t.Numbers = true
		t.Shapes.addNumber(digits)
	case textvalue.BeginsWithDay(value):
		// Names such as 2024-05-01_b.csv are no times.
		if len(value) > day && (len(value) < day+2 || (value[day] != ' ' && value[day] != 'T') || value[day+1]-'0' > 9) {
			t.Shapes.add(value)
			break
		}
		if buffer = appendForm(buffer[:0], value); string(buffer) != t.Form {
			t.addForm(string(buffer))
		}
	case textinfer.HasOtherDateForm(value):
		dotted := digits > 0 && len(value) == len("10.11.12") && value[2] == '.' && value[5] == '.'
		t.Dotted, t.Unsorted = t.Dotted || dotted, t.Unsorted || !dotted
		t.Shapes.add(value)
	case string(value) == "update_preimage":
		t.Preimage = true
	case len(value) > 0 && isNullWord(value):
		t.NullWords = true
	default:
		t.Numbers = t.Numbers || (digits > 0 && value[digits] == '.')
		t.Shapes.add(value)
	}
	return buffer
}

func isNullWord(value []byte) bool {
	return len(value) <= len("#DIV/0!") && textinfer.MeansNull(string(value))
}

func (t *Texts) addForm(form string) {
	if t.Form == "" {
		t.Form = form
	}
	hasHalfDay := len(form) > 0 && form[len(form)-1]|0x20 == 'm'
	t.Unsorted = t.Unsorted || hasHalfDay || (form != "" && form != t.Form)
}

// merge adds the values of an item. Stored rows cannot be left out any more, so their preimages do not count.
func (t *Texts) merge(o Texts, of side) {
	t.addForm(o.Form)
	t.Shapes.merge(&o.Shapes)
	t.Unsorted = t.Unsorted || o.Unsorted
	t.Dotted = t.Dotted || o.Dotted
	t.Numbers = t.Numbers || o.Numbers
	t.NullWords = t.NullWords || o.NullWords
	t.Preimage = t.Preimage || (o.Preimage && of == builds)
}

// appendOrdered appends bytes that sort as a text does in the order of its column. It appends none for the oldest.
func (c *column) appendOrdered(dst, value []byte) ([]byte, error) {
	if isNullWord(value) || bytes.HasPrefix(value, []byte("0000-00-00")) {
		return dst, nil
	}
	switch c.order {
	case ByTime:
		return c.appendTime(dst, value)
	case ByYear:
		_, year, _ := cutLastYear(value)
		return appendByNumbers(appendNumber(dst, year), value, ByRuns), nil
	default:
		return appendByNumbers(dst, value, c.order), nil
	}
}

func (c *column) appendTime(dst, value []byte) ([]byte, error) {
	t, err := c.times.Read(value)
	if err != nil && endOfDigits(value, 0) < len(value) { // a number among times is more likely a counter
		if first, isMonth := textinfer.FirstDay(value); isMonth {
			t, err = first, nil
		}
	}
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
