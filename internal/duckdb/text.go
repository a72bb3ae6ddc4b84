package duckdb

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// DuckDB's shell reads lines. It runs a line that begins with a dot as a command, discards a statement at the
// character 3, and removes a carriage return before a line feed, also within quotes. So every statement is one line
// without control characters: Literal writes them as escapes, and input refuses a statement that has one.

// Query returns a table function for FROM that contains the rows of a user's statement. DuckDB refuses a text that is
// not exactly one SELECT statement. Positions in errors are those in sql.
func Query(sql string) string { return "query(" + Literal(sql) + ")" }

// Literal returns s as a text in SQL. SQL has no escapes for the character 0 and for bytes that are not UTF-8: they
// remain, and a statement with them is refused.
func Literal(s string) string {
	if !strings.ContainsFunc(s, unicode.IsControl) || !Accepts(s) {
		return "'" + strings.ReplaceAll(s, "'", "''") + "'"
	}
	var b strings.Builder
	b.WriteString("E'")
	for _, r := range s {
		// With an escape for the quote, too, the end of the text is the same for a reader that ignores backslashes.
		if !unicode.IsControl(r) && r != '\\' && r != '\'' {
			b.WriteRune(r)
			continue
		}
		for _, c := range []byte(string(r)) {
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	b.WriteByte('\'')
	return b.String()
}

// Accepts reports whether a text can be a part of a statement: it is UTF-8 without the character 0.
func Accepts(s string) bool { return utf8.ValidString(s) && !strings.ContainsRune(s, 0) }

// Name returns s as a name in SQL. Names have no escapes, so the names of columns, and types, which contain names,
// belong into the statement that is passed to Query.
func Name(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }

// List returns a list of texts in SQL.
func List(texts []string) string {
	var b strings.Builder
	b.WriteByte('[')
	for i, s := range texts {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(Literal(s))
	}
	b.WriteByte(']')
	return b.String()
}

// input returns statements as the input of the shell, one line for each. All statements reach the shell through it.
func input(statements ...string) (string, error) {
	var b strings.Builder
	for _, s := range statements {
		if err := checkLine(s); err != nil {
			return "", err
		}
		b.WriteString(s + ";\n")
	}
	return b.String(), nil
}

// checkLine returns an error unless the shell passes a statement unchanged to DuckDB.
func checkLine(s string) error {
	if start := strings.TrimSpace(s); strings.HasPrefix(start, ".") || strings.HasPrefix(start, "#") {
		return fmt.Errorf("%q is not a statement for DuckDB", around(start, 0))
	}
	control := -1
	for at, r := range s {
		switch {
		case r == 0:
			return unwritable(s, at, "the character 0")
		case r == utf8.RuneError && !strings.HasPrefix(s[at:], string(utf8.RuneError)):
			return unwritable(s, at, "a byte that is not UTF-8")
		case control < 0 && unicode.IsControl(r):
			control = at
		}
	}
	if control >= 0 {
		return unwritable(s, control, "a control character in a name")
	}
	return nil
}

func unwritable(s string, at int, what string) error {
	return fmt.Errorf("DuckDB does not accept %s, as in %q: remove it from the query, or rename the column or the path",
		what, around(s, at))
}

// around returns the part of a text next to a byte, for a message.
func around(s string, at int) string {
	const reach = 30
	return s[max(at-reach, 0):min(at+reach, len(s))]
}
