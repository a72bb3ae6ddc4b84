package csv

import (
	"bytes"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
)

// Tables in Markdown, and those that psql and mysql print, have lines of dashes between their records:
//
//	| id | name |         id | name             +----+------+
//	|---:|------|        ----+------            | id | name |
//	|  1 | Anna |          1 | Anna             +----+------+
//	|  2 |      |        (1 row)               |  1 | Anna |
//
// Nothing is quoted in them, and spaces next to a delimiter are no part of a value.

// DrawnTable is the value of Options.Comment for such files.
const DrawnTable = "---"

const ruleCell = `(?:[-=]{3,}|:-+:?|-+:)`

var (
	// ruleLine is a line of dashes: at least three for each column, because fewer stand for an empty cell, or some with a
	// colon.
	ruleLine = lazy.Regexp(`^(?:[|+] *)?` + ruleCell + ` *(?:[|+] *` + ruleCell + ` *)*[|+]? *$`)
	// footLine is the number of records, in any language.
	footLine = lazy.Regexp(`^(?:\(\d+ \pL+\)|\d+ rows? in set.*)$`)
	// brokenLine shows that psql continues a value in the next line.
	brokenLine = lazy.Regexp(`\+\||\+ *\r?\n +\|`)
)

// isRule reports whether a line of a drawn table is no record.
func isRule(line []byte) bool {
	if len(line) == 0 || line[0] == ' ' {
		return false
	}
	line = bytes.TrimRight(line, " \r\n")
	return ruleLine().Match(line) || footLine().Match(line)
}

// ruleCharacters are those of the line below the header.
const ruleCharacters = "-=:"

// likeRule reports whether a text alone in its columns could make a line of dashes.
func likeRule(text []byte) bool {
	return len(text) > 1 && len(bytes.Trim(text, ruleCharacters)) == 0
}

// isDrawn reports whether a text begins with the header of a drawn table and a line of dashes. The error is for tables
// whose records cannot be distinguished.
func isDrawn(text string) (bool, error) {
	lines := strings.SplitN(strings.TrimLeft(text, "\r\n"), "\n", 5)
	if len(lines) < 3 {
		return false, nil
	}
	for i := range lines[:3] {
		lines[i] = strings.TrimRight(lines[i], " \r")
	}
	if strings.HasPrefix(lines[0], "+-") && ruleLine().MatchString(lines[0]) {
		return strings.HasPrefix(lines[1], "|") && ruleLine().MatchString(lines[2]), nil
	}
	head, rule := lines[0], lines[1]
	columns := strings.Count(head, "|")
	if !ruleLine().MatchString(rule) || columns != strings.Count(rule, "|")+strings.Count(rule, "+") {
		return false, nil
	}
	if columns == 0 { // psql indents the name and the values, unlike a text with an underlined title
		isName := head != "" && head[0] == ' ' && len(rule) >= len(head)
		isValue := lines[2] == "" || lines[2][0] == ' '
		if !isName || (!isValue && !footLine().MatchString(lines[2])) {
			return false, nil
		}
	}
	if rule[0] == '-' && brokenLine().MatchString(text) {
		return false, model.Failf(model.ReasonInput,
			"it is a table as psql prints it, with values of several lines, which cannot be told from records: export it again with psql --csv")
	}
	return true, nil
}

// outsideOf reports whether the line at the beginning of b is no part of the table. It is true for a part of a line,
// too.
func (s *settings) outsideOf(b []byte, final bool) bool {
	if !s.drawn {
		return s.comment != 0 && len(b) > 0 && b[0] == s.comment
	}
	n := bytes.IndexByte(b, s.lineEnd())
	if n < 0 {
		return !final || isRule(b)
	}
	return isRule(b[:n])
}

// withoutFrame removes the delimiters around a record. One after spaces ends an empty field.
func withoutFrame(rec []byte) []byte {
	if len(rec) == 0 || rec[0] != '|' {
		return rec
	}
	return bytes.TrimSuffix(bytes.TrimRight(rec[1:], " "), []byte("|"))
}
