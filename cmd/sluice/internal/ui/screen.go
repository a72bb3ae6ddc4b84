package ui

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Screen is a terminal that shows text from data. Control characters, which could move the cursor, change colours or
// hide text, are written as escapes such as \u001b. Line ends and tabs remain.
type Screen struct {
	W io.Writer
	// Width is the number of characters in a line, or 0 if it is not known.
	Width int

	part []byte // the beginning of a character at the end of the last call
}

func (s *Screen) Write(b []byte) (int, error) {
	text := append(s.part, b...)
	whole := len(text)
	for i := 1; i < utf8.UTFMax && i <= len(text); i++ {
		if last := text[len(text)-i:]; utf8.RuneStart(last[0]) {
			if !utf8.FullRune(last) {
				whole = len(text) - i
			}
			break
		}
	}
	_, err := io.WriteString(s.W, visible(string(text[:whole]), "\n\t"))
	s.part = append([]byte(nil), text[whole:]...)
	if err != nil {
		return 0, err
	}
	return len(b), nil
}

// Escaped returns a name, a path or a message for one line: its control characters are escapes, also line ends.
func Escaped(text string) string { return visible(text, "") }

// escaped is text whose line ends belong to the output, and whose other parts are escaped already.
type escaped string

// escapedValues returns values for printing, in which all texts but layouts are escaped. Names, paths and messages can
// come from other users, and output that is no terminal often reaches one later.
func escapedValues(values []any) []any {
	return lists.Of(values, func(v any) any {
		_, isError := v.(error)
		_, isEscaped := v.(escaped)
		if isError || (!isEscaped && reflect.ValueOf(v).Kind() == reflect.String) {
			return Escaped(fmt.Sprint(v))
		}
		return v
	})
}

// visible returns a text with escapes in place of all control characters but those in keep.
func visible(text, keep string) string {
	hidden := func(r rune) bool { return concealed(r) && !strings.ContainsRune(keep, r) }
	if strings.IndexFunc(text, hidden) < 0 {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		switch {
		case !hidden(r):
			b.WriteRune(r)
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\t':
			b.WriteString(`\t`)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.String()
}

// concealed reports whether a terminal may interpret a character instead of showing it. This includes bytes that are
// not UTF-8, some of which are control characters for terminals with other encodings. Joiners are parts of letters and
// emoji.
func concealed(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	if unicode.IsControl(r) || r == utf8.RuneError {
		return true
	}
	joins := r == nonJoiner || r == joiner
	return !joins && unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp)
}
