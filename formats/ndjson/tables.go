package ndjson

import (
	"bytes"
	"regexp"
)

// phpMyAdmin exports a table as an array of objects, the last of which has the rows:
//
//	[
//	{"type":"header","version":"5.2.1","comment":"Export to JSON plugin for PHPMyAdmin"},
//	{"type":"database","name":"shop"},
//	{"type":"table","name":"users","database":"shop","data":
//	[
//	{"id":"1"}
//	]
//	}
//	]

// tableRows is the field that has the rows.
const tableRows = "data"

var (
	isExport   = regexp.MustCompile(`^\s*\[\s*\{\s*"type"\s*:\s*"header"[^}]*PHPMyAdmin`)
	exportPart = regexp.MustCompile(`^\{\s*"type"\s*:\s*"(header|database|table)"`)
)

// tables is the state of a member in such an export.
type tables struct {
	open  bool // the array has begun and not ended
	found int  // number of tables so far
}

// part skips the text around the tables, and all tables after the first. n and found are the results of member.head. ok
// is false if the text is the first table, which the caller reads.
func (t *tables) part(m *member, b []byte, final bool) (n int, found, ok bool) {
	if b[0] == '[' || b[0] == ',' || b[0] == ']' {
		t.open = b[0] != ']'
		m.outsideRows = true
		return 1, true, true
	}
	kind := exportPart.FindSubmatch(b)
	if kind == nil {
		return 0, false, !final && len(b) < 100
	}
	if bytes.Equal(kind[1], []byte("table")) {
		if t.found == 0 {
			t.found++
			return 0, false, false
		}
		m.secondTable = true
	}
	n, found = valueEnd(b, 0)
	m.outsideRows = found && !m.secondTable
	return n, found || final, true
}
