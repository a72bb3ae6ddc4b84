package ndjson

import (
	"bytes"
	"errors"
)

// member finds the records of files whose rows are in a list that is a field of an object, as {"count": 2, "results":
// [{...}, {...}]}. The text around the rows, such as the other fields of the object, is returned as records too; see
// between.
type member struct {
	name        string
	inList      bool    // the list of an object was found, and the end of the object was not
	list        objects // this list
	outsideRows bool    // the last record is no row
	lacksList   bool    // the last record is an object without the list
	secondTable bool    // the last record is another table of an export
	tables      *tables // of an export of phpMyAdmin; nil for other files
}

// end implements finder.
func (m *member) end(b []byte, final bool) (n, lines int, ok bool) {
	m.outsideRows = false
	m.lacksList = false
	m.secondTable = false
	switch {
	case !m.inList:
		n, ok = m.head(b, final)
	case !m.list.closed:
		return m.list.end(b, final)
	default:
		n, lines, ok = longEnd(1)(b, false)
		m.outsideRows = true
		m.inList = !ok
		if !ok && !final {
			return 0, 0, false
		}
		return n, lines, true
	}
	return n, bytes.Count(b[:n], newline), ok
}

// nearEnd is how far before the end of a text the error of an incomplete value can be, such as half of an escape.
const nearEnd = 16

// head finds the end of the text before the list of the next object. It is the end of the object if that has no list.
func (m *member) head(b []byte, final bool) (n int, ok bool) {
	s := scanner{b: b, maxNesting: maxDepth, nan: true}
	s.peek()
	if s.i > 0 || len(b) == 0 { // so that the next record begins in its line
		m.outsideRows = true
		return s.i, final || s.i > 0
	}
	if m.tables != nil {
		if n, found, ok := m.tables.part(m, b, final); ok {
			return n, found
		}
	}
	if b[0] != '{' {
		m.lacksList = true
		n, ok = valueEnd(b, 0)
		return n, ok || final
	}
	err := s.object(func(name []byte) error {
		if string(name) == m.name {
			switch s.peek() {
			case '[':
				return errFound
			case 'n': // null is a list without rows
				m.outsideRows = true
			}
		}
		_, err := s.skip()
		return err
	})
	switch {
	case errors.Is(err, errFound):
		m.inList = true
		m.outsideRows = true
		m.list = objects{array: true}
		return s.i, true
	case err == nil:
		m.lacksList = !m.outsideRows
		return s.i, true
	case !final && s.i > len(b)-nearEnd:
		m.outsideRows = false
		return 0, false
	}
	m.outsideRows, m.lacksList = false, true
	n, ok = valueEnd(b, 0)
	return n, ok || final
}

// errFound ends the search for a field.
var errFound = errors.New("the field was found")

// between implements finder.
func (m *member) between(raw []byte) bool { return m.outsideRows || (m.inList && m.list.between(raw)) }

// complete implements finder.
func (m *member) complete() error {
	if m.inList && m.list.closed {
		return errors.New("its object has no closing brace: the file is truncated")
	}
	if m.tables != nil && m.tables.open {
		return errors.New("its array has no closing bracket: the file is truncated")
	}
	return m.list.complete()
}

// lacksRows returns an error if the record is an object without the list that has the rows.
func (s *source) lacksRows() error {
	if s.member != nil && s.member.secondTable {
		return &syntaxError{secondTable: true}
	}
	if s.member == nil || !s.member.lacksList {
		return nil
	}
	whole := scanner{b: s.Raw, maxNesting: maxDepth, nan: true}
	if _, err := whole.skip(); err != nil {
		return err
	}
	return &syntaxError{lacksList: s.member.name}
}
