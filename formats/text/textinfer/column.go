// Package textinfer finds the types of columns from a sample of their texts.
//
// A column has a type only if every value of the sample prints back unchanged; otherwise it is text, which loses
// nothing. The forms of the values are collected as a set, so that the result depends neither on the order of the
// values nor on how the sample was divided. Only the order of fields does.
package textinfer

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/quote"
)

// seen is the set of forms that the values of a column have: the forms of textvalue, and the following ones.
type seen uint32

const (
	sawObject seen = 1 << (iota + textvalue.NumForms)
	sawList
	sawString  // a JSON string that is no date or timestamp
	sawRaw     // a JSON number that no type holds
	sawBool    // a JSON boolean
	sawTooFar  // a timestamp outside the range of nanoseconds in 64 bits
	sawJSONBig // a JSON number beyond 64 bits, of at most 38 digits
)

// anyBoolean is the forms of true and false. They can be mixed, because a column of booleans accepts each of them from
// a later file.
const anyBoolean = seen(1<<textvalue.FormBool | 1<<textvalue.FormBoolName | 1<<textvalue.FormBoolCaps)

// anyTime is the forms of dates and timestamps.
const anyTime = seen(1<<textvalue.FormDate | 1<<textvalue.FormLocal | 1<<textvalue.FormLocalNano |
	1<<textvalue.FormUTC | 1<<textvalue.FormUTCNano)

func form(f textvalue.Form) seen { return 1 << f }

// Column collects the forms of the values of a column. The zero value is a column without values.
type Column struct {
	seen   seen
	fields fields  // of objects
	elem   *Column // of lists
	// example is a text that made the column one of texts: the shortest, of these the first in order.
	example string
	digits  digits
	// offset is set by a time in another zone than UTC.
	offset bool
	// jsonNumber is set by a number of JSON. The forms do not show it, because CSV has the same.
	jsonNumber bool
}

// fields are the fields of objects, in the order of their first occurrence.
type fields struct {
	names  []string
	byName map[string]*Column
	// values merges the values of all fields, once there are too many fields for a struct.
	values *Column
}

// maxStructFields is the number of different field names above which objects are maps, because the names are then data.
const maxStructFields = 200

func (c *Column) add(k textvalue.Form, b []byte, f *textvalue.Formats) {
	c.seen |= form(k)
	if (k == textvalue.FormUTC || k == textvalue.FormUTCNano) && !c.offset {
		var p *textvalue.Pattern
		if f != nil {
			p = f.Timestamp
		}
		c.offset = textvalue.HasOffset(b, p)
	}
	switch k {
	case textvalue.FormText, textvalue.FormBig, textvalue.FormLong:
		c.offerExample(b)
	case textvalue.FormInt, textvalue.FormFloat, textvalue.FormRounded, textvalue.FormNaN:
		c.digits.add(b)
	case textvalue.FormLocal, textvalue.FormUTC:
		if c.seen&sawTooFar == 0 && !textvalue.HasNanoRange(b, f) {
			c.seen |= sawTooFar
		}
	}
}

// isBetterExample reports whether b replaces the example of a column. The shortest text is preferred, and of texts
// with equal length the first in order, so that the example does not depend on the order of the values.
func isBetterExample(b []byte, example string) bool {
	return example == "" || len(b) < len(example) || (len(b) == len(example) && string(b) < example)
}

func (c *Column) offerExample(b []byte) {
	if isBetterExample(b, c.example) {
		c.example = record.Shorten(b)
	}
}

// AddString adds a JSON string. Numbers in strings stay strings.
func (c *Column) AddString(b []byte, f *textvalue.Formats) {
	k := textvalue.FormText
	switch string(b) {
	case "":
	case "NaN", "Infinity", "-Infinity": // JSON has no other way to write them
		k = textvalue.FormNaN
	default:
		k = textvalue.ClassifyTime(b, f)
	}
	if k == textvalue.FormText {
		c.seen |= sawString
		return
	}
	c.add(k, b, f)
}

// AddNumber adds a JSON number as it is written.
func (c *Column) AddNumber(b []byte) {
	c.jsonNumber = true
	if last := b[len(b)-1]; last == 'N' || last == 'y' {
		c.add(textvalue.FormNaN, b, nil)
		return
	}
	switch k := textvalue.ClassifyNumber(b); {
	case k == textvalue.FormBig && len(b) <= 38:
		c.seen |= sawJSONBig
	case k == textvalue.FormBig, k == textvalue.FormText && string(b) != "-0":
		c.seen |= sawRaw
		c.offerExample(b)
	case k == textvalue.FormText:
		c.seen |= form(textvalue.FormFloat) // -0
	default:
		c.add(k, b, nil)
	}
}

// AddBool adds a JSON boolean.
func (c *Column) AddBool() { c.seen |= sawBool }

// List adds a JSON list and returns the column of its elements.
func (c *Column) List() *Column {
	c.seen |= sawList
	if c.elem == nil {
		c.elem = &Column{}
	}
	return c.elem
}

// Object adds a JSON object. Its fields are added by Field.
func (c *Column) Object() { c.seen |= sawObject }

// Field returns the column of a field of the objects.
func (c *Column) Field(name []byte) *Column { return c.fields.get(string(name), maxStructFields) }

func (f *fields) get(name string, limit int) *Column {
	if f.values != nil {
		return f.values
	}
	if c, ok := f.byName[name]; ok {
		return c
	}
	if limit > 0 && len(f.names) == limit {
		f.values = &Column{}
		for _, n := range f.names {
			f.values.Merge(f.byName[n])
		}
		f.names, f.byName = nil, nil
		return f.values
	}
	if f.byName == nil {
		f.byName = map[string]*Column{}
	}
	c := &Column{}
	f.byName[name] = c
	f.names = append(f.names, name)
	return c
}

// Merge adds the values of another column. The two may share memory afterwards.
func (c *Column) Merge(o *Column) {
	c.seen |= o.seen
	c.offset = c.offset || o.offset
	c.jsonNumber = c.jsonNumber || o.jsonNumber
	if o.example != "" {
		c.offerExample([]byte(o.example))
	}
	c.digits.merge(o.digits)
	if o.elem != nil {
		if c.elem == nil {
			c.elem = &Column{}
		}
		c.elem.Merge(o.elem)
	}
	for _, n := range o.fields.names {
		c.fields.get(n, maxStructFields).Merge(o.fields.byName[n])
	}
	if o.fields.values != nil {
		c.collapse().Merge(o.fields.values)
	}
}

// collapse makes one column of all fields.
func (c *Column) collapse() *Column {
	if c.fields.values == nil {
		names, byName := c.fields.names, c.fields.byName
		c.fields = fields{values: &Column{}}
		for _, n := range names {
			c.fields.values.Merge(byName[n])
		}
	}
	return c.fields.values
}

// hasStructInMap reports whether a struct of several fields is located in the values of a map.
func (c *Column) hasStructInMap(inMap bool) bool {
	if c == nil {
		return false
	}
	for _, field := range c.fields.byName {
		if field.hasStructInMap(inMap) {
			return true
		}
	}
	return (inMap && len(c.fields.names) > 1) || c.elem.hasStructInMap(inMap) || c.fields.values.hasStructInMap(true)
}

// noValue is the note on a column without a value in the sample.
const noValue = "no value in the sample"

// Type returns the type of the column. If the column is text because no other type fits, the note has the reason.
func (c *Column) Type() (dt arrow.DataType, note string) {
	const (
		whole = seen(1<<textvalue.FormInt | 1<<textvalue.FormLong)
		real  = seen(1<<textvalue.FormInt | 1<<textvalue.FormFloat | 1<<textvalue.FormRounded | 1<<textvalue.FormNaN)
		local = seen(1<<textvalue.FormLocal | 1<<textvalue.FormDate)
		utc   = seen(1 << textvalue.FormUTC)
		nanoL = seen(1 << textvalue.FormLocalNano)
		nanoU = seen(1 << textvalue.FormUTCNano)
	)
	s := c.seen &^ sawTooFar
	only := func(set seen) bool { return s&^set == 0 }
	switch {
	case s == 0:
		return arrow.BinaryTypes.String, noValue
	case only(anyBoolean), s == sawBool:
		return arrow.FixedWidthTypes.Boolean, ""
	case only(whole):
		return arrow.PrimitiveTypes.Int64, ""
	case only(real) && s != form(textvalue.FormNaN):
		return arrow.PrimitiveTypes.Float64, ""
	case only(whole | sawJSONBig):
		return &arrow.Decimal128Type{Precision: 38}, ""
	case s == form(textvalue.FormDate):
		return arrow.FixedWidthTypes.Date32, ""
	case only(local):
		return &arrow.TimestampType{Unit: arrow.Microsecond}, ""
	case only(utc):
		return &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}, ""
	case only(local|nanoL) && c.seen&(sawTooFar|form(textvalue.FormDate)) == 0:
		return &arrow.TimestampType{Unit: arrow.Nanosecond}, ""
	case only(utc|nanoU) && c.seen&sawTooFar == 0:
		return &arrow.TimestampType{Unit: arrow.Nanosecond, TimeZone: "UTC"}, ""
	case s == sawList:
		elem, note := c.elem.Type()
		return arrow.ListOf(elem), note
	case s == sawObject:
		return c.object()
	}
	return arrow.BinaryTypes.String, c.textReason()
}

func (c *Column) object() (arrow.DataType, string) {
	if c.fields.values != nil {
		dt, note := c.fields.values.Type()
		return arrow.MapOf(arrow.BinaryTypes.String, dt), note
	}
	if len(c.fields.names) == 0 {
		return arrow.BinaryTypes.String, "objects without a field in the sample, kept as JSON"
	}
	notes := ""
	out := make([]arrow.Field, len(c.fields.names))
	for i, n := range c.fields.names {
		dt, note := c.fields.byName[n].Type()
		out[i] = arrow.Field{Name: n, Type: dt, Nullable: true}
		if note != "" && notes == "" {
			notes = fmt.Sprintf("%s: %s", n, note)
		}
	}
	return arrow.StructOf(out...), notes
}

// addBlank adds the fields of a column to Result.BlankFields.
func (c *Column) addBlank(r *Result, path string) {
	switch c.seen {
	case 0:
		r.BlankFields = append(r.BlankFields, path)
	case sawList:
		c.elem.addBlank(r, path)
	case sawObject:
		if len(c.fields.names) == 0 && c.fields.values == nil {
			r.BlankFields = append(r.BlankFields, path)
		}
		for _, n := range c.fields.names {
			c.fields.byName[n].addBlank(r, path+"."+n)
		}
	}
}

// kinds are the groups of forms that notes distinguish, with their names.
var kinds = []struct {
	seen seen
	name string
}{
	{anyBoolean | sawBool, "booleans"},
	{seen(1<<textvalue.FormInt|1<<textvalue.FormLong|1<<textvalue.FormFloat|1<<textvalue.FormRounded|
		1<<textvalue.FormNaN) | sawJSONBig, "numbers"},
	{seen(1 << textvalue.FormDate), "dates"},
	{seen(1<<textvalue.FormLocal | 1<<textvalue.FormLocalNano), "timestamps without a zone"},
	{seen(1<<textvalue.FormUTC | 1<<textvalue.FormUTCNano), "timestamps"},
	{sawObject, "objects"}, {sawList, "lists"}, {sawString, "strings"},
}

// textNote returns the note for the reason of Type. Users are told about a column of nothing but times, because they
// expect it to sort by time.
func (c *Column) textNote(name, reason string) Note {
	const zoned = seen(1<<textvalue.FormUTC | 1<<textvalue.FormUTCNano)
	if s := c.seen &^ sawTooFar; s&^anyTime != 0 || s&zoned == 0 || s&^zoned == 0 {
		return Note{Column: name, Text: reason}
	}
	return Note{Column: name, Tell: true, Text: fmt.Sprintf(
		"only some of its times have a zone; if the others are in UTC, use --type %s", quote.Word(name+"=timestamp"))}
}

// textReason returns the reason why a column is text. It is empty for a column that has only plain texts.
func (c *Column) textReason() string {
	var names []string
	for _, k := range kinds {
		if c.seen&k.seen != 0 {
			names = append(names, k.name)
		}
	}
	switch {
	case len(names) == 0 && c.seen&^(form(textvalue.FormBig)|sawRaw) == 0:
		return fmt.Sprintf("%q would not come back as itself from a number", c.example)
	case len(names) == 0, len(names) == 1 && names[0] == "strings":
		return ""
	case len(names) == 1 && c.example != "":
		return fmt.Sprintf("%s, but also %q", names[0], c.example)
	case len(names) == 1:
		return names[0] + " written in different ways"
	}
	return fmt.Sprintf("%s and %s", names[0], names[1])
}
