package ndjson

import (
	"fmt"
	"strings"
)

// frame detects whether an object is a whole DataFrame, as to_json of pandas writes it without orient="records".
type frame struct {
	columns int    // number of fields that are objects
	names   string // the names of the fields in the first of them
	differ  bool   // the others have other fields
	// words states that the name of some field is not a whole number. innerWords states the same for the fields of the
	// inner objects.
	words, innerWords bool
	split             int // the fields columns, index and data of orient="split"
	others            int // other fields that are no objects
}

// object adds a field that is an object, and reads it.
func (f *frame) object(field string, s *scanner) error {
	var names []byte
	err := s.object(func(name []byte) error {
		f.innerWords = f.innerWords || !isWhole(string(name))
		names = append(append(names, name...), ',')
		_, err := s.skip()
		return err
	})
	if f.columns == 0 {
		f.names = string(names)
	}
	if err == nil && string(names) != f.names {
		f.differ = true
	}
	f.words = f.words || !isWhole(field)
	f.columns++
	return err
}

// other adds a field that is no object. first is the first byte in it if it is a list.
func (f *frame) other(field string, value, first byte) {
	switch {
	case (field == "columns" || field == "index") && value == '[' && first != '{' && first != '[', field == "data" &&
		first == '[':
		f.split++
	default:
		f.others++
	}
}

// orient returns the value of orient with which pandas writes the object; "" if it does not write such objects.
func (f *frame) orient() string {
	switch one := f.columns == 1; {
	case f.columns == 0 && f.others == 0 && f.split == 3:
		return "split"
	case f.others > 0 || f.split > 0 || f.differ || f.names == "":
	case !f.innerWords && (!one || strings.HasPrefix(f.names, "0,")):
		return "columns"
	case !f.words && !one:
		return "index"
	}
	return ""
}

func isWhole(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// errFrame refuses a DataFrame that was not written as records.
func errFrame(orient string) error {
	return fmt.Errorf(`it is a whole table, as to_json of pandas writes it with orient=%q: write it with to_json(orient="records", lines=True); `+
		`--json-rows none reads it as one row`, orient)
}
